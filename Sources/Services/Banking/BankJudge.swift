import ProtocolKit
import Verification

/// Checks a bank's history: every transfer is atomic, no money is created or lost, no account is overdrawn, and no
/// audit sees a transfer half done. The last two are named only if the run has tested them.
///
/// The final balances show whether transfers were atomic. So the judge can drop a committed transfer at any time if it
/// adds it to the opening balances. An aborted transfer can simply be dropped.
public struct BankJudge: HistoryJudge {
    private let promise: TransactionPromise
    private let accounts: Int
    private let spentAccounts: Range<Int>
    private let salt: UInt32
    private let shapes: [TransferShape]
    /// The opening balances, changed by the committed transfers that were dropped.
    private var balances: [Int64]
    private var dropped = (transfers: 0, committed: 0, audits: 0)
    /// The verdict on a dropped audit that was wrong.
    private var wrongAudit: Verdict?
    private var openedAccounts = 0
    /// When all accounts were known to be open.
    private var openedAt: UInt64?
    /// How many opening balances remain to be read from servers that others have used.
    private var unread: Int
    /// The money in accounts that the load doesn't use; nil until an audit has shown it.
    private var foreignMoney: Int64?
    private var transfers = RunList<TransferRecord>()
    private var audits = RunList<AuditRecord>()
    private var final: [Int64?]
    /// The accounts that were read since the last transfer with an answer, and those whose reads differed.
    private var readAtRest: Set<Int> = []
    private var disputed: Set<Int> = []
    /// When the last of the final balances were read.
    private var finalRead: (user: Int, sent: UInt64, received: UInt64)?
    private var others = 0
    /// The partial transfers that audits have seen, if the isolation level allows them.
    private var halfDone: HalfDoneTransfers
    /// The next two have checked the first `settledTransfers` of ``transfers``, and all that were dropped.
    private var funds: FundsEvidence
    private var refusals: RefusalEvidence
    private var settledTransfers = 0
    /// The evidence from the audits that were settled, of which ``audits`` still holds the first `settledAudits`.
    private var isolation: IsolationEvidence
    private var settledAudits = 0
    /// Whether the load has transfers that can commit.
    private let hasTransfers: Bool
    /// Whether accounts couldn't be read because of a parked transaction.
    private var isParked = false
    /// Nil unless the history needs second tries.
    private var scope: ScopeOfTries?
    private var leastAuditedTotal = Int64.max
    private var greatestAuditedTotal = Int64.min

    public init(options: WorkloadOptions, promise: TransactionPromise) {
        self.promise = promise
        accounts = BankSource.accounts(options)
        spentAccounts = BankSource.spentAccounts(options)
        salt = BankSource.salt(options)
        shapes = TransferShape.special(in: options)
        final = Array(repeating: nil, count: accounts)
        balances = Array(repeating: BankSource.openingBalance, count: accounts)
        (unread, foreignMoney) = options.keyPrefix == nil ? (0, 0) : (accounts, nil)
        let total = Int64(accounts) * BankSource.openingBalance
        halfDone = HalfDoneTransfers(total: total)
        funds = FundsEvidence(opening: balances, promise: promise, isForeign: false)
        refusals = RefusalEvidence(opening: balances, promise: promise, salt: salt)
        isolation = IsolationEvidence(total: total)
        hasTransfers = [BankOperationKind.transfer, .local, .payout].contains { options.mix.kinds.contains($0.name) }
    }

    public var count: Int { heldCount + others + dropped.transfers + dropped.audits }

    /// Number of transfers and audits held.
    public var heldCount: Int { transfers.count + audits.count }

