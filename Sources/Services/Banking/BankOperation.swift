import ByteCoding
import ProtocolKit

/// A user's operation on a bank whose accounts are sharded over participants.
public enum BankOperation: Hashable, Sendable {
    /// Atomically moves `amount` from one account to each of `count` accounts starting at `to`.
    case transfer(id: UInt64, from: UInt32, to: UInt32, count: UInt16 = 1, amount: Int64)
    /// Reads all accounts at one instant and returns one sum per participant.
    case audit
    /// Reads a range of accounts at one instant.
    case balances(first: UInt32, count: UInt32)
    /// Opens those accounts of a range that aren't open, each with a balance.
    case open(first: UInt32, count: UInt32, balance: Int64)
}

/// The result of a bank's operation.
public enum BankResult: Hashable, Sendable {
    /// The transfer or opening has happened.
    case committed
    /// The transaction had no effect and never will.
    case aborted(AbortReason)
    /// The sums by participant, or the balances of a range in order.
    case values([Int64])
}

/// Why a transaction aborted.
public enum AbortReason: UInt8, CaseIterable, Hashable, Sendable, WireCase {
    /// The account would be overdrawn, so its participant votes no.
    case insufficientFunds = 1
    /// An account isn't open.
    case noSuchAccount
    /// Locks conflicted too often.
    case lockConflict
    /// A participant didn't vote in time.
    case unavailable
    /// A reading participant lost its locks before the vote.
    case locksLost
    /// An earlier transfer has used the id, or the id was cancelled.
    case duplicate
    /// The transfer that was asked about hasn't happened and won't.
    case notDone
    /// An operator aborted the transaction.
    case byHand
    /// A saga or an outbox message is partially done and waits for an operator. Until then `BALANCES` can't read its
    /// accounts.
    case parked
    /// The id is too old for the bank to know whether an earlier transfer has used it.
    case forgotten

    /// The word after `ABORTED`.
    public var word: StaticString {
        switch self {
        case .insufficientFunds: "insufficient-funds"
        case .noSuchAccount: "no-such-account"
        case .lockConflict: "lock-conflict"
        case .unavailable: "participant-unavailable"
        case .locksLost: "locks-lost"
        case .duplicate: "duplicate-id"
        case .notDone: "not-done"
        case .byHand: "by-hand"
        case .parked: "parked"
        case .forgotten: "forgotten-id"
        }
    }

    /// The event that counts aborts with this reason; nil if they are counted only in the total of aborts.
    package var event: ProtocolEvent? {
        switch self {
        case .insufficientFunds, .noSuchAccount, .duplicate, .notDone, .byHand, .parked, .forgotten: nil
        case .lockConflict, .locksLost: .abortedForConflict
        case .unavailable: .abortedForAbsence
        }
    }
}

// The bounds of a load, which are also those of a request to our nodes.
extension BankOperation {
    @inlinable package static var accountLimit: UInt32 { 1 << 24 }
    @inlinable package static var amountLimit: Int64 { 1 << 32 }
    @inlinable package static var rangeLimit: UInt32 { 1_000 }
}

extension BankOperation: MixedOperation {
    /// An audit needs no sync, and neither does an overdraft or the opening of an account that is open.
    package var writes: Bool { [.transfer, .local, .payout].contains(BankOperationKind(self)) }
}

extension BankOperation: SummedOperation {
    package func withAmount(odd isOdd: Bool) -> BankOperation {
        guard writes, case .transfer(let id, let from, let to, let count, let amount) = self else { return self }
        let even = amount + amount % 2
        return .transfer(id: id, from: from, to: to, count: count, amount: isOdd ? even - 1 : even)
    }
}
