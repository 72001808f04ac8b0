import ProtocolKit
import Statistics

extension Metric {
    /// The network and the disk that a trial emulates.
    static let surroundings: [Metric] = [
        .number("rtt_ns", .nanoseconds, .neither, .setting, "The round trip that is added to every link.") {
            $0.plan.roundTripNanoseconds.map { Double($0) }
        },
        .number("jitter_ns", .nanoseconds, .neither, .setting, "The most that is added to a message at random.") {
            $0.plan.jitterNanoseconds.map { Double($0) }
        },
        .number("bandwidth_bytes_per_s", .bytes, .neither, .setting, "The bandwidth of each link between nodes.") {
            $0.plan.linkBytesPerSecond.map { Double($0) }
        },
        .text("region_matrix", .setting, "The regions that nodes and clients are spread over.") {
            $0.plan.regions?.name
        },
        .text("sync_latency", .setting, "The time that is added to syncs.") { $0.plan.syncLatency?.description },
        .number("disk_bandwidth_bytes_per_s", .bytes, .neither, .setting, "The rate at which a sync writes.") {
            $0.plan.diskBytesPerSecond.map { Double($0) }
        },
        .text("capacity", .setting, "The requests that a node serves in a second.") { $0.plan.capacity?.description },
        .text("retry", .setting, "What users do about an operation that wasn't served.") { $0.plan.retry?.description },
    ]

    /// Elections, outages, retries and restarts.
    static let recovery: [Metric] = [
        extra(
            "elections", .number,
            "Leaders elected after the first, until the load has ended. For etcd and ZooKeeper, the growth "
                + "of the term or epoch."),
        extra("leader_step_downs", .number, "Leaders of our own systems that gave up leading in that time."),
        .number(
            "outage_p50_ns", .nanoseconds, .lower, .measured,
            "The median time without service after an occurrence of a repeated fault; a lower bound if service wasn't "
                + "back before the next."
        ) { $0.ofTrial($0.record.medianOutage.map { Double($0.nanoseconds) }) },
        .number(
            "recovery_ns", .nanoseconds, .lower, .measured,
            "The time from the last fault until a second with 90 % of the throughput before the first, in steps of "
                + "100 ms; a lower bound if there was no such second. Repeated faults have none."
        ) { $0.ofTrial($0.record.recovery.map { Double($0.nanoseconds) }) },
        .number("final_throughput_per_s", .perSecond, .higher, .measured, "The throughput of the window's last tenth.")
        {
            $0.ofTrial($0.record.finalPerSecond)
        },
        .number(
            "attempts_per_success", .number, .lower, .measured,
            "With `retry` or `capacity`: all attempts of the offered operations, over those operations that succeeded."
        ) { row in
            let account = row.record.arrivals
            guard row.plan.retry != nil || row.plan.capacity != nil, account.completed > 0 else { return nil }
            let sent = Double(account.offered) - Double(account.dropped) + Double(row.record.furtherAttempts ?? 0)
            return row.ofTrial(sent / Double(account.completed))
        },
        .number(
            "restart_ns", .nanoseconds, .lower, .measured,
            "The median time from a restart of one of our nodes on sockets until it answers; empty unless most restarts "
                + "ended before the next fault."
        ) { $0.ofTrial($0.record.medianRestartNanoseconds) },
        .number(
            "catch_up_ns", .nanoseconds, .lower, .measured,
            "The median time from a restart until the node has applied what the others had applied then, of the restarts "
                + "after which it did."
        ) { $0.ofTrial(middle($0.record.faults.compactMap(\.catchUpNanoseconds))) },
    ]

    static let longestOutage = number(
        "outage_max_ns", .nanoseconds, .lower, .measured, aliases: ["outage"],
        "The longest time without service. On sockets it also counts if only some operations fail, or wait for 500 ms. "
            + "It is a lower bound if service wasn't back at the end, and empty if a fault was missed. Without faults it "
            + "is 0 below 50 ms, and empty in the simulator. The row of one kind has it only under faults. If a partition "
            + "separates clients, it is that of the side with most nodes."
    ) { $0.longestOutage.map { Double($0.nanoseconds) } }

    /// The cost of our own nodes' snapshots, in a window that was measured in one piece.
    static let snapshots: [Metric] = [
        extra("snapshots", .number, "Snapshots that the nodes stored in the window, all nodes together."),
        extra("snapshot_bytes", .bytes, "The mean size of a snapshot."),
        extra("snapshot_ns", .nanoseconds, "The mean time from the start of a snapshot until it is stored."),
        extra(
            "snapshot_stall_ns", .nanoseconds,
            "The longest latency in the intervals of 100 ms with a snapshot or its backlog."),
        extra("snapshot_p99_ns", .nanoseconds, "The 99th percentile of latency in those intervals."),
        extra("between_snapshots_p99_ns", .nanoseconds, "The 99th percentile of latency in all other intervals."),
        .number(
            "write_amplification", .number, .lower, .measured,
            "Bytes that a node wrote to its log and its snapshots, for each byte of the values put; only for trials with "
                + "snapshots and without faults, whose only writes are puts."
        ) { row in
            let record = row.record
            guard record.faults.isEmpty, let log = record.counters.logBytes, log > 0,
                let count = record.extra("snapshots"), let size = record.extra("snapshot_bytes"),
                case .fixed(let bytes) = row.plan.workload.valueSize,
                let overwrites = row.plan.profile.overwrites,
                record.operations.allSatisfy({ (row.plan.profile.readingKinds + overwrites).contains($0.kind) })
            else { return nil }
            let puts = record.operations.filter { overwrites.contains($0.kind) }.map(\.usefulCount).reduce(0, +)
            guard puts > 0 else { return nil }
            return row.ofTrial((Double(log) + count * size) / Double(row.plan.nodes) / (Double(puts) * Double(bytes)))
        },
    ]

    private static func extra(_ name: String, _ unit: Unit, _ summary: String) -> Metric {
        .number(name, unit, .lower, .measured, summary) { $0.ofTrial($0.record.extra(name)) }
    }

    private static func middle(_ times: [UInt64]) -> Double? { median(times.map { Double($0) }) }
}
