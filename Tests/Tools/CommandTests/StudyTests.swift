import Foundation
import Testing
import Tier

@Suite("limit, tune and checkpoints", .slow, .takingTurns, .timeLimit(.minutes(20)))
struct StudyTests {
    private struct Study: Decodable {
        var answer: [String]
        var hasAnswer: Bool
        var figures: [String: Double]
    }

    private func run(_ line: String) async throws -> Command.Result {
        try await TemporaryFolder.with { try await Command.run(Command.arguments(of: "coordbench \(line)"), in: $0) }
    }

    private func study(_ line: String, status: Int32 = 0) async throws -> Study {
        let result = try await run("\(line) --format json")
        try #require(result.status == status, "\(result.testDescription)")
        return try JSONDecoder().decode(Study.self, from: Data(result.output.utf8))
    }

    @Test("the limit of a round trip is that of the formula, and the commands that it prints repeat both sides")
    func roundTrip() async throws {
        let line =
            "limit raft --vary rtt=5ms..200ms --until 'p50 > 100ms' --mix put --key-count 8 --duration 2s --searches 1"
        let found = try await study(line).figures
        // A write takes two round trips, of which the simulated network has 0.2 ms each.
        #expect(
            try #require(found["safe"]) < 49.8e6 && #require(found["broken"]) > 49.7e6
                && #require(found["limit"]) < 53e6)
        let commands = try await run(line).output.split(separator: "\n").compactMap { line in
            line.firstRange(of: "coordbench run ").map { String(line[$0.upperBound...]) }
        }
        try #require(commands.count == 2)
        var hasFailed: [Bool] = []
        for command in commands {
            hasFailed.append(try await run("run \(command) --fail-if 'p50 > 100ms'").status == 3)
        }
        #expect(hasFailed == [false, true])
    }

