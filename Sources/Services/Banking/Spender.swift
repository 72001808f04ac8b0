import ProtocolKit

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

    /// Each bank takes a transfer of all the money of two such accounts.
    static let openingBalance = BankSource.largestAmount / 2

    private static let mostSpenders = 48
    /// The final balances must tell which of them have committed.
    private static let mostDoubts = 4

    /// It uses the first two.
    private var accounts: Range<Int>
    private var balanceOfFirst = Self.openingBalance
    private var doubts = 0
    private var underWay: (id: UInt64, payment: Payment)?

    /// Nil for the users that make the usual load, which are at least a quarter.
    ///
    /// An adapter may pass on one request at a time, and only a few crashes leave it prepared. It must be a spender's.
    init?(user: Int, users: Int, accounts all: Range<Int>) {
        let spenders = min(Self.mostSpenders, 3 * users / 4)
        guard user < spenders, !all.isEmpty else { return nil }
        let count = all.count / spenders
        accounts = all.dropFirst(user * count).prefix(count)
    }

    /// Whether a payment is to be sent again.
    var isInDoubt: Bool { doubts > 0 || underWay != nil }

    /// Nil once it has used all its accounts.
    mutating func nextPayment(id: UInt64) -> Payment? {
        // Another attempt's answer may have ended the operation.
        if let lost = underWay { note(.indeterminate(.timedOut), of: lost.id) }
        guard accounts.count >= 2 else { return nil }
        let (first, second) = (accounts.lowerBound, accounts.lowerBound + 1)
        let payment =
            balanceOfFirst > 0
            ? Payment(from: first, to: second, amount: balanceOfFirst)
            : Payment(from: second, to: first, amount: 2 * Self.openingBalance)
        underWay = (id, payment)
        return payment
    }

    mutating func note(_ completion: Completion<BankResult>, of id: UInt64) {
        guard underWay?.id == id, let payment = underWay.take()?.payment else { return }
        switch completion {
        case .answered(.committed) where doubts > 0, .answered(.aborted(.insufficientFunds)) where doubts > 0: moveOn()
        case .answered(.committed):
            balanceOfFirst += payment.from == accounts.lowerBound ? -payment.amount : payment.amount
        case .answered(.aborted), .failed: break
        case .answered(.values), .indeterminate:
            doubts += 1
            if doubts == Self.mostDoubts { moveOn() }
        }
    }

    private mutating func moveOn() {
        accounts = accounts.dropFirst(2)
        balanceOfFirst = Self.openingBalance
        doubts = 0
    }
}
