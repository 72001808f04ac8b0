import Glibc
import Records
import Statistics

/// Formats relative differences.
public enum ShiftWords {
    /// Formats a fraction as a percentage: `0.31 %`, `4.1 %`, `38 %`.
    public static func percent(_ share: Double) -> String {
        let value = abs(share) * 100
        guard value < 1e12 else { return "far more than 100 %" }
        let scale = value < 0.995 ? 100.0 : value < 9.95 ? 10 : 1
        let rounded = (value * scale).rounded() / scale
        return (rounded == rounded.rounded() ? "\(Int(rounded))" : "\(rounded)") + " %"
    }

    /// Formats a fraction as a signed percentage: `+4.1 %`, `−0.31 %`.
    public static func signed(_ share: Double) -> String {
        let text = percent(share)
        return text == "0 %" ? text : (share < 0 ? "−" : "+") + text
    }

    /// A relative difference: `4.1 % lower`, `0.31 % higher`.
    public static func difference(_ share: Double) -> String {
        "\(percent(share)) \(share < 0 ? "lower" : "higher")"
    }

    /// Bounds of a relative difference: `2.9 % to 5.3 % lower`, `1.2 % lower to 0.9 % higher`.
    public static func bounds(_ interval: ConfidenceInterval) -> String {
        let (low, high) = (interval.lower, interval.upper)
        if low >= 0 { return "\(percent(low)) to \(difference(high))" }
        if high <= 0 { return "\(percent(high)) to \(difference(low))" }
        return "\(difference(low)) to \(difference(high))"
    }

    /// A metric's name for people.
    package static func title(ofMetric name: String) -> String { titles[name] ?? name }

    private static let titles = [
        "throughput_per_s": "throughput", "latency_p50_ns": "median latency", "latency_p90_ns": "p90",
        "latency_p99_ns": "p99",
        "latency_p999_ns": "p99.9", "latency_max_ns": "longest latency", "latency_mean_ns": "mean latency",
        "server_cpu_us_per_op": "CPU per operation", "server_peak_memory_bytes": "peak memory",
        "syncs_per_op": "syncs per operation",
        "bytes_per_op": "bytes per operation", "disk_bytes_per_op": "disk bytes per operation",
        "messages_per_op": "messages per operation",
        "fairness_jain": "fairness", "lookup_ns": "time of a lookup",
        "balance_max_over_mean": "load of the fullest node",
        "keys_moved_fraction": "share of moved keys",
    ]

    /// The judgement on a metric in a sentence with its numbers.
    static func sentence(_ shift: MetricShift, b: String = "B") -> String {
        guard let estimate = shift.shift, let interval = shift.interval else { return shift.reason }
        let words = "\(b)'s \(shift.title) is \(difference(estimate)) than A's (\(bounds(interval)))"
        if shift.verdict.isDifference { return "\(words), beyond the margin of \(percent(shift.margin ?? 0))" }
        guard let resolution = shift.resolution.map(percent) else { return words }
        return shift.isUnresolved
            ? "\(words), so it may be \(resolution) worse" : "\(words), so it isn't worse by more than \(resolution)"
    }
}
