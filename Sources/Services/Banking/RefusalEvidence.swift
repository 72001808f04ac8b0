import ProtocolKit
import Verification

/// Checks that a bank gives true reasons for its refusals.
///
/// A transfer may reserve the payer's money even if it aborts, and no promise says when money arrives. So a lack of
/// funds is surely false only if the opening balance covers all that was ever asked of the account. It leaves a doubt
/// if only overdue money explains it, at a time when nothing else was slow or failed. See also ``SecondTries``.
struct RefusalEvidence: Sendable {
    private struct Account {
        /// The sum of the transfers that it was asked to pay.
        var asked: Int64 = 0
        /// The payments to it and its aborted transfers, once their money should be there.
        var due: Int64 = 0
    }

    private struct Event {
        /// At equal times, this order favours the bank.
        enum Kind: Comparable {
            case asked(Int64)
            case refusalBegan(Int)
            case refusalEnded(Int)
            case due(Int64)
        }

        let time: UInt64
        let account: Int
        let kind: Kind
    }

    /// Money may be held up for this long before and after an operation that failed or was slow.
    private static let troubleSeconds: UInt64 = 5

    private let opening: [Int64]
    /// How long after a transfer's answer its money may still be on its way.
    private let lagNanoseconds: UInt64
    private var accounts: [Int: Account] = [:]
    /// The refusals that haven't been checked yet.
    private var refusals: [TransferRecord] = []
    /// The money that wasn't due yet at the last check.
    private var pending: [Event] = []
    private var troubledSeconds: Set<UInt64> = []
    private var refused = 0
    private var violation: Counterexample?
    private var doubt: String?
    var secondTries: SecondTries

    init(opening: [Int64], promise: TransactionPromise, salt: UInt32) {
        self.opening = opening
        secondTries = SecondTries(accounts: opening.count, salt: salt)
        lagNanoseconds = promise.isolation.hidesHalfDone ? .milliseconds(250) : .seconds(5)
    }

    /// The ids of the transfers that found no funds since the last check.
    var unfunded: Set<UInt64> { Set(refusals.lazy.map { $0.transaction }) }

    /// Takes the end of any operation.
    mutating func note(_ completion: Completion<BankResult>, sent: UInt64, received: UInt64) {
        let isSlow = received - min(sent, received) > min(lagNanoseconds, .seconds(1))
        if case .answered(let result) = completion, result != .aborted(.unavailable), !isSlow { return }
        let seconds = (sent / .seconds(1))...(max(sent, received) / .seconds(1))
        troubledSeconds.formUnion(seconds.prefix(600))
    }

    /// Takes a transfer that was sent after the accounts were opened.
    mutating func record(_ transfer: TransferRecord, abortedFor reason: AbortReason?) {
        guard transfer.lastAccount < opening.count else { return }
        secondTries.note(transfer, abortedFor: reason)
        guard transfer.outcome != .committed else { return }
        switch reason {
        case .insufficientFunds:
            refused += 1
            refusals.append(transfer)
        case .noSuchAccount:
            refused += 1
            violation = violation ?? transfer.lostAccount
        default: break
        }
    }

    mutating func checkSecondTries(after funds: FinalFunds) {
        violation = violation ?? secondTries.falseRefusal(after: funds)
        doubt = secondTries.doubt(after: funds) ?? doubt
    }

    /// Checks the refusals so far, while no operation is in flight.
    ///
    /// - Parameter transfers: all since the last check.
    mutating func check(among transfers: ArraySlice<TransferRecord>) {
        guard let now = transfers.lazy.map({ $0.invokedNanoseconds }).max() else { return }
        let payers = Set(refusals.lazy.filter { $0.amount <= BankSource.largestAmount }.map { Int($0.from) })
        var ordered: [Event] = []
        var later: [Event] = []
        var accounts = accounts
        forEachEvent(of: transfers) { event in
            if case .due = event.kind, event.time > now {
                later.append(event)
            } else if payers.contains(event.account) {
                ordered.append(event)
            } else {
                Self.apply(event, to: &accounts)
            }
        }
        ordered.sort { ($0.time, $0.kind) < ($1.time, $1.kind) }

        var dueAtBeginning = [Int64](repeating: 0, count: refusals.count)
        for event in ordered {
            let account = accounts[event.account] ?? Account()
            switch event.kind {
            case .refusalBegan(let place): dueAtBeginning[place] = account.due
            case .refusalEnded(let place): judge(refusals[place], asked: account.asked, due: dueAtBeginning[place])
            case .asked, .due: Self.apply(event, to: &accounts)
            }
        }
        self.accounts = accounts
        pending = later
        refusals = []
    }

