import Measurement
import Statistics

extension Metric {
    static let latencies: [Metric] =
        latencyPercentiles + [
            .number(
                "latency_max_ns", .nanoseconds, .lower, .measured, aliases: ["latency_max", "max"],
                "The longest latency, exact; a lower bound if an operation was never served."
            ) { row in row.operation.longestLatency.map { Double($0.nanoseconds) } },
            .number(
                "latency_mean_ns", .nanoseconds, .lower, .measured, aliases: ["latency_mean", "mean"],
                "The mean latency; a lower bound if an operation was never served."
            ) { $0.operation.meanLatency },
        ] + bounds(0.5, "p50") + bounds(0.99, "p99") + bounds(0.999, "p999") + [
            service(50, "p50"), service(99, "p99"), service(99.9, "p999"),
            .number(
                "floor_ns", .nanoseconds, .neither, .measured,
                "The lower bound on the operation's latency on the nodes' hosts: its message delays at half a "
                    + "round trip and, if synced, its sync delays at one sync with as many disks busy. It includes `rtt` "
                    + "and what `sync-latency` adds to every sync."
            ) { $0.floorNanoseconds },
            .number(
                "floor_multiple_p50", .number, .lower, .measured,
                "`latency_p50_ns` over `floor_ns`: comparable between machines with similar disks. The floor is "
                    + "estimated by separate probes, so noise can bring this below 1."
            ) { row in
                guard let floor = row.floorNanoseconds else { return nil }
                return row.operation.latency(atQuantile: 0.5).map { Double($0.nanoseconds) / floor }
            },
            .number(
                "wake_lateness_p99_ns", .nanoseconds, .lower, .measured,
                "How late the open-loop generator woke, 99th percentile (caused by the generator)."
            ) { row in
                row.ofTrial(row.record.generator.wakeLateness?.value(atPercentile: 99).map { Double($0) })
            },
            .number(
                "back_pressure_p99_ns", .nanoseconds, .lower, .measured,
                "How long open-loop operations waited for a free slot, 99th percentile (caused by the system)."
            ) { row in
                row.ofTrial(row.record.generator.backPressureWait?.value(atPercentile: 99).map { Double($0) })
            },
        ]

    private static let percentiles: [(percentile: Double, name: String, words: String)] = [
        (50.0, "p50", "median"), (90, "p90", "90th percentile"), (99, "p99", "99th percentile"),
        (99.9, "p999", "99.9th percentile"), (99.99, "p9999", "99.99th percentile"),
    ]

    /// The latency quantile that this metric reports, or nil for other metrics.
    var latencyQuantile: Double? {
        Self.percentiles.first { name == "latency_\($0.name)_ns" }.map { ($0.percentile * 100).rounded() / 10_000 }
    }

    /// The quantile of latency or of service time that this metric reports, or nil for other metrics.
    var sampledQuantile: Double? {
        latencyQuantile
            ?? Self.percentiles.first { name == "service_\($0.name)_ns" }.map {
                ($0.percentile * 100).rounded() / 10_000
            }
    }

    private static let latencyPercentiles: [Metric] = percentiles.map { percentile, name, words in
        .number(
            "latency_\(name)_ns", .nanoseconds, .lower, .measured, aliases: ["latency_\(name)", name],
            "Latency from the intended start, \(words); a lower bound if it falls among operations that were never served, "
                + "or if a closed loop hides a fault's stall."
        ) { row in row.operation.latency(atQuantile: percentile / 100).map { Double($0.nanoseconds) } }
    }

    /// Whether the value in a row is a lower bound, as when operations were never served.
    package func isLowerBound(in row: MetricRow) -> Bool {
        if hidesStall(in: row) || isCutShort(in: row) { return true }
        if let latencyQuantile { return row.operation.latency(atQuantile: latencyQuantile)?.isLowerBound == true }
        switch name {
        case "latency_max_ns", "latency_mean_ns": return row.operation.longestLatency?.isLowerBound == true
        case "avoided_after_ns": return row.record.extra("bad_server_avoided") == 0
        case "floor_multiple_p50": return row.operation.latency(atQuantile: 0.5)?.isLowerBound == true
        case "outage_p50_ns": return row.record.medianOutage?.isLowerBound == true
        case "outage_max_ns": return row.longestOutage?.isLowerBound == true
        case "recovery_ns": return row.record.recovery?.isUnended == true
        default: return false
        }
    }

    private static func bounds(_ quantile: Double, _ name: String) -> [Metric] {
        [(end: "low", word: "Lower", isLower: true), (end: "high", word: "Upper", isLower: false)].map {
            end, word, isLower in
            .number(
                "latency_\(name)_\(end)_ns", .nanoseconds, .neither, .measured,
                "\(word) bound of the 95 % interval of `latency_\(name)_ns`, dependence within the run accounted for;"
                    + " empty if the sample is too small."
            ) { row in
                guard case .interval(let interval) = row.operation.interval(ofQuantile: quantile) else { return nil }
                return isLower ? interval.lower : interval.upper
            }
        }
    }

    private static func service(_ percentile: Double, _ name: String) -> Metric {
        .number(
            "service_\(name)_ns", .nanoseconds, .lower, .measured, aliases: ["service_\(name)"],
            "Service time from the actual send, successes only, \(name): what a closed-loop tool would show."
        ) { row in row.operation.service?.value(atPercentile: percentile).map { Double($0) } }
    }
}