    /// Records one finished operation.
    public mutating func record(
        client: Int, user: Int, note operation: BankOperation, completion: Completion<BankResult>, sent: UInt64,
        received: UInt64
    ) {
        if !isBeforeLoad, !isOfSecondTries(operation) { refusals.note(completion, sent: sent, received: received) }
        switch (operation, completion) {
        case (.transfer(let id, let from, let to, let count, let amount), _):
            let outcome = Self.outcome(completion)
            let transfer = TransferRecord(
                transaction: id, from: from, to: to, receivers: count, amount: amount, outcome: outcome,
                client: UInt16(truncatingIfNeeded: user), invokedNanoseconds: sent,
                returnedNanoseconds: outcome == .indeterminate ? .max : received)
            if isOfSecondTries(operation) {
                others += 1
                return refusals.secondTries.record(transfer, abortedFor: Self.reason(completion))
            }
            if outcome == .committed, BankOperationKind(operation) != .local {
                halfDone.move(amount * Int64(count), from: sent, to: received)
            }
            if outcome != .indeterminate, !readAtRest.isEmpty { (readAtRest, disputed) = ([], []) }
            funds.record(transfer, completion)
            if let openedAt, sent >= openedAt {
                refusals.record(transfer, abortedFor: Self.reason(completion))
            }
            transfers.append(transfer)
        case (.balances(let first, let count), .answered(.values(let values))) where refusals.secondTries.haveBegun:
            others += 1
            refusals.secondTries.record(balances: values.prefix(Int(count)), from: first)
        case (.balances(let first, _), _) where refusals.secondTries.haveBegun:
            others += 1
            refusals.secondTries.recordFailedRead(from: first, at: received)
        case (.balances(let first, _), .answered(.values(let values))) where unread > 0 && isBeforeLoad:
            others += 1
            takeOpening(values, from: Int(first))
        case (.audit, .answered(.values(let sums))):
            guard let foreignMoney else {
                others += 1
                if unread == 0, isBeforeLoad { self.foreignMoney = sums.reduce(0, &+) &- balances.reduce(0, &+) }
                return
            }
            let total = sums.reduce(0, &+) &- foreignMoney
            var audit = AuditRecord(total: total, invokedNanoseconds: sent, returnedNanoseconds: received)
            audit.user = UInt32(exactly: user)
            audits.append(audit)
            halfDone.audit(total)
            leastAuditedTotal = min(leastAuditedTotal, total)
            greatestAuditedTotal = max(greatestAuditedTotal, total)
        case (.balances(let first, _), .answered(.values(let values))):
            others += 1
            finalRead = (user, sent, received)
            for (offset, value) in values.enumerated() where Int(first) + offset < accounts {
                takeFinal(value, of: Int(first) + offset)
            }
            guard scope != nil, !final.contains(nil) else { return }
            let exposed = funds.exposedAccounts(after: transfers.all.dropFirst(settledTransfers))
            refusals.secondTries.lures.quota.targets.choose(exposed: exposed)
        case (.balances, .answered(.aborted(.parked))):
            others += 1
            isParked = true
        case (.open(_, let count, _), .answered(.committed)):
            others += 1
            openedAccounts += Int(count)
            if openedAccounts >= accounts { openedAt = openedAt ?? received }
        default: others += 1
        }
    }

    /// After faults, the balances are read through each node.
    private mutating func takeFinal(_ balance: Int64, of account: Int) {
        if readAtRest.insert(account).inserted {
            final[account] = balance
        } else if final[account] != balance {
            disputed.insert(account)
        }
    }

    /// A transfer without an answer may happen between two reads, so its accounts are left out.
    private var dispute: Verdict? {
        guard let finalFunds, let account = disputed.filter({ finalFunds.margins[$0] == 0 }).min() else { return nil }
        return .unknown(reason: "after the load, the nodes had different balances for account \(account)")
    }

    private func isOfSecondTries(_ operation: BankOperation) -> Bool {
        switch operation {
        case .transfer(let id, _, _, _, _):
            SecondTry.isAttempt(id: id) && (refusals.secondTries.haveBegun || !final.contains(nil))
        case .balances: refusals.secondTries.haveBegun
        case .audit, .open: false
        }
    }

    private var isShared: Bool { scope?.isShared == true }

