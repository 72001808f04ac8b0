import Verification

/// Finds an overdraft that later money has covered.
///
/// An account has at most its opening balance and all that was sent to it so far, less its confirmed payments.
struct BalanceCeilings: Sendable {
    /// How long a payee may spend the money of a transfer that aborts.
    enum AbortedMoney { case never, untilAnswer, always }

    private struct Change {
        let time: UInt64
        let amount: Int64
        /// The index of its transfer.
        let place: Int
    }

    private var ceilings: [Int64]
    private let abortedMoney: AbortedMoney
    private(set) var overdraft: Counterexample?

    var overdrawnAccount: Int? { ceilings.firstIndex { $0 < 0 } }

    init(opening: [Int64], abortedMoney: AbortedMoney) {
        // A debt from before the load isn't the load's overdraft.
        ceilings = opening.map { max(0, $0) }
        self.abortedMoney = abortedMoney
    }

    /// - Parameter transfers: all since the last check. No operation is in flight.
    mutating func check(among transfers: ArraySlice<TransferRecord>) {
        guard overdraft == nil else { return }
        for (account, changes) in changes(by: transfers).sorted(by: { $0.key < $1.key }) {
            // At equal times, money arrives first.
            let ordered = changes.sorted { $0.time == $1.time ? $0.amount > $1.amount : $0.time < $1.time }
            for (position, change) in ordered.enumerated() {
                let before = ceilings[account]
                let (after, overflows) = before.addingReportingOverflow(change.amount)
                ceilings[account] = overflows ? .max : after
                guard ceilings[account] < 0 else { continue }
                let earlier = ordered[..<position].suffix(3).map { transfers[$0.place].event }
                overdraft = Counterexample(
                    summary: "overdraft: account \(account) paid \(-change.amount) when it had at most \(before) left",
                    events: earlier + [transfers[change.place].event.asOffender])
                return
            }
        }
    }

    private func changes(by transfers: ArraySlice<TransferRecord>) -> [Int: [Change]] {
        var changes: [Int: [Change]] = [:]
        for (place, transfer) in zip(transfers.indices, transfers) where transfer.lastAccount < ceilings.count {
            let mayCredit = transfer.outcome != .aborted || abortedMoney != .never
            transfer.forEachChange { account, amount in
                guard amount < 0 ? transfer.outcome == .committed : mayCredit else { return }
                let time = amount < 0 ? transfer.returnedNanoseconds : transfer.invokedNanoseconds
                changes[account, default: []].append(Change(time: time, amount: amount, place: place))
                guard transfer.outcome == .aborted, abortedMoney == .untilAnswer else { return }
                changes[account]?.append(Change(time: transfer.returnedNanoseconds, amount: -amount, place: place))
            }
        }
        return changes
    }
}
