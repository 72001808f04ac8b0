import Foundation
import Testing
import Tier

@testable import Records

/// Each column of `metrics.md`, with a trial that its description applies to.
@Suite("The columns of results.csv are filled", .slow, .takingTurns, .timeLimit(.minutes(20)))
struct ColumnTests {
    private static let ofEveryTrial = """
        trial repetition group system variant family runtime mix keys key_count value_bytes seed window_s operation
        throughput_per_s completed errors error_share served_share offered failed timed_out dropped in_flight_at_end
        unaccounted latency_p50_ns latency_p90_ns latency_p99_ns latency_p999_ns latency_p9999_ns latency_max_ns
        latency_mean_ns verdict valid interrupted started program_version duration_ns judge
        """

    private static let ofClients = """
        nodes durability arrival clients in_flight service_p50_ns service_p99_ns service_p999_ns storage
        think_ns timeout_ns warm_up_ns
        generator_threads fairness_jain fairness_min_share fairness_top_half_share fairness_relative_deviation
        """

    private static let ofProcesses = "server_cpu_us_per_op generator_cpu_us_per_op server_peak_memory_bytes"

    /// Trials on this machine's clock. A number of requests ends a window on sockets, however busy the machine is.
    private static let measured = [
        (
            "systems: raft, durability: synced, mix: put, key-count: 8, requests: 100, duration: 5m",
            """
            \(ofClients) \(ofProcesses) isolation floor_ns floor_multiple_p50 server_context_switches_per_op
            server_allocations_per_op server_allocated_bytes_per_op messages_per_op bytes_per_op message_bytes_per_op
            client_bytes_per_op log_writes_per_op log_bytes_per_op syncs_per_op elections leader_step_downs notes
            """
        ),
        (
            "systems: redis, durability: synced, mix: put, key-count: 8, requests: 100, duration: 5m",
            "\(ofClients) \(ofProcesses) disk_bytes_per_op outage_max_ns"
        ),
        ("systems: mcs, clients: 2, duration: 200ms", "overtakes acquisitions_to_reacquire server_peak_memory_bytes"),
        (
            "systems: ring, key-count: 1000, duration: 100ms",
            """
            lookup_ns cold_lookup_ns replica_lookup_ns build_us add_node_us remove_node_us lookup_memory_bytes
            balance_max_over_mean balance_max_over_mean_by_chance balance_relative_deviation
            balance_relative_deviation_by_chance keys_moved_fraction keys_moved_fraction_on_remove keys_moved_in_vain
            """
        ),
    ]

    private static let simulated = [
        (
            "systems: unreplicated, mix: get, rate: 12000, in-flight: 4, jitter: 100us, duration: 5s",
            """
            \(ofClients) offered_per_s latency_p50_low_ns latency_p50_high_ns latency_p99_low_ns latency_p99_high_ns
            latency_p999_low_ns latency_p999_high_ns wake_lateness_p99_ns back_pressure_p99_ns final_throughput_per_s
            """
        ),
        (
            "systems: raft, rate: 100, duration: 1s, durability: synced, rtt: 1ms, jitter: 1ms, bandwidth: 1GB/s, "
                + "sync-latency: 1ms, disk-bandwidth: 1GB/s, capacity: 9000, retry: budget",
            """
            rtt_ns jitter_ns bandwidth_bytes_per_s sync_latency disk_bandwidth_bytes_per_s capacity retry
            attempts_per_success messages_per_op syncs_per_op
            """
        ),
        ("systems: unreplicated, rate: 100, shape: 'ramp:0.1..1', duration: 300ms", "shape"),
        ("systems: unreplicated, population: ['2 mix put think 5ms'], duration: 300ms", "population"),
        ("systems: 2pl, think: 'exponential:9ms', transaction: steps=2, duration: 200ms", "think_law transaction"),
        ("systems: raft, region-matrix: three-regions, duration: 2s", "region_matrix"),
        (
            "systems: raft, rate: 100, durability: synced, duration: 4s, faults: [1s kill leader, 2s restart]",
            "consistency stale_reads stalest_read_versions stalest_read_us recovery_ns catch_up_ns elections outage_max_ns"
        ),
        (
            "systems: raft, rate: 100, durability: synced, duration: 4s, faults: [every 2s kill leader]",
            "outage_p50_ns faults"
        ),
        (
            "systems: 'raft[snapshot-bytes=65536]', mix: put, value-size: 512, rate: 200, durability: synced, duration: 2s",
            """
            snapshots snapshot_bytes snapshot_ns snapshot_stall_ns snapshot_p99_ns between_snapshots_p99_ns
            write_amplification
            """
        ),
        (
            "systems: lock-server, key-count: 1, clients: 3, hold: 5ms, duration: 300ms",
            "hold_ns lease_ns longest_wait_ns hand_over_ns lock_overlaps stale_writes_refused stale_writes_accepted"
        ),
        ("systems: 2pc, rate: 200, duration: 1s", "aborted_share lock_time_us"),
        ("systems: saga, mix: 'transfer=80,audit=20', think: 5ms, duration: 300ms", "dirty_audits_share half_done_ns"),
        ("systems: outbox, rate: 200, duration: 1s", "delivery_us"),
        (
            "systems: occ, key-count: 16, think: 5ms, mix: 'long=20,list-append=80', duration: 300ms",
            "aborts_per_commit gave_up_share long_attempts_ratio"
        ),
        (
            "systems: affinity, key-count: 100, rate: 200, duration: 1s, faults: [100ms slow server 0 x10]",
            "server_fairness_jain busiest_server_multiple affinity_kept_share hurt_share avoided_after_ns"
        ),
        (
            "systems: 'sharded-store[transfer-kbps=20]', key-count: 200, rate: 800, duration: 3s, faults: [1s join spare]",
            """
            changes_done moved_bytes moved_over_due due_over_least listed_bytes rebalance_ns rebalance_over_implied
            p99_before_move_ns p99_during_move_ns p99_after_move_ns
            """
        ),
        (
            "systems: chord, rate: 100, duration: 2s",
            "lookup_hops lookup_latency_ns right_answers_share maintenance_messages_per_s contacts_per_member"
        ),
        ("systems: pbft, rate: 100, duration: 500ms", "transactions_per_block"),
        (
            "systems: 'proof-of-work[attack=double-spend,depth=1]', clients: 2, in-flight: 1, duration: 3s",
            """
            stale_block_share deepest_reorganisation confirmed_blocks_undone double_spends_tried double_spend_share
            double_spend_low_share double_spend_high_share double_spend_formula_share
            """
        ),
        (
            "systems: 'proof-of-work[attack=selfish]', clients: 2, in-flight: 1, duration: 3s",
            "selfish_revenue_share selfish_revenue_formula_share"
        ),
        (
            "systems: 'sharded-db[partitions=2,reshape-ms=200]', nodes: 5, key-count: 64, rate: 100, duration: 2s",
            "partition_splits partition_moves partition_elections"
        ),
        (
            "systems: 'sharded-db-txn[partitions=4]', key-count: 1000, clients: 5, rtt: 10ms, think: 10ms, duration: 4s, "
                + "faults: [200ms kill c0, 205ms kill c1, 210ms kill c2, 215ms kill c3]",
            "locks_inquired"
        ),
        (
            "systems: file-system, mix: 'append=50,read=50', value-size: 1024, clients: 2, think: 20ms, duration: 500ms",
            "write_mib_per_s read_mib_per_s copies_per_append"
        ),
        (
            "systems: 'file-system[dead-ms=300]', durability: synced, mix: read, value-size: 4096, clients: 8, think: 5ms, "
                + "duration: 1500ms, faults: [500ms kill data-node]",
            "redundancy_restored_ns recopied_bytes p99_before_repair_ns p99_during_repair_ns"
        ),
    ]

