import Foundation
import Records
import Testing
import Tier

extension TrialRecord {
    fileprivate func figure(_ name: String) throws -> Double {
        try #require(Metric.named(name)?.number(in: .whole(self)), "\(name) in trial \(plan.number)")
    }
}

@Suite("Slow links and disks, retries and repeated faults", .slow, .takingTurns, .timeLimit(.minutes(20)))
struct EmulationTests {
    private static let short = "--warm-up 100ms --key-count 8"

    @Test("a window in which nothing arrives proves nothing")
    func emptyWindow() async throws {
        let result = try await Command.script(
            "unset COORDBENCH_QUICK; coordbench run raft --runtime simulator --rate 1 --duration 1s --warm-up 100ms --allow-invalid --format csv"
        )
        #expect(result.status == 5 && result.output.contains(",unknown,"), "\(result.testDescription)")
    }

    @Test("no write is faster than its floor, and a simulated one takes as long")
    func floor() async throws {
        let run = try await RealRun(
            "raft --rtt 20ms --sync-latency 5ms --clients 2 --mix put --duration 700ms --runtime simulator,sockets --details \(Self.short)"
        )
        try #require(run.records.map(\.plan.runtimeName) == ["simulator", "sockets"], "\(run.result.testDescription)")
        for record in run.records { #expect(try record.figure("floor_ns") >= 45e6 && record.figure("p50") >= 45e6) }
        #expect(abs(try run.records[0].figure("floor_multiple_p50") - 1) < 0.02)
        #expect(run.result.output.contains("1 of 2 trials ran in virtual time"))
    }

    @Test("a link carries no more than its bandwidth")
    func bandwidth() async throws {
        let run = try await RealRun(
            "raft --bandwidth 400kB/s --value-size 4000 --mix put --duration 1s --runtime simulator,sockets \(Self.short)"
        )
        try #require(run.records.count == 2, "\(run.result.testDescription)")
        // The writes of 16 clients may arrive at once.
        for record in run.records { #expect(try record.figure("throughput") <= 100 + 16) }
        #expect(try run.records[0].figure("throughput") >= 100 - 20)
    }

    @Test(
        "a real server's links and syncs are slow too", .needs("etcd", "postgresql"),
        arguments: Tier.sample(1, of: [("etcd", 50e6), ("postgresql", 40e6), ("redis", 40e6)]))
    func real(system: String, least: Double) async throws {
        let line = "\(system) --rtt 20ms --sync-latency 20ms --clients 1 --mix put \(Self.short)"
        let run = try await RealRun.showing(line, requests: 10) { $0.allOperations.completed > 0 }
        #expect(try #require(run.records.first, "\(run.result.testDescription)").figure("p50") >= least)
    }

    @Test("the simulator ends a trial after its requests, and gives each group of clients its own mix and pause")
    func simulatedGroups() async throws {
        let groups = "--population '2 mix get think 1ms' --population '2 mix put think 100ms'"
        let run = try await RealRun("raft --runtime simulator \(groups) --requests 1000 \(Self.short)")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.verdict.isCorrect && record.arrivals.completed == 1000)
        let puts = try #require(record.operations.first { $0.kind == "put" }).completed
        #expect((10...20).contains(puts))
    }

    @Test("a simulated trial repeats exactly, and times the outage after each kill")
    func repeated() async throws {
        let line =
            "raft --runtime simulator --durability synced --rate 200 --in-flight 16 --duration 12s --fault 'every 2s kill leader'"
        let records = try await RealRun(line).records + RealRun(line).records
        try #require(records.count == 2)
        #expect(records[0].outages == records[1].outages && records[0].arrivals == records[1].arrivals)
        #expect(records[0].verdict.isCorrect && records[0].arrivals.isBalanced && records[0].outages.count == 5)
        // A follower waits for 300 to 600 ms after the last heartbeat, which is at most 50 ms old.
        #expect(records[0].outages.allSatisfy { !$0.isUnended && $0.nanoseconds >= 250_000_000 })
        #expect(
            try records[0].figure("elections") == 5 && records[0].faults.count { $0.catchUpNanoseconds != nil } == 5)
    }

    @Test(
        "a failing disk ends its node as planned, and clients are killed and paused",
        arguments: ["simulator", "sockets"])
    func faults(runtime: String) async throws {
        let faults =
            "100ms kill c0; 200ms restart c0; 300ms pause c1; 400ms resume c1; 500ms delay 0>1 5ms; 600ms slow disk 1 x5; "
            + "700ms sync error follower"
        let run = try await RealRun.showing(
            "raft --runtime \(runtime) --clients 4 --think 2ms --fault '\(faults)' \(Self.short)", seconds: 5
        ) {
            $0.verdict.isCorrect && $0.faults.allSatisfy { $0.failure == nil }
        }
        #expect(run.records[0].faults.last?.wasReached == true && run.records[0].arrivals.isBalanced)
        #expect(!run.records[0].validity.notes.contains { $0.hasPrefix("server lost") })
    }

