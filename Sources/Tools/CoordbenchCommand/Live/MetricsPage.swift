import Harness
import Records

/// The figures of a run under way in Prometheus's text format, version 0.0.4.
struct MetricsPage {
    /// The current progress, or nil between trials.
    var moment: LiveMoment?
    var trialsEnded = 0

    enum Kind: String {
        case gauge, counter, summary
    }

    var text: String {
        var lines = Self.metric("trials_ended_total", .counter, "Trials that have ended.", [("", Double(trialsEnded))])
        guard let moment else { return lines.joined(separator: "\n") + "\n" }
        let trial = moment.trial
        let labels = "trial=\"\(trial.number)\",system=\"\(Self.escaped(trial.variant))\""
        func add(_ name: String, _ kind: Kind, _ help: String, _ value: Double?) {
            if let value { lines += Self.metric(name, kind, help, [(labels, value)]) }
        }
        lines += Self.metric(
            "trial_info", .gauge, "The trial under way, always 1.",
            [("\(labels),load=\"\(Self.escaped(trial.line))\",stage=\"\(moment.progress?.stage.rawValue ?? "")\"", 1)])
        add("trials", .gauge, "Trials of the run.", moment.trials.map { Double($0) })
        add(
            "left_seconds", .gauge, "Estimated time until the run ends.",
            moment.leftNanoseconds.map { Double($0) / 1e9 })
        guard let progress = moment.progress else { return lines.joined(separator: "\n") + "\n" }
        add("operations_total", .counter, "Operations that succeeded in the window.", Double(progress.completed))
        add("errors_total", .counter, "Operations of the window that failed.", Double(progress.errors))
        add("operations_per_second", .gauge, "Successes a second, over the last second.", progress.perSecond)
        let quantiles = [("0.5", progress.p50Nanoseconds), ("0.99", progress.p99Nanoseconds)].compactMap {
            name, value in
            value.map { ("\(labels),quantile=\"\(name)\"", Double($0) / 1e9) }
        }
        if !quantiles.isEmpty {
            lines += Self.metric("latency_seconds", .summary, "Latency over the last second, by quantile.", quantiles)
        }
        if let fault = progress.fault {
            lines += Self.metric(
                "fault_info", .gauge, "The last injected fault, always 1.",
                [("\(labels),fault=\"\(Self.escaped(fault))\"", 1)])
        }
        return lines.joined(separator: "\n") + "\n"
    }

    static func metric(
        _ name: String, _ kind: Kind, _ help: String, _ samples: [(labels: String, value: Double)]
    ) -> [String] {
        let name = "coordbench_\(name)"
        return ["# HELP \(name) \(help)", "# TYPE \(name) \(kind.rawValue)"]
            + samples.map { "\(name)\($0.labels.isEmpty ? "" : "{\($0.labels)}") \(MetricText.number($0.value))" }
    }

    static func escaped(_ text: String) -> String {
        text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").replacing("\n", with: "\\n")
    }
}
