import Statistics

/// The direction of a metric's difference between A and B.
public enum ChangeVerdict: String, Sendable, Codable, CaseIterable {
    /// B is significantly worse, by more than the margin.
    case regressed
    /// B is significantly better, by more than the margin.
    case improved
    /// B differs significantly, by more than the margin, in a metric with no preferred direction.
    case changed
    /// No difference beyond the margin was shown; ``MetricShift/minimumDetectable`` gives the sensitivity.
    case noChangeShown = "no change shown"
    /// The data allows no conclusion, and a gate does not pass.
    case inconclusive
}

/// The difference of one metric between A and B under one load.
///
/// Differences are always `B / A − 1`, so 0.05 is worse for a latency and better for a throughput.
public struct MetricShift: Sendable, Codable, Hashable {
    /// The metric's name in the registry.
    public var metric: String
    /// The kind of operation, or all.
    public var operation: String
    /// The number of pairs, or of trials on the smaller side of an unpaired comparison.
    public var samples: Int
    /// The median over A's trials, in the metric's unit; nil if there are none.
    public var a: Double?
    /// The median over B's trials, in the metric's unit; nil if there are none.
    public var b: Double?
    /// The Hodges–Lehmann estimate of the relative difference, or nil if it can't be computed.
    public var shift: Double?
    /// The relative difference's bounds, which hold for all metrics of the comparison together at the level stated.
    public var interval: ConfidenceInterval?
    /// The two-sided p-value, adjusted for the number of metrics.
    public var pValue: Double?
    /// The robust standard deviation of the relative difference of a single pair; nil if nothing is paired.
    public var noise: Double?
    /// The smallest relative difference that such samples detect with 80 % power.
    public var minimumDetectable: Double?
    /// Whether a change was shown, and in which direction.
    public var verdict: ChangeVerdict
    /// The verdict in a sentence with its numbers.
    public var reason: String
    /// The larger ± of two single trials, as a share; nil if there are more, or they have none.
    package var spread: Double?
    /// The geometric mean of the pairs' differences. Unlike ``shift``, it moves with a few slow starts.
    package var meanShift: Double?
    /// The metric's margin; nil in older files.
    package var margin: Double?
    /// The change for the worse that a pass rules out; nil for the control, and in older files.
    package var resolution: Double?

    /// Creates a shift.
    public init(
        metric: String, operation: String, samples: Int, a: Double? = nil, b: Double? = nil, shift: Double? = nil,
        interval: ConfidenceInterval? = nil, pValue: Double? = nil, noise: Double? = nil,
        minimumDetectable: Double? = nil, verdict: ChangeVerdict, reason: String
    ) {
        self.metric = metric
        self.operation = operation
        self.samples = samples
        self.a = a
        self.b = b
        self.shift = shift
        self.interval = interval
        self.pValue = pValue
        self.noise = noise
        self.minimumDetectable = minimumDetectable
        self.verdict = verdict
        self.reason = reason
    }
}