    @Test(
        "a client that is paused past its lease overlaps with the next holder",
        arguments: Tier.sample(1, of: ["simulator", "sockets"]))
    func pausedHolder(runtime: String) async throws {
        let line =
            "lock-server --runtime \(runtime) --clients 3 --key-count 1 --hold 20ms --lease 200ms --warm-up 100ms "
            + "--fault 'every 600ms pause c0 for 500ms'"
        let run = try await RealRun.showing(line, seconds: 5) { $0.extra("lock_overlaps") ?? 0 > 0 }
        #expect(run.records[0].verdict.isCorrect, "\(run.records[0].verdict)")
    }

    @Test(
        "each pause of the holder hits a client that holds the lock",
        arguments: Tier.sample(1, of: ["simulator", "sockets"]))
    func aimedPause(runtime: String) async throws {
        let line =
            "lock-server --runtime \(runtime) --clients 16 --key-count 1 --hold 1ms --think 100ms --lease 100ms "
            + "--warm-up 100ms --fault '100ms pause holder; 600ms resume holder'"
        let run = try await RealRun.showing(line, seconds: 5) { $0.faults.allSatisfy { $0.failure == nil } }
        let record = run.records[0]
        #expect(record.extra("lock_overlaps") ?? 0 > 0 && record.verdict.isCorrect, "\(record.verdict)")
        #expect(record.faults[0].fault.hasPrefix("pause c"))
    }

    @Test("switching a long round trip on costs no leader")
    func ramp() async throws {
        let run = try await RealRun("raft --runtime simulator --rtt 1s --clients 1 --duration 4s \(Self.short)")
        #expect(try #require(run.records.first).figure("elections") == 0 && !run.result.output.contains("was lost"))
    }

    @Test("the summary speaks of all occurrences of a fault, and the median of two lies between them")
    func twoOccurrences() async throws {
        let run = try await RealRun(
            "raft --runtime simulator --durability synced --rate 200 --duration 6s --fault 'every 2s kill leader' \(Self.short)"
        )
        let record = try #require(run.records.first)
        let times = record.outages.map { Double($0.nanoseconds) }
        try #require(times.count == 2 && times[0] != times[1])
        #expect(abs(try record.figure("outage_p50_ns") - (times[0] + times[1]) / 2) <= 1)
        #expect(run.result.output.contains("'kill leader' happened 2 times; with raft, the median time"))
    }

    @Test("the summary says that a leader was lost without being killed")
    func lostLeader() async throws {
        let run = try await RealRun(
            "raft --runtime simulator --rate 100 --duration 3s --fault '500ms pause leader; 2s resume leader' \(Self.short)"
        )
        #expect(run.result.output.contains("The leader was lost once in trial 1 (raft)."))
    }

    @Test(
        "a fault of a node that stays down doesn't count as having happened",
        arguments: Tier.sample(1, of: ["simulator", "sockets"]))
    func deadNode(runtime: String) async throws {
        let faults = "100ms kill 1; 150ms slow disk 1 x2; 200ms restart 1; 400ms kill 1; 450ms slow disk 1 x5"
        let run = try await RealRun.showing(
            "raft --runtime \(runtime) --rate 20 --fault '\(faults)' \(Self.short)", seconds: 15
        ) {
            !$0.faults.contains { $0.failure == "the window had ended" }
        }
        #expect(run.records[0].faults.map(\.failure) == [nil, nil, nil, nil, "node 1 was down"])
    }

    @Test("at twice its saturation rate, raft keeps its goodput if its backlog is shorter than the timeout")
    func overload() async throws {
        let run = try await RealRun(
            "raft[backlog=64] raft --runtime simulator --bandwidth 100kB/s --mix put --rate 700 --in-flight 128 --timeout 500ms "
                + "--duration 4s \(Self.short)")
        try #require(run.records.count == 2, "\(run.result.testDescription)")
        // A link carries about 350 entries a second.
        #expect(run.records[0].finalPerSecond ?? 0 > 0.8 * 350 && run.records[1].finalPerSecond == 0)
    }

