import Foundation
import Records
import Testing
import Tier

extension TrialRecord {
    fileprivate subscript(metric: String) -> Double { Metric.named(metric)?.number(in: .whole(self)) ?? .nan }
}

@Suite("Placement at work, through the command line", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct PlacementAtWorkTests {
    private func simulated(_ line: String) async throws -> [TrialRecord] {
        let run = try await RealRun("\(line) --runtime simulator")
        try #require(
            !run.records.isEmpty && run.records.allSatisfy(\.verdict.isCorrect), "\(run.result.testDescription)")
        return run.records
    }

    @Test(
        "at load 0.7, the time in the system is that of queueing theory", .enabled(if: Tier.isAll),
        arguments: Tier.sample(1, of: [("random-choice", 10.0 / 3), ("two-choices", 1.615)]))
    func theory(system: String, serviceTimes: Double) async throws {
        let records = try await simulated(
            "\(system)[service-us=100000] --nodes 100 --rate 700/s --arrival poisson --clients 1 --in-flight 1024 "
                + "--timeout 60s --warm-up 10s --duration 200s")
        let ratio: Double = records[0]["latency_mean_ns"] / 1e8 / serviceTimes
        #expect(ratio > 0.95 && ratio < 1.05)
    }

    @Test("counting requests avoids a slow server, and draws requests to one that fails fast")
    func badServer() async throws {
        let load = "round-robin least-requests --rate 1000/s --clients 1 --in-flight 1024 --duration 4s"
        let slow = try await simulated("\(load) --fault '1s slow server 0 x10'")
        #expect(slow.map { $0.extra("bad_server_avoided") } == [0, 1] && slow[1]["hurt_share"] < 0.05)
        let failing = try await simulated("\(load) --fault '1s fail fast 0'")
        let hurt: [Double] = failing.map { $0["hurt_share"] }
        #expect((0.115...0.135).contains(hurt[0]))
        #expect(hurt[1] > 0.2)
        #expect(failing[1]["latency_mean_ns"] > failing[1]["latency_p50_ns"], "failures mustn't lower the mean")
    }

    @Test("the requests that wait behind a slow server are hurt even if it has recovered by their turn")
    func backlog() async throws {
        let records = try await simulated(
            "round-robin least-requests --fault '1s slow server 0 x10' --fault '2s slow server 0 x1'")
        let ratio: Double = records[0]["hurt_share"] / records[1]["hurt_share"]
        #expect(ratio > 3)
    }

    @Test("Chord's lookups take half the logarithm of its size, and every read is right", .enabled(if: Tier.isAll))
    func hops() async throws {
        let records = try await simulated("chord --nodes 64,1024 --clients 64 --rate 2000/s --warm-up 0s --duration 1s")
        for record in records {
            let ratio: Double = 2 * record["lookup_hops"] / log2(Double(record.plan.nodes))
            #expect(ratio > 0.9 && ratio < 1.1)
            #expect(record["right_answers_share"] > 0.999)
        }
    }

    @Test(
        "heavy churn costs right answers", .enabled(if: Tier.isAll),
        arguments: Tier.sample(1, of: ["chord", "kademlia"]))
    func churn(system: String) async throws {
        let run = try await RealRun(
            "\(system)[session-ms=5000] --runtime simulator --nodes 32 --mix get=99,put=1 --key-count 10 --in-flight 16 --rate 100/s --duration 60s"
        )
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(!record.verdict.isViolated && record["right_answers_share"] < 0.99)
    }

    @Test(
        "churn waits until the keys are loaded, and a ring that it breaks is reported first", .enabled(if: Tier.isAll))
    func brokenRing() async throws {
        let run = try await RealRun(
            "chord[session-ms=1000,successors=3] --runtime simulator --nodes 32 --rate 100/s --in-flight 16 --duration 5s"
        )
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.brokenAssumption?.hasPrefix("chord-ring") == true)
        #expect(run.result.output.contains("beyond what the algorithm tolerates"))
    }

    @Test("with default flags, one balancer offers 0.7 of the capacity, and the policies differ")
    func defaults() async throws {
        let records = try await simulated("random-choice least-requests 'two-choices[workers=4]'")
        #expect(records.allSatisfy { $0.plan.offeredPerSecond == 1_120 && $0.plan.clients == 1 })
        let ratio: Double = records[0]["latency_mean_ns"] / records[1]["latency_mean_ns"]
        #expect(ratio > 2)
    }

    @Test("the transfer rate sets the time of a move, not the round trip; a move that is cut short is reported")
    func distantMove() async throws {
        let load = "--rtt 20ms --value-size 16384 --rate 100/s --in-flight 16 --fault '0s join spare'"
        let done = try await simulated("sharded-store \(load)")
        #expect(done[0]["rebalance_over_implied"] < 1.5 && !done[0].hasUnfinishedChange)
        let cut = try await RealRun("sharded-store[transfer-kbps=100] \(load) --runtime simulator")
        #expect(cut.result.output.contains("hadn't ended with the window"))
    }

    @Test("a script's order without effect is reported")
    func missedOrder() async throws {
        let result = try await Command.script(
            "coordbench simulate sharded-store --seeds 1 --fault '@10ms join 1'", files: [:])
        #expect(result.output.contains("orders had no effect in 1 case:"))
    }

    @Test("on sockets, the store stays linearizable through changes and kills during them", .enabled(if: Tier.isAll))
    func changes() async throws {
        let faults = [
            "100ms join 5", "110ms leave 1", "120ms kill 5", "300ms restart 5", "310ms kill 0", "400ms restart 0",
            "410ms kill 2", "600ms restart 2",
        ].map { "--fault '\($0)'" }.joined(separator: " ")
        try await RealRun.showing(
            "sharded-store[transfer-kbps=500] --durability synced --rate 500/s --warm-up 0s \(faults)", seconds: 20
        ) {
            $0.verdict.isCorrect && $0.faults.allSatisfy { $0.failure == nil } && $0.count(of: .membershipChanged) == 2
        }
    }

    @Test(
        "on sockets, members leave, join and die under load", .enabled(if: Tier.isAll),
        arguments: Tier.sample(1, of: ["chord", "kademlia", "affinity"]))
    func members(system: String) async throws {
        let faults = "--fault '100ms leave 1' --fault '200ms kill 2' --fault '400ms join 1'"
        try await RealRun.showing("\(system) --nodes 6 --key-count 50 --rate 200/s --warm-up 0s \(faults)", seconds: 4)
        {
            $0.verdict.isCorrect && $0.faults.allSatisfy { $0.failure == nil }
        }
    }

    @Test(
        "impossible orders and settings are refused before the run",
        arguments: [
            ("run sharded-store --fault '1s join 1'", "node 1 is a member already"),
            ("run sharded-store --fault '1s leave 1' --fault '2s leave 2'", "at least 3 members must remain"),
            ("run 'sharded-store[placement=jump]' --fault '1s leave 1'", "only the node that joined last"),
            ("run sharded-store --nodes 4", "need 5 nodes"),
            ("run two-choices --nodes 1 --fault '1s leave 0'", "node 0 is the last member"),
            ("run raft --fault '1s join 1'", "its members don't change"),
            ("simulate chord --fault '@1s slow server 0 x2'", "only the servers of load balancers"),
            ("run chord --durability synced", "keeps nothing on disk"),
            ("run chord --nodes 1000", "--runtime simulator"),
            ("run 'chord[session-ms=20s]'", "a whole number of milliseconds without a unit"),
            ("run chord --nodes 4", "at least 5 nodes"),
        ])
    func refused(line: String, words: String) async throws {
        try await Command.script("coordbench \(line)", files: [:]).expect(status: 64, error: words)
    }
}
