import ByteCoding
import ProtocolKit
import Replication

// The first phase at the coordinator.
extension RegisterReplica {
    /// Whether operations wait for a first phase that may begin.
    var canBeginQuery: Bool {
        rounds.queries < options.window && !(gathered[0].isEmpty && gathered[1].isEmpty)
    }

    /// Starts the first phase of the queued operations.
    mutating func beginQueries(at now: Now, effects: inout Effects<Self>) {
        for queue in 0..<2 {
            while !gathered[queue].isEmpty, rounds.queries < options.window {
                let (operations, bytes) = batch(from: &gathered[queue]) { QueryItem.headerBytes + $0.keyCount }
                let quorum = quorum(ofWrites: queue == 1)
                beginQuery(operations, bytes, quorum: quorum, at: now, effects: &effects)
            }
        }
    }

    /// Queries the local replica, and the others unless it is a quorum by itself.
    private mutating func beginQuery(
        _ gathered: ContiguousArray<RegisterOperation>, _ bytes: Int, quorum: Int, at now: Now,
        effects: inout Effects<Self>
    ) {
        var operations = gathered
        let votes = hardState.isRecovering ? 0 : queryVotes(of: place)
        for position in operations.indices { look(&operations[position], votes: votes) }
        if votes >= quorum { return finishQuery(operations, effects: &effects) }
        let body = queryBody(of: operations, bytes)
        let number = begin(.query, operations, quorum: quorum, body: body, at: now, effects: &effects)
        guard votes > 0 else { return }
        rounds[number].votes = votes
        rounds[number].answered = NodeSet(place)
    }

    private func queryBody(of operations: ContiguousArray<RegisterOperation>, _ bytes: Int) -> Bytes {
        var writer = ByteWriter(capacity: bytes)
        for operation in operations {
            let known = operation.isRead ? operation.tag : .highest
            operation.withKey { writer.write(QueryItem(known: known, key: $0)) }
        }
        return writer.bytes()
    }

    /// Initialises an operation from the local replica's register.
    private func look(_ operation: inout RegisterOperation, votes: Int) {
        operation.restart()
        let position = operation.withKey { store.find($0) }
        guard let position else {
            operation.agreeingVotes = votes
            return
        }
        operation.tag = store[position].tag
        if isDurable(store[position].ticket) { operation.agreeingVotes = votes }
        if operation.isRead { operation.value = Bytes(store[position].value) }
    }

    /// Discards all replies to a round except the local one.
    mutating func restart(_ number: UInt64) {
        let own = rounds[number].answered.intersection(NodeSet(place))
        let isQuery = rounds[number].phase == .query
        let votes = own.isEmpty ? 0 : isQuery ? queryVotes(of: place) : assignment.votes[place]
        rounds[number].answered = own
        rounds[number].votes = votes
        guard isQuery else { return }
        for position in rounds[number].operations.indices {
            var operation = rounds[number].operations[position]
            look(&operation, votes: votes)
            rounds[number].operations[position] = operation
        }
    }

    /// Handles a reply to a query.
    mutating func count(_ answer: RegisterItems, of number: UInt64, from sender: Int, effects: inout Effects<Self>) {
        guard rounds.phase(of: number) == .query, counts(sender, in: number),
            rounds[number].operations.count == answer.count
        else { return }
        let votes = queryVotes(of: sender)
        rounds[number].answered.insert(sender)
        rounds[number].votes += votes
        Self.merge(answer.body, into: &rounds[number].operations, votes: votes)
        guard rounds[number].votes >= rounds[number].quorum else { return }
        finishQuery(rounds.end(number), effects: &effects)
    }

    /// Merges a replica's reply, which was validated when it was decoded.
    private static func merge(
        _ body: Bytes, into operations: inout ContiguousArray<RegisterOperation>, votes: Int
    ) {
        body.withUnsafeBytes { region in
            var reader = ByteReader(region)
            for position in operations.indices {
                guard let item = try? reader.read(AnswerItem.self) else { return }
                if item.tag < operations[position].tag { continue }
                let isNewer = item.tag > operations[position].tag
                if isNewer {
                    operations[position].tag = item.tag
                    operations[position].agreeingVotes = 0
                }
                if isNewer || !operations[position].hasValue && item.holding.contains(.value) {
                    operations[position].hasValue = item.holding.contains(.value)
                    let end = region.count - reader.remaining
                    operations[position].value = body[end - item.value.count..<end]
                }
                if item.holding.contains(.durable) { operations[position].agreeingVotes += votes }
            }
        }
    }

    /// A quorum has answered: writes get their tags, reads are answered or written back.
    private mutating func finishQuery(
        _ operations: ContiguousArray<RegisterOperation>, effects: inout Effects<Self>
    ) {
        for var operation in operations {
            if !operation.isRead {
                operation.tag = nextTag(after: operation.tag, effects: &effects)
                storing.append(operation)
            } else if operation.tag == .zero {
                // The key is absent, so there is nothing to write back.
                finish(operation, .absent, effects: &effects)
            } else if !operation.hasValue {
                gathered[0].insert(operation, at: 0)
            } else if mustWriteBack(operation) {
                effects.count(.writtenBack)
                storing.append(operation)
            } else {
                if assignment.votes[place] == 0 { cache(operation, effects: &effects) }
                finish(operation, .value(operation.value), effects: &effects)
            }
        }
    }

    /// Returns a unique tag that is higher than `found`.
    private mutating func nextTag(after found: RegisterTag, effects: inout Effects<Self>) -> RegisterTag {
        tagCounter &+= 1
        if tagCounter > RegisterTag.counterLimit || found.sequence >= RegisterTag.sequenceLimit {
            halt("the tags of an incarnation are used up; restart the node", effects: &effects)
        }
        return uniqueTag(found.sequence + 1)
    }
}

// Handling queries from coordinators.
extension RegisterReplica {
    /// Answers a query and marks which values are durable.
    ///
    /// A read may return a non-durable value after writing it back, but must not count it as agreed.
    mutating func answer(
        _ query: RegisterItems, of round: UInt64, to coordinator: NodeID, effects: inout Effects<Self>
    ) {
        guard !hardState.isRecovering else { return }
        var writer = ByteWriter(capacity: query.count * 24)
        query.body.withUnsafeBytes { region in
            var reader = ByteReader(region)
            for _ in 0..<query.count {
                guard let item = try? reader.read(QueryItem.self) else { return }
                answer(item, into: &writer)
            }
        }
        let items = RegisterItems(count: query.count, body: writer.bytes())
        effects.send(.answer(round: round, hardState.replacements, items), to: coordinator, after: hardStateTicket)
    }

    private func answer(_ item: QueryItem, into writer: inout ByteWriter) {
        let nothing = UnsafeRawBufferPointer(start: nil, count: 0)
        guard let position = store.find(item.key) else {
            return writer.write(AnswerItem(holding: .durable, tag: .zero, value: nothing))
        }
        var answer = AnswerItem(holding: [], tag: store[position].tag, value: nothing)
        if isDurable(store[position].ticket) { answer.holding.insert(.durable) }
        guard answer.tag > item.known else { return writer.write(answer) }
        answer.holding.insert(writer.count < RegisterLimits.answerBytes ? .value : .omitted)
        store[position].value.withUnsafeBytes {
            answer.value = $0
            writer.write(answer)
        }
    }
}