    @Test("the first screen of a run about retries names each policy, and says when goodput came back")
    func policies() async throws {
        let output = try await RealRun(
            "unreplicated --runtime simulator --mix get --key-count 8 --rate 20 --timeout 1s --in-flight 8 --duration 20s "
                + "--capacity 30 --retry none,immediate:1 --fault '2s pause 0; 5s resume 0' --details"
        ).result.testDescription
        for words in [
            "recovers after", "\n  retry immediate:1  ", "Retries: Goodput came back after",
            "with unreplicated (retry none, capacity 30/s)",
            "2. unreplicated (retry immediate:1", "[1/2] unreplicated (retry none",
        ] {
            #expect(output.contains(words), "\(words) in \(output)")
        }
        let row = try #require(output.split(separator: "\n").last { $0.contains("  none  ") }).split(separator: " ")
        #expect(row.suffix(4).first == "1", "the attempts for each operation in \(row)")
    }

    @Test("a retry storm outlasts its trigger, unless a budget, a breaker or shedding ends it")
    func storm() async throws {
        let run = try await RealRun(
            "unreplicated --runtime simulator --mix get --key-count 8 --rate 28 --timeout 1s --in-flight 8 --duration 60s "
                + "--capacity 30,30+shed:300ms --retry immediate:1,budget:10%,breaker:50% --fault '2s pause 0; 5s resume 0'"
        )
        try #require(run.records.count == 6, "\(run.result.testDescription)")
        #expect(run.records.map { $0.finalPerSecond ?? -1 > 25 } == [false, true, true, true, true, true])
        #expect(run.records[0].finalPerSecond == 0 && run.records[0].recovery?.isUnended == true)
        #expect(run.records.allSatisfy { $0.arrivals.isBalanced })
    }

    @Test(
        "retries and hedges keep the history correct and the accounts balanced",
        arguments: Tier.sample(1, of: ["simulator", "sockets"]))
    func retriesUnderFaults(runtime: String) async throws {
        let run = try await RealRun.showing(
            "raft --runtime \(runtime) --rate 300 --in-flight 16 --timeout 150ms --retry exponential:3,hedge:5ms "
                + "--fault '500ms pause leader; 1200ms resume leader' \(Self.short)", seconds: 5)
        #expect(
            run.records.count == 2 && run.records.allSatisfy { $0.furtherAttempts ?? 0 > 0 && $0.arrivals.isBalanced })
    }

    @Test("a node on sockets serves no more than its capacity, and refuses the rest if it sheds")
    func capacity() async throws {
        let run = try await RealRun(
            "unreplicated --capacity 100+shed:50ms --rate 400 --in-flight 8 --duration 1s \(Self.short)")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.arrivals.completed > 0 && record.allOperations.errors.contains { $0.name == "overloaded" })
        #expect(record.arrivals.completed < record.arrivals.offered / 2)
    }

    @Test(
        "what a system can't emulate is refused before the run", .needs("redis-server", "etcd"),
        arguments: [
            ("etcd --runtime simulator", "only coordbench's own algorithms"), ("etcd --capacity 300", "take capacity"),
            ("etcd --fault '1s disk full 0'", "not be made to fail"),
            ("etcd-lock --fault '1s pause c0'", "can't be paused"), ("raft --fault '1s pause holder'", "has no holder"),
            ("etcd-lock --fault '1s power-off holder'", "the holder is a client"),
            ("raft --fault '1 kill leader for 1'", "write it as '1s kill leader for 1s'"),
            ("redis --bandwidth 1MB/s", "redis has none"), ("redlock --bandwidth 1MB/s", "redlock has none"),
            ("redis-server-redlock --fault '1s delay 0>1 5ms'", "no links between servers"),
            ("etcd --connect 127.0.0.1:1 --rtt 5ms", "needs servers that coordbench starts"),
            ("raft --sync-latency 5ms --durability memory", "needs durability synced"),
            ("raft --rtt 1ms --isolation shared", "isolation processes"), ("mcs --rtt 1ms", "rtt has no effect"),
            ("raft --fault '1s loss 0.1'", "add --runtime simulator"), ("raft --retry breaker", "needs an open loop"),
            ("raft --fault '1s loss 0.1' --fault '2s run: true'", "the simulator takes no 'run:' fault"),
            ("raft --retry hedge --rate 10 --mix put", "none to hedge"),
            ("raft --sync-latency 2s@150%", "share of the syncs"),
            ("raft --duration 5s --fault 'every 5s kill leader'", "times as long as the period"),
            ("raft --fault 'every 1s heal'", "can't be repeated"), ("raft --fault '1s pause c16'", "names client c16"),
        ])
    func refused(line: String, message: String) async throws {
        try await Command.run(Command.arguments(of: "coordbench run \(line) --dry-run")).expect(
            status: 64, error: message)
    }
}
