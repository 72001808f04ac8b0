import Foundation
import Records
import Testing
import Tier

/// Real runs whose figures must mean what their names say.
@Suite("The figures of a run", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct FigureTests {
    private func run(_ line: String, status: Int32 = 0) async throws -> (result: Command.Result, records: [TrialRecord])
    {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                Command.arguments(of: "coordbench run \(line) --allow-debug --allow-invalid --live off"), in: folder)
            try #require(result.status == status, "\(result.testDescription)")
            return (result, try ResultsFolder.load(from: folder.appendingPathComponent("results/latest").path).records)
        }
    }

    @Test("a lock's throughput is its grants, without refusals and releases")
    func grants() async throws {
        // No client waits, so the order of grants stays unproved.
        let record = try await run(
            "lock-server --mix try-acquire=1,release=1 --key-count 1 --hold 1ms --requests 500 --warm-up 0 --duration 60s",
            status: 5
        ).records[0]
        let tries = try #require(record.operations.first { $0.kind == "try-acquire" })
        let refused = try #require(tries.declined).totalCount
        #expect(tries.completed == 500 && record.allOperations.usefulCount == 500 - refused)
        #expect(record.timeline?.completedPerInterval.reduce(0, +) == 500 - refused)
    }

    @Test("--requests measures that many operations after the warm-up", arguments: ["", "--rate 2k --arrival burst:7"])
    func requests(load: String) async throws {
        let record = try await run("unreplicated --requests 100 --warm-up 200ms --duration 60s \(load)").records[0]
        #expect(record.arrivals.offered == 100 && record.arrivals.isBalanced, "\(record.arrivals.sentence)")
    }

    @Test("a fault's record says which role it hit, and whether its crash point was reached")
    func crashPoints() async throws {
        // Without a coordinator, the final balances stay unread.
        let (result, records) = try await run(
            "2pc --clients 2 --warm-up 0 --duration 1500ms --timeout 300ms --fault '0s kill participant at decided' "
                + "--fault '1ms kill coordinator at votes-in'", status: 5)
        let faults = records[0].faults
        #expect(faults.map(\.fault) == ["kill 1 at decided", "kill 0 at votes-in"])
        #expect(faults.map(\.role) == ["participant", "coordinator"] && faults.map(\.wasReached) == [false, true])
        #expect(faults.map { $0.happenedAfterNanoseconds != nil } == [false, true])
        #expect(records[0].validity.refusals.contains(.faultMissed), "\(result.testDescription)")
    }

    @Test("a run kills the node that leads at the fault's time, and records a fault that has no effect as missed")
    func leader() async throws {
        let record = try await run(
            "raft --clients 2 --warm-up 0 --duration 1s --timeout 300ms --fault '0s kill leader' --fault '1ms resume 0'",
            status: 5
        ).records[0]
        #expect(record.faults[0].role == "leader" && record.faults[0].failure == nil)
        #expect(record.faults[1].failure != nil)
    }

    @Test(
        "a simulation warns of scripted faults that didn't happen, and only of those",
        arguments: [("@1ms kill coordinator at votes-in", false), ("@1ms kill participant at decided", true)])
    func simulated(script: String, isMissed: Bool) async throws {
        let result = try await Command.run(["simulate", "2pc", "--seeds", "1..2", "--fault", script])
        #expect(result.errors.contains("0 of the script's 2 kills at") == isMissed, "\(result.testDescription)")
        #expect(result.errors.contains("of the script's") == isMissed, "\(result.testDescription)")
    }

    @Test("a lock that keeps no log isn't captioned as synced")
    func caption() async throws {
        let (result, records) = try await run("redis-lock --durability synced --warm-up 0 --duration 200ms")
        #expect(records[0].storage == .memory)
        #expect(!result.output.split(whereSeparator: \.isWhitespace).joined(separator: " ").contains("synced to disk"))
    }

    @Test(
        "a flag or option without effect is refused",
        arguments: [
            "place --algorithm ring[weights=1/2/400] --nodes 3 --keys -",
            "place --algorithm ring[zones=2] --nodes 3 --keys -",
            "run 2pc --mix local --hold 1ms",
            "run raft --population '4 mix get hold 1ms'",
        ])
    func idle(line: String) async throws {
        try await TemporaryFolder.with { folder in
            let arguments = Command.arguments(of: "coordbench \(line)") + (line.hasPrefix("run") ? ["--dry-run"] : [])
            try await Command.run(arguments, in: folder).expect(status: 64, error: "no effect")
        }
    }

    @Test("every case of a gate's JUnit report has a name of its own")
    func junit() async throws {
        try await TemporaryFolder.with { folder in
            let checks = ["a", "b"].map {
                "  - {name: \($0), kind: exact, systems: [raft], nodes: [3], require: ['message_delays < 9']}\n"
            }
            try "name: g\nchecks:\n\(checks.joined())".write(
                to: folder.appendingPathComponent("g.yaml"), atomically: true, encoding: .utf8)
            let result = try await Command.run(["gate", "g.yaml", "--format", "junit"], in: folder)
            let names = result.output.split(separator: "\n").filter { $0.contains("<testcase ") }
                .map { $0.split(separator: "\"")[1] }
            #expect(names.count > 2 && Set(names).count == names.count, "\(result.testDescription)")
        }
    }
}
