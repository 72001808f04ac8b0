extension Metric {
    /// The figures of the file system.
    static let files: [Metric] = [
        .number(
            "write_mib_per_s", .number, .higher, .measured,
            "MiB a second that were appended to files and durable on their pipelines, each byte counted once."
        ) { $0.ofTrial($0.record.mebibytesPerSecond(of: $0.plan.profile.uploads)) },
        .number("read_mib_per_s", .number, .higher, .measured, "MiB a second that were read from files.") {
            $0.ofTrial($0.record.mebibytesPerSecond(of: $0.plan.profile.downloads))
        },
        .number(
            "copies_per_append", .number, .higher, .measured,
            "Mean number of data nodes that held an append durably when it was answered."
        ) { $0.ofTrial($0.record.ratio("appendCopies", over: "appendAnswered")) },
        .number(
            "redundancy_restored_ns", .nanoseconds, .lower, .measured,
            "Mean time from a dead data node's last heartbeat until the blocks that lacked replicas had all again."
        ) { $0.ofTrial($0.record.repairNanoseconds) },
        .number(
            "recopied_bytes", .bytes, .lower, .measured, "Bytes of blocks that data nodes fetched from each other."
        ) { row in
            let bytes = row.record.count(named: "recopiedBytes")
            return row.ofTrial(bytes > 0 ? Double(bytes) : nil)
        },
        percentile(ofRepair: .before, "before the fault"),
        percentile(ofRepair: .during, "between the fault and the end of the repair"),
    ]

    private static func percentile(ofRepair period: TrialRecord.MovePeriod, _ words: String) -> Metric {
        .number(
            "p99_\(period)_repair_ns", .nanoseconds, .lower, .measured,
            "The 99th percentile of the latencies that ended \(words), in a trial whose only fault kills a data node."
        ) { $0.ofTrial($0.record.p99(period, ofMoveLasting: $0.record.repairNanoseconds)) }
    }
}

extension TrialRecord {
    fileprivate var repairNanoseconds: Double? {
        ratio("restoreMicroseconds", over: "redundancyRestored").map { $0 * 1e3 }
    }

    /// The rate of the kinds that each move one transfer; nil if the load's mix has none of them.
    fileprivate func mebibytesPerSecond(of kinds: [String]?) -> Double? {
        guard let kinds, plan.population == nil, plan.mixes(anyOf: kinds),
            case .fixed(let size) = plan.workload.valueSize, windowNanoseconds > 0
        else { return nil }
        let count = operations.filter { kinds.contains($0.kind) }.reduce(0) { $0 + Double($1.usefulCount) }
        return count * Double(size) / Double(1 << 20) / (Double(windowNanoseconds) / 1e9)
    }
}
