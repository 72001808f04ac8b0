import Records

/// A metric of one kind of operation, or of all together: `throughput`, `p99`, `put.p99`.
public struct ComparedMetric: Sendable, Hashable, CustomStringConvertible {
    /// The metric in the registry.
    public let metric: Metric
    /// The kind of operation; nil for the aggregate of all kinds.
    public let operation: String?

    /// Creates a metric for one kind of operation, or for all kinds.
    public init(_ metric: Metric, operation: String? = nil) {
        self.metric = metric
        self.operation = operation
    }

    /// Parses a metric's name or alias, optionally prefixed with an operation kind and a dot.
    ///
    /// - Throws: ``ComparisonError`` if the metric is unknown or is not a numeric result.
    public init(parsing text: String) throws(ComparisonError) {
        let (kind, name) = Metric.parts(of: text)
        guard let metric = Metric.named(name) else {
            let figures = Metric.all.filter { $0.nature != .setting && $0.unit != .text }
            throw .unknownMetric(
                name, nearest: NearestName.of(name, among: figures.flatMap { [$0.name] + $0.aliases }))
        }
        guard metric.nature != .setting, metric.unit != .text else { throw .notAFigure(metric.name) }
        self.init(metric, operation: kind == OperationRecord.all ? nil : kind)
    }

    /// The name in the registry, prefixed with the operation kind if there is one.
    public var description: String { (operation.map { "\($0)." } ?? "") + metric.name }

    /// Compares by name.
    public static func == (left: ComparedMetric, right: ComparedMetric) -> Bool {
        left.description == right.description
    }

    /// Hashes the name.
    public func hash(into hasher: inout Hasher) { hasher.combine(description) }

    /// The value in a trial; nil if it was not measured.
    public func value(in record: TrialRecord) -> Double? { value(in: MetricRow.rows(of: record)) }

    /// The value in a trial's rows; nil if it was not measured.
    func value(in rows: [MetricRow]) -> Double? {
        let wanted = operation == nil ? rows.last : rows.first { $0.operation.kind == operation }
        guard let row = wanted, let number = metric.number(in: row) else { return nil }
        let isPairedRate = metric.name == "throughput_per_s" && row.record.plan.pairing != nil
        return isPairedRate ? number / row.record.overrunOfTurns : number
    }

    /// Returns the default metrics for a trial.
    ///
    /// These are throughput for a closed loop, or median and p99 latency for an open loop, plus server CPU time and
    /// fairness. A function has lookup time, balance and moved keys. Metrics that weren't measured are dropped later.
    public static func usual(for plan: PlannedTrial) -> [ComparedMetric] {
        let load: [String]
        switch (plan.subject, plan.arrival) {
        case (.function, _):
            let names =
                ["lookup_ns", "balance_max_over_mean", "keys_moved_fraction"]
                + (plan.runsThreads ? ["fairness_jain"] : [])
            return names.compactMap(Metric.named).map { ComparedMetric($0) }
        case (_, .closed): load = ["throughput_per_s"]
        case (_, _): load = ["latency_p50_ns", "latency_p99_ns"]
        }
        return (load + ["server_cpu_us_per_op", "fairness_jain"]).compactMap { Metric.named($0) }
            .map { ComparedMetric($0) }
    }
}
