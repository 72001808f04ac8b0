import Statistics

/// The direction of a metric's difference between A and B.
package enum ChangeVerdict: String, Sendable, Codable, CaseIterable {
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
package struct MetricShift: Sendable, Codable, Hashable {
    /// The metric's name in the registry.
    package var metric: String
    /// The kind of operation, or all.
    package var operation: String
    /// The number of pairs, or of trials on the smaller side of an unpaired comparison.
    package var samples: Int
    /// The median over A's trials, in the metric's unit; nil if there are none.
    package var a: Double?
    /// The median over B's trials, in the metric's unit; nil if there are none.
    package var b: Double?
    /// The Hodges–Lehmann estimate of the relative difference, or nil if it can't be computed.
    package var shift: Double?
    /// The relative difference's bounds, which hold for all metrics of the comparison together at the level stated.
    package var interval: ConfidenceInterval?
    /// The two-sided p-value, adjusted for the number of metrics.
    package var pValue: Double?
    /// The robust standard deviation of the relative difference of a single pair; nil if nothing is paired.
    package var noise: Double?
    /// The smallest relative difference that such samples detect with 80 % power.
    package var minimumDetectable: Double?
    package var verdict: ChangeVerdict
    /// The verdict in a sentence with its numbers.
    package var reason: String
}
