import Glibc

/// The quantiles of a sample between which the true `quantile` lies with probability of at least `level`, whatever the
/// distribution (order statistics and the binomial distribution; Hahn and Meeker, "Statistical intervals", section
/// 5.2).
///
/// With n independent samples, the l-th smallest lies above the true q-quantile with probability P(Bin(n, q) < l), and
/// the u-th at or below it with P(Bin(n, q) ≥ u); each is held to half of 1 − level. The result is (l/n, u/n): look
/// these quantiles up in the histogram. For dependent samples give the *effective* sample size, as
/// `effectiveSampleSize` finds it. Nil if the sample is too small: p99, p99.9 and p99.99 at 95 % need 368, 3,688 and
/// 36,887.
public func percentileInterval(
    quantile q: Double, effectiveSampleSize: Double, level: Double = 0.95
) -> ConfidenceInterval? {
    precondition(q > 0 && q < 1 && level > 0 && level < 1, "a quantile and a confidence lie between 0 and 1")
    guard effectiveSampleSize >= 1 else { return nil }
    // Beyond 10⁸ samples, the bounds change by less than a histogram's resolution.
    let n = Int(min(effectiveSampleSize, 1e8))
    let tail = (1 - level) / 2
    // Rising in k: the last l with P(Bin <= l − 1) <= tail, and the first u with P(Bin <= u − 1) >= 1 − tail.
    let lower = firstIndex(in: 1...n + 1) { SpecialFunctions.binomialCDF($0 - 1, n, q) > tail } - 1
    let upper = firstIndex(in: 1...n + 1) { SpecialFunctions.binomialCDF($0 - 1, n, q) >= 1 - tail }
    guard lower >= 1, upper <= n else { return nil }
    return ConfidenceInterval(lower: Double(lower) / Double(n), upper: Double(upper) / Double(n), level: level)
}

/// The least effective sample size from which `percentileInterval` gives an interval, for "n/a (needs N samples)".
public func samplesNeeded(forQuantile q: Double, level: Double = 0.95) -> Int {
    precondition(q > 0 && q < 1 && level > 0 && level < 1, "a quantile and a confidence lie between 0 and 1")
    // The largest sample lies above the quantile with probability 1 − qⁿ, and the smallest below it with probability 1
    // − (1 − q)ⁿ.
    return Int((log((1 - level) / 2) / log(max(q, 1 - q))).rounded(.up))
}

/// The first index at which a monotonic condition holds, or the range's upper bound.
private func firstIndex(in range: ClosedRange<Int>, where condition: (Int) -> Bool) -> Int {
    var (low, high) = (range.lowerBound, range.upperBound)
    while low < high {
        let middle = low + (high - low) / 2
        if condition(middle) { high = middle } else { low = middle + 1 }
    }
    return low
}

/// The effective sample size of a run's correlated samples, for one percentile.
///
/// `exceedances` are the samples above the percentile's value in each interval of the run, in order, and `totals` all
/// samples in it. With independent samples the exceedances would have binomial variance, so the sample size is divided
/// by their overdispersion (Pearson's χ² over its degrees of freedom). Correlation also crosses interval boundaries, so
/// adjacent intervals are merged into longer batches while at least 20 remain, and the largest ratio is used.
///
/// With windows of 50 to 100 intervals of 200 to 2,000 samples, the 95 % interval that follows from it covered the true
/// p50, p90, p99 and p99.9 in 92 to 98 of 100 simulated windows: independent samples, first-order autoregressions with
/// a correlation of 0.9 and 0.99, and batches of 64 equal values (400 windows each; the plain interval covers 13 to 70
/// of 100 there). If the effective size is barely enough for the percentile, only unusually quiet windows get an
/// interval and coverage drops: to 87 of 100 if two in five windows get none, and to 42 of 100 if nineteen in twenty
/// get none (p99.9 with a correlation of 0.99). Use a longer window in that case.
///
/// Returns nil if there are no exceedances, or fewer than 20 batches with an expected count of at least one.
public func effectiveSampleSize(exceedances: [Int], totals: [Int]) -> Double? {
    precondition(exceedances.count == totals.count, "an exceedance count for every interval")
    precondition(zip(exceedances, totals).allSatisfy { $0 >= 0 && $0 <= $1 }, "no more exceedances than samples")
    let samples = totals.reduce(0, +)
    let above = exceedances.reduce(0, +)
    guard above > 0, above < samples else { return nil }
    let share = Double(above) / Double(samples)
    var batches = zip(exceedances, totals).map { (above: Double($0), total: Double($1)) }.filter { $0.total > 0 }
    var inflation: Double?
    while batches.count >= 20 {
        let telling = batches.count(where: { $0.total * share >= 1 })
        if telling * 10 >= batches.count * 9 {
            let chiSquare = batches.reduce(0.0) { sum, batch in
                let expected = batch.total * share
                return sum + (batch.above - expected) * (batch.above - expected) / (expected * (1 - share))
            }
            inflation = max(inflation ?? 1, chiSquare / Double(batches.count - 1))
        }
        batches = stride(from: 0, to: batches.count - 1, by: 2).map {
            (batches[$0].above + batches[$0 + 1].above, batches[$0].total + batches[$0 + 1].total)
        }
    }
    return inflation.map { max(1, Double(samples) / $0) }
}
