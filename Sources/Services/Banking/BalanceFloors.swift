import ProtocolKit
import Verification

/// Finds the accounts that may have spent the money of a transfer that aborted.
///
/// An account has at least its opening balance and its confirmed income, less all that it may have paid so far. While
/// that stays above zero, undoing a credit can't overdraw it.
struct BalanceFloors: Sendable {
    /// A saga may undo a transfer after its answer.
    private static let undoing = UInt64.milliseconds(250)

    private var floors: [Int64]
    /// These ask for too much on purpose. No income follows, so their final balances show an overdraft.
    private let spent: Range<Int>
    /// When each account may have held such money, since the last check.
    private var windows: [Int: [(start: UInt64, end: UInt64)]] = [:]
    private(set) var exposed: Set<UInt32> = []
    /// When each account was first sent a transfer that got no definite answer. That may be undone at any later time.
    private var firstUnanswered: [Int: UInt64] = [:]
    /// The accounts that may have spent such money. No relay can test how it is undone.
    private(set) var exposedToUnanswered: Set<UInt32> = []

    /// - Parameter spent: the accounts of the ``Spender``s.
    init(opening: [Int64], spent: Range<Int>) {
        floors = opening
        self.spent = spent
    }

    mutating func note(aborted transfer: TransferRecord) {
        let window = (transfer.invokedNanoseconds, transfer.returnedNanoseconds &+ Self.undoing)
        transfer.forEachChange { account, amount in
            guard amount > 0, !exposed.contains(UInt32(account)), !spent.contains(account) else { return }
            windows[account, default: []].append(window)
        }
    }

    mutating func note(unanswered transfer: TransferRecord) {
        transfer.forEachChange { account, amount in
            guard amount > 0 else { return }
            firstUnanswered[account] = min(firstUnanswered[account] ?? .max, transfer.invokedNanoseconds)
        }
    }

    /// - Parameter transfers: all since the last check. No operation is in flight.
    mutating func check(among transfers: ArraySlice<TransferRecord>) {
        var changes: [Int: [(time: UInt64, amount: Int64, end: UInt64)]] = [:]
        for transfer in transfers where transfer.outcome != .aborted && transfer.lastAccount < floors.count {
            guard transfer.amount <= BankSource.largestAmount else { continue }
            transfer.forEachChange { account, amount in
                guard amount < 0 || transfer.outcome == .committed else { return }
                guard windows[account] != nil || firstUnanswered[account] != nil else {
                    return floors[account] &+= amount
                }
                let time = amount < 0 ? transfer.invokedNanoseconds : transfer.returnedNanoseconds
                changes[account, default: []].append((time, amount, transfer.returnedNanoseconds))
            }
        }
        for (account, own) in changes {
            for change in own.sorted(by: { ($0.time, $0.amount) < ($1.time, $1.amount) }) {
                floors[account] &+= change.amount
                guard change.amount < 0, floors[account] < 0 else { continue }
                if let start = firstUnanswered[account], start <= change.end {
                    exposedToUnanswered.insert(UInt32(account))
                }
                guard !exposed.contains(UInt32(account)) else { continue }
                let overlaps = windows[account, default: []].contains {
                    $0.start <= change.end && change.time <= $0.end
                }
                if overlaps { exposed.insert(UInt32(account)) }
            }
        }
        windows = [:]
    }
}
