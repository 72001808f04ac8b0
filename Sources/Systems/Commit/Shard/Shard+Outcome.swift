import ProtocolKit

/// The operations with which protocols prepare and end transactions.
extension Shard {
    /// Logs the prepare record. The yes vote may be sent once the record is durable.
    ///
    /// - Returns: the record's ticket, or the original ticket if the branch is already prepared.
    mutating func prepare<Node: ProtocolNode>(_ index: Int, _ effects: inout Effects<Node>) -> Ticket {
        if branches[index].isPrepared { return branches[index].ticket }
        let ticket = log.append(.prepare, branches[index].id, payload: branches[index].record.encoded(), &effects)
        branches[index].state = .prepared
        branches[index].ticket = ticket
        branches[index].waitsSince = meter.now
        promisedNow.append(branches[index].id)
        if !settings.keepsLocks { releaseLocks(index) }
        return ticket
    }

    /// Commits in one phase, without a vote. The commit is final once the record is durable.
    mutating func execute<Node: ProtocolNode>(_ index: Int, _ effects: inout Effects<Node>) -> Ticket {
        let branch = branches[index]
        executed = log.append(.execute, branch.id, payload: branch.record.encoded(), &effects)
        promisedNow.append(branch.id)
        commit(branch.work)
        forget(index, committed: true, after: executed)
        wake()
        return executed
    }

    /// Decides a prepared branch in the coordinator's place. The decision is final once the record is durable.
    mutating func decide<Node: ProtocolNode>(_ index: Int, committed: Bool, _ effects: inout Effects<Node>) -> Ticket {
        executed = log.append(committed ? .commit : .abort, branches[index].id, &effects)
        if committed { commit(branches[index].work) }
        forget(index, committed: committed, after: executed)
        wake()
        return executed
    }

    /// Commits or aborts a prepared branch as another node has durably decided, and releases its locks.
    ///
    /// The record isn't forced. If a crash loses it, the branch is in doubt again, and the participant asks for the
    /// outcome.
    mutating func end<Node: ProtocolNode>(_ index: Int, committed: Bool, _ effects: inout Effects<Node>) {
        if committed { commit(branches[index].work) }
        log.appendLazily(committed ? .commit : .abort, branches[index].id, &effects)
        forget(index, committed: committed)
        wake()
    }

    /// Applies an outcome received from another node.
    ///
    /// - Parameter renounces: whether a participant that hasn't voted must promise never to vote yes, since it
    ///   acknowledges aborts.
    mutating func follow<Node: ProtocolNode>(
        _ id: TransactionID, committed: Bool, renounces: Bool, _ effects: inout Effects<Node>
    ) {
        let index = numbers[id.rawValue]
        if let index, branches[index].isPrepared {
            end(index, committed: committed, &effects)
            effects.reach("executed")
        } else if let index, branches[index].isDecidedByHand {
            learn(index, committed: committed, &effects)
        } else if !committed, renounces, outcome(of: id) == nil, decided.indices.contains(id.coordinator) {
            _ = renounce(id, &effects)
        } else if !committed, let index {
            remove(index)
            wake()
        }
    }

    /// Promises never to vote yes on a transaction that this participant hasn't voted on.
    ///
    /// The participant may also have ended the transaction long ago and forgotten it. If the coordinator has forgotten
    /// it too, a delayed inquiry gets the presumed outcome. In that case the promise doesn't count as a decision.
    ///
    /// - Returns: the record's ticket. No other node may be told before the record is durable.
    mutating func renounce<Node: ProtocolNode>(_ id: TransactionID, _ effects: inout Effects<Node>) -> Ticket {
        if let index = numbers[id.rawValue] { remove(index) }
        let isForgotten = id < decided[id.coordinator].oldest
        decided[id.coordinator].record(id, committed: false)
        let ticket = log.append(.abort, id, &effects)
        if !isForgotten { note(Decision(id: id, participants: [], committed: false), after: ticket) }
        wake()
        return ticket
    }

    /// A transaction's outcome, or nil if this participant doesn't know it.
    func outcome(of id: TransactionID) -> Bool? {
        decided.indices.contains(id.coordinator) ? decided[id.coordinator].outcome(of: id) : nil
    }

    /// Whether this participant is certain that it hasn't voted on a transaction.
    func canRenounce(_ id: TransactionID) -> Bool {
        guard decided.indices.contains(id.coordinator), id >= decided[id.coordinator].oldest else { return false }
        return numbers[id.rawValue] == nil && outcome(of: id) == nil
    }

    mutating func forget(_ index: Int, committed: Bool, after ticket: Ticket = .none) {
        let branch = branches[index]
        decided[branch.id.coordinator].record(branch.id, committed: committed)
        note(Decision(id: branch.id, participants: branch.participants, committed: committed), after: ticket)
        remove(index)
    }

    /// Applies the work of a committed transaction.
    mutating func commit(_ work: Work) {
        apply(work)
        remember(work)
    }

    /// Applies validated work, and extends the lock table to any new accounts.
    mutating func apply(_ work: Work) {
        accounts.apply(work)
        growHolders()
    }

    /// Extends the lock table to cover all accounts.
    mutating func growHolders() {
        let missing = accounts.balances.count - holders.count
        if missing > 0 { holders.append(contentsOf: repeatElement(-1, count: missing)) }
    }

    /// Remembers that a transfer has committed, if its payer is here.
    mutating func remember(_ work: Work) {
        if case .pay(let payment) = work, accounts.payer(of: payment) != nil {
            transfers.note(payment.id, committed: true)
        }
    }

    // MARK: - Acknowledgements

    /// Tells the coordinator that this participant won't ask for an outcome again, once its record is durable. The
    /// message is piggybacked on the next yes vote, or sent alone after a short while.
    mutating func acknowledge<Node: CommitNode>(
        _ id: TransactionID, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        guard acknowledgements.indices.contains(id.coordinator) else { return }
        acknowledgements[id.coordinator].append(id.rawValue)
        if settings.acknowledgesAtOnce || acknowledgements[id.coordinator].count >= settings.acknowledgementBatch {
            sendAcknowledgements(&effects)
        } else if !isAcknowledging {
            isAcknowledging = true
            effects.setTimer(.acknowledgement, at: now + settings.acknowledgementDelay)
        }
    }

    /// Removes and returns the acknowledgements to piggyback on a yes vote. The vote waits for the last log record, so
    /// the earlier outcome records are durable when it is sent.
    mutating func takeAcknowledgements(for id: TransactionID, after ticket: Ticket, last: Ticket) -> [UInt64] {
        var carried: [UInt64] = []
        // A repeated vote keeps its old ticket, which doesn't cover outcomes logged since then.
        if ticket == last, log.isFlushed { swap(&carried, &acknowledgements[id.coordinator]) }
        return carried
    }

    mutating func sendAcknowledgements<Node: CommitNode>(_ effects: inout Effects<Node>) {
        guard acknowledgements.contains(where: { !$0.isEmpty }) else { return }
        log.flush(&effects)
        for coordinator in acknowledgements.indices where !acknowledgements[coordinator].isEmpty {
            effects.send(
                .acknowledge(acknowledgements[coordinator]), to: NodeID(UInt32(coordinator)), after: effects.lastTicket)
            acknowledgements[coordinator].removeAll()
        }
    }
}