    /// These need a comparison, a launcher or a restart in time, so a record is given the fields that they stem from.
    private static let ofOtherCommands =
        "arm block generator_ranks restart_ns throughput_margin latency_p50_margin latency_p99_margin"

    private static func names(_ text: String) -> [String] {
        text.split(whereSeparator: \.isWhitespace).map(String.init)
    }

    @Test("every column has a trial in this suite")
    func complete() {
        let listed = [Self.ofEveryTrial, Self.ofOtherCommands] + (Self.measured + Self.simulated).map(\.1)
        #expect(Set(listed.flatMap(Self.names)).symmetricDifference(Metric.all.map(\.name)) == [])
    }

    @Test("a trial fills the columns that apply to it", arguments: ["sockets", "simulator"])
    func filled(runtime: String) async throws {
        let trials = runtime == "sockets" ? Self.measured : Self.simulated
        let defaults = runtime == "sockets" ? "" : ", runtime: simulator, key-count: 8"
        let scenario =
            "name: columns\ndefaults: {warm-up: 0s\(defaults)}\ntrials:\n"
            + trials.enumerated().map { "  - {group: g\($0), \($1.0)}\n" }.joined()
        let run = try await TemporaryFolder.with { folder in
            try scenario.write(to: folder.appendingPathComponent("all.yaml"), atomically: true, encoding: .utf8)
            return try await RealRun("all.yaml", in: folder)
        }
        try #require(run.records.count == trials.count, "\(run.result.testDescription)")
        for (record, trial) in zip(run.records, trials) {
            #expect(Self.empty(of: "\(Self.ofEveryTrial) \(trial.1)", in: record) == [], "\(trial.0)")
        }
        var other = run.records[0]
        other.plan.pairing = PairedPlace(arm: .a, label: "a", block: 1, cell: 1)
        other.plan.ranks = RankPlacement(nodes: [1], load: [0])
        other.faults = [FaultRecord(fault: "restart 0", afterNanoseconds: 1)]
        other.faults[0].restartNanoseconds = 1
        other.blocks = BlockRecord(firstTrial: 1, throughputs: [1, 2, 3])
        other.blocks?.p50Nanoseconds = [1, 2, 3]
        other.blocks?.p99Nanoseconds = [1, 2, 3]
        #expect(Self.empty(of: Self.ofOtherCommands, in: other) == [])
    }

    private static func empty(of columns: String, in record: TrialRecord) -> [String] {
        let row = MetricRow.whole(record)
        return names(columns).filter { Metric.named($0)?.value(in: row) == nil }
    }

    @Test("a process's peak memory leaves out that of the program that started it")
    func ownMemory() async throws {
        let script = "import os, sys; held = b'x' * (256 << 20); os.execv(sys.argv[1], sys.argv[1:])"
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                Command.arguments(of: "coordbench run mcs --clients 1 --duration 50ms --warm-up 0s --allow-debug"),
                in: folder, shell: "exec python3 -c \"\(script)\" \"$0\" \"$@\"")
            let records = try ResultsFolder.load(from: folder.appendingPathComponent("results/latest").path).records
            let peak = try #require(records.first?.server.peakResidentBytes, "\(result.testDescription)")
            #expect((1 << 20..<256 << 20).contains(peak))
        }
    }
}
