import Records
import Testing
import Tier

@Suite("One replica that loses what the others keep", .needs("python3"), .slow, .takingTurns, .serialized)
struct ReplicaLossTests {
    private static let crash = "--think 5ms --warm-up 0s --duration 3s --fault '1500ms kill 1 for 1s'"
    /// A pass of that crash is followed by a minute of further ones.
    private static let sound = Tier.isAll ? ["sound"] : []

    private static func bank(way: String, nodes: Int) -> String {
        """
        service: bank
        promise: atomic
        options: {way: \(way)}
        nodes: \(nodes)
        start: \(OwnSystem.python("shared_log.py"))
        client:
          adapter: \(OwnSystem.python("bank_adapter.py"))
        """
    }

    private static func locks(way: String) -> String {
        """
        service: lock
        promise: exclusive
        options: {way: \(way)}
        nodes: 3
        start: \(OwnSystem.python("shared_log.py"))
        client:
          http:
            acquire: {method: PUT, path: /locks/$LOCK, body: $OWNER $LEASE_MS, busy: 409}
            release: {method: PUT, path: /locks/$LOCK, body: $OWNER 0, not-held: 409}
        """
    }

    @Test(
        "transactions overwrite their keys, and the loss still shows",
        arguments: Tier.sample(1, of: ["all", "recent", "missed", "deaf"]) + sound)
    func transactions(way: String) async throws {
        let text = """
            service: txn-rw-register
            promise: strict-serializable
            options: {way: \(way)}
            nodes: 3
            start: \(OwnSystem.python("shared_log.py"))
            client: {http: {txn: {method: PUT, path: /txn, body: $TXN, conflict: 409}}}
            """
        let run = try await OwnSystem.run(text, Self.crash)
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(way == "sound" ? verdict.isCorrect : verdict.isViolated, "\(run.result.testDescription)")
    }

    @Test(
        "a bank keeps some accounts quiet for that", .enabled(if: Tier.isAll),
        arguments: ["all", "recent", "missed", "head", "gap", "sound"], ["", " --keys uniform --key-count 4"])
    func bank(way: String, flags: String) async throws {
        let text = Self.bank(way: way, nodes: 3)
        let run = try await OwnSystem.run(text, Self.crash + flags)
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        let isCaught = verdict.isViolated || verdict.reason?.contains("different balances") == true
        #expect(way == "sound" ? verdict.isCorrect : isCaught, "\(run.result.testDescription)")
    }

    @Test("a bank gets its crash several times", .enabled(if: Tier.isAll), arguments: ["worn", "dying", "sound"])
    func repeatedCrash(way: String) async throws {
        let text = Self.bank(way: way, nodes: 1)
        let run = try await OwnSystem.run(text, Self.crash.replacing("kill 1", with: "kill 0"))
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(verdict.isCorrect == (way == "sound"), "\(run.result.testDescription)")
        #expect(verdict.isViolated == (way == "worn"), "\(run.result.testDescription)")
    }

    @Test(
        "the loss of one key of a million shows, also with two threads",
        arguments: Tier.sample(1, of: ["one", "unanswered"]) + sound)
    func oneKey(way: String) async throws {
        let text = OwnSystem.smallStore("shared_log.py", way: way, nodes: 3)
        let run = try await OwnSystem.run(text, Self.crash + " --key-count 1M --threads 2")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(way == "sound" ? verdict.isCorrect : verdict.isViolated, "\(run.result.testDescription)")
    }

    @Test(
        "a node that has no client of the first thread is read too", .enabled(if: Tier.isAll),
        arguments: ["all", "sound"])
    func fewClients(way: String) async throws {
        let text = OwnSystem.smallStore("shared_log.py", way: way, nodes: 3)
        let run = try await OwnSystem.run(text, Self.crash + " --clients 2 --threads 2")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(way == "sound" ? verdict.isCorrect : verdict.isViolated, "\(run.result.testDescription)")
    }

    @Test(
        "a store must catch up with what it has missed",
        arguments: Tier.sample(1, of: ["missed", "deaf", "gap", "deaf-gap", "merge"]) + sound)
    func missedWrites(way: String) async throws {
        let text = OwnSystem.smallStore("shared_log.py", way: way, nodes: 3)
        let run = try await OwnSystem.run(text, Self.crash + " --key-count 1")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(way == "sound" ? verdict.isCorrect : verdict.isViolated, "\(run.result.testDescription)")
    }

    @Test("and so must a lock service", .enabled(if: Tier.isAll), arguments: ["old", "missed", "gap", "sound"])
    func missedGrants(way: String) async throws {
        let run = try await OwnSystem.run(
            Self.locks(way: way), "--think 5ms --lease 4s --fault '1s pause 2 for 100ms' --fault '1300ms kill 1 for 1s'"
        )
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(way == "sound" ? verdict.isCorrect : verdict.isViolated, "\(run.result.testDescription)")
    }

    @Test("the staked locks don't overload a slow service", .enabled(if: Tier.isAll))
    func slowLocks() async throws {
        let run = try await OwnSystem.run(Self.locks(way: "slow"), "--rate 5 --fault '1s kill 1 for 1s'")
        #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
    }
}
