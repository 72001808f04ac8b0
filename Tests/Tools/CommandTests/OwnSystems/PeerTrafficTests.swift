import Foundation
import Records
import Testing
import Tier

@Suite(
    "The ways in which nodes talk to each other and to clients", .needs("python3", "redis-server"), .slow, .takingTurns,
    .timeLimit(.minutes(20)))
struct PeerTrafficTests {
    private static let load = "--clients 3 --think 10ms --duration 1s --warm-up 0s --timeout 10s --key-count 4"

    @Test("the relay loses no message", arguments: ["half-close", "send-and-close", "udp"])
    func relay(way: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("forwarder.py", way: way, nodes: 2), "\(Self.load) --fault '100ms delay 0>1 1ms'")
        #expect(
            run.records.map(\.verdict) == [.correct] && run.records[0].allOperations.errorCount == 0,
            "\(run.result.testDescription)")
    }

    @Test(
        "a write isn't sent again after 302, unless the file says that it wasn't done",
        arguments: ["", "not-done: 302, "])
    func found(rule: String) async throws {
        let file = OwnSystem.smallStore("forwarder.py", way: "found", nodes: 2).replacing("{get:", with: "{\(rule)get:")
        let run = try await OwnSystem.run(file, "--requests 300 --duration 120s --warm-up 0s --key-count 64")
        #expect(run.result.status == (rule.isEmpty ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "a field may be named by the key, and a header reaches the leader's path but no report",
        arguments: Tier.sample(1, of: ["Authorization: Bearer $SECRET", "X-Api: 'open-simsim:$HOME'"]))
    func headers(field: String) async throws {
        let file = OwnSystem.smallStore("forwarder.py", way: "keyed", nodes: 1)
            .replacing("{get: {", with: "{headers: {\(field)}, get: {value: $KEY, ")
        let run = try await OwnSystem.run(
            file + "leader: {http: /leader}", "--requests 600 --duration 120s --warm-up 0s --key-count 4",
            environment: ["SECRET": "open-sesame"])
        #expect(
            run.records.first?.serverErrors?.first?.text.contains("no luck for ") == true,
            "\(run.result.testDescription)")
        #expect(run.records.first?.serverErrors?.first?.text.contains("open-s") == false)
    }

    @Test("a built-in driver uses all nodes if the file says so")
    func writers() async throws {
        let file =
            "service: key-value\nnodes: 2\nstart: redis-server --bind $HOST --port $PORT --save ''\nclient: {driver: redis, writers: all}"
        let run = try await OwnSystem.run(file, "--requests 300 --duration 120s --warm-up 0s --key-count 4")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }
}
