import ByteCoding
import ProtocolKit
import Replication

// Client requests.
extension Zab {
    /// A client's request: a leader proposes a write, a follower forwards it, both answer it once they have applied it.
    @inlinable
    mutating func accept(
        _ request: Request, _ token: RequestToken, at now: Now, effects: inout Effects<Self>
    ) {
        if !endedConnections.isEmpty, endedConnections.contains(token.connection) { return }
        guard phase == .broadcast else { return effects.reply(.refusal(.noLeader), to: token) }
        guard options.serving == .any || isServing(token, effects: &effects) else { return }
        if isBehind(request.lastSeen) {
            effects.count(.refused)
            return effects.reply(.behind(appliedZxid), to: token)
        }
        if Machine.givesNotices { replica.sessions.note(request.content.session, at: token.connection) }
        if request.content.isRead { return read(request, token, effects: &effects) }
        let payload = request.content.payload
        let isOrdered = request.lastSeen != nil
        if role == .leading {
            guard hasRoom else { return replica.refuse(token, effects: &effects) }
            propose(payload, at: now, effects: &effects)
            writes.append(token, isOrdered: isOrdered, at: replica.log.lastIndex)
        } else {
            guard writes.waiting.count < options.replica.maximumUncommittedEntries else {
                return replica.refuse(token, effects: &effects)
            }
            writes.append(token, isOrdered: isOrdered, payload: payload)
        }
        order.note(write: writes.last, of: token.connection)
        if options.batchEntries == 1, role == .leading { broadcast(effects: &effects) }
    }

    /// Returns whether this node serves clients, and redirects the client if it doesn't.
    @usableFromInline
    func isServing(_ token: RequestToken, effects: inout Effects<Self>) -> Bool {
        switch (options.serving, role) {
        case (.leader, .following): replica.redirect(token, effects: &effects)
        case (.followers, .leading) where !learners.isEmpty:
            let followers = learners.filter(\.hasAcknowledgedNewLeader)
            guard !followers.isEmpty else {
                effects.reply(.refusal(.noLeader), to: token)
                return false
            }
            effects.count(.redirected)
            let follower = followers[Int(token.connection.rawValue % UInt64(followers.count))].id
            effects.reply(.refusal(.redirect(follower)), to: token)
        default: return true
        }
        return false
    }

    /// Serves a read after its connection's earlier writes and, with `sync`, after a quorum round.
    @inlinable
    mutating func read(_ request: Request, _ token: RequestToken, effects: inout Effects<Self>) {
        let read = WaitingRead(
            token: token, isOrdered: request.lastSeen != nil, payload: request.content.payload,
            after: order.lastWrite(of: token.connection), end: writes.last)
        if options.reads == .local || role == .leading && !asksQuorum {
            return answerInOrder(read, effects: &effects)
        }
        guard reads.waiting.count < options.replica.maximumWaitingReads else {
            return replica.refuse(token, effects: &effects)
        }
        reads.append(read)
    }

    /// Answers a read, once its connection's own writes before it are applied.
    @inlinable
    mutating func answerInOrder(_ read: WaitingRead, effects: inout Effects<Self>) {
        guard mustWait(read) else { return effects.reply(currentAnswer(to: read), to: read.token) }
        guard order.count < options.replica.maximumWaitingReads else {
            return replica.refuse(read.token, effects: &effects)
        }
        order.wait(read, for: read.after, of: read.token.connection)
    }

    /// Evaluates a read against the current state.
    @inlinable
    func currentAnswer(to read: WaitingRead) -> Response {
        Response(replica.machine.query(read.payload), at: read.isOrdered ? appliedZxid : nil)
    }

    /// Fails all pending requests.
    ///
    /// A write's outcome is unknown, so its connection is closed, along with any later requests on it. Other reads are
    /// refused.
    mutating func stopServing(effects: inout Effects<Self>) {
        for connection in writes.giveUp() where endedConnections.insert(connection).inserted {
            effects.disconnect(connection)
        }
        let tokens = order.removeAll().map(\.token) + (0..<reads.waiting.count).compactMap { reads.waiting[$0].token }
        for token in tokens where !endedConnections.contains(token.connection) {
            effects.reply(.refusal(.noLeader), to: token)
        }
        reads = SynchronisedReads()
    }
}

// Replies to clients.
extension Zab {
    /// The identifier of the last transaction that was delivered to the state machine.
    @inlinable
    var appliedZxid: Zxid { Zxid(replica.appliedTag) }

