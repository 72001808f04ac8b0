import Measurement
import ProtocolKit

/// A figure or setting of a result row, with its metadata for CSV, thresholds, gates, reports and documentation.
/// ``all`` is the registry.
public struct Metric: Sendable {
    /// The unit of a metric, which decides the units that a threshold may use.
    public enum Unit: String, Sendable, Hashable, CaseIterable {
        case number = "number"
        case share = "share of 1"
        case nanoseconds = "ns"
        case microseconds = "µs"
        case seconds = "s"
        case perSecond = "1/s"
        case bytes = "bytes"
        case text = "text"
    }

    /// Whether higher or lower is better.
    public enum Direction: String, Sendable, Hashable {
        case higher = "higher is better"
        case lower = "lower is better"
        case neither = ""
    }

    /// Where a value comes from, and so how it may be gated.
    public enum Nature: String, Sendable, Hashable {
        /// Asked for in the plan.
        case setting
        /// Counted: deterministic in the simulator, and gated exactly.
        case counted
        /// Measured: differs from run to run, and is gated by paired comparison.
        case measured
        case judged
    }

    /// A number or a text.
    public enum Value: Sendable, Hashable {
        /// A number in the metric's unit.
        case number(Double)
        case text(String)
    }

    /// The stable name: CSV column, gate files, `--fail-if`. It carries the unit.
    public let name: String
    /// The unit of its values.
    public let unit: Unit
    /// Whether higher or lower is better.
    public let direction: Direction
    /// Whether it is a setting, a count or a measurement.
    public let nature: Nature
    /// Short names that thresholds also take.
    public let aliases: [String]
    /// The possible values of an enumerated text metric; otherwise empty.
    public let words: [String]
    /// A description of one line.
    public let summary: String
    let extraction: @Sendable (MetricRow) -> Value?

    static func number(
        _ name: String, _ unit: Unit, _ direction: Direction, _ nature: Nature, aliases: [String] = [],
        _ summary: String, _ extraction: @escaping @Sendable (MetricRow) -> Double?
    ) -> Metric {
        Metric(
            name: name, unit: unit, direction: direction, nature: nature, aliases: aliases, words: [], summary: summary
        ) { row in extraction(row).flatMap { $0.isFinite ? .number($0) : nil } }
    }

    static func text(
        _ name: String, _ nature: Nature, words: [String] = [], _ summary: String,
        _ extraction: @escaping @Sendable (MetricRow) -> String?
    ) -> Metric {
        Metric(
            name: name, unit: .text, direction: .neither, nature: nature, aliases: [], words: words, summary: summary
        ) { extraction($0).map(Value.text) }
    }

    /// The value in a row; nil if it was not measured or does not apply.
    public func value(in row: MetricRow) -> Value? { extraction(row) }

    /// The value as a number; nil if it is missing or a text.
    public func number(in row: MetricRow) -> Double? {
        if case .number(let number)? = value(in: row) { number } else { nil }
    }

    /// Whether the metric is counted, and so has no noise.
    public var isExact: Bool { nature == .counted }

    /// Every metric, in the order of the CSV's columns.
    public static let all: [Metric] =
        settings + outcome + latencies + transactions + isolation + fairness + costs + judgements + [
            storage, diskBytes,
        ] + generators + retries + later + [longestOutage] + latest

    private static let latest = furtherSettings + margins
    private static let later = surroundings + recovery + snapshots + routing + ledgers + partitions + files

    /// The metric of this name or alias, of a measured row or of the simulator.
    public static func named(_ name: String) -> Metric? {
        byName[name] ?? byName[spelling(of: name)]
    }

    private static let byName: [String: Metric] = {
        let known = all + simulated
        let names = known.map { ($0.name, $0) } + known.flatMap { metric in metric.aliases.map { ($0, metric) } }
        return Dictionary(names) { first, _ in first }
    }()

    /// A typed name as the registry spells it. Reports head a column `p99.9`, which is `p999` here.
    private static func spelling(of name: String) -> String { name.lowercased().replacing("p99.9", with: "p999") }

    /// Splits a typed name such as `put.p99.9` into the kind of operation, if any, and the metric's name.
    package static func parts(of typed: String) -> (operation: String?, name: String) {
        let name = spelling(of: typed)
        guard let dot = name.lastIndex(of: "."), name[name.index(after: dot)...].first?.isNumber != true else {
            return (nil, name)
        }
        return (String(typed.prefix(name[..<dot].count)), String(name[name.index(after: dot)...]))
    }
}

/// A trial and one kind of its operations, or all kinds together.
public struct MetricRow: Sendable {
    /// The trial.
    public let record: TrialRecord
    /// One kind of operation, or all together.
    public let operation: OperationRecord
    /// Whether this row includes trial-wide figures, as the aggregate row and the row of a trial's only kind do.
    public let standsForTrial: Bool

    /// The row of all kinds of operation together. Its latencies are those of the work that the throughput counts.
    public static func whole(_ record: TrialRecord) -> MetricRow {
        MetricRow(record: record, operation: record.headline, standsForTrial: true)
    }

    /// A trial's rows: one per operation kind, then the aggregate.
    public static func rows(of record: TrialRecord) -> [MetricRow] {
        record.operations.map {
            MetricRow(record: record, operation: $0, standsForTrial: record.operations.count == 1)
        } + [whole(record)]
    }

    /// The same row with other figures of its operations.
    package func with(_ operation: OperationRecord) -> MetricRow {
        MetricRow(record: record, operation: operation, standsForTrial: standsForTrial)
    }

    /// The trial's plan.
    public var plan: PlannedTrial { record.plan }

    /// Returns a trial-wide figure if this row includes them.
    func ofTrial<Value>(_ value: @autoclosure () -> Value?) -> Value? {
        standsForTrial ? value() : nil
    }

    /// The longest time without service for this row's operations.
    var longestOutage: Outage? { standsForTrial ? record.longestOutage : record.longestOutage(of: operation.kind) }

    /// Divides a trial-wide count by the useful work in the window, which is the unit of throughput.
    package func perOperation(_ count: UInt64?) -> Double? {
        guard standsForTrial, let count, operation.usefulCount > 0 else { return nil }
        return Double(count) / Double(operation.usefulCount)
    }

    /// The lower bound on an operation's latency, from the paper's delays and the machine floor.
    ///
    /// Nil if either is unknown, or if the row mixes kinds with different costs.
    public var floorNanoseconds: Double? {
        guard let floor = record.floor else { return nil }
        let kinds =
            operation.kind == OperationRecord.all
            ? record.operations.filter(\.addsToThroughput).map(\.kind) : [operation.kind]
        let costs = kinds.map { kind in record.costs.first { $0.kind == kind } }
        guard let first = costs.first, let cost = first else { return nil }
        let isAlike = costs.allSatisfy {
            $0?.messageDelays == cost.messageDelays && $0?.syncDelays == cost.syncDelays
                && $0?.disksBusy == cost.disksBusy
        }
        // Records come from files, so their numbers can't be trusted.
        guard isAlike, cost.messageDelays >= 0, cost.syncDelays >= 0 else { return nil }
        let syncs = plan.durability == .synced ? cost.syncDelays : 0
        let nanoseconds = floor.floorNanoseconds(
            messageDelays: Double(cost.messageDelays), syncDelays: Double(syncs), disksBusy: cost.disksBusy)
        return nanoseconds > 0 ? nanoseconds + plan.addedFloorNanoseconds(of: cost) : nil
    }
}