    private static func apply(_ event: Event, to accounts: inout [Int: Account]) {
        if case .asked(let amount) = event.kind { accounts[event.account, default: Account()].asked &+= amount }
        if case .due(let amount) = event.kind { accounts[event.account, default: Account()].due &+= amount }
    }

    private func forEachEvent(of transfers: ArraySlice<TransferRecord>, _ body: (Event) -> Void) {
        for event in pending { body(event) }
        let unfunded = unfunded
        for transfer in transfers {
            // A transfer that found no money holds none after its answer. Otherwise each lie would excuse the next.
            let lag = unfunded.contains(transfer.transaction) ? 0 : lagNanoseconds
            transfer.forEachChange { account, change in
                if change < 0 {
                    body(Event(time: transfer.invokedNanoseconds, account: account, kind: .asked(-change)))
                }
                guard transfer.outcome == (change < 0 ? .aborted : .committed) else { return }
                body(Event(time: transfer.returnedNanoseconds &+ lag, account: account, kind: .due(abs(change))))
            }
        }
        for (place, refusal) in refusals.enumerated() {
            body(Event(time: refusal.invokedNanoseconds, account: Int(refusal.from), kind: .refusalBegan(place)))
            body(Event(time: refusal.returnedNanoseconds, account: Int(refusal.from), kind: .refusalEnded(place)))
        }
    }

    /// - Parameter asked: includes the refused transfer, for which an earlier attempt may have reserved the money.
    private mutating func judge(_ refusal: TransferRecord, asked: Int64, due: Int64) {
        let cost = refusal.cost
        let least = opening[Int(refusal.from)] &- asked
        guard least &+ due >= cost, violation == nil else { return }
        let claim = "account \(refusal.from) was said to lack the funds for \(cost)"
        guard least < cost else {
            violation = refusal.falseRefusal("\(claim), and had at least \(least &+ cost)")
            return
        }
        guard doubt == nil, !isNearTrouble(refusal) else { return }
        doubt =
            "\(claim), and had at least \(least &+ due &+ cost) unless money arrived over \(lagNanoseconds / 1_000_000) ms late"
    }

    private func isNearTrouble(_ refusal: TransferRecord) -> Bool {
        let second = refusal.invokedNanoseconds / .seconds(1)
        let near = (second - min(second, Self.troubleSeconds))...(second + Self.troubleSeconds)
        return near.contains { troubledSeconds.contains($0) }
    }

    /// The verdict on `true-refusals`; nil if all are explained, which doesn't prove them true.
    var verdict: JudgedProperty? {
        guard let verdict = violation.map(Verdict.violated) ?? doubt.map({ .unknown(reason: $0) }) else { return nil }
        return JudgedProperty(
            property: "true-refusals", verdict: verdict,
            basis: "\(refused) transfers refused for a lack of funds or of an account")
    }
}

extension TransferRecord {
    func falseRefusal(_ claim: String) -> Counterexample {
        Counterexample(summary: "false refusal: \(claim)", events: [event(abortedFor: .insufficientFunds).asOffender])
    }

    var lostAccount: Counterexample {
        Counterexample(
            summary: "lost account: one that had been opened was said not to exist",
            events: [event(abortedFor: .noSuchAccount).asOffender])
    }

    func event(abortedFor reason: AbortReason?) -> Counterexample.Event {
        var told = event
        if reason == .insufficientFunds { told.label += " for a lack of funds" }
        if reason == .noSuchAccount { told.label += " for a missing account" }
        return told
    }
}
