/// The metrics, margin and significance level of a comparison.
package struct ComparisonOptions: Sendable {
    /// The metrics; empty for each load's defaults (``ComparedMetric/usual(for:)``).
    package var metrics: [ComparedMetric] = []
    /// Relative differences up to this size are ignored.
    package var margin = 0.02
    /// The family-wise probability of a false `regressed`, and equally of a false `improved`.
    package var level = 0.01
    /// Whether trials of a debug build are accepted.
    package var allowsDebugBuild = false
    /// Whether results from different hosts are accepted, giving ratios but no verdict.
    package var allowsOtherHost = false
    /// Whether the run was stopped early. That is never a pass: it may have been stopped because of its first results.
    package var isCutOff = false

    package init() {}

    /// Creates validated options.
    ///
    /// - Throws: ``ComparisonError`` if the margin or the level is out of range.
    package init(metrics: [ComparedMetric], margin: Double = 0.02, level: Double = 0.01) throws(ComparisonError) {
        guard margin >= 0, margin < 1 else { throw .margin(margin) }
        guard level > 0, level < 0.5 else { throw .level(level) }
        self.metrics = metrics
        self.margin = margin
        self.level = level
    }
}