    @Test("a slow disk of the leader alone is varied by a factor, which the answer turns into a time")
    func slowDisk() async throws {
        let found = try await study(
            "limit unreplicated --vary slow-disk=1..16 --until 'p50 > 50ms' --mix put --clients 1 --duration 2s --searches 1"
        )
        #expect(
            found.figures["limit"] == 5 && found.answer[0].hasSuffix("Its syncs then take about 51.0 ms."),
            "\(found.answer)")
    }

    @Test(
        "a lock survives a pause as long as its lease outlasts the hold, however rarely a client holds it",
        arguments: Tier.sample(
            1, of: [("", 0.9e9), ("--clients 32 --hold 1ms --think 100ms", 0.999e9), ("--hold 600ms", 0.4e9)]))
    func pause(load: String, expected: Double) async throws {
        let found = try await study("limit lock-server --vary pause=100ms..2s --until two-holders --searches 1 \(load)")
            .figures
        #expect((0.99 * expected...1.06 * expected).contains(try #require(found["limit"])))
    }

    @Test("the number of clients can be varied in the simulator, where they then pause between operations")
    func clients() async throws {
        let found = try await study(
            "limit unreplicated --vary clients=1..32 --until 'throughput > 1000' --duration 500ms --key-count 8 --searches 1"
        )
        // Each makes a little less than 100 operations a second.
        #expect(found.figures["limit"] == 11)
    }

    @Test("an option of a real system can be varied", .needs("etcd"), .enabled(if: Tier.isAll))
    func watchers() async throws {
        let found = try await study(
            "limit etcd-watch --vary watchers=1..2 --until 'completed < 1' --nodes 1 --duration 1s --warm-up 100ms --allow-debug",
            status: 5)
        #expect(found.answer[0].contains("in no trial, at 2 values of watchers from 1 to 2"), "\(found.answer)")
    }

    @Test("tune doesn't recommend a timeout below a slow sync that its trials didn't meet")
    func rareSlowSync() async throws {
        let found = try await study(
            "tune raft --sync-latency 1ms+500ms@0.001% --pause 0 --timeouts 50,100,600 --crashes 1 --duration 1s --key-count 8"
        ).figures
        #expect(found["shortest_stable_ms"] == 50 && found["recommended_ms"] == 600)
    }

    @Test(
        "a condition without a limit is reported with what was seen",
        arguments: [
            ("--vary rtt=1ms..10ms --until leader-loss", "in no trial, at 7 values of rtt from 1.00 ms to 10.0 ms"),
            ("--vary rtt=10ms..50ms --until 'p50 > 1ms'", "so also at both ends"),
            ("--vary rtt=1ms..10ms --until 'server_cpu_us_per_op > 1us'", "wasn't measured"),
        ])
    func noLimit(flags: String, words: String) async throws {
        let found = try await study("limit raft \(flags) --duration 500ms --warm-up 100ms --key-count 8", status: 5)
        #expect(!found.hasAnswer && found.figures.isEmpty && found.answer[0].contains(words), "\(found.answer)")
    }

    @Test("tune keeps ten round trips, although a far shorter timeout loses no leader in a perfect network")
    func tune() async throws {
        let found = try await study(
            "tune raft --rtt 80ms --jitter 0 --pause 0 --timeouts 40,160,800 --crashes 3 --duration 3s --key-count 8"
        ).figures
        #expect(found["shortest_stable_ms"] == 40 && found["recommended_ms"] == 800)
        #expect(try #require(found["outage_p50_ns"]) > 800e6)
    }

    @Test("tune assumes jitter and pauses, says so, and rejects a timeout that a pause outlasts")
    func assumptions() async throws {
        let found = try await study(
            "tune raft --rtt 8ms --timeouts 100,400,800 --crashes 1 --duration 4s --key-count 8")
        #expect(found.figures["shortest_stable_ms"] == 400 && found.figures["recommended_ms"] == 800)
        #expect(found.figures["jitter_ns"] == 2e6 && found.figures["makers_rule_ms"] == 80)
        #expect(found.answer.contains { $0.contains("up to 2 ms late") && $0.contains("pauses for 200 ms") })
    }

    @Test("tune rejects a timeout that loses leaders under jitter, and keeps its margin", .enabled(if: Tier.isAll))
    func margin() async throws {
        let flags = "--pause 0 --crashes 1 --duration 3s --key-count 8"
        #expect(
            try await study("tune raft --jitter 80ms --timeouts 10,400,800 \(flags)").figures["shortest_stable_ms"]
                == 400)
        #expect(try await study("tune raft --timeouts 50,80,100 \(flags)").figures["recommended_ms"] == 100)
    }

    @Test("a snapshot takes the time in which the disk writes it")
    func checkpoints() async throws {
        let found = try await study(
            "checkpoints raft --runtime simulator --disk-bandwidth 10MB/s --key-count 100 --intervals 1MiB --rate 200 --duration 6s"
        )
        // 100 values of 4 KiB take 41 ms.
        #expect((41e6...60e6).contains(try #require(found.figures["snapshot_ns"])))
        #expect(
            found.figures["best_bytes"] == nil && found.answer[1].contains("a restart takes no time in the simulator"))
    }

    @Test(
        "a study that can't be made is refused", .needs("etcd"),
        arguments: [
            ("limit raft --vary watchers --until leader-loss", "raft has no number 'watchers'"),
            ("limit raft --vary lease --until leader-loss", "lease has no effect on raft"),
            ("limit raft --vary leese --until leader-loss", "rtt, jitter, timeout,"),
            ("limit raft --vary rtt=5..200 --until leader-loss", "'5' needs a unit of time"),
            ("limit unreplicated --vary rtt --until leader-loss", "no leader to lose"),
            ("limit consul --vary rtt --until leader-loss", "can't be counted"),
            ("limit redis --nodes 3 --vary pause --until leader-loss", "can't be counted"),
            ("limit raft --vary rtt=2s..1s --until leader-loss", "isn't a range"),
            ("limit raft --vary rtt --rtt 1ms --until leader-loss", "what --vary varies"),
            ("limit raft --vary rtt --until leader-los", "did you mean 'leader-loss'"),
            ("limit raft --vary rtt --until two-holders", "isn't a lock service"),
            ("limit abd --vary rtt --until leader-loss", "has no leader"),
            ("limit raft --vary rtt --until leader-loss --nodes 3,5", "give each flag one value"),
            ("tune dynamo", "can't be tuned"), ("checkpoints etcd", "snapshot-bytes"),
        ])
    func refused(line: String, message: String) async throws { try await run(line).expect(status: 64, error: message) }

    @Test("a system whose elections can't be counted isn't tuned", .needs("etcd"))
    func uncountedElections() async throws {
        let example = Command.package.appendingPathComponent("Documentation/examples/systems/etcd-http.yaml")
        let text = try String(contentsOf: example, encoding: .utf8) + "options: {election-ms: 1000}\n"
        try await TemporaryFolder.with { folder in
            try text.write(to: folder.appendingPathComponent("own.yaml"), atomically: false, encoding: .utf8)
            try await Command.run(["tune", "own.yaml"], in: folder).expect(status: 64, error: "needs term:")
        }
    }
}
