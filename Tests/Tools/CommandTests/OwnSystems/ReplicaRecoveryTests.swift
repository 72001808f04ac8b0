import Foundation
import Records
import Testing
import Tier

@Suite("The recovery of a system file's replicas", .needs("python3"), .slow, .takingTurns, .serialized)
struct ReplicaRecoveryTests {
    private static let script = Command.package.appendingPathComponent(
        "Tests/Tools/CommandTests/OwnSystems/replicas.py")

    private static let crash = "--think 50ms --fault '1s kill 0' --fault '2s restart 0'"
    private static let cut = "--think 50ms --fault '1s partition 2|rest' --fault '3s heal'"
    private static let slowCrash = "--rate 10 --fault '1s kill 0' --fault '2s restart 0'"

    private func run(flaw: String, _ flags: String) async throws -> RealRun {
        let text = """
            service: key-value
            promise: eventual
            nodes: 3
            start-timeout: 15s
            start: FLAW=\(flaw) python3 '\(Self.script.path)'
            client:
              http: {get: {method: GET, path: /$KEY, missing: 404}, put: {method: PUT, path: /$KEY, body: $VALUE}, not-done: 503}
            """
        return try await OwnSystem.run(text, "--warm-up 0s \(flags)")
    }

    @Test("replicas that catch up are correct", arguments: Tier.sample(1, of: [crash, cut, slowCrash]))
    func honest(flags: String) async throws {
        let run = try await run(flaw: "none", flags)
        #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
    }

    @Test(
        "a system that recovers only in part has no verdict",
        arguments: Tier.sample(
            3,
            of: [
                ("no-repair", cut, "the nodes disagreed"),
                ("no-repair", crash, "the nodes disagreed"),
                ("read-only", crash, "node 0 served writes before the faults, and none after them"),
                ("no-rejoin", crash, "node 0 served reads before the faults, and none after them"),
                ("slow-no-rejoin", crash, "node 0 served reads before the faults, and none after them"),
                ("deaf", crash, "lacked an acknowledged write"),
                ("read-only-key", slowCrash, "after "),
                ("read-only-keys", crash, "after 'restart 0'"),
            ]))
    func flawed(flaw: String, flags: String, reason: String) async throws {
        let run = try await run(flaw: flaw, flags)
        #expect(run.records.first?.verdict.reason?.contains(reason) == true, "\(run.result.testDescription)")
    }

    @Test(
        "with a built-in driver, a restarted node must serve too", .needs("etcd"),
        arguments: Tier.sample(1, of: [("key-value", "reads"), ("lock", "requests for locks")]))
    func builtInDriver(service: String, requests: String) async throws {
        let example = Command.package.appendingPathComponent("Documentation/examples/systems/etcd.yaml")
        let stub = #"if [ -e "$DATA/etcd" ]; then exec python3 -m http.server --bind $HOST $PORT; fi; exec etcd"#
        let text = try String(contentsOf: example, encoding: .utf8)
            .replacing("service: key-value", with: "service: \(service)\nstart-timeout: 12s")
            .replacing("  etcd --name", with: "  \(stub) --name")
        let run = try await OwnSystem.run(text, "--warm-up 0s \(Self.slowCrash)")
        let reason = run.records.first?.verdict.reason
        #expect(reason?.contains("served \(requests) before the faults") == true, "\(run.result.testDescription)")
    }
}