    /// Whether a foreign bank credits the payee of an overdraft, by its promise or by an audit.
    ///
    /// Its compensations may overdraw a payee who has spent the money. ``Lures`` would park an honest saga of this kind.
    private var creditsPayeesFirst: Bool {
        guard scope != nil, promise.atomicity == .compensated else { return false }
        return promise.creditsPayeesFirst
            || greatestAuditedTotal > balances.reduce(0, &+) &+ BankOperation.amountLimit / 2
    }

    private var isBeforeLoad: Bool { transfers.isEmpty && dropped.transfers == 0 }

    private var isOpened: Bool { openedAccounts > 0 }

    /// Whether the accounts are open and their balances before the load are known.
    private var isReady: Bool { isOpened && unread == 0 }

    private mutating func takeOpening(_ values: [Int64], from first: Int) {
        for (offset, value) in values.enumerated() where first + offset < accounts && unread > 0 {
            balances[first + offset] = value
            unread -= 1
        }
        guard unread == 0 else { return }
        let total = balances.reduce(0, &+)
        halfDone = HalfDoneTransfers(total: total)
        funds = FundsEvidence(opening: balances, promise: promise, isForeign: true, spent: spentAccounts)
        refusals = RefusalEvidence(opening: balances, promise: promise, salt: salt)
        if let scope { refusals.secondTries.adopt(scope, shapes: shapes) }
        isolation = IsolationEvidence(total: total)
    }

    private static func outcome(_ completion: Completion<BankResult>) -> TransferRecord.Outcome {
        switch completion {
        case .answered(.committed): .committed
        case .answered(.aborted), .failed: .aborted
        case .answered(.values), .indeterminate: .indeterminate
        }
    }

    private static func reason(_ completion: Completion<BankResult>) -> AbortReason? {
        if case .answered(.aborted(let reason)) = completion { reason } else { nil }
    }

    /// Nil unless all final balances are read.
    private var finalFunds: FinalFunds? {
        let read = final.compactMap { $0 }
        guard isReady, read.count == accounts else { return nil }
        var margins = [Int64](repeating: 0, count: accounts)
        for transfer in transfers where transfer.outcome == .indeterminate && transfer.lastAccount < accounts {
            // An overdraft must not move anything.
            guard transfer.amount < BankOperation.amountLimit else { continue }
            transfer.forEachChange { margins[$0] &+= abs($1) }
        }
        return FinalFunds(balances: read, margins: margins)
    }

    /// Other users of shared servers may have money in further accounts. Its changes look like wrong audits.
    ///
    /// Even if they have none before and after the load, a deposit in between may explain a surplus.
    private func excusingOtherUsers(_ judged: JudgedProperty) -> JudgedProperty {
        guard scope?.allowsOtherUsers == true, judged.verdict.isViolated else { return judged }
        let last = audits.all.last { $0.invokedNanoseconds >= finalRead?.received ?? .max }
        let hasForeignMoney = foreignMoney != 0 || last?.total != final.reduce(Int64(0), { $0 &+ ($1 ?? 0) })
        guard hasForeignMoney || leastAuditedTotal >= balances.reduce(0, &+) else { return judged }
        let advice =
            hasForeignMoney ? "let audit sum only the accounts 0 to \(accounts - 1)" : "run the bank without --connect"
        let reason = "audits found different totals, but may count other users' money; \(advice)"
        return JudgedProperty(property: judged.property, verdict: .unknown(reason: reason), basis: judged.basis)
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
        if promise.isolation.hidesHalfDone {
            isolation.add(history.audits.dropFirst(settledAudits), among: history.transfers)
        }
        refusals.check(among: history.transfers.dropFirst(settledTransfers))
        funds.check(among: history.transfers.dropFirst(settledTransfers))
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
        settledTransfers = kept.count
        dropped.audits += max(0, audits.count - 1)
        audits = RunList(history.audits.suffix(1))
        settledAudits = audits.count
    }

