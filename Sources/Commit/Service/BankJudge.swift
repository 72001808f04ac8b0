import ProtocolKit
import Verification

/// Checks a bank's history: every transfer is atomic, and no money is created or lost.
///
/// The final balances show whether transfers were atomic. So the judge can drop a committed transfer at any time if it
/// adds it to the opening balances. An aborted transfer can simply be dropped.
public struct BankJudge: HistoryJudge {
    private let promise: TransactionPromise
    private let accounts: Int
    /// The opening balances, changed by the committed transfers that were dropped.
    private var balances: [Int64]
    private var dropped = (transfers: 0, committed: 0, audits: 0)
    /// The verdict on a dropped audit that was wrong.
    private var wrongAudit: Verdict?
    private var isOpened = false
    private var transfers = RunList<TransferRecord>()
    private var audits = RunList<AuditRecord>()
    private var final: [Int64?]
    private var others = 0
    /// The partial transfers that audits have seen, if the isolation level allows them.
    private var halfDone: HalfDoneTransfers
    /// Whether accounts couldn't be read because of a parked transaction.
    private var isParked = false

    /// Creates a judge for one run.
    public init(options: WorkloadOptions, promise: TransactionPromise) {
        self.promise = promise
        accounts = BankSource.accounts(options)
        final = Array(repeating: nil, count: accounts)
        balances = Array(repeating: BankSource.openingBalance, count: accounts)
        halfDone = HalfDoneTransfers(total: Int64(accounts) * BankSource.openingBalance)
    }

    /// Number of operations recorded.
    public var count: Int { heldCount + others + dropped.transfers + dropped.audits }

    /// Number of transfers and audits held.
    public var heldCount: Int { transfers.count + audits.count }

    /// Records one finished operation.
    public mutating func record(
        client: Int, user: Int, note operation: BankOperation, completion: Completion<BankResult>, sent: UInt64,
        received: UInt64
    ) {
        switch (operation, completion) {
        case (.transfer(let id, let from, let to, let count, let amount), _):
            let outcome = Self.outcome(completion)
            if outcome == .committed, BankOperationKind(operation) != .local {
                halfDone.move(amount * Int64(count), from: sent, to: received)
            }
            transfers.append(
                TransferRecord(
                    transaction: id, from: from, to: to, receivers: count, amount: amount, outcome: outcome,
                    client: UInt16(truncatingIfNeeded: user), invokedNanoseconds: sent,
                    returnedNanoseconds: outcome == .indeterminate ? .max : received))
        case (.audit, .answered(.values(let sums))):
            let total = sums.reduce(0, &+)
            audits.append(AuditRecord(total: total, invokedNanoseconds: sent, returnedNanoseconds: received))
            halfDone.audit(total)
        case (.balances(let first, _), .answered(.values(let values))):
            others += 1
            for (offset, value) in values.enumerated() where Int(first) + offset < accounts {
                final[Int(first) + offset] = value
            }
        case (.balances, .answered(.aborted(.parked))):
            others += 1
            isParked = true
        case (.open, .answered(.committed)):
            others += 1
            isOpened = true
        default: others += 1
        }
    }

    private static func outcome(_ completion: Completion<BankResult>) -> TransferRecord.Outcome {
        switch completion {
        case .answered(.committed): .committed
        case .answered(.aborted), .failed: .aborted
        case .answered(.values), .indeterminate: .indeterminate
        }
    }

    /// Returns true: the history can always be checked in pieces.
    public static func canSettle(options: WorkloadOptions, promise: TransactionPromise) -> Bool { true }

    /// Checks the audits so far, and drops the transfers whose outcome is known.
    public mutating func settle(budgetNanoseconds: UInt64) {
        let history = BankHistory(
            initialBalances: balances, finalBalances: nil, transfers: transfers.all, audits: audits.all)
        if promise.isolation.hidesHalfDone, wrongAudit == nil, !audits.isEmpty {
            let deadline = ContinuousClock.now + .nanoseconds(Int64(clamping: budgetNanoseconds))
            let verdict = AtomicityChecker.check(history, deadline: deadline)
            if verdict.isUnknown { return }
            if verdict.isViolated { wrongAudit = verdict }
        }
        // Keep one transfer and one audit, so that the history doesn't look empty.
        let witness = history.transfers.lastIndex { $0.outcome == .committed }
        var kept: [TransferRecord] = []
        for (place, transfer) in history.transfers.enumerated() {
            let isKnown = transfer.lastAccount < accounts && transfer.outcome != .indeterminate
            guard isKnown, place != witness else {
                kept.append(transfer)
                continue
            }
            dropped.transfers += 1
            guard transfer.outcome == .committed else { continue }
            dropped.committed += 1
            transfer.forEachChange { balances[$0] &+= $1 }
        }
        transfers = RunList(kept)
        dropped.audits += max(0, audits.count - 1)
        audits = RunList(history.audits.suffix(1))
    }

    /// The verdicts on `atomic` and, if the isolation level hides partial transfers, on `money-conserved`.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let final = self.final.compactMap { $0 }
        var atomic = BankHistory(
            initialBalances: balances, finalBalances: final.count == accounts ? final : nil, transfers: transfers.all)
        let committed = dropped.committed + transfers.lazy.filter { $0.outcome == .committed }.count
        let indeterminate = transfers.lazy.filter { $0.outcome == .indeterminate }.count
        let unopened = Verdict.unknown(reason: "the accounts were not opened in this run")
        let parked = Verdict.unknown(reason: "a transaction is parked: PARKED lists it, and RETRY tries it again")
        let start = ContinuousClock.now
        let budget = Duration.nanoseconds(Int64(clamping: budgetNanoseconds))
        let atomicVerdict =
            isParked ? parked : isOpened ? AtomicityChecker.check(atomic, deadline: start + budget / 2) : unopened
        let atomicity = JudgedProperty(
            property: promise.atomicity.rawValue, verdict: atomicVerdict,
            basis: "\(dropped.transfers + transfers.count) transfers on \(accounts) accounts, \(committed) committed, "
                + "\(indeterminate) without an answer; \(final.count) final balances")
        guard promise.isolation.hidesHalfDone else { return [atomicity] }
        atomic.finalBalances = nil
        atomic.audits = audits.all
        let conserved =
            isOpened ? wrongAudit ?? AtomicityChecker.check(atomic, deadline: start + budget) : unopened
        return [
            atomicity,
            JudgedProperty(
                property: "money-conserved", verdict: conserved,
                basis: "\(dropped.audits + audits.count) audits of \(accounts) accounts"),
        ]
    }

    /// Statistics on the partial transfers that audits have seen; empty if the isolation level hides them.
    public var figures: [(name: String, value: Double)] { promise.isolation.hidesHalfDone ? [] : halfDone.figures }
}
