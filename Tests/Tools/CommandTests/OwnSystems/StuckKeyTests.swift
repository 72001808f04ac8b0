import Records
import Testing
import Tier

@Suite("One key or lock that is stuck after a fault", .needs("python3"), .slow, .takingTurns, .serialized)
struct StuckKeyTests {
    private static let services = [
        ("lock", "a lock was never granted again"), ("transactions", "some keys took no write"),
        ("txn-rw-register", "some keys took no write"),
    ]

    /// The load is too slow to try any key twice.
    private func run(_ service: String, lie: String, promise: String? = nil) async throws -> RealRun {
        let load = "--key-count 200 --rate 10 --warm-up 0s --duration 2s --timeout 1s"
        let lease = service == "lock" ? "--lease 1s" : ""
        let pause = "--fault '700ms pause 0' --fault '900ms resume 0'"
        var text = OwnSystem(service: service, lie: lie).text
        if let promise { text.replace(/promise: .*/, with: "promise: \(promise)") }
        return try await OwnSystem.run(text, "\(load) \(lease) \(pause)")
    }

    @Test("it leaves the run without a verdict", arguments: Tier.sample(2, of: services))
    func stuck(service: String, reason: String) async throws {
        let run = try await run(service, lie: "stuck")
        #expect(run.records.first?.verdict.reason?.contains(reason) == true, "\(run.result.testDescription)")
    }

    @Test(
        "a key that drops its writes is a violation", arguments: Tier.sample(1, of: ["key-value", "txn-rw-register"]))
    func deaf(service: String) async throws {
        let run = try await run(service, lie: "deaf")
        #expect(run.records.first?.verdict.isViolated == true, "\(run.result.testDescription)")
    }

    @Test(
        "under a weak promise, dropped writes leave the run without a verdict",
        arguments: Tier.sample(1, of: [("key-value", "session"), ("txn-rw-register", "read-committed")]))
    func weak(service: String, promise: String) async throws {
        let run = try await run(service, lie: "deaf", promise: promise)
        #expect(run.records.first.map { !$0.verdict.isCorrect } == true, "\(run.result.testDescription)")
    }

    @Test("the last writes don't hide the loss of earlier ones")
    func amnesia() async throws {
        let text = OwnSystem(service: "txn-rw-register").text.replacing("strict-serializable", with: "read-committed")
        let run = try await OwnSystem.run(
            text, "--rate 10 --duration 3s --fault '1s kill 0' --fault '1300ms restart 0'")
        #expect(run.records.first?.verdict.reason?.contains("didn't find") == true, "\(run.result.testDescription)")
    }

    @Test("the same server without it is correct", arguments: Tier.sample(1, of: services.map(\.0) + ["key-value"]))
    func honest(service: String) async throws {
        let run = try await run(service, lie: "none")
        #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
    }
}
