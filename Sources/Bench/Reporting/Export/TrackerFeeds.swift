import Analysis
import Records
import Statistics

/// A gate's figures of the change, for github-action-benchmark and Bencher.
enum TrackerFeeds {
    private struct Series {
        let load: String
        /// Bencher has `throughput` and `latency` built in, with the same units.
        let measure: String
        let metric: Metric
        let values: [Double]

        func value(at share: Double) -> Double { quantile(share, ofSorted: values) ?? 0 }
    }

    private struct ActionEntry: Encodable {
        let name: String
        let unit: String
        let value: Double
        let range: String?
    }

    private static let measures = [
        ("throughput", "throughput_per_s"), ("latency", "latency_p50_ns"), ("latency-p99", "latency_p99_ns"),
    ]

    /// The files' texts, by their names.
    static func files(of report: GateReport) throws(RecordError) -> [String: String] {
        let all = report.checks.flatMap(series)
        var bencher: [String: [String: [String: Double]]] = [:]
        for one in all {
            bencher[one.load, default: [:]][one.measure] = [
                "value": one.value(at: 0.5), "lower_value": one.value(at: 0.25), "upper_value": one.value(at: 0.75),
            ]
        }
        return [
            "bencher.json": try JSONText.of(bencher.mapValues { [["measures": $0]] }, path: report.gate),
            "bencher-v0.json": try JSONText.of(bencher, path: report.gate),
            "bigger-is-better.json": try JSONText.of(
                all.filter { $0.metric.direction == .higher }.map(entry), path: report.gate),
            "smaller-is-better.json": try JSONText.of(
                all.filter { $0.metric.direction == .lower }.map(entry), path: report.gate),
        ]
    }

    private static func entry(_ one: Series) -> ActionEntry {
        let reach = (one.value(at: 0.75) - one.value(at: 0.25)) / 2
        return ActionEntry(
            name: "\(one.load): \(ShiftWords.title(ofMetric: one.metric.name))",
            unit: one.metric.unit == .perSecond ? "ops/s" : one.metric.unit.rawValue, value: one.value(at: 0.5),
            range: one.values.count > 1 ? "± \(MetricText.number(reach))" : nil)
    }

    private static func series(of check: CheckReport) -> [Series] {
        // A tracker refuses an empty feed, and shared runners are often noisy.
        let tolerated: Set<Validity.Reason> = [.noisyHost, .notSteady]
        let sound = check.trials.ofChange.filter {
            $0.verdict.isCorrect && tolerated.isSuperset(of: $0.validity.refusals)
        }
        return CellTrials.of(sound).flatMap { trials in
            measures.compactMap { measure, name -> Series? in
                guard let metric = Metric.named(name) else { return nil }
                let values = trials.numbers(of: metric).sorted()
                return values.isEmpty
                    ? nil
                    : Series(load: "\(check.name): \(trials.cell)", measure: measure, metric: metric, values: values)
            }
        }
    }
}
