import Glibc

/// The minimum detectable effects of the rank tests.
///
/// They follow from Student's t with the rank tests' asymptotic efficiency of 3/π on normal differences (Hodges &
/// Lehmann 1956). Heavier tails make the tests better than stated.
package enum RankTestPower {
    private static let efficiency = 3 / Double.pi

    /// The smallest true shift that a one-sided signed-rank test detects with this power, if the differences within
    /// pairs have this standard deviation.
    ///
    /// Nil with fewer than two pairs, or if even differences that all have the same sign wouldn't be significant.
    package static func smallestShift(deviation: Double, pairs: Int, alpha: Double, power: Double = 0.8) -> Double? {
        guard pairs >= 2, pow(0.5, Double(pairs)) <= alpha else { return nil }
        return smallestShift(degrees: Double(pairs) * efficiency - 1, alpha, power).map {
            $0 * deviation / (Double(pairs) * efficiency).squareRoot()
        }
    }

    /// The same for a Mann–Whitney test on two samples, each of which has this standard deviation.
    ///
    /// Nil with fewer than two numbers on a side, or if even non-overlapping samples wouldn't be significant.
    package static func smallestShift(deviation: Double, first: Int, second: Int, alpha: Double, power: Double = 0.8)
        -> Double?
    {
        guard first >= 2, second >= 2, smallestPValue(first, second) <= alpha else { return nil }
        return smallestShift(degrees: Double(first + second) * efficiency - 2, alpha, power).map {
            $0 * deviation * ((1 / Double(first) + 1 / Double(second)) / efficiency).squareRoot()
        }
    }

    /// The minimum detectable shift, in standard errors.
    private static func smallestShift(degrees: Double, _ alpha: Double, _ power: Double) -> Double? {
        precondition(alpha > 0 && alpha < 0.5 && power > 0.5 && power < 1, "alpha is below 0.5, and power above")
        guard degrees > 0 else { return nil }
        return SpecialFunctions.studentQuantile(1 - alpha, degrees: degrees)
            + SpecialFunctions.studentQuantile(power, degrees: degrees)
    }

    /// The fewest pairs that can reach significance: 2⁻ⁿ must be at most `alpha`.
    package static func fewestPairs(alpha: Double) -> Int { max(1, Int((-log2(alpha) - 1e-9).rounded(.up))) }

    /// The smallest sample size per side that can reach significance.
    package static func fewestSamples(alpha: Double) -> Int {
        (1...1_000).first { smallestPValue($0, $0) <= alpha } ?? 1_000
    }

    /// One over the number of ways to choose the first sample from both.
    private static func smallestPValue(_ first: Int, _ second: Int) -> Double {
        (0..<min(first, second)).reduce(1) { $0 * Double($1 + 1) / Double(max(first, second) + $1 + 1) }
    }
}
