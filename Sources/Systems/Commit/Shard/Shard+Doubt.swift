import ProtocolKit

// Outcome queries after a lost answer, and operators' heuristic decisions while a coordinator is down.

extension Shard {
    // MARK: - Lost answers

    /// Reports the outcome of a transfer. A transfer that isn't prepared yet is cancelled, so that the answer stays
    /// true.
    mutating func sendStanding<Node: CommitNode>(
        of transfer: UInt64, _ index: Int, _ effects: inout Effects<Node>
    ) {
        let branch = branches[index]
        var standing = isUndecided(transfer) ? .pending : transfers.standing(of: transfer)
        if standing == .unused {
            transfers.note(transfer, committed: false)
            log.append(.giveUp, TransactionID(transfer), &effects)
            standing = .givenUp
        }
        // The record of the outcome may not have been written yet.
        log.flush(&effects)
        effects.send(
            .read(.values(id: branch.id.rawValue, stamp: branch.stamp, values: [standing.rawValue])),
            to: NodeID(UInt32(branch.id.coordinator)), after: effects.lastTicket)
        remove(index)
    }

    /// Whether a branch with this transfer may still commit. A branch that waits for its locks can't: it is refused
    /// when it gets them.
    private func isUndecided(_ transfer: UInt64) -> Bool {
        branches.contains { branch in
            guard case .pay(let payment) = branch.work, payment.id == transfer else { return false }
            switch branch.state {
            case .prepared, .committable, .decidedByHand: return true
            case .starting: return branch.holdsLocks
            case .free, .waiting, .reading, .contradicted: return false
            }
        }
    }

    // MARK: - Decisions by hand

    private static var mostListed: Int { 1_000 }

    /// Answers an operator; clients of the bank are redirected to a coordinator.
    mutating func answer<Node: CommitNode>(
        _ request: CommitRequest, _ client: RequestToken, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        switch request {
        case .inDoubt: effects.reply(.doubts(doubts(now)), to: client)
        case .resolve(let id, let commits):
            guard let index = numbers[id], branches[index].isPrepared else {
                let reason = "transaction \(id) isn't in doubt here; INDOUBT lists those that are"
                return effects.reply(.refused(.rejected(reason)), to: client)
            }
            let ticket = log.append(commits ? .commitByHand : .abortByHand, TransactionID(id), &effects)
            executed = ticket
            decideByHand(index, committed: commits)
            effects.count(.decidedByHand)
            effects.reply(.result(commits ? .committed : .aborted(.byHand)), to: client, after: ticket)
            wake()
        case .forget(let id):
            guard let index = numbers[id], case .contradicted = branches[index].state else {
                let reason = "transaction \(id) hasn't been decided wrongly by hand; INDOUBT lists those that have"
                return effects.reply(.refused(.rejected(reason)), to: client)
            }
            let ticket = log.append(.end, TransactionID(id), &effects)
            remove(index)
            effects.reply(.doubts(doubts(now)), to: client, after: ticket)
        case .bank, .outcome:
            effects.count(.redirected)
            effects.reply(.refused(.redirect(NodeID(0))), to: client)
        }
    }

    /// Ends a branch as an operator has decided, and releases its locks. The participant goes on asking for the
    /// outcome.
    mutating func decideByHand(_ index: Int, committed: Bool) {
        if committed { apply(branches[index].work) }
        endWaiting(index)
        releaseLocks(index)
        branches[index].state = .decidedByHand(committed: committed)
    }

    /// Records the outcome of a branch that was decided by hand.
    mutating func learn<Node: ProtocolNode>(_ index: Int, committed: Bool, _ effects: inout Effects<Node>) {
        guard case .decidedByHand(let byHand) = branches[index].state else { return }
        let kind = committed ? RecordKind.commit : .abort
        if byHand == committed {
            log.appendLazily(kind, branches[index].id, &effects)
        } else {
            log.append(kind, branches[index].id, &effects)
            effects.count(.contradictedByHand)
        }
        compareWithHand(index, committed: committed)
    }

    /// Compares a decision by hand with the outcome. If they differ, the branch stays on the list until an operator
    /// removes it. This participant can't correct it by itself, since others have used the accounts meanwhile.
    mutating func compareWithHand(_ index: Int, committed: Bool) {
        let branch = branches[index]
        guard case .decidedByHand(let byHand) = branch.state else { return }
        if committed { remember(branch.work) }
        decided[branch.id.coordinator].record(branch.id, committed: committed)
        note(Decision(id: branch.id, participants: branch.participants, committed: committed), after: .none)
        if byHand == committed {
            remove(index)
        } else {
            branches[index].state = .contradicted(committedByHand: byHand)
        }
    }

    /// Transactions in doubt and those decided by hand, in slot order.
    private func doubts(_ now: UInt64) -> [DoubtfulTransaction] {
        let listed = branches.lazy.compactMap { branch -> DoubtfulTransaction? in
            guard let standing = branch.state.standing else { return nil }
            return DoubtfulTransaction(
                transaction: branch.id.rawValue, standing: standing, coordinator: branch.id.coordinator,
                milliseconds: (now - min(now, branch.since)) / 1_000_000, command: branch.work.command,
                accounts: branch.holdsLocks ? lockedAccounts(by: branch.work) : [])
        }
        return Array(listed.prefix(Self.mostListed))
    }

    /// The accounts of a payment that are here; none for work that locks them all.
    private func lockedAccounts(by work: Work) -> [UInt32] {
        guard case .pay(let payment) = work else { return [] }
        let places = (accounts.payer(of: payment).map { [$0] } ?? []) + accounts.payees(of: payment)
        return places.map { UInt32($0 * sharding.participants + number) }
    }
}

extension Branch.State {
    /// The state as `INDOUBT` lists it, or nil if it isn't listed.
    fileprivate var standing: DoubtfulTransaction.Standing? {
        switch self {
        case .prepared, .committable: .inDoubt
        case .decidedByHand(let committed): committed ? .committedByHand : .abortedByHand
        case .contradicted(let committed): committed ? .wronglyCommitted : .wronglyAborted
        case .free, .starting, .waiting, .reading: nil
        }
    }
}

extension Work {
    /// The client command that requests this work.
    fileprivate var command: String {
        switch self {
        case .pay(let payment):
            "TRANSFER \(payment.id) \(payment.from) \(payment.to) \(payment.amount)"
                + (payment.count == 1 ? "" : " \(payment.count)")
        case .open(let first, let count, let balance): "OPEN \(first) \(count) \(balance)"
        case .read(let first, let count): "BALANCES \(first) \(count)"
        case .find(let transfer, let payer): "OUTCOME \(transfer) \(payer)"
        }
    }
}
