import Records
import Testing
import Tier
import Verification

@Suite(
    "Known results of real systems", .needs("redis-server", "etcd", "zookeeper"), .slow, .takingTurns, .serialized,
    .timeLimit(.minutes(20)))
struct KnownResultTests {
    /// A reader and a writer are cut off with a follower, while two other clients go on.
    private static let partition =
        "--population '1 mix get think 10ms' --population '3 mix put think 10ms' --key-count 2 --timeout 1s --warm-up 0s "
        + "--fault '1s partition follower,c0,c1|rest'"

    /// Runs a system in a partition until the majority has written, and checks that the cut has held.
    private func partitioned(_ system: String, _ shows: (TrialRecord) -> Bool = { _ in true }) async throws
        -> TrialRecord
    {
        func writes(_ side: String, _ record: TrialRecord) -> UInt64 {
            record.availability.last { $0.side == side }?.kinds.first { $0.kind == "put" }?.answered ?? 0
        }
        let record = try await RealRun.showing("\(system) \(Self.partition)", seconds: 8) {
            $0.faults[0].failure == nil && writes("majority", $0) > 5 && $0.verdict.isCorrect && shows($0)
        }.records[0]
        // The cut is healed when the window ends, which answers the write that is then in flight.
        #expect(writes("minority", record) <= 1)
        return record
    }

    private func expectStaleReads(_ system: String) async throws {
        let record = try await partitioned(system) { $0.consistency?.levels[0].verdict.isViolated == true }
        #expect(record.consistency?.levels[0].model == .linearizable)
        #expect(record.consistency?.levels[0].verdict.counterexample?.events.isEmpty == false)
    }

    @Test(
        "local reads aren't linearizable in a partition", .enabled(if: Tier.isAll),
        arguments: ["etcd[reads=serializable]", "zookeeper[jvm-warm-up-s=0]"])
    func localReads(_ system: String) async throws { try await expectStaleReads(system) }

    @Test("the followers of ZooKeeper elect a new leader through the relay", .enabled(if: Tier.isAll))
    func election() async throws {
        let line =
            "zookeeper[jvm-warm-up-s=0,tick-ms=300] --clients 2 --mix put --think 10ms --key-count 2 --timeout 1s"
        try await RealRun.showing("\(line) --warm-up 0s --fault '500ms partition leader|rest'", seconds: 10) {
            $0.faults[0].failure == nil && $0.availability.last?.kinds.contains { $0.answered > 20 } == true
        }
    }

    @Test("etcd's default reads stay linearizable in a partition")
    func etcd() async throws {
        #expect(try await partitioned("etcd").verdicts.map(\.property) == ["linearizable"])
    }

    @Test(
        "in a partition Consul's consistent reads stay linearizable, and its stale reads don't",
        .enabled(if: Tier.isAll),
        .enabled(if: RealRun.hasConsul, "consul isn't installed"))
    func consul() async throws {
        #expect(try await partitioned("consul").verdicts.map(\.property) == ["linearizable"])
        try await expectStaleReads("consul[reads=stale]")
    }

    @Test(
        "a failover by Sentinel loses acknowledged writes, and grants a lock twice", .enabled(if: Tier.isAll),
        arguments: [
            ("redis", "--population '1 mix put think 5ms' --population '1 mix get think 5ms'", "linearizable"),
            ("redis-server-lock", "--clients 2 --hold 20ms --lease 500ms", "mutual-exclusion"),
        ])
    func sentinel(_ system: String, _ load: String, _ property: String) async throws {
        let line = "\(system)[mode=sentinel,failure-ms=500] \(load) --key-count 1 --timeout 1s --warm-up 0s"
        let run = try await RealRun.showing(line + " --fault '500ms partition leader,c0|rest'", seconds: 10) {
            $0.verdict.isViolated
        }
        run.result.expect(status: 4, error: "a failover can lose acknowledged writes")
        #expect(run.records[0].verdicts.map(\.property) == [property])
    }

    @Test(
        "a holder of etcd's lock that pauses overlaps the next holder, which breaks no promise",
        .enabled(if: Tier.isAll))
    func pausedHolder() async throws {
        let users =
            "--population '1 mix acquire=1,release=1 hold 4s' --population '3 mix acquire=1,release=1 hold 20ms'"
        try await RealRun.showing(
            "etcd-lock --nodes 1 \(users) --key-count 1 --lease 1s --timeout 20s --warm-up 0s", seconds: 10
        ) { $0.verdict.isCorrect && $0.extra("lock_overlaps") ?? 0 > 0 }
    }
}
