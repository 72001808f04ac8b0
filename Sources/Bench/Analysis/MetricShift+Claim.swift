import Records
import Statistics

// What a shift's bounds allow one to say.
extension MetricShift {
    /// How much worse a relative difference is; negative if it is better.
    package func worsening(by difference: Double) -> Double {
        switch Metric.named(metric)?.direction {
        case .higher: -difference
        case .lower: difference
        case .neither, nil: abs(difference)
        }
    }

    /// The differences that the bounds leave possible, and the mean, which a few slow starts can move beyond them.
    private var possible: [Double]? { interval.map { [$0.lower, $0.upper, meanShift ?? $0.lower] } }

    /// The largest change for the worse that is possible.
    var worstCase: Double? { possible?.map(worsening).max() }

    /// Whether a change for the worse of the resolution's size is possible.
    var isUnresolved: Bool {
        guard let worstCase, let resolution else { return false }
        return worstCase >= resolution
    }

    /// Whether the typical start or the mean is worse than the margin.
    var seemsWorse: Bool { [shift, meanShift].compactMap(\.self).contains { worsening(by: $0) > margin ?? 0 } }

    /// The metric in people's words, with its kind of operation.
    package var title: String {
        (operation == OperationRecord.all ? "" : "\(operation) ") + ShiftWords.title(ofMetric: metric)
    }

    /// The verdict in a few words.
    package var finding: String {
        switch verdict {
        case .regressed: "worse"
        case .improved: "better"
        case .changed: "changed"
        case .inconclusive: "undecided"
        case .noChangeShown: claim
        }
    }

    private var claim: String {
        guard let interval, let worstCase, let reach = possible?.map(abs).max() else { return verdict.rawValue }
        let differs = interval.lower > 0 || interval.upper < 0
        if reach == 0 { return "equal" }
        if !differs, reach < resolution ?? .infinity { return "equal within \(ShiftWords.percent(reach))" }
        if !differs { return "at most \(ShiftWords.percent(worstCase)) worse" }
        if reach <= margin ?? 0 { return "changed by less than the margin" }
        let isNeutral = Metric.named(metric)?.direction == .neither
        return "\(isNeutral ? "changed" : worstCase > 0 ? "worse" : "better") by at most \(ShiftWords.percent(reach))"
    }
}
