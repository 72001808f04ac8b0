import ProtocolKit

/// A user with two small accounts, of which the richer one pays the other.
///
/// A recovery may forget that a prepared transfer has reserved its money. So after a payment without an answer, the
/// payer at once asks for nearly all that it had. If both commit, it ends below zero, because the user then moves on to
/// two fresh accounts. A recovery may also repeat a debit, so the payer can afford each usual payment twice.
struct Spender: Sendable {
    struct Payment: Equatable {
        let from: Int
        let to: Int
        let amount: Int64
    }

    /// Even the money of two such accounts is no more than the usual load's largest amount.
    static let openingBalance = BankSource.largestAmount / 2

    /// They differ, so that lost payments don't cancel out. They are even, as a loss of power needs.
    private static let amounts: [Int64] = [12, 22, 16, 24, 14, 20, 18]
    /// What a payer in doubt leaves. A loss of power makes some amounts odd, so its balance isn't known exactly.
    private static let margin: Int64 = 6
    /// The final balances must tell which of them have committed.
    private static let mostDoubts = 4

    /// It uses the first two.
    private var accounts: Range<Int>
    private var balanceOfFirst = Self.openingBalance
    private var committed = 0
    private var doubts = 0
    private var underWay: (id: UInt64, payment: Payment)?

    /// Nil if there are no such accounts.
    ///
    /// Every user is a spender, since only a few crashes leave a transfer prepared, and it may be any user's.
    init?(user: Int, users: Int, accounts all: Range<Int>) {
        guard !all.isEmpty else { return nil }
        let count = all.count / users
        accounts = all.dropFirst(user * count).prefix(count)
    }

    /// Whether a payment has got no answer.
    var isInDoubt: Bool { doubts > 0 || underWay != nil }

    /// Nil once it has used all its accounts.
    mutating func nextPayment(id: UInt64) -> Payment? {
        // Another attempt's answer may have ended the operation.
        if let lost = underWay { note(.indeterminate(.timedOut), of: lost.id) }
        guard accounts.count >= 2 else { return nil }
        let (first, second) = (accounts.lowerBound, accounts.lowerBound + 1)
        let balanceOfSecond = 2 * Self.openingBalance - balanceOfFirst
        let (from, to) = balanceOfFirst >= balanceOfSecond ? (first, second) : (second, first)
        let nearlyAll = max(balanceOfFirst, balanceOfSecond) - Self.margin
        let amount = doubts > 0 ? nearlyAll : Self.amounts[committed % Self.amounts.count]
        let payment = Payment(from: from, to: to, amount: amount)
        underWay = (id, payment)
        return payment
    }

    mutating func note(_ completion: Completion<BankResult>, of id: UInt64) {
        guard underWay?.id == id, let payment = underWay.take()?.payment else { return }
        switch completion {
        case .answered(.committed) where doubts > 0, .answered(.aborted(.insufficientFunds)) where doubts > 0: moveOn()
        case .answered(.committed):
            committed += 1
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
