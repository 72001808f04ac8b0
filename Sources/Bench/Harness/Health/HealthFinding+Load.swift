import Records
import Verification

// The findings of the check's own load.
extension HealthFinding {
    /// The findings if there was no load, or none that ended.
    static func withoutLoad(_ reason: String, advice: String? = nil) -> [HealthFinding] {
        [HealthFinding(.unknown, .answers, "not checked: \(reason)", advice: advice)]
    }

    static func all(in record: TrialRecord, _ rules: HealthRules) -> [HealthFinding] {
        [writes(in: record, rules), answers(in: record)].compactMap(\.self)
    }

    private static func writes(in record: TrialRecord, _ rules: HealthRules) -> HealthFinding? {
        guard let writes = record.operations.first(where: { !record.plan.profile.readingKinds.contains($0.kind) })
        else { return nil }
        let text = Quantity.describe(nanoseconds:)
        let (failed, offered) = (record.allOperations.errorCount, record.arrivals.offered)
        let cause = record.serverErrors?.max { $0.count < $1.count }.map { ": \($0.server): \($0.text)" } ?? ""
        let times = writes.latency.values(atPercentiles: [50, 90, 99])
        guard let times, failed == 0 else {
            return HealthFinding(
                2 * writes.errorCount > writes.completed ? .failure : .warning, .writes,
                "\(failed) of \(offered) operations failed\(cause)", advice: "Read the servers' logs for these seconds."
            )
        }
        let advice = "Check the members' disks and the links between them."
        if let outage = record.unplannedOutages.map(\.nanoseconds).max() {
            return HealthFinding(
                .warning, .writes, "nothing was served for \(text(outage))", advice: advice,
                source: "500 ms, \(HealthRules.own)")
        }
        // A few hundred writes carry no higher percentile.
        guard times[1] <= rules.slow.nanoseconds else {
            return HealthFinding(
                .warning, .writes, "one in ten takes over \(text(times[1])); the median is \(text(times[0]))",
                advice: advice, source: "\(text(rules.slow.nanoseconds)), \(rules.slow.source)")
        }
        return HealthFinding(.ok, .writes, "half take up to \(text(times[0])), and nine in ten \(text(times[1]))")
    }

    private static func answers(in record: TrialRecord) -> HealthFinding {
        let promise = record.promise?.prefix { $0 != "," } ?? "correct"
        if let example = record.verdict.counterexample {
            return HealthFinding(
                .failure, .answers, "not \(promise): \(example.summary)",
                advice: "Run 'coordbench run' with the same --connect for the operations that show it.")
        }
        guard record.verdict.isCorrect else {
            return HealthFinding(.unknown, .answers, "can't be proved \(promise): \(record.verdict.reason ?? "")")
        }
        return HealthFinding(.ok, .answers, "\(record.arrivals.completed) operations were \(promise)")
    }
}
