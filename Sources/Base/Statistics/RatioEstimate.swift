import Glibc

/// The confidence interval of the ratio of two quantities that were measured in pairs: Student's t on the logarithms of
/// the pairs' ratios.
///
/// A rank test needs more pairs than a short run has: 2⁻ⁿ must be below the error probability. An outlier widens this
/// interval, so it hides a difference instead of faking one.
///
/// - Returns: nil with fewer than three pairs, or if a number isn't positive.
package func ratioInterval(of pairs: [(Double, Double)], level: Double) -> ConfidenceInterval? {
    guard pairs.count >= 3, pairs.allSatisfy({ $0 > 0 && $1 > 0 && ($0 / $1).isNormal }) else { return nil }
    return studentInterval(ofLogarithms: pairs.map { log($0 / $1) }, level: level, variance: 1 / Double(pairs.count))
}

/// The range in which one more sample falls with probability `level`, if the samples are log-normal.
///
/// - Returns: nil with fewer than two samples, or if one isn't positive.
package func predictionInterval(after samples: [Double], level: Double) -> ConfidenceInterval? {
    guard samples.count >= 2, samples.allSatisfy({ $0 > 0 && $0.isFinite }) else { return nil }
    return studentInterval(ofLogarithms: samples.map { log($0) }, level: level, variance: 1 + 1 / Double(samples.count))
}

/// - Parameter variance: that of the estimate's error, as a multiple of one sample's variance.
private func studentInterval(ofLogarithms values: [Double], level: Double, variance: Double) -> ConfidenceInterval {
    precondition(level > 0 && level < 1, "a confidence lies between 0 and 1")
    let middle = values.reduce(0, +) / Double(values.count)
    let degrees = Double(values.count - 1)
    let squares = values.reduce(0) { $0 + ($1 - middle) * ($1 - middle) }
    let reach =
        SpecialFunctions.studentQuantile((1 + level) / 2, degrees: degrees)
        * (variance * squares / degrees).squareRoot()
    return ConfidenceInterval(lower: exp(middle - reach), upper: exp(middle + reach), level: level)
}
