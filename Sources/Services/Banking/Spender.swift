import ProtocolKit
import Workload

/// A user whose two accounts take turns to pay each other all that they have.
///
/// A recovery may forget that a prepared transfer has reserved its money. So a payment without an answer is sent again
/// at once. If both commit, the payer ends below zero, because the user then moves on to two fresh accounts.
struct Spender: Sendable {
    struct Payment: Equatable {
        let from: Int
        let to: Int
        let amount: Int64
    }

    private static let usersPerSpender = 4
    private static let mostSpenders = 4
    /// The final balances must tell which of them have committed.
    private static let mostDoubts = 4
    /// So many refusals of an amount that has never been paid mean that the bank limits the size of a transfer.
    private static let refusalsAtLimit = 3

    /// It uses the first two.
    private var accounts: Range<Int>
    private var balanceOfFirst = BankSource.openingBalance
    private var doubts = 0
    private var refusals = 0
    /// Each bank takes this amount.
    private var largestPaid = BankSource.largestAmount
    private var largestAmount: Int64
    private var underWay: (id: UInt64, payment: Payment)?

    /// Nil for the users that make the usual load.
    ///
    /// - Parameter mix: large amounts count as overdrafts, and a kind that the load has begun must be served to its end.
    init?(user: Int, users: Int, accounts all: Range<Int>, mix: OperationMix) {
        let spenders = min(Self.mostSpenders, max(users / Self.usersPerSpender, min(1, users - 1)))
        guard user < spenders, !all.isEmpty else { return nil }
        let count = all.count / spenders
        accounts = all.dropFirst(user * count).prefix(count)
        let hasOverdrafts = mix.shares.contains { $0.kind == BankOperationKind.overdraft.name && $0.weight > 0 }
        largestAmount = hasOverdrafts ? .max : BankSource.largestAmount
    }

    /// Nil once it has used all its accounts.
    mutating func nextPayment(id: UInt64) -> Payment? {
        // Another attempt's answer may have ended the operation.
        if let lost = underWay { note(.indeterminate(.timedOut), of: lost.id) }
        guard accounts.count >= 2 else { return nil }
        let (first, second) = (accounts.lowerBound, accounts.lowerBound + 1)
        let payment =
            balanceOfFirst > 0
            ? Payment(from: first, to: second, amount: min(balanceOfFirst, largestAmount))
            : Payment(from: second, to: first, amount: min(2 * BankSource.openingBalance, largestAmount))
        underWay = (id, payment)
        return payment
    }

    mutating func note(_ completion: Completion<BankResult>, of id: UInt64) {
        guard underWay?.id == id, let payment = underWay.take()?.payment else { return }
        switch completion {
        case .answered(.committed) where doubts > 0, .answered(.aborted(.insufficientFunds)) where doubts > 0: moveOn()
        case .answered(.committed):
            refusals = 0
            largestPaid = max(largestPaid, payment.amount)
            balanceOfFirst += payment.from == accounts.lowerBound ? -payment.amount : payment.amount
        case .answered(.aborted), .failed:
            guard doubts == 0, payment.amount > largestPaid else { return }
            refusals += 1
            if refusals == Self.refusalsAtLimit { largestAmount = largestPaid }
        case .answered(.values), .indeterminate:
            doubts += 1
            if doubts == Self.mostDoubts { moveOn() }
        }
    }

    private mutating func moveOn() {
        accounts = accounts.dropFirst(2)
        balanceOfFirst = BankSource.openingBalance
        doubts = 0
    }
}
