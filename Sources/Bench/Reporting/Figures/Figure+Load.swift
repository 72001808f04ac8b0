import Records

/// The figures of a trial's load and its costs.
extension Figure {
    /// The columns that every table of results has, as far as its rows have them.
    static let usual = [
        throughput, p50, p99, p999, floorMultiple, fairness, overtakes, lockTime, aborted, lookup, fullest, keysMoved,
        serverTime, messages, syncs,
    ]

    static let throughput = Figure("throughput", "the throughput", priority: 1, metric: "throughput_per_s")
    static let p50 = Figure("p50", "the median latency", priority: 3, metric: "latency_p50_ns")
        .with { $0.quantile = 0.5 }
    static let p99 = Figure("p99", "the 99th percentile of latency", priority: 2, metric: "latency_p99_ns")
        .with { ($0.quantile, $0.shortNoun) = (0.99, "the p99 latency") }
    static let p999 = Figure("p99.9", "the 99.9th percentile of latency", priority: 6, metric: "latency_p999_ns")
        .with { $0.quantile = 0.999 }
    static let p90 = Figure("p90", "the 90th percentile of latency", priority: 5, metric: "latency_p90_ns").with {
        $0.quantile = 0.9
    }
    static let longest = Figure("max", "the longest latency", priority: 1, metric: "latency_max_ns")
    static let floorMultiple = Figure(
        "× floor", "the median latency over this machine's lower bound", priority: 5, metric: "floor_multiple_p50")
    static let fairness = Figure("fairness", "Jain's index of fairness", priority: 6, metric: "fairness_jain").with {
        $0.shortNoun = "the fairness"
    }
    static let serverTime = Figure(
        "server CPU/op", "the servers' processor time per operation", priority: 8, metric: "server_cpu_us_per_op")
    static let messages = Figure(
        "messages/op", "the number of messages between nodes per operation", priority: 8, metric: "messages_per_op")
    static let syncs = Figure("syncs/op", "the number of disk syncs per operation", priority: 8, metric: "syncs_per_op")
    static let requests = Figure(
        "requests/op", "the number of client requests per operation", priority: 8, format: HumanUnits.number
    ) { $0.perOperation($0.record.counters.requests) }

    /// The median latency of one kind of operation.
    static func medianLatency(of kind: String, _ noun: String) -> Figure {
        @Sendable func own(_ row: MetricRow) -> MetricRow? {
            MetricRow.rows(of: row.record).first { $0.operation.kind == kind }
        }
        return Figure("p50 \(kind)", "the median latency of \(noun)", priority: 7, format: HumanUnits.duration) {
            own($0)?.operation.latency(atQuantile: 0.5).map { Double($0.nanoseconds) }
        }.with { $0.isLowerBound = { own($0).map(p50.isLowerBound) ?? false } }
    }

    // MARK: Locks

    static let longestWait = Figure("longest wait", "the longest wait", priority: 6, metric: "latency_max_ns")
    static let overtakes = Figure("overtakes", "the number of overtakes", priority: 6, metric: "overtakes")
    static let leastShare = Figure(
        "least share", "the least served thread's part of an equal share", priority: 7, metric: "fairness_min_share")
    static let handOver = Figure(
        "hand-over", "the median time from a release to a waiting client's grant", priority: 7, metric: "hand_over_ns")
    static let overlaps = Figure(
        "overlaps", "the number of grants while a user whose lease or connection had ended was still at work",
        priority: 4, metric: "lock_overlaps"
    ).with { ($0.hidesZero, $0.heading, $0.eventWords) = (true, "overlapping grants", "a lock had two holders") }
    static let staleWritesRefused = Figure(
        "stale writes refused", "the number of late writes that fencing tokens stopped", priority: 7,
        metric: "stale_writes_refused"
    ).with { $0.hidesZero = true }
    static let staleWritesAccepted = Figure(
        "stale writes accepted", "the number of late writes that were accepted", priority: 7,
        metric: "stale_writes_accepted"
    ).with { $0.hidesZero = true }

    // MARK: Transactions

    static let lockTime = Figure(
        "locks held", "the mean time for which a transaction held its locks", priority: 7, metric: "lock_time_us")
    static let aborted = Figure(
        "aborted", "the share of transactions that aborted", priority: 4, metric: "aborted_share",
        format: HumanUnits.percent
    ).with { $0.hidesZero = true }
    static let dirtyAudits = Figure(
        "wrong sums", "the share of audits that saw a half-done transfer", priority: 7, metric: "dirty_audits_share",
        format: HumanUnits.percent
    ).with { $0.hidesZero = true }
    static let halfDone = Figure(
        "half done", "the mean time for which a transfer was half done", priority: 7, metric: "half_done_ns"
    ).with { $0.hidesZero = true }
    static let parked = Figure(
        "parked", "the number of transactions that need manual intervention (PARKED lists them)", priority: 4,
        format: HumanUnits.number
    ) { Double($0.record.count(of: .transactionParked)) }.with { $0.hidesZero = true }

    // MARK: Placement

    static let lookup = Figure("lookup", "the mean time of a lookup", priority: 1, metric: "lookup_ns")
    static let fullest = Figure(
        "fullest/mean", "the fullest node's multiple of its share of the keys", priority: 2,
        metric: "balance_max_over_mean"
    ).with { $0.shortNoun = "the fullest node's load" }
    static let fullestByChance = Figure(
        "at random", "the same for keys thrown at random", priority: 4, metric: "balance_max_over_mean_by_chance")
    static let keysMoved = Figure(
        "keys moved", "the share of keys that moved when a node joined", priority: 2, metric: "keys_moved_fraction",
        format: HumanUnits.percent
    ).with { $0.shortNoun = "the share of moved keys" }
    static let keysToMove = Figure("fair share", "the new node's fair share", priority: 4, format: HumanUnits.percent) {
        $0.record.extra("keys_moved_fraction_minimum")
    }
    static let lookupMemory = Figure(
        "memory", "the memory that lookups read", priority: 4, metric: "lookup_memory_bytes")
}
