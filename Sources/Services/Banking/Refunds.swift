import Verification

/// Pays back what the ``Drains`` have moved between neighbours, because a bank may outlive the run.
struct Refunds: Sendable {
    /// What each account owes to the next one by the committed transfers; negative if the next one owes it.
    private var debts: [UInt32: Int64] = [:]
    /// The debts that a transfer without an answer may have changed.
    private var uncertain: Set<UInt32> = []
    /// The changes of each account that aren't undone, because they are as small as those of the load.
    private var keptChanges: [UInt32: Int64] = [:]

    mutating func record(_ transfer: TransferRecord, for purpose: SecondTry.Purpose) {
        guard transfer.outcome != .aborted else { return }
        let isCommitted = transfer.outcome == .committed
        let isToNeighbour = transfer.receivers == 1 && abs(Int(transfer.from) - Int(transfer.to)) == 1
        if purpose == .repetition || purpose == .funding || !isToNeighbour {
            if isCommitted { transfer.forEachChange { keptChanges[UInt32($0), default: 0] += $1 } }
            return
        }
        let lower = min(transfer.from, transfer.to)
        let received = lower == transfer.to ? transfer.amount : -transfer.amount
        debts[lower, default: 0] += isCommitted ? received : 0
        if !isCommitted { uncertain.insert(lower) }
    }

    /// The refunds that their payers can afford now. Two of them may share an account.
    func open(by ledger: LateLedger, since funds: FinalFunds, largest: Int64) -> [SecondTry] {
        var debts = debts
        for account in uncertain.sorted() {
            let gain = ledger.balance(of: account, after: funds) &- funds.balances[Int(account)]
            debts[account] = gain &- keptChanges[account, default: 0] &+ debts[account &- 1, default: 0]
        }
        return debts.sorted { $0.key < $1.key }.compactMap { lower, debt in
            let from = debt > 0 ? lower : lower + 1
            let to = debt > 0 ? lower + 1 : lower
            let amount = min(Int64(clamping: debt.magnitude), ledger.balance(of: from, after: funds), largest)
            return amount > 0 ? SecondTry(key: .init(.refund, lower), from: from, to: to, amount: amount) : nil
        }
    }
}
