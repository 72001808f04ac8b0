import Testing
import Tier

@Suite("A loss of power during a write", .needs("python3"), .slow, .takingTurns, .timeLimit(.minutes(20)))
struct UnfinishedWriteTests {
    private static let store = """
        service: key-value
        promise: linearizable
        client:
          http:
            get: {path: /$KEY, missing: 404}
            put: {method: PUT, path: /$KEY, body: $VALUE}
            cas: {method: PUT, path: /$KEY, body: $EXPECTED $VALUE, mismatch: 409}
        """
    private static let transactions = """
        service: transactions
        promise: strict-serializable
        client: {http: {txn: {method: PUT, path: /txn, body: $TXN}}}
        """
    private static let locks = OwnSystem.oneLogLocks
    private static let services = ["store": store, "transactions": transactions, "locks": locks]

    private func file(_ service: String, way: String) -> String {
        "\(service)\noptions: {way: \(way)}\nnodes: 1\nstart: \(OwnSystem.python("one_log.py"))\n"
    }

    private func run(_ service: String, way: String, _ flags: String = "") async throws -> RealRun {
        try await OwnSystem.run(
            file(service, way: way),
            "--think 50ms --warm-up 0s --timeout 20s --fault 'served+200ms power-off all for 10ms' \(flags)")
    }

    @Test(
        "no answer may reveal a write that isn't durable",
        arguments: Tier.sample(1, of: ["revealing", "sound"]), Tier.sample(1, of: ["store", "transactions"]))
    func witnesses(way: String, service: String) async throws {
        let run = try await run(service == "store" ? Self.store : Self.transactions, way: way)
        #expect(run.result.status == (way == "sound" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "a loss shows what a long write, a batch or a checkpoint has left half done",
        arguments: Tier.sample(1, of: ["large", "chunked", "erasing", "coalescing", "checkpointing"]))
    func gaps(way: String) async throws {
        let run = try await run(["large", "chunked"].contains(way) ? Self.transactions : Self.store, way: way)
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "a further loss doesn't hide a key or a lock that recovery has left stuck", .turn(1, of: 5),
        arguments: Tier.sample(1, of: ["store", "transactions", "locks"]))
    func stuckKey(service: String) async throws {
        let run = try await run(try #require(Self.services[service]), way: "locking")
        let reason = run.records.first?.verdict.reason
        let words = service == "locks" ? "never granted again" : "took no write"
        #expect(reason?.contains(words) == true, "\(run.result.testDescription)")
    }

    @Test(
        "a staked lock doesn't keep a fencing counter alive", .turn(2, of: 5),
        arguments: Tier.sample(1, of: ["forgetful", "sound"]))
    func fencingCounter(way: String) async throws {
        let run = try await run(Self.locks, way: way, "--lease 20s")
        #expect(run.result.status == (way == "sound" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test("nor does it keep one alive across a kill", .turn(3, of: 5), arguments: ["forgetful", "sound"])
    func fencingCounterOfKill(way: String) async throws {
        let run = try await OwnSystem.run(
            file(Self.locks, way: way),
            "--think 50ms --warm-up 0s --timeout 20s --lease 4s --fault 'served+200ms kill 0 for 10ms'")
        #expect(run.result.status == (way == "sound" ? 0 : 4), "\(run.result.testDescription)")
        guard way == "sound" else { return }
        // Two crashes for the counter, one under busy holders, and at least one series of eight.
        let crashes = Array(repeatElement(["kill 0", "restart 0"], count: 11).joined())
        #expect(run.records.first?.laterFaults?.map(\.fault).starts(with: crashes) == true)
    }

    @Test("a lost cas shows although the load has none", arguments: Tier.sample(1, of: ["unswapping", "sound"]))
    func lostSwap(way: String) async throws {
        let run = try await OwnSystem.run(
            file(Self.store.replacing("linearizable", with: "regular"), way: way),
            "--think 20ms --warm-up 0s --timeout 20s --key-count 4 --fault 'served+200ms kill 0 for 10ms'")
        #expect(run.result.status == (way == "sound" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "no lock is held until a repeated command has ended", .turn(4, of: 5),
        arguments: Tier.sample(1, of: ["forgetful", "sound"]))
    func fencingCounterOfCommand(way: String) async throws {
        let run = try await OwnSystem.run(
            file(Self.locks, way: way),
            "--warm-up 0s --timeout 20s --lease 4s --duration 6s "
                + "--drill-evidence exit-code --fault '500ms run: sleep 1.5; curl -sf http://$COORDBENCH_ADDRESSES/reload'"
        )
        #expect(run.result.status == (way == "sound" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "nor does a grant repair it between two restarts", .turn(5, of: 5),
        arguments: Tier.sample(1, of: ["shedding", "sound"]))
    func fencingCounterOfTwoKills(way: String) async throws {
        let run = try await OwnSystem.run(
            file(Self.locks, way: way),
            "--think 50ms --warm-up 0s --timeout 20s --lease 4s --fault 'served+200ms kill 0 for 10ms' "
                + "--fault 'up+500ms kill 0 for 10ms'")
        #expect(run.result.status == (way == "sound" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "a loss meets a rare checkpoint, and a recovery that destroys data too early",
        arguments: Tier.sample(1, of: ["rewriting", "folding", "refolding", "skipping"]))
    func rareMoment(way: String) async throws {
        let run = try await run(Self.store, way: way)
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "losses meet a merge of tables, and tear a page beside its copy", .enabled(if: Tier.isAll),
        arguments: ["tables", "pages"], ["", "-hasty"])
    func compaction(layout: String, flaw: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("compacting.py", way: layout + flaw, nodes: 1),
            "--timeout 20s --fault 'served+200ms power-off all \(layout == "pages" ? "torn " : "")for 10ms'")
        #expect(run.result.status == (flaw.isEmpty ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test("a rename that nothing makes durable is no pass", .enabled(if: Tier.isAll), arguments: ["sound", "hasty"])
    func unsyncedRename(way: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("preallocated.py", way: way, nodes: 1),
            "--timeout 20s --fault 'served+1s power-off all for 10ms'")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(way == "sound" ? verdict.isCorrect : verdict.reason?.contains("gave $DATA/log its name") == true)
    }

    @Test("a lock is staked that was released before", arguments: Tier.sample(1, of: ["power-off all", "kill 0"]))
    func usedLock(fault: String) async throws {
        let run = try await OwnSystem.run(
            "\(Self.locks)\noptions: {way: freeing}\nnodes: 1\nstart: \(OwnSystem.python("one_log.py"))\n",
            "--think 50ms --warm-up 0s --timeout 20s --lease 20s --fault 'served+200ms \(fault) for 10ms'")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test("such a lock is staked again for a fault that comes after its lease", .enabled(if: Tier.isAll))
    func usedLockOfLaterFault() async throws {
        let run = try await OwnSystem.run(
            "\(Self.locks)\noptions: {way: freeing}\nnodes: 1\nstart: \(OwnSystem.python("one_log.py"))\n",
            "--think 50ms --warm-up 0s --lease 4s --duration 9s --fault '200ms pause 0 for 100ms' "
                + "--fault '5s kill 0 for 10ms'")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test("a sync that is skipped soon after another is no pass", .enabled(if: Tier.isAll))
    func throttled() async throws {
        let run = try await run(Self.store, way: "throttled")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(verdict.isViolated || verdict.reason?.contains("sync") == true, "\(verdict)")
    }
}
