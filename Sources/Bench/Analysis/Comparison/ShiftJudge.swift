import Glibc
import Records
import Statistics

/// Judges the shift in one metric between two sides, with bounds corrected for multiple comparisons.
package struct ShiftJudge: Sendable {
    let options: ComparisonOptions
    /// How many metrics and cells are judged together.
    let count: Int

    /// A judgement, with the p-value before adjustment for multiple comparisons.
    struct Judged {
        var shift: MetricShift
        var pValue: Double?
    }

    /// The error probability allowed for each bound.
    ///
    /// The level is divided among all metrics of all cells (Bonferroni). So the probability of any false `regressed` is
    /// at most the level, and likewise for `improved`.
    private var tail: Double { options.level / Double(count) }

    /// The looks of a comparison that may end early.
    var looks: GroupSequential { GroupSequential(alpha: tail) }

    /// Judges paired values. The result is inconclusive if any value is missing or not positive.
    func paired(_ metric: ComparedMetric, a: [Double?], b: [Double?]) -> Judged {
        precondition(a.count == b.count, "pairs have two values each")
        guard let (a, b) = measured(metric, a, b) else { return unmeasured(metric, a, b) }
        let differences = zip(a, b).map { log($1) - log($0) }
        var shift = base(metric, samples: a.count, a, b)
        shift.meanShift = mean(differences).map { expm1($0) }
        shift.noise = robustDeviation(differences).map { expm1($0) }
        let tail = options.isSequential ? looks.alpha(at: a.count) : tail
        let estimate = ShiftEstimate(pairs: differences, level: 1 - 2 * tail)
        let pValue = signedRankPValue(differences)
        let detectable = robustDeviation(differences).flatMap {
            RankTestPower.smallestShift(deviation: $0, pairs: a.count, alpha: tail)
        }
        let needed = RankTestPower.fewestPairs(alpha: tail)
        conclude(
            &shift, metric, estimate.shift, estimate.interval, detectable,
            tooFew: Self.tooFew(pairs: a.count, needed: needed, metrics: count))
        return Judged(shift: shift, pValue: pValue)
    }

    /// The message for too few pairs to reach significance.
    package static func tooFew(pairs: Int, needed: Int, metrics: Int) -> String {
        "\(pairs) \(pairs == 1 ? "pair" : "pairs") can't give a verdict on \(metrics) "
            + "\(metrics == 1 ? "metric" : "metrics") at this level; at least \(needed) are needed"
    }

    func unpaired(_ metric: ComparedMetric, a: [Double?], b: [Double?]) -> Judged {
        guard let (a, b) = measured(metric, a, b) else { return unmeasured(metric, a, b) }
        let (first, second) = (a.map { log($0) }, b.map { log($0) })
        var shift = base(metric, samples: min(a.count, b.count), a, b)
        let estimate = ShiftEstimate(second, over: first, level: 1 - 2 * tail)
        let pValue = mannWhitneyPValue(second, first)
        let deviation = [first, second].compactMap(robustDeviation).map { $0 * $0 }
        let detectable = mean(deviation).flatMap {
            RankTestPower.smallestShift(
                deviation: $0.squareRoot(), first: a.count, second: b.count, alpha: tail)
        }
        let needed = RankTestPower.fewestSamples(alpha: tail)
        conclude(
            &shift, metric, estimate.shift, estimate.interval, detectable,
            tooFew:
                "\(a.count) trials against \(b.count) can't give a verdict on \(count) metrics at this level; run with "
                + "--repetitions \(max(10, needed))")
        return Judged(shift: shift, pValue: pValue)
    }

    /// Judges a figure without noise.
    func exact(_ metric: ComparedMetric, a: [Double?], b: [Double?]) -> Judged {
        guard let (a, b) = measured(metric, a, b) else { return unmeasured(metric, a, b) }
        var shift = base(metric, samples: a.count, a, b)
        let change = log(b[0] / a[0])
        conclude(&shift, metric, change, ConfidenceInterval(lower: change, upper: change, level: 1), 0, tooFew: "")
        return Judged(shift: shift)
    }

    private func base(_ metric: ComparedMetric, samples: Int, _ a: [Double], _ b: [Double]) -> MetricShift {
        MetricShift(
            metric: metric.metric.name, operation: metric.operation ?? OperationRecord.all, samples: samples,
            a: median(a), b: median(b), verdict: .inconclusive, reason: "")
    }

    /// Returns both sides' values if all are present, positive and finite.
    private func measured(_ metric: ComparedMetric, _ a: [Double?], _ b: [Double?]) -> ([Double], [Double])? {
        let (first, second) = (a.compactMap { $0 }, b.compactMap { $0 })
        let isWhole = first.count == a.count && second.count == b.count && !first.isEmpty && !second.isEmpty
        return isWhole && (first + second).allSatisfy { $0 > 0 && $0.isFinite } ? (first, second) : nil
    }

    private func unmeasured(_ metric: ComparedMetric, _ a: [Double?], _ b: [Double?]) -> Judged {
        let (first, second) = (a.compactMap { $0 }, b.compactMap { $0 })
        var shift = base(metric, samples: min(first.count, second.count), first, second)
        let missing = a.count + b.count - first.count - second.count
        let zeros = (first + second).count { $0 <= 0 }
        if first.isEmpty, second.isEmpty {
            shift.reason = "\(metric) was not measured"
        } else if missing > 0 {
            shift.reason = "\(metric) is missing in \(missing) of \(a.count + b.count) trials"
        } else {
            shift.reason = "\(metric) is 0 in \(zeros) of \(a.count + b.count) trials, so no ratio can be computed"
        }
        return Judged(shift: shift)
    }

    private func conclude(
        _ shift: inout MetricShift, _ metric: ComparedMetric, _ estimate: Double, _ bounds: ConfidenceInterval?,
        _ detectable: Double?, tooFew: String
    ) {
        shift.shift = expm1(estimate)
        guard let bounds else {
            shift.reason = tooFew
            return
        }
        let direction = metric.metric.direction
        shift.interval = ConfidenceInterval(
            lower: expm1(bounds.lower), upper: expm1(bounds.upper), level: 1 - 2 * options.level)
        let margin = options.margin(of: metric.metric)
        shift.margin = margin
        let (rise, fall) = (log1p(margin), log1p(-margin))
        shift.minimumDetectable = detectable.map { direction == .higher ? -expm1(fall - $0) : expm1(rise + $0) }
        shift.verdict =
            switch (bounds.lower > rise, bounds.upper < fall, direction) {
            case (false, false, _): .noChangeShown
            case (_, _, .neither): .changed
            case (true, _, .higher), (_, true, .lower): .improved
            default: .regressed
            }
        // Outliers can make the bounds wider than the robust noise estimate suggests.
        guard shift.verdict == .noChangeShown, let interval = shift.interval else { return }
        let notExcluded = direction == .higher ? -interval.lower : interval.upper
        shift.minimumDetectable = shift.minimumDetectable.map { max($0, notExcluded) }
    }
}

extension ChangeVerdict {
    /// Whether a difference beyond the margin was shown, in either direction.
    var isDifference: Bool { self == .regressed || self == .improved || self == .changed }
}
