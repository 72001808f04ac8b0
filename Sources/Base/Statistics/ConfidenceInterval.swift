/// A range that holds the true value in at least `level` of all repetitions.
public struct ConfidenceInterval: Sendable, Codable, Hashable {
    /// The lower bound.
    public let lower: Double
    /// The upper bound.
    public let upper: Double
    /// The confidence level, for example 0.95.
    public let level: Double

    /// Creates an interval. The bounds must be in order.
    public init(lower: Double, upper: Double, level: Double) {
        precondition(lower <= upper, "an interval ends after it starts")
        self.lower = lower
        self.upper = upper
        self.level = level
    }
}

/// The exact interval of a probability after `successes` of `trials` (Clopper & Pearson 1934). Its coverage is at least
/// `level` for every probability.
public func binomialInterval(successes: Int, trials: Int, level: Double = 0.95) -> ConfidenceInterval {
    precondition(trials > 0 && (0...trials).contains(successes), "successes are some of the trials")
    precondition(level > 0 && level < 1, "a confidence lies between 0 and 1")
    let tail = (1 - level) / 2
    // The bounds solve P(X ≥ successes) = tail and P(X ≤ successes) = tail.
    let lower =
        successes == 0
        ? 0
        : SpecialFunctions.inverse(of: tail, from: 0, to: 1) {
            1 - SpecialFunctions.binomialCDF(successes - 1, trials, $0)
        }
    let upper =
        successes == trials
        ? 1
        : SpecialFunctions.inverse(of: -tail, from: 0, to: 1) {
            -SpecialFunctions.binomialCDF(successes, trials, $0)
        }
    return ConfidenceInterval(lower: lower, upper: upper, level: level)
}

/// Half the width of Student's interval for the mean of independent samples; nil with fewer than two.
package func marginOfMean(_ samples: [Double], level: Double) -> Double? {
    guard samples.count > 1, let middle = mean(samples) else { return nil }
    let degrees = Double(samples.count - 1)
    let variance = samples.reduce(0) { $0 + ($1 - middle) * ($1 - middle) } / degrees
    return SpecialFunctions.studentQuantile((1 + level) / 2, degrees: degrees)
        * (variance / Double(samples.count)).squareRoot()
}
