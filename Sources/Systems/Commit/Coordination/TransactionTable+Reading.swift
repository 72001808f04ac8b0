import ProtocolKit

/// The coordinator's side of ``ReadMessage``.
extension TransactionTable {
    mutating func startReading<Node: CommitNode>(_ place: Int, _ now: UInt64, _ effects: inout Effects<Node>) {
        transactions[place].enter(.reading, at: now)
        transactions[place].reads = Array(repeating: (0, []), count: sharding.participants)
        for participant in standings.indices { readAgain(place, participant, &effects) }
    }

    /// Sends a participant the message of this phase again, if it hasn't answered.
    mutating func readAgain<Node: CommitNode>(_ place: Int, _ participant: Int, _ effects: inout Effects<Node>) {
        guard transactions[place].participants.contains(participant),
            !transactions[place].heard.contains(participant)
        else { return }
        let node = sharding.node(of: participant)
        if transactions[place].state == .reading {
            let assignment = assignment(place, to: participant, deciders: [])
            effects.send(.read(.read(assignment)), to: node)
        } else {
            let stamp = transactions[place].reads[participant].stamp
            effects.send(.read(.prepare(id: transactions[place].id.rawValue, stamp: stamp)), to: node)
        }
    }

    mutating func receive<Node: CommitNode>(
        _ message: ReadMessage, from participant: Int, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        switch message {
        case .values(let id, let stamp, let values):
            guard let place = numbers[id] else {
                return effects.send(.read(.release(id: id)), to: sharding.node(of: participant))
            }
            take(values, stamp, place, participant, now, &effects)
        case .readOnly(let id):
            guard let place = numbers[id], transactions[place].state == .votingRead,
                transactions[place].participants.contains(participant)
            else { return }
            transactions[place].heard.insert(participant)
            if transactions[place].heard == transactions[place].participants { finishReading(place, &effects) }
        case .refuse(let id, let reason):
            guard let place = numbers[id], transactions[place].participants.contains(participant),
                [.reading, .votingRead].contains(transactions[place].state)
            else { return }
            abortReading(place, reason, refuser: NodeSet(participant), now, &effects)
        case .read, .prepare, .release: break
        }
    }

    /// Stores the values that a participant read. Once all have read, all locks are held at the same time, which is the
    /// transaction's serialization point. The votes confirm that the locks were held until then.
    private mutating func take<Node: CommitNode>(
        _ values: [Int64], _ stamp: UInt64, _ place: Int, _ participant: Int, _ now: UInt64,
        _ effects: inout Effects<Node>
    ) {
        guard transactions[place].state == .reading, transactions[place].participants.contains(participant),
            !transactions[place].heard.contains(participant)
        else { return }
        transactions[place].reads[participant] = (stamp, values)
        transactions[place].heard.insert(participant)
        guard transactions[place].heard == transactions[place].participants else { return }
        if transactions[place].participants.count == 1 { return finishReading(place, &effects) }
        transactions[place].enter(.votingRead, at: now)
        for participant in standings.indices { readAgain(place, participant, &effects) }
    }

    mutating func abortReading<Node: CommitNode>(
        _ place: Int, _ reason: AbortReason, refuser: NodeSet = [], _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        let others = transactions[place].participants.subtracting(refuser)
        sharding.send(.read(.release(id: transactions[place].id.rawValue)), to: others, &effects)
        abort(place, reason, awaiting: [], after: .none, now, &effects)
    }

    private mutating func finishReading<Node: CommitNode>(_ place: Int, _ effects: inout Effects<Node>) {
        if let client = transactions[place].client {
            if case .find(let transfer, _) = transactions[place].work {
                let found = transactions[place].reads.lazy.compactMap { $0.values.first }.first
                effects.reply(Self.response(to: transfer, found), to: client)
            } else {
                effects.count(.transactionCommitted)
                effects.reply(.result(result(of: transactions[place])), to: client)
            }
        }
        remove(place)
    }

    /// The response to an `OUTCOME` query.
    private static func response(to transfer: UInt64, _ found: Int64?) -> BankResponse {
        switch found.flatMap(TransferMemory.Standing.init) {
        case .committed: .result(.committed)
        case .givenUp: .result(.aborted(.notDone))
        case .forgotten:
            .refused(.rejected("transfer \(transfer) is forgotten: the newest 64 ids of 65,536 users are known"))
        case .pending, .unused, nil: .pending
        }
    }

    private func result(of transaction: Transaction) -> BankResult {
        guard case .balances(let first, let count) = transaction.operation else {
            return .values(transaction.reads.map { $0.values.first ?? 0 })
        }
        var taken = Array(repeating: 0, count: sharding.participants)
        var values: [Int64] = []
        for account in first..<first + count {
            let participant = sharding.participant(of: account)
            let own = transaction.reads[participant].values
            guard taken[participant] < own.count else { return .aborted(.noSuchAccount) }
            values.append(own[taken[participant]])
            taken[participant] += 1
        }
        return .values(values)
    }
}
