import Verification

/// Pays back what the ``Drains`` have moved, because a bank may outlive the run.
struct Refunds: Sendable {
    private struct Pair: Hashable {
        let lower: UInt32
        let upper: UInt32

        var areNeighbours: Bool { upper == lower + 1 }
    }

    /// What the lower account owes by the committed transfers; negative if the upper one owes it.
    private var debts: [Pair: Int64] = [:]
    /// The debts of neighbours that a transfer without an answer may have changed.
    private var uncertain: Set<Pair> = []
    /// The changes of each account that made no debt between neighbours. They are as small as those of the load.
    private var otherChanges: [UInt32: Int64] = [:]

    mutating func record(_ transfer: TransferRecord, for purpose: SecondTry.Purpose) {
        guard transfer.outcome != .aborted else { return }
        let isCommitted = transfer.outcome == .committed
        let isKept = purpose == .repetition
        for (payer, payee) in Self.hops(of: transfer, for: purpose) {
            let pair = Pair(lower: min(payer, payee), upper: max(payer, payee))
            if isCommitted, isKept || !pair.areNeighbours {
                otherChanges[payer, default: 0] -= transfer.amount
                otherChanges[payee, default: 0] += transfer.amount
            }
            guard !isKept else { continue }
            if !isCommitted, pair.areNeighbours {
                uncertain.insert(pair)
            } else if isCommitted || purpose == .refund {
                // The balances don't show whether a refund to a distant account has happened, so it isn't sent again.
                debts[pair, default: 0] += payee == pair.lower ? transfer.amount : -transfer.amount
            }
        }
    }

    /// The ``Relays`` count as payments from neighbour to neighbour, which can be paid back even without an answer.
    private static func hops(of transfer: TransferRecord, for purpose: SecondTry.Purpose) -> [(UInt32, UInt32)] {
        guard purpose == .lure || purpose == .relay else {
            return (transfer.to..<transfer.to + UInt32(transfer.receivers)).map { (transfer.from, $0) }
        }
        let isUpwards = transfer.from < transfer.to
        return isUpwards
            ? (transfer.from..<transfer.to).map { ($0, $0 + 1) } : (transfer.to..<transfer.from).map { ($0 + 1, $0) }
    }

    /// The refunds that their payers can afford now. Two of them may share an account.
    func open(by ledger: LateLedger, since funds: FinalFunds, largest: Int64) -> [SecondTry] {
        var debts = debts
        for pair in uncertain.sorted(by: { $0.lower < $1.lower }) {
            let account = pair.lower
            let gain = ledger.balance(of: account, after: funds) &- funds.balances[Int(account)]
            let below = Pair(lower: account &- 1, upper: account)
            debts[pair] = gain &- otherChanges[account, default: 0] &+ debts[below, default: 0]
        }
        return debts.sorted { ($0.key.lower, $0.key.upper) < ($1.key.lower, $1.key.upper) }.compactMap { pair, debt in
            let from = debt > 0 ? pair.lower : pair.upper
            let to = debt > 0 ? pair.upper : pair.lower
            let amount = min(Int64(clamping: debt.magnitude), ledger.balance(of: from, after: funds), largest)
            return amount > 0 ? SecondTry(key: .init(.refund, pair.lower), from: from, to: to, amount: amount) : nil
        }
    }
}
