import ProtocolKit
import Verification

/// Judges deliveries as they are reported, so it keeps only the changes that some watcher hasn't seen.
struct WatchJudge: HistoryJudge {
    private struct Key {
        /// The latest revision that each watcher has seen.
        var seen: [Int: UInt64] = [:]
        /// The acknowledged writes that a watcher may still be told about.
        var acknowledged: [WatchReport.Change] = []
    }

    private let promise: WatchPromise
    private var keys: [Int: Key] = [:]
    /// The deliveries that followed an earlier one, so that they could have been wrong.
    private var compared = 0
    private var (order, completeness) = (Verdict.correct, Verdict.correct)
    private(set) var count = 0

    init(options: WorkloadOptions, promise: WatchPromise) { self.promise = promise }

    var heldCount: Int { 0 }

    static func canSettle(options: WorkloadOptions, promise: WatchPromise) -> Bool { true }

    mutating func record(
        client: Int, user: Int, note write: WatchedWrite, completion: Completion<WatchReport>, sent: UInt64,
        received: UInt64
    ) {
        count += 1
        guard case .answered(let report) = completion else { return }
        var key = keys.removeValue(forKey: write.key) ?? Key()
        key.acknowledged += report.acknowledged
        for delivery in report.deliveries {
            let before = key.seen.updateValue(delivery.change.revision, forKey: delivery.watcher)
            judge(delivery, after: delivery.isFirst ? nil : before, key.acknowledged, latest: write)
        }
        let seenByAll = key.seen.values.min() ?? 0
        key.acknowledged.removeAll { $0.revision <= seenByAll }
        keys[write.key] = key
    }

    private mutating func judge(
        _ delivery: WatchReport.Delivery, after before: UInt64?, _ acknowledged: [WatchReport.Change],
        latest: WatchedWrite
    ) {
        let change = delivery.change
        func violation(_ text: String) -> Verdict {
            .violated(Counterexample(summary: "watcher \(delivery.watcher) of key \(latest.key) \(text)"))
        }
        let isWritten = (1...latest.sequence).contains(change.sequence)
        if !isWritten
            || acknowledged.contains(where: { ($0.revision == change.revision) != ($0.sequence == change.sequence) })
        {
            order = order.combined(
                with: violation("saw a value at revision \(change.revision) that wasn't written there"))
        }
        guard let before else { return }
        compared += 1
        if change.revision <= before {
            order = order.combined(with: violation("was told of revision \(change.revision) after revision \(before)"))
        } else if let skipped = acknowledged.first(where: { $0.revision > before && $0.revision < change.revision }) {
            completeness = completeness.combined(
                with: violation(
                    "was told of revisions \(before) and \(change.revision), and not of \(skipped.revision)"))
        }
    }

    func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let lack = Verdict.unknown(reason: "no watcher was told of a change")
        return ([("ordered", order)] + (promise == .complete ? [("complete", completeness)] : [])).map {
            name, verdict in
            JudgedProperty(
                property: name, verdict: compared == 0 && verdict.isCorrect ? lack : verdict,
                basis: "\(compared) deliveries of \(count) writes")
        }
    }
}