    /// The verdicts on `atomic` and, if the isolation level hides partial transfers, on `money-conserved`. Those on
    /// `isolated` and `no-overdraft` follow if the run has tested them, and one on `true-refusals` if it objects.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        var all = verdictsOnHistory(budgetNanoseconds: budgetNanoseconds)
        if refusals.secondTries.haveBegun {
            all[0].basis += "; \(refusals.secondTries.payers) accounts tried after the load"
        }
        guard isShared, let finalFunds, let debts = refusals.secondTries.debts(after: finalFunds) else { return all }
        let remark = "\(debts); the trial's warnings list the balances to restore"
        // A report may show any one of the objections alone.
        return all.map { JudgedProperty(property: $0.property, verdict: $0.verdict.adding(remark), basis: $0.basis) }
    }

    private func verdictsOnHistory(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let final = self.final.compactMap { $0 }
        var atomic = BankHistory(
            initialBalances: balances, finalBalances: final.count == accounts ? final : nil, transfers: transfers.all)
        let committed = dropped.committed + transfers.lazy.filter { $0.outcome == .committed }.count
        let indeterminate = transfers.lazy.filter { $0.outcome == .indeterminate }.count
        let unopened = Verdict.unknown(
            reason: isOpened ? "the balances before the load were not read" : "the accounts were not opened in this run"
        )
        let parked = Verdict.unknown(reason: "a transaction is parked: PARKED lists it, and RETRY tries it again")
        let start = ContinuousClock.now
        let budget = Duration.nanoseconds(Int64(clamping: budgetNanoseconds))
        var atomicVerdict =
            isParked ? parked : isReady ? AtomicityChecker.check(atomic, deadline: start + budget / 2) : unopened
        if atomicVerdict.isUnknown, isReady, !isParked, final.count < accounts {
            atomicVerdict = .unknown(reason: "the final balances weren't read; a transfer may still be unfinished")
        }
        if atomicVerdict.isUnknown, !hasTransfers {
            atomicVerdict = .unknown(reason: "the load has no transfer that can commit; add transfer to --mix")
        }
        var refusals = refusals
        refusals.check(among: atomic.transfers.dropFirst(settledTransfers))
        if scope != nil, let finalFunds {
            refusals.secondTries.lures.areWanted = !creditsPayeesFirst
            refusals.checkSecondTries(after: finalFunds)
            if !atomicVerdict.isViolated, let wrong = refusals.secondTries.wrongBalance(after: finalFunds) {
                atomicVerdict = .violated(wrong)
            }
        }
        if !atomicVerdict.isViolated, let dispute { atomicVerdict = dispute }
        var funds = funds
        funds.check(among: atomic.transfers.dropFirst(settledTransfers))
        funds.creditsPayeesFirst = creditsPayeesFirst
        funds.hasUntestedAborts = scope != nil && refusals.secondTries.lures.quota.shortfall(under: promise) != nil
        // If the tries ended early, the reason for that says more than a lack of relays.
        if scope != nil, finalFunds != nil, refusals.verdict == nil {
            refusals.secondTries.lures.quota.targets.choose(exposed: funds.exposedAccounts(after: []))
            funds.doubtOfRelays = refusals.secondTries.doubtOfRelays(under: promise)
        }
        let ofOverdrafts = funds.verdict(
            final: self.final, after: atomic.transfers, late: refusals.secondTries.overdraft,
            trustsAnswers: atomicVerdict.isCorrect)
        if isShared, atomicVerdict.isViolated {
            atomicVerdict = atomicVerdict.adding("another user of the accounts could cause this too")
        }
        let ofFunds = isReady ? [ofOverdrafts, refusals.verdict].compactMap { $0 } : []
        let atomicity = JudgedProperty(
            property: promise.atomicity.rawValue, verdict: atomicVerdict,
            basis: "\(dropped.transfers + transfers.count) transfers on \(accounts) accounts, \(committed) committed, "
                + "\(indeterminate) without an answer; \(final.count) final balances")
        guard promise.isolation.hidesHalfDone else { return [atomicity] + ofFunds }
        atomic.finalBalances = nil
        atomic.audits = audits.all
        let conserved =
            isReady ? wrongAudit ?? AtomicityChecker.check(atomic, deadline: start + budget) : unopened
        let conservation = JudgedProperty(
            property: "money-conserved", verdict: conserved,
            basis: "\(dropped.audits + audits.count) audits of \(accounts) accounts")
        var isolation = isolation
        if isReady { isolation.add(atomic.audits.dropFirst(settledAudits), among: atomic.transfers) }
        let ofAudits = [conservation] + (isReady ? isolation.verdict.map { [$0] } ?? [] : [])
        return [atomicity] + ofAudits.map(excusingOtherUsers) + ofFunds
    }

    /// Statistics on the partial transfers that audits have seen; empty if the isolation level hides them.
    public var figures: [(name: String, value: Double)] { promise.isolation.hidesHalfDone ? [] : halfDone.figures }
}

