import Measurement
import Records
import Statistics

/// The reference figures that later results are compared with.
///
/// A baseline holds the medians of a run, with their spread and host, and host-independent figures from the simulator.
public struct Baseline: Sendable, Equatable {
    /// The name and version of the file format.
    public static let currentSchema = "coordbench.baseline/1"
    /// The file's name in a baseline's folder.
    public static let fileName = "baseline.csv"
    /// The default folder.
    public static let usualFolder = "results/baseline"

    /// The identity of a figure.
    public struct Key: Sendable, Hashable, Comparable {
        /// Whether the figure comes from the simulator.
        public var isExact: Bool
        /// The cell, or the system and its number of nodes.
        public var subject: String
        /// The kind of operation, or all.
        public var operation: String
        /// The metric's name in the registry.
        public var metric: String

        /// Creates a key.
        public init(isExact: Bool, subject: String, operation: String, metric: String) {
            self.isExact = isExact
            self.subject = subject
            self.operation = operation
            self.metric = metric
        }

        /// Sorts exact figures first, then by subject, operation and metric.
        public static func < (left: Key, right: Key) -> Bool {
            if left.isExact != right.isExact { return left.isExact }
            return (left.subject, left.operation, left.metric) < (right.subject, right.operation, right.metric)
        }
    }

    /// A stored value with its spread.
    public struct Figure: Sendable, Hashable {
        /// The exact value, or the median of the repetitions, in the metric's unit.
        public var value: Metric.Value
        /// The minimum over the repetitions; nil for an exact figure.
        public var lowest: Double?
        /// The maximum over the repetitions; nil for an exact figure.
        public var highest: Double?
        /// The number of repetitions; nil for an exact figure.
        public var repetitions: Int?

        /// Creates a figure.
        public init(value: Metric.Value, lowest: Double? = nil, highest: Double? = nil, repetitions: Int? = nil) {
            self.value = value
            self.lowest = lowest
            self.highest = highest
            self.repetitions = repetitions
        }
    }

    /// The host of the measured figures, or nil if there are none.
    public var host: HostFacts?
    /// The toolchain that produced the exact figures, or nil if none depends on it.
    public var toolchain: Toolchain?
    /// The stored figures.
    public var figures: [Key: Figure]

    /// Creates a baseline.
    public init(host: HostFacts? = nil, toolchain: Toolchain? = nil, figures: [Key: Figure] = [:]) {
        self.host = host
        self.toolchain = toolchain
        self.figures = figures
    }

    /// The metrics stored for every cell by default.
    public static let usualMetrics = [
        "throughput_per_s", "latency_p50_ns", "latency_p99_ns", "floor_multiple_p50", "server_cpu_us_per_op",
        "server_allocations_per_op", "messages_per_op", "bytes_per_op", "syncs_per_op", "lookup_ns",
        "balance_max_over_mean", "keys_moved_fraction", "fairness_jain",
    ]

    /// Stores a run's figures, replacing those of the same cells and removing those of a different host.
    ///
    /// - Returns: a message for each trial that was skipped as incorrect or invalid.
    public mutating func take(_ records: [TrialRecord], host newHost: HostFacts?, metrics: [Metric]) -> [String] {
        var leftOut: [String] = []
        var sound: [TrialRecord] = []
        for record in records {
            if record.verdict.isCorrect, record.validity.isValid {
                sound.append(record)
            } else {
                let why = record.verdict.isCorrect ? record.validity.notes.joined(separator: "; ") : "\(record.verdict)"
                leftOut.append("trial \(record.plan.number), \(record.plan.line), is left out: \(why)")
            }
        }
        guard !sound.isEmpty else { return leftOut }
        if let host, let newHost, !HostDistance(from: host, to: newHost).isNear(synced: true) {
            figures = figures.filter { $0.key.isExact }
        }
        host = newHost ?? host
        for trials in CellTrials.of(sound) {
            let subject = trials.cell.description
            figures = figures.filter { $0.key.isExact || $0.key.subject != subject }
            for operation in trials.operations {
                for metric in metrics {
                    let numbers = trials.numbers(of: metric, operation: operation)
                    guard numbers.count == trials.records.count, let middle = median(numbers) else { continue }
                    let key = Key(isExact: false, subject: subject, operation: operation, metric: metric.name)
                    figures[key] = Figure(
                        value: .number(middle), lowest: numbers.min(), highest: numbers.max(),
                        repetitions: numbers.count)
                }
            }
        }
        return leftOut
    }

    /// Stores the exact figures of `metrics`, replacing those of the same systems.
    ///
    /// If a metric depends on the toolchain, all such figures from a different toolchain are removed.
    package mutating func take(
        _ subjects: [ExactFigures], metrics: Set<String>, toolchain current: Toolchain = .current
    ) {
        if metrics.contains(where: Self.isOfToolchain), toolchain != current {
            figures = figures.filter { !Self.isOfToolchain($0.key.metric) }
            toolchain = current
        }
        for subject in subjects {
            figures = figures.filter {
                !$0.key.isExact || $0.key.subject != subject.subject || !metrics.contains($0.key.metric)
            }
            for figure in subject.figures where metrics.contains(figure.metric) {
                guard let value = figure.value else { continue }
                let key = Key(
                    isExact: true, subject: subject.subject, operation: figure.operation, metric: figure.metric)
                figures[key] = Figure(value: value)
            }
        }
    }

    private static func isOfToolchain(_ metric: String) -> Bool { Metric.named(metric)?.isOfToolchain ?? false }

    /// The figure of a cell that a condition refers to.
    public func figure(
        _ metric: Metric, operation: String?, of subject: String, isExact: Bool
    ) -> Figure? {
        figures[
            Key(
                isExact: isExact, subject: subject, operation: operation ?? OperationRecord.all, metric: metric.name)]
    }
}

/// The differences between two hosts, which decide whether their figures are comparable.
public struct HostDistance: Sendable {
    /// The facts that differ, in a fixed order.
    public let differences: [HostFacts.Difference]

    /// Compares two hosts.
    public init(from old: HostFacts, to new: HostFacts) {
        differences = new.difference(from: old)
    }

    /// Facts that decide how fast a program runs.
    static let hard = ["processor", "processors", "governor", "build"]
    /// Facts that normalising by the machine's floor can't compensate for.
    static let structural = ["processors", "build"]

    /// Host facts that forbid comparing a metric.
    ///
    /// - Parameters:
    ///   - synced: whether operations wait for disk syncs, so that the file system matters.
    ///   - isNormalised: whether the metric is a multiple of the machine's floor.
    public func obstacles(synced: Bool, isNormalised: Bool) -> [HostFacts.Difference] {
        let forbidden = isNormalised ? Self.structural : Self.hard + (synced ? ["file system"] : [])
        return differences.filter { forbidden.contains($0.fact) }
    }

    /// Whether figures are comparable without normalisation.
    public func isNear(synced: Bool) -> Bool { obstacles(synced: synced, isNormalised: false).isEmpty }
}