    /// Applies the committed transactions that aren't applied yet, and answers this node's clients that wait for them.
    @inlinable
    mutating func applyCommitted(effects: inout Effects<Self>) {
        while replica.lastApplied < replica.commitIndex {
            let index = LogIndex(replica.lastApplied.rawValue &+ 1)
            let record = replica.log[index]
            let write = writes.isNext(index) ? writes.waiting[0] : nil
            if write != nil, reads.horizon <= writes.done { takeAnswers(before: writes.done &+ 1) }
            replica.lastApplied = index
            replica.appliedTag = record.tag
            replica.snapshots.appliedBytes &+= record.payload.count &+ 32
            if record.kind == EntryKind.command.rawValue {
                let response = replica.machine.apply(record.payload, at: index)
                if let write {
                    effects.reply(Response(response, at: write.isOrdered ? appliedZxid : nil), to: write.token)
                }
                replica.clock.hasCommands = true
                if index > replica.leadershipStart { replica.uncommittedBytes &-= record.payload.count }
            } else if record.kind == EntryKind.tick.rawValue {
                replica.machine.applyTick(record.payload)
            }
            if Machine.givesNotices { giveNotices(after: record, isOwn: write != nil, effects: &effects) }
            // Do this after sending the notices, because a watch must fire before a read shows the new data.
            if let write, record.kind == EntryKind.command.rawValue { finish(write, effects: &effects) }
        }
        if !reads.batches.isEmpty { answerConfirmed(effects: &effects) }
    }

    /// Removes an applied write, and answers the reads pipelined after it.
    @inlinable
    mutating func finish(_ write: LocalWrites.Write, effects: inout Effects<Self>) {
        writes.removeFirst()
        while let read = order.takeRead(behind: writes.done, of: write.token.connection) {
            effects.reply(currentAnswer(to: read), to: read.token)
        }
    }

    /// Sends the notices that a transaction has produced to those sessions that are connected to this node.
    ///
    /// - Parameter isOwn: whether the transaction is a write whose client waits here.
    @usableFromInline
    mutating func giveNotices(after record: LogRecord, isOwn: Bool, effects: inout Effects<Self>) {
        if record.kind == EntryKind.command.rawValue, !isOwn {
            replica.sessions.forget(Machine.Request(payload: record.payload).session)
        }
        for notice in replica.machine.takeNotices() {
            if let connection = replica.sessions.connection(of: notice.session) {
                effects.notify(.plain(notice.notice), to: connection)
            }
        }
    }
}

// Reads with `sync`.
extension Zab {
    /// Computes the answers of earlier reads before a local write is applied, since they may share its connection.
    ///
    /// These answers are recent enough for `sync`. The leader proposed the write after the reads arrived, so everything
    /// committed by then precedes it and is already applied.
    @usableFromInline
    mutating func takeAnswers(before write: UInt64) {
        while reads.taken < reads.waiting.count {
            if case .client(let read) = reads.waiting[reads.taken] {
                guard read.end < write else { return reads.horizon = read.end }
                reads.waiting[reads.taken] = .answered(currentAnswer(to: read), read.token)
            }
            reads.taken += 1
        }
        reads.horizon = .max
    }

    /// Queues a follower's sync request for the next round, like the leader's own reads.
    mutating func sync(
        _ bond: Bond, _ number: UInt64, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard let position = bound(bond, from: from, at: now), phase == .broadcast,
            reads.waiting.count < options.replica.maximumWaitingReads
        else { return }
        if asksQuorum {
            reads.waiting.append(.learner(position, bond, number))
        } else {
            effects.send(.synced(bond, number: number, committed: replica.commitIndex), to: from)
        }
    }

    /// The round is over: the reads are answered once everything that was committed is applied here.
    mutating func synced(
        _ bond: Bond, _ number: UInt64, _ committed: LogIndex, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard hears(bond, from: from, at: now), phase == .broadcast else { return }
        if number > reads.confirmed {
            reads.confirmed = min(number, reads.number)
            reads.required = max(reads.required, committed)
        }
        learn(committed: committed, effects: &effects)
        answerConfirmed(effects: &effects)
    }

    /// Answers the confirmed reads once the required index is applied.
    @usableFromInline
    mutating func answerConfirmed(effects: inout Effects<Self>) {
        guard replica.lastApplied >= reads.required else { return }
        for reader in reads.takeConfirmed() {
            switch reader {
            case .client(let read): answerInOrder(read, effects: &effects)
            case .answered(let response, let token): effects.reply(response, to: token)
            case .learner(let position, let bond, let number):
                guard bond == self.bond(position) else { continue }
                effects.send(
                    .synced(bond, number: number, committed: replica.commitIndex), to: learners[position].id)
            }
        }
    }
}
