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

    /// The largest change for the worse that the bounds leave possible.
    var worstCase: Double? { interval.map { max(worsening(by: $0.lower), worsening(by: $0.upper)) } }

    /// Whether the bounds or the mean leave a change for the worse of the resolution's size possible.
    var isUnresolved: Bool {
        guard let worstCase, let resolution else { return false }
        return max(worstCase, meanShift.map(worsening) ?? 0) >= resolution
    }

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
        guard let interval, let worstCase else { return verdict.rawValue }
        let reach = max(-interval.lower, interval.upper)
        let differs = interval.lower > 0 || interval.upper < 0
        if reach == 0 { return "equal" }
        if !differs, reach < resolution ?? .infinity { return "equal within \(ShiftWords.percent(reach))" }
        if !differs { return "at most \(ShiftWords.percent(worstCase)) worse" }
        if reach <= margin ?? 0 { return "changed by less than the margin" }
        let isNeutral = Metric.named(metric)?.direction == .neither
        return "\(isNeutral ? "changed" : worstCase > 0 ? "worse" : "better") by at most \(ShiftWords.percent(reach))"
    }
}
