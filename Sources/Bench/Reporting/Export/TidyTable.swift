import Measurement
import ProtocolKit
import Records

/// A small table for a spreadsheet or a data frame. Each row begins with its trial and its variant.
struct TidyTable {
    private typealias Row = [Metric.Value?]

    let name: String
    private let columns: [String]
    private let rows: (TrialRecord) -> [Row]

    static func all(of records: [TrialRecord]) -> [TidyTable] { [trials(records), buckets, clients, timeline] }

    func write<Failure>(_ records: [TrialRecord], to sink: (String) throws(Failure) -> Void) throws(Failure) {
        try sink(CSVReport.line((["trial", "variant"] + columns).map { CSVReport.cell(.text($0)) }))
        for record in records {
            let key: Row = [Self.number(record.plan.number), .text(record.plan.variant)]
            try sink(rows(record).map { CSVReport.line((key + $0).map { $0.map(CSVReport.cell) ?? "" }) }.joined())
        }
    }

    private static func number(_ value: (some BinaryInteger)?) -> Metric.Value? { value.map { .number(Double($0)) } }

    /// A row for each trial, with the settings and options that differ, and the headline figures.
    private static func trials(_ records: [TrialRecord]) -> TidyTable {
        let wholes = records.map(MetricRow.whole)
        let always = ["system", "nodes", "clients"]
        let never = ["trial", "variant", "window_s", "started"]
        let settings = Metric.all.filter { metric in
            guard metric.nature == .setting, !never.contains(metric.name) else { return false }
            return always.contains(metric.name) || Set(wholes.map(metric.value)).count > 1
        }
        let options = records.flatMap { $0.plan.system?.options.values.map(\.name) ?? [] }.uniqued()
        let usual = ["throughput", "p50", "p90", "p99", "p999", "max", "fairness", "errors"]
        let own = (["lookup_ns", "balance", "keys_moved"] + records.compactMap(\.plan.givenAnswer).uniqued())
            .compactMap(Metric.named)
            .filter { metric in wholes.contains { metric.value(in: $0) != nil } }
        let figures = (usual.compactMap(Metric.named) + own + ["verdict", "valid"].compactMap(Metric.named))
            .orderedGroups(by: \.name).map(\.members[0])
        return TidyTable(
            name: "trials", columns: settings.map(\.name) + options.map { "option_\($0)" } + figures.map(\.name)
        ) { record in
            let row = MetricRow.whole(record)
            let chosen = options.map { record.plan.system?.options[$0].map(Metric.Value.text) }
            // `results.csv` has no clients for a ring on one thread, but a curve needs that point.
            let given = settings.map { $0.name == "clients" ? number(record.plan.clients) : $0.value(in: row) }
            return [given + chosen + figures.map { $0.value(in: row) }]
        }
    }

    /// The answers of each kind, in ten buckets for each power of ten. All trials have the same bounds.
    private static var buckets: TidyTable {
        TidyTable(name: "buckets", columns: ["operation", "from_ns", "to_ns", "count", "declined"]) { record in
            record.operations.flatMap { operation -> [Row] in
                guard let ends = operation.latency.values(atPercentiles: [0, 100]) else { return [] }
                let bounds = LatencyBuckets.bounds(around: ends[0]...ends[1])
                let declined = operation.declined?.counts(between: bounds)
                return operation.latency.counts(between: bounds).enumerated().map { place, count in
                    [.text(operation.kind)]
                        + [bounds[place], bounds[place + 1], count, declined?[place] ?? 0].map { number($0) }
                }
            }
        }
    }

    private static var clients: TidyTable {
        TidyTable(name: "clients", columns: ["client", "operations"]) { record in
            record.completedPerClient.enumerated().map { [number($0), number($1)] }
        }
    }

    private static var timeline: TidyTable {
        TidyTable(
            name: "timeline",
            columns: ["from_s", "to_s", "throughput_per_s", "errors", "latency_p50_ns", "latency_p99_ns"]
        ) { record in
            TrialTimeline.steps(of: record, most: 1_000).map { step in
                [step.range.lowerBound, step.range.upperBound, step.perSecond].map(Metric.Value.number)
                    + [step.errors, step.latency.value(atPercentile: 50), step.latency.value(atPercentile: 99)].map {
                        number($0)
                    }
            }
        }
    }
}
