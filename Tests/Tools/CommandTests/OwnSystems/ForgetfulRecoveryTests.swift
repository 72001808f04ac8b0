import Records
import Testing
import Tier

@Suite(
    "A recovery that forgets what the usual load never needs", .needs("python3"), .slow, .takingTurns,
    .timeLimit(.minutes(20)), .enabled(if: Tier.isAll))
struct ForgetfulRecoveryTests {
    private static let bank =
        "service: bank\npromise: atomic\nclient:\n  adapter: \(OwnSystem.python("bank_adapter.py"))"

    private func run(_ head: String, way: String, flags: String = "", server: String = "recovering.py") async throws
        -> (verdict: String, text: String)
    {
        let file = "\(head)\noptions: {way: \(way)}\nnodes: 1\nstart: \(OwnSystem.python(server))\n"
        let run = try await OwnSystem.run(file, "--fault '1s kill all for 1s' \(flags)")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        return (verdict.counterexample?.summary ?? verdict.reason ?? "correct", run.result.testDescription)
    }

    @Test("a snapshot must keep the counter of tokens", arguments: [("counting", "correct"), ("deriving", "fencing")])
    func snapshot(way: String, verdict: String) async throws {
        let head = OwnSystem.oneLogLocks.replacing("busy: 409", with: "busy: 409, token: token")
        let run = try await run(head, way: way)
        #expect(run.verdict.hasPrefix(verdict), "\(run.text)")
    }

    @Test(
        "an unfinished transfer must keep its money reserved, and take it once",
        arguments: [("reserving", "correct"), ("forgetting", "overdraft"), ("redoing", "conservation")])
    func reservation(way: String, verdict: String) async throws {
        let run = try await run(Self.bank, way: way)
        #expect(run.verdict.hasPrefix(verdict), "\(run.text)")
    }

    @Test(
        "a refund that looks like a transfer's steps must survive a crash between them",
        arguments: [
            ("saga", "correct"), ("saga-in-halves", "conservation"), ("saga-late-in-halves", "conservation"),
            ("saga-later-in-halves", "conservation"),
        ])
    func refund(way: String, verdict: String) async throws {
        let run = try await run(Self.bank.replacing("atomic", with: "compensated"), way: way)
        #expect(run.verdict.hasPrefix(verdict), "\(run.text)")
    }

    @Test("a recovery must append an unfinished transaction's elements once", arguments: ["lists", "lists-in-halves"])
    func appends(way: String) async throws {
        let head = """
            service: transactions
            promise: strict-serializable
            client: {http: {txn: {method: PUT, path: /txn, body: $TXN}}}
            """
        let run = try await run(head, way: way)
        #expect(run.verdict.contains(way == "lists" ? "correct" : "twice"), "\(run.text)")
    }

    @Test(
        "a store must finish a half-done write in one step",
        arguments: [
            ("whole", "kill"), ("in-halves", "kill"), ("lazy-in-halves", "kill"), ("in-halves", "power-off"),
            ("lazy-for-writes", "kill"), ("on-threads", "kill"), ("seldom", "kill"),
        ])
    func halfDoneWrite(way: String, fault: String) async throws {
        let file = OwnSystem.smallStore("resuming.py", way: way, nodes: 1)
        let run = try await OwnSystem.run(file, "--fault '1s \(fault) all for 1s'")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(way == "whole" ? verdict.isCorrect : verdict.isViolated, "\(run.result.testDescription)")
    }

    @Test(
        "a lock server must finish a half-done grant in one step",
        arguments: [("whole", "correct"), ("in-halves", "still held"), ("lazy-in-halves", "still held")])
    func halfDoneGrant(way: String, verdict: String) async throws {
        let head = OwnSystem.oneLogLocks.replacing("fenced", with: "exclusive")
        let run = try await run(head, way: way, server: "resuming.py")
        #expect(run.verdict.contains(verdict), "\(run.text)")
    }

    @Test("the fresh nodes of a repeat get a second start")
    func secondStart() async throws {
        let failOnce = "test -e $DATA/log || mkdir first || ! mkdir second || exit 1; exec python3"
        let file = OwnSystem.smallStore("resuming.py", way: "whole", nodes: 1).replacing("python3", with: failOnce)
        let run = try await OwnSystem.run(file, "--fault '1s kill all for 1s'")
        #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
        #expect(run.result.testDescription.contains("so they get a second try"), "\(run.result.testDescription)")
    }

    @Test(
        "a light load doesn't hide a forgotten reservation",
        arguments: [
            ("--clients 1", "reserving", "correct"), ("--clients 1", "forgetting", "overdraft"),
            ("--clients 2", "forgetting", "overdraft"), ("--rate 20", "forgetting", "overdraft"),
        ])
    func lightLoad(flags: String, way: String, verdict: String) async throws {
        let run = try await run(Self.bank, way: way, flags: flags)
        #expect(run.verdict.hasPrefix(verdict), "\(run.text)")
    }

    @Test(
        "a repeat's accounts may open slowly, and an open that loses others is named",
        arguments: [("slow-opening", "correct"), ("resetting", "must leave other accounts alone")])
    func opening(way: String, verdict: String) async throws {
        let run = try await run(Self.bank, way: way)
        #expect(run.verdict.contains(verdict), "\(run.text)")
    }
}
