import Isolation
import ProtocolKit
import Synchronization
import Verification
import Workload

/// Judges a run by the dependencies between its transactions, and counts their attempts.
///
/// Its figures say which anomalies the history had, whether or not the promised level allows them.
public struct TransactionJudge: HistoryJudge {
    /// The findings from the pieces of a history.
    private struct Summary: Sendable {
        /// Nil before the first piece.
        var verdict: Verdict?
        var anomalies: Set<Anomaly> = []
        var unsettled: Set<Anomaly> = []
        var committed = 0
        var dependencies = 0
        var observedWrites = 0
    }

    /// Keeps the summary of the history at a count, since verdicts and figures both need it.
    private final class Cache: Sendable {
        let summary = Mutex<(count: Int, summary: Summary)?>(nil)
    }

    private static let mostSettledKeys = 1_000_000
    /// The steps of a search for an order of writes, for each record.
    private static let workPerRecord = 50

    let level: IsolationLevel
    private let named: NamedLevel
    private(set) var piece: HistoryPiece
    private var settled = Summary()
    private var attempts = AttemptCounts()
    private var audits = BranchAudits()
    private var cache = Cache()
    public private(set) var count = 0

    /// A judge of a run on a store that promises a level.
    public init(options: WorkloadOptions, promise: IsolationPromise) {
        level = promise.level
        named = promise.named
        piece = HistoryPiece(allowsDirtyReads: promise.named.base == nil)
    }

    /// Records a transaction with all its attempts.
    public mutating func record(
        client: Int, user: Int, note plan: TransactionPlan, completion: Completion<TransactionResult>, sent: UInt64,
        received: UInt64
    ) {
        if !isKnownUniquelyReferenced(&cache) { cache = Cache() }
        count += 1
        piece.add(plan, completion, user: user, during: (sent, received))
        guard case .answered(let result) = completion else { return }
        if !plan.isScan, !plan.isLastCheck { attempts.add(result, isLong: plan.kind == .long) }
        if result.isCommitted { audits.add(plan, result.answers, user: user, during: (sent, received)) }
    }

    /// The transactions and their steps in memory. Each takes about as much as another service's operation.
    public var heldCount: Int { piece.records }

    /// Whether the keys are few enough to be read in a pause. Dirty reads are judged only in a whole history.
    public static func canSettle(options: WorkloadOptions, promise: IsolationPromise) -> Bool {
        options.keyCount <= mostSettledKeys && promise.named.base != nil
    }

    /// Judges the transactions in memory, and goes on from the values that the scans have read.
    public mutating func settle(budgetNanoseconds: UInt64) {
        guard let next = piece.successor(), case let summary = summary, summary.verdict?.isUnknown == false else {
            return
        }
        (piece, settled, cache) = (next, summary, Cache())
    }

    /// The verdict at the promised level, and on the bank's money if that level conserves it.
    ///
    /// The work is linear in the history's length, so it needs no budget.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let summary = summary
        let isolation = JudgedProperty(
            property: named.name, verdict: summary.verdict ?? .unknown(reason: "nothing was checked"),
            basis: "\(summary.committed) committed transactions with \(summary.dependencies) dependencies; "
                + "no reads by a predicate, so no phantoms")
        guard level > .readCommitted, let money = audits.verdict else { return [isolation] }
        return [
            isolation,
            JudgedProperty(property: BranchAudits.property, verdict: money, basis: "\(audits.audits) audits"),
        ]
    }

    /// The attempts, the wrong audits, and for each anomaly 1 if it was seen and 0 if it was looked for in vain.
    public var figures: [(name: String, value: Double)] {
        let summary = summary
        let seen = Anomaly.allCases.compactMap { anomaly -> (String, Double)? in
            if summary.anomalies.contains(anomaly) { return (anomaly.figureName, 1) }
            let isAbsent = summary.verdict?.isUnknown == false && !summary.unsettled.contains(anomaly)
            // Dirty reads aren't searched for anomalies that their level allows.
            return isAbsent && piece.dirtyReads == nil ? (anomaly.figureName, 0) : nil
        }
        let wrong = audits.verdict == nil ? [] : [("dirty_audits_share", Double(audits.wrong) / Double(audits.audits))]
        return attempts.figures + seen + wrong
    }

    private var summary: Summary {
        cache.summary.withLock { known in
            if let known, known.count == count { return known.summary }
            let summary = summarise()
            known = (count, summary)
            return summary
        }
    }

    private func summarise() -> Summary {
        var summary = settled
        let most = 1_000_000 + Self.workPerRecord * piece.records
        guard let findings = try? IsolationFindings(of: piece.history, searching: [level], until: { $1 > most }) else {
            summary.verdict = .unknown(reason: "the load wrote a value twice").combined(
                with: settled.verdict ?? .correct)
            return summary
        }
        summary.anomalies.formUnion(findings.anomalies)
        summary.unsettled.formUnion(findings.unsettled)
        summary.committed += findings.committed
        summary.dependencies += findings.dependencies
        let check = LevelCheck(piece.history, findings) { $1 > most }
        var verdict = (try? check.verdict(at: named)) ?? .unknown(reason: "the load wrote a value twice")
        if verdict.isUnknown, findings.isVacuous, settled.verdict != nil { verdict = .correct }
        summary.observedWrites += findings.observedWrites
        // Below strict serializability a read may see any old state, so a store that keeps nothing has no anomaly.
        if verdict.isCorrect, case let missed = piece.missedWrites, missed > 0 {
            verdict = .unknown(
                reason:
                    "reads after the load didn't find \(missed) committed writes: the store has lost them, or shows an old state"
            )
        } else if verdict.isCorrect, piece.dirtyReads?.hasMovedElement == true {
            verdict = .unknown(reason: "a read had a committed append at another place than its own answer")
        } else if verdict.isCorrect, piece.dirtyReads != nil, findings.anomalies.contains(.abortedRead) {
            verdict = .unknown(reason: "an aborted append was still there at a later append, or after the load")
        } else if verdict.isCorrect, summary.observedWrites == 0 {
            verdict = .unknown(reason: "no committed transaction read another one's write")
        }
        let found = [
            (Anomaly.garbageRead, piece.garbage), (.incompatibleOrder, piece.contradiction),
            (.realTime, piece.staleRead),
        ]
        for (anomaly, text) in found {
            guard let text, anomaly.forbiddenFrom <= level else { continue }
            summary.anomalies.insert(anomaly)
            if named.base == nil, anomaly == .incompatibleOrder {
                verdict = verdict.combined(
                    with: .unknown(reason: "reads of a list contradict each other, which dirty reads may explain"))
                continue
            }
            verdict = verdict.combined(with: .violated(Counterexample(summary: "\(anomaly.rawValue): \(text)")))
        }
        summary.verdict = settled.verdict?.combined(with: verdict) ?? verdict
        return summary
    }
}

extension TransactionJudge: UserNamingJudge {
    /// An aborted attempt has the times of its whole transaction, whose last attempt may have gone to another node.
    package func answerTime(of event: Counterexample.Event) -> UInt64? {
        event.actor.contains("aborted") ? nil : event.endNanoseconds
    }
}

extension TransactionJudge: KeyListingJudge {
    package var writtenKeys: Set<Int64>? {
        guard settled.verdict == nil else { return nil }
        let history = piece.history
        return Set(history.steps.lazy.filter(\.isWriting).map { history.keys[Int($0.key)] })
    }
}