extension Verdict {
    fileprivate func adding(_ remark: String) -> Verdict {
        if case .unknown(let reason) = self { return .unknown(reason: "\(reason); \(remark)") }
        guard var example = counterexample else { return self }
        example.summary += "; \(remark)"
        return .violated(example)
    }
}

extension BankJudge: UserNamingJudge {}

extension BankJudge: DoubtingJudge {
    package mutating func expectSecondTries(_ scope: ScopeOfTries) {
        guard !promise.hasBalanceConstraint else { return }
        // A load that moves no money must leave the accounts alone.
        guard hasTransfers || !scope.isSample else { return }
        self.scope = scope
        refusals.secondTries.adopt(scope, shapes: shapes)
    }

    package var harmlessRead: any Sendable { BankOperation.balances(first: 0, count: 1) }

    package mutating func noteObstacleToTries(_ reason: String?) { refusals.secondTries.obstacle = reason }

    package func secondTries(inWave wave: Int, isEnding: Bool) -> WaveOfTries {
        guard scope != nil, let finalFunds else { return WaveOfTries() }
        var planner = refusals.secondTries
        planner.lures.areWanted = !creditsPayeesFirst
        var tries = planner.operations(inWave: wave, after: finalFunds, isEnding: isEnding)
        tries.idleWaves = planner.patience.idleWaves(before: wave)
        return tries
    }

    package func noticeOfUndoing(during wave: WaveOfTries) -> String? {
        guard let finalFunds else { return nil }
        var busy: Set<UInt32> = []
        for case .transfer(_, let from, let to, let count, _)? in wave.operations.map({ $0 as? BankOperation }) {
            busy.insert(from)
            busy.formUnion(to..<to + UInt32(count))
        }
        return refusals.secondTries.noticeOfRefunds(after: finalFunds, busy: busy)
    }

    package var warningOfUntested: String? {
        let tries = refusals.secondTries
        guard tries.haveBegun else { return nil }
        let reason = funds.gap ?? tries.lures.quota.shortfall(under: promise) ?? funds.blindSpot
        return reason.map { "no-overdraft, because \($0)" }
    }

    package var warningOfLateTries: String? {
        guard isShared, let finalFunds else { return nil }
        let tries = refusals.secondTries
        let causes = [tries.debts(after: finalFunds), tries.warningOfUnanswered].compactMap { $0 }
        guard !causes.isEmpty else { return nil }
        return (causes + [tries.balancesToRestore(after: finalFunds)]).joined(separator: "; ")
    }
}

extension BankJudge: ListingJudge {
    package var events: [Counterexample.Event] {
        let unfunded = refusals.unfunded
        var all = transfers.map { $0.event(abortedFor: unfunded.contains($0.transaction) ? .insufficientFunds : nil) }
        all += audits.map { $0.event }
        all += refusals.secondTries.events
        guard let finalRead else { return all }
        let used = Set(transfers.flatMap { [Int($0.from), Int($0.to)] })
        for case (let account, let balance?) in final.enumerated()
        where used.contains(account) || balance != balances[account] {
            all.append(
                Counterexample.Event(
                    actor: "client \(finalRead.user)",
                    label: "balance of \(account) → \(balance); it began with \(balances[account])",
                    startNanoseconds: finalRead.sent, endNanoseconds: finalRead.received))
        }
        return all
    }
}
