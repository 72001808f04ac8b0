/// Hodges and Lehmann's estimate of the shift within pairs, with the interval of the signed-rank test.
public struct PairedShift: Sendable, Codable, Equatable {
    /// The median of all pairwise means of the differences.
    public let shift: Double
    /// The interval at its achieved level; nil if there are too few pairs.
    public let interval: ConfidenceInterval?

    /// Estimates from at least one difference. To compare ratios, give differences of logarithms.
    public init(_ differences: [Double], level: Double = 0.95) {
        let estimate = ShiftEstimate(pairs: differences, level: level)
        (shift, interval) = (estimate.shift, estimate.interval)
    }
}

/// Hodges and Lehmann's estimate of the shift between two samples, with the interval of the Mann–Whitney test.
public struct UnpairedShift: Sendable, Codable, Equatable {
    /// The median of all differences `first` minus `second`.
    public let shift: Double
    /// The interval at its achieved level; nil if there are too few samples.
    public let interval: ConfidenceInterval?

    /// Estimates from two samples that aren't empty.
    public init(_ first: [Double], _ second: [Double], level: Double = 0.95) {
        let estimate = ShiftEstimate(first, over: second, level: level)
        (shift, interval) = (estimate.shift, estimate.interval)
    }
}

/// The shifts that a signed-rank test can detect.
public enum PairedPower {
    /// The smallest shift that a one-sided test detects with probability `power`; nil if there are too few pairs.
    ///
    /// - Parameter deviation: the standard deviation of the differences within pairs.
    public static func minimumDetectableShift(
        deviation: Double, pairs: Int, alpha: Double = 0.01, power: Double = 0.8
    ) -> Double? {
        deviation < 0
            ? nil : RankTestPower.smallestShift(deviation: deviation, pairs: pairs, alpha: alpha, power: power)
    }

    /// The number of pairs that detect a shift with probability `power`; nil if it exceeds `most`.
    public static func pairsNeeded(
        shift: Double, deviation: Double, alpha: Double = 0.01, power: Double = 0.8, most: Int = 10_000
    ) -> Int? {
        func isEnough(_ pairs: Int) -> Bool {
            minimumDetectableShift(deviation: deviation, pairs: pairs, alpha: alpha, power: power).map { $0 <= shift }
                ?? false
        }
        guard isEnough(most) else { return nil }
        var (low, high) = (1, most)
        while high - low > 1 {
            let middle = (low + high) / 2
            if isEnough(middle) { high = middle } else { low = middle }
        }
        return high
    }

    /// The fewest pairs that can reach significance.
    public static func fewestPairs(alpha: Double) -> Int { RankTestPower.fewestPairs(alpha: alpha) }
}

/// The shifts that a Mann–Whitney test can detect.
public enum UnpairedPower {
    /// The smallest shift that a one-sided test detects with probability `power`; nil if there are too few samples.
    ///
    /// - Parameter deviation: the standard deviation of each sample.
    public static func minimumDetectableShift(
        deviation: Double, first: Int, second: Int, alpha: Double = 0.01, power: Double = 0.8
    ) -> Double? {
        guard deviation >= 0 else { return nil }
        return RankTestPower.smallestShift(
            deviation: deviation, first: first, second: second, alpha: alpha, power: power)
    }

    /// The smallest sample size per side that can reach significance.
    public static func fewestSamples(alpha: Double) -> Int { RankTestPower.fewestSamples(alpha: alpha) }
}
