import Records

/// The metrics, margin and significance level of a comparison.
public struct ComparisonOptions: Sendable {
    /// The metrics; empty for each load's defaults (``ComparedMetric/usual(for:)``).
    public var metrics: [ComparedMetric] = []
    /// Relative differences up to this size are ignored.
    public var margin = 0.02
    /// The family-wise probability of a false `regressed`, and equally of a false `improved`.
    public var level = 0.01
    /// Whether trials of a debug build are accepted.
    public var allowsDebugBuild = false
    /// Whether results from different hosts are accepted, giving ratios but no verdict.
    public var allowsOtherHost = false
    /// Whether the run was stopped early. That is never a pass: it may have been stopped because of its first results.
    public var isCutOff = false

    /// Whether a paired comparison ends as soon as it is decided. Its records say so.
    package var isSequential = false
    /// The margins that differ from ``margin``, by the metric's name.
    package var margins: [String: Double] = [:]
    /// The resolutions that differ from the usual ones, by the metric's name.
    package var resolutions: [String: Double] = [:]

    package func margin(of metric: Metric) -> Double { margins[metric.name] ?? margin }

    /// The change for the worse that a pass rules out. A tail varies much more than a rate or a median.
    package func resolution(of metric: Metric) -> Double {
        if let given = resolutions[metric.name] { return given }
        let margin = margin(of: metric)
        let isTail = metric.name.contains("p99") || metric.name.hasSuffix("_max_ns")
        // A figure can't fall by 100 %, so that bound would always hold.
        let twice = metric.direction == .lower ? 2 * margin : min(2 * margin, (1 + margin) / 2)
        return max(twice, isTail ? 0.3 : 0.1)
    }

    /// Creates the default options.
    public init() {}

    /// Creates validated options.
    ///
    /// - Throws: ``ComparisonError`` if the margin or the level is out of range.
    public init(metrics: [ComparedMetric], margin: Double = 0.02, level: Double = 0.01) throws(ComparisonError) {
        guard margin >= 0, margin < 1 else { throw .margin(margin) }
        guard level > 0, level < 0.5 else { throw .level(level) }
        self.metrics = metrics
        self.margin = margin
        self.level = level
    }
}
