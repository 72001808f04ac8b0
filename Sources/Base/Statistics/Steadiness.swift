/// Whether a window's throughput was stable, judged from its intervals.
public struct Steadiness: Sendable, Codable, Equatable {
    /// The possible findings.
    public enum Verdict: String, Sendable, Codable {
        case steady
        case drifting
        case tooShort
    }

    /// Whether the throughput was steady.
    public let verdict: Verdict
    /// The second half's mean over the first's; nil if too short.
    public let halvesRatio: Double?
    /// The drift over the whole window by Theil and Sen's slope, as a share of the median; nil if too short.
    public let relativeDrift: Double?
    /// The Mann–Kendall test's two-sided p-value for "no trend"; nil if too short.
    public let trendPValue: Double?
    /// The verdict in a sentence with its numbers.
    public let reason: String
    /// The size of a step, as a share, if one decided the verdict.
    private(set) var step: Double?

    /// Whether the verdict is `steady`.
    public var isSteady: Bool { verdict == .steady }

    /// The minimum number of intervals for a verdict.
    public static let fewestIntervals = 8

    /// The size of the trend or step that decided, as a share; 0 if none did.
    package var change: Double { verdict == .drifting ? step ?? relativeDrift ?? -1 : 0 }

    /// Judges the throughputs of a window's intervals, in order.
    ///
    /// Neighbouring intervals are correlated, so they are first merged into ten parts. Throughput is drifting if those
    /// have a trend or a step that is significant at the 1 % level *and* exceeds `tolerance`.
    public static func judge(_ throughputs: [Double], tolerance: Double = 0.05) -> Steadiness {
        judge(throughputs, named: "throughput", tolerance: tolerance)
    }

    /// The same for any figure.
    package static func judge(_ values: [Double], named name: String, tolerance: Double) -> Steadiness {
        precondition(values.allSatisfy { $0 >= 0 && $0.isFinite }, "the figures are not negative")
        guard values.count >= fewestIntervals else {
            return Steadiness(.tooShort, "\(values.count) intervals, at least \(fewestIntervals) are needed")
        }
        let series = parts(of: values)
        guard let middle = median(series), middle > 0 else {
            return Steadiness(.drifting, "nothing completed in at least half of the window")
        }
        let trend = MannKendall(series)
        let drift = trend.slope * Double(series.count - 1) / middle
        let halves = Step(in: series, at: series.count / 2).change + 1
        func make(_ verdict: Verdict, step: Double? = nil, _ reason: String) -> Steadiness {
            Steadiness(
                verdict: verdict, halvesRatio: halves, relativeDrift: drift, trendPValue: trend.pValue, reason: reason,
                step: step)
        }
        let steps = (1..<series.count).map { Step(in: series, at: $0) }
        let step = steps.max { $0.statistic < $1.statistic } ?? steps[0]
        let bound = SpecialFunctions.studentQuantile(
            1 - level / 2 / Double(steps.count), degrees: Double(series.count - 2))
        if abs(step.change) > tolerance, step.statistic > bound {
            return make(.drifting, step: step.change, "\(name) drifts by \(percent(step.change)) within the window")
        }
        guard abs(drift) > tolerance else {
            return make(.steady, "drift \(percent(drift)), tolerance \(percent(tolerance))")
        }
        guard trend.pValue < level else { return make(.tooShort, "\(name) varies too much to tell a drift") }
        return make(.drifting, "\(name) drifts by \(percent(drift)) over the window")
    }

    /// Judges the throughputs of several starts of a server. Their levels may differ, so each has a slope of its own.
    ///
    /// - Returns: nil unless three starts have two intervals each.
    package static func judge(starts: [[Double]], tolerance: Double) -> Steadiness? {
        let drifts = starts.map(parts).filter { $0.count > 1 }.compactMap { series in
            mean(series).flatMap { $0 > 0 ? MannKendall(series).slope * Double(series.count - 1) / $0 : nil }
        }
        guard drifts.count > 2, let drift = mean(drifts), let margin = marginOfMean(drifts, level: 1 - level) else {
            return nil
        }
        guard abs(drift) > tolerance else {
            return Steadiness(
                .steady, "drift \(percent(drift)) after a start, tolerance \(percent(tolerance))", drift: drift)
        }
        guard abs(drift) > margin else {
            return Steadiness(.tooShort, "throughput varies too much to tell a drift", drift: drift)
        }
        return Steadiness(.drifting, "throughput drifts by \(percent(drift)) after each start", drift: drift)
    }

    /// The means of ten nearly equal parts of a series, or the series if it is shorter.
    package static func parts(of series: [Double]) -> [Double] {
        let count = min(10, series.count)
        return (0..<count).compactMap {
            mean(Array(series[$0 * series.count / count..<($0 + 1) * series.count / count]))
        }
    }

    private static let level = 0.01

    private static func percent(_ share: Double) -> String { "\((share * 1000).rounded() / 10) %" }
}

extension Steadiness {
    private init(_ verdict: Verdict, _ reason: String, drift: Double? = nil) {
        self.init(verdict: verdict, halvesRatio: nil, relativeDrift: drift, trendPValue: nil, reason: reason)
    }
}

/// The difference between the means before and after a place in a series.
private struct Step {
    /// As a share of the first mean.
    let change: Double
    /// The size of Student's t.
    let statistic: Double

    init(in series: [Double], at place: Int) {
        let before = mean(Array(series[..<place])) ?? 0
        let after = mean(Array(series[place...])) ?? 0
        let residuals = series.indices.map { series[$0] - ($0 < place ? before : after) }
        let variance = residuals.reduce(0) { $0 + $1 * $1 } / Double(series.count - 2)
        let weight = 1 / Double(place) + 1 / Double(series.count - place)
        change = before > 0 ? after / before - 1 : 1
        statistic = after == before ? 0 : abs(after - before) / (variance * weight).squareRoot()
    }
}

/// Mann (1945) and Kendall's test for a trend, with Theil and Sen's slope.
public struct MannKendall: Sendable, Codable, Equatable {
    /// The number of pairs that rise, minus the number that fall.
    public let score: Int
    /// Two-sided p-value for "no trend" by the normal approximation with the correction for ties.
    public let pValue: Double
    /// The median slope between all pairs, per step.
    public let slope: Double

    /// Tests a series of at least two numbers in order. O(n²).
    public init(_ series: [Double]) {
        precondition(series.count >= 2, "a trend needs two points")
        var score = 0
        var slopes: [Double] = []
        slopes.reserveCapacity(series.count * (series.count - 1) / 2)
        for i in series.indices {
            for j in series.indices[(i + 1)...] {
                score += series[j] > series[i] ? 1 : series[j] < series[i] ? -1 : 0
                slopes.append((series[j] - series[i]) / Double(j - i))
            }
        }
        func term(_ n: Double) -> Double { n * (n - 1) * (2 * n + 5) / 18 }
        var variance = term(Double(series.count))
        let sorted = series.sorted()
        var start = 0
        for end in 1...sorted.count where end == sorted.count || sorted[end] != sorted[start] {
            variance -= term(Double(end - start))
            start = end
        }
        self.score = score
        let distance = Double(max(0, abs(score) - 1))
        pValue = variance > 0 ? min(1, 2 * SpecialFunctions.normalSurvival(distance / variance.squareRoot())) : 1
        slope = median(slopes)!
    }
}
