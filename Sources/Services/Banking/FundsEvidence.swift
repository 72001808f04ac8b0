import ProtocolKit
import Verification

/// Checks that a bank refuses transfers that the payer can't afford.
///
/// It looks for a committed transfer of more money than the bank has, for a final balance below zero, and at the
/// ``BalanceCeilings``.
struct FundsEvidence: Sendable {
    /// The sum of all balances above zero.
    private let total: Int64
    /// The transfers of the kind `overdraft` that were refused for lack of funds.
    private var refused = 0
    private var hasOverdrafts = false
    /// Whether any transfer has committed. A bank that refuses all transfers shows no check of funds.
    private var hasCommitted = false
    /// The committed transfers of more money than the bank has, and the first of them.
    private var paid = 0
    private var firstPaid: TransferRecord?
    /// The accounts that were below zero before the load.
    private let debts: [Int: Int64]
    private var ceilings: BalanceCeilings
    /// A saga may credit the payee first, and wait until it can take that back. So these only raise a doubt.
    private var doubtingCeilings: BalanceCeilings?
    /// These say where the relays must test a saga's aborts.
    private var floors: BalanceFloors?
    /// The ordinary transfers of such a saga that got no definite answer.
    private var unanswered = 0
    var creditsPayeesFirst = false
    var hasUntestedAborts = false
    var doubtOfRelays: String?

    /// - Parameters:
    ///   - isForeign: whether the bank may take money back by force. Our own sagas wait for it.
    ///   - spent: the accounts of the ``Spender``s.
    init(opening: [Int64], promise: TransactionPromise, isForeign: Bool, spent: Range<Int> = 0..<0) {
        let compensates = promise.atomicity == .compensated
        let undoubted: BalanceCeilings.AbortedMoney = isForeign ? .never : .untilAnswer
        ceilings = BalanceCeilings(opening: opening, abortedMoney: compensates ? .always : .never)
        doubtingCeilings = compensates ? BalanceCeilings(opening: opening, abortedMoney: undoubted) : nil
        floors = compensates && isForeign ? BalanceFloors(opening: opening, spent: spent) : nil
        total = opening.reduce(0) { $0 &+ max(0, $1) }
        debts = Dictionary(uniqueKeysWithValues: zip(0..., opening).filter { $0.1 < 0 })
    }

    mutating func record(_ transfer: TransferRecord, _ completion: Completion<BankResult>) {
        if transfer.outcome == .committed { hasCommitted = true }
        let lacksFunds = if case .answered(.aborted(.insufficientFunds)) = completion { true } else { false }
        if transfer.outcome == .aborted, !lacksFunds { floors?.note(aborted: transfer) }
        if transfer.outcome == .indeterminate, transfer.amount <= BankSource.largestAmount, floors != nil {
            unanswered += 1
            floors?.note(unanswered: transfer)
        }
        guard transfer.amount > BankSource.largestAmount else { return }
        hasOverdrafts = true
        if lacksFunds { refused += 1 }
        guard transfer.outcome == .committed, transfer.amount > total else { return }
        paid += 1
        firstPaid = firstPaid ?? transfer
    }

    /// - Parameter transfers: all since the last check. No operation is in flight.
    mutating func check(among transfers: ArraySlice<TransferRecord>) {
        ceilings.check(among: transfers)
        doubtingCeilings?.check(among: transfers)
        floors?.check(among: transfers)
    }

    /// - Parameter transfers: all since the last check.
    func exposedAccounts(after transfers: @autoclosure () -> ArraySlice<TransferRecord>) -> Set<UInt32> {
        guard var floors else { return [] }
        floors.check(among: transfers())
        return floors.exposed
    }

    /// Says why the load leaves the property untested; nil if it doesn't.
    var gap: String? {
        guard hasOverdrafts else { return "the load had no overdraft; add overdraft to --mix, or run longer" }
        guard refused > 0 else {
            return "no overdraft of the load was refused for a lack of funds (an adapter's error 22)"
        }
        guard unanswered > 0 else { return nil }
        return "it can't be tested how a transfer without a definite answer is undone, and the load had \(unanswered)"
    }

    /// Says why no history can confirm the property; nil if one can.
    ///
    /// A saga may take a payee's spent money back by force, and give it again when it tries once more. Or later income
    /// may cover the debt. Its answers are then those of a saga that has waited.
    var blindSpot: String? {
        floors == nil ? nil : "a saga can overdraw an account for a moment without any client seeing it"
    }

    /// The last transfers that may have changed a balance.
    private static func lastEvents(of account: Int, in transfers: [TransferRecord]) -> [Counterexample.Event] {
        let own = transfers.filter { $0.outcome != .aborted && [$0.from, $0.to].contains(UInt32(account)) }
        return own.suffix(4).map(\.event)
    }

    /// The verdict on `no-overdraft`; nil if the run hasn't tested it.
    ///
    /// - Parameters:
    ///   - late: an overdraft by the ``SecondTries``.
    ///   - trustsAnswers: whether the final balances agree with the answers, on which the ceilings rest.
    func verdict(final: [Int64?], after transfers: [TransferRecord], late: Counterexample?, trustsAnswers: Bool)
        -> JudgedProperty?
    {
        let overdrawn = final.indices.filter { final[$0] ?? 0 < debts[$0, default: 0] }
        let verdict: Verdict
        if let transfer = firstPaid {
            let summary =
                "overdraft: account \(transfer.from) paid \(transfer.amount), and the bank has \(total) in all"
            verdict = .violated(Counterexample(summary: summary, events: [transfer.event.asOffender]))
        } else if let account = overdrawn.first {
            let summary = "overdraft: account \(account) ends at \(final[account] ?? 0)"
            verdict = .violated(Counterexample(summary: summary, events: Self.lastEvents(of: account, in: transfers)))
        } else if let late {
            verdict = .violated(late)
        } else if trustsAnswers, let covered = ceilings.overdraft {
            verdict = .violated(covered)
        } else if trustsAnswers, let account = doubtingCeilings?.overdrawnAccount {
            verdict = .unknown(
                reason: "account \(account) was overdrawn for a while, or spent the money of an aborted transfer")
        } else if creditsPayeesFirst {
            verdict = .unknown(
                reason: "payees get money before the payer's funds are checked, so taking it back may overdraw them")
        } else if let account = debts.keys.min() {
            verdict = .unknown(reason: "account \(account) was below zero before the load")
        } else if let account = floors?.exposedToUnanswered.min() {
            verdict = .unknown(
                reason: "account \(account) ran nearly empty, so undoing a transfer that got no definite answer may "
                    + "have overdrawn it; with a larger --key-count, such as 1000, fewer accounts run empty")
        } else if let doubtOfRelays {
            verdict = .unknown(reason: doubtOfRelays)
        } else if gap == nil, blindSpot == nil, hasCommitted, !hasUntestedAborts {
            verdict = .correct
        } else {
            return nil
        }
        return JudgedProperty(
            property: "no-overdraft", verdict: verdict,
            basis:
                "\(refused) of \(refused + paid) transfers beyond the payer's funds refused; \(final.count { $0 ?? 0 < 0 }) of "
                + "\(final.count { $0 != nil }) final balances below zero")
    }
}
