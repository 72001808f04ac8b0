import Measurement
import ProtocolKit
import Verification

extension Metric {
    /// Costs per operation, averaged over all kinds because they can't be attributed to one.
    static let costs: [Metric] = serverCosts + traffic + placement

    private static let serverCosts: [Metric] = [
        .number(
            "server_cpu_us_per_op", .microseconds, .lower, .measured,
            "Processor time of all nodes per useful operation."
        ) { $0.perOperation($0.record.server.processorNanoseconds).map { $0 / 1e3 } },
        .number(
            "generator_cpu_us_per_op", .microseconds, .lower, .measured,
            "Processor time of the load generator per useful operation."
        ) { $0.perOperation($0.record.generatorCost.processorNanoseconds).map { $0 / 1e3 } },
        .number(
            "server_context_switches_per_op", .number, .lower, .measured,
            "Context switches of all nodes, voluntary or not, per useful operation."
        ) { $0.perOperation($0.record.server.contextSwitches) },
        .number(
            "server_allocations_per_op", .number, .lower, .measured,
            "Heap allocations of all nodes per useful operation."
        ) { $0.perOperation($0.record.server.allocations) },
        .number(
            "server_allocated_bytes_per_op", .bytes, .lower, .measured,
            "Bytes allocated by all nodes per useful operation."
        ) { $0.perOperation($0.record.server.allocatedBytes) },
        .number(
            "server_peak_memory_bytes", .bytes, .lower, .measured,
            "The peak resident memory of any server process; empty for nodes that have no process of their own."
        ) { row in row.ofTrial(row.record.server.peakResidentBytes.map { Double($0) }) },
    ]

    private static let traffic: [Metric] = [
        .number(
            "messages_per_op", .number, .lower, .counted, "Messages between nodes per useful operation."
        ) { $0.perOperation($0.record.counters.messages) },
        .number(
            "bytes_per_op", .bytes, .lower, .counted,
            "Bytes between nodes and to and from clients per useful operation."
        ) { row in
            guard let messages = row.record.counters.messageBytes, let clients = row.record.counters.clientBytes else {
                return nil
            }
            return row.perOperation(messages &+ clients)
        },
        .number("message_bytes_per_op", .bytes, .lower, .counted, "The part of `bytes_per_op` between nodes.") {
            $0.perOperation($0.record.counters.messageBytes)
        },
        .number("client_bytes_per_op", .bytes, .lower, .counted, "The part of `bytes_per_op` to and from clients.") {
            $0.perOperation($0.record.counters.clientBytes)
        },
        .number("log_writes_per_op", .number, .lower, .counted, "Writes to log files per useful operation.") {
            $0.perOperation($0.record.counters.logWrites)
        },
        .number("log_bytes_per_op", .bytes, .lower, .counted, "Bytes written to logs per useful operation.") {
            $0.perOperation($0.record.counters.logBytes)
        },
        .number("syncs_per_op", .number, .lower, .counted, "Syncs of log files per useful operation.") {
            $0.perOperation($0.record.counters.syncs)
        },
    ]

    /// Verdicts, and how reliable the figures are.
    static let judgements: [Metric] = [
        .text(
            "verdict", .judged, words: ["correct", "violated", "unknown"],
            "All judged properties together: `correct`, `violated` or `unknown`, which is not a pass."
        ) { $0.record.verdict.word },
        .text(
            "consistency", .judged, words: ConsistencyModel.allCases.map(\.rawValue) + ["none"],
            "In trials with faults: the strongest model that the clients' history is proved to satisfy."
        ) { row in
            row.record.consistency.map { $0.earned?.rawValue ?? "none" }
        },
        .number(
            "stale_reads", .share, .lower, .judged,
            "In trials with faults: the share of reads that missed a newer version."
        ) { $0.record.consistency?.staleness.staleShare },
        .number(
            "stalest_read_versions", .number, .lower, .judged,
            "In trials with faults: how many newer versions the stalest read missed."
        ) { $0.record.consistency.map { Double($0.staleness.versions.max) } },
        .number(
            "stalest_read_us", .microseconds, .lower, .judged,
            "In trials with faults: how long a newer version had existed when the stalest read began."
        ) { $0.record.consistency.map { Double($0.staleness.nanoseconds.max) / 1_000 } },
        .text(
            "valid", .judged, words: ["true", "false"], "Whether the figures may be relied upon."
        ) { $0.record.validity.isValid ? "true" : "false" },
        .text("notes", .judged, "Why the figures are not valid, and other caveats.") { row in
            row.record.validity.notes.isEmpty ? nil : row.record.validity.notes.joined(separator: "; ")
        },
        .text("interrupted", .judged, words: ["true", "false"], "Whether the trial was interrupted.") {
            $0.record.isInterrupted ? "true" : "false"
        },
        .text("started", .setting, "When the trial began, ISO 8601 in UTC.") { $0.record.started.description },
        .text("program_version", .setting, "The version of coordbench.") { $0.record.programVersion },
    ]
}

extension Metric {
    static let diskBytes = Metric.number(
        "disk_bytes_per_op", .bytes, .lower, .measured,
        "Bytes that the servers of a managed real system wrote to disks per useful operation, in whole pages."
    ) { $0.perOperation($0.record.counters.diskBytes) }
}
