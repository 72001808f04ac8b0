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
