import Foundation
import Records
import Testing
import Tier

@Suite("A loss of power", .needs("python3"), .slow, .takingTurns, .timeLimit(.minutes(20)))
struct PowerLossTests {
    private func run(_ way: String, _ fault: String = "power-off all") async throws -> RealRun {
        try await OwnSystem.run(
            OwnSystem.smallStore("durable.py", way: way, nodes: 1),
            "--clients 2 --think 5ms --warm-up 0s --timeout 20s --key-count 4 --fault 'served+200ms \(fault) for 100ms'"
        )
    }

    private func run(_ way: String, of program: String) async throws -> RealRun {
        try await OwnSystem.run(
            OwnSystem.smallStore(program, way: way, nodes: 1),
            "--clients 4 --think 20ms --warm-up 0s --timeout 20s --key-count 4 --fault 'served+200ms power-off all for 10ms'"
        )
    }

    private func storeWithDeletes(_ way: String) -> String {
        """
        service: key-value
        promise: linearizable
        options: {way: \(way)}
        nodes: 1
        start: \(OwnSystem.python("durable.py"))
        client:
          http:
            get: {path: /$KEY, missing: 404}
            put: {method: PUT, path: /$KEY, body: $VALUE}
            delete: {method: PUT, path: /$KEY, body: deleted}

        """
    }

    private func lockServer(_ way: String, program: String = "durable.py") -> String {
        """
        service: lock
        promise: exclusive
        options: {way: \(way)}
        nodes: 1
        start: \(OwnSystem.python(program))
        client:
          http:
            acquire: {method: PUT, path: /locks/$LOCK, body: $OWNER $LEASE_MS, busy: 409}
            release: {method: PUT, path: /locks/$LOCK, body: $OWNER 0, not-held: 409}

        """
    }

    @Test(
        "a store that doesn't sync loses writes",
        arguments: Tier.sample(1, of: ["none", "mapped", "wrong-page"])
            + (Tier.isAll ? ["other-file", "too-early"] : []))
    func unsynced(way: String) async throws {
        let run = try await run(way)
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "a store that syncs some writes too early or never loses one",
        arguments: Tier.sample(1, of: ["skips", "new-keys"]) + (Tier.isAll ? ["early-overwrites"] : []))
    func overwrite(way: String) async throws {
        let run = try await run(way)
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "a group commit must not count a write that came during its sync",
        arguments: Tier.sample(1, of: ["group", "racy-group"]))
    func groupCommit(way: String) async throws {
        let run = try await run(way)
        #expect(run.result.status == (way == "group" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test("a wide load gets a wide batch", .enabled(if: Tier.isAll))
    func wideBatch() async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("durable.py", way: "wide-group", nodes: 1),
            "--clients 64 --think 200ms --warm-up 0s --timeout 20s --fault 'served+500ms power-off all for 10ms'")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test("a batch is as large as the load's can be", arguments: Tier.sample(1, of: ["hasty-group", "group"]))
    func largeBatch(way: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("durable.py", way: way, nodes: 1),
            "--think 50ms --warm-up 0s --timeout 20s --key-count 4 --fault 'served+200ms power-off all for 10ms'")
        #expect(run.result.status == (way == "group" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "each write of a batch must be durable at its answer, whether or not the log shows it", .turn(1, of: 6),
        arguments: Tier.sample(
            1, of: ["sound", "eager", "buffered", "split"].flatMap { [$0, $0 + "-encoded"] } + ["eager-intent"]),
        Tier.sample(1, of: ["store", "lock"]))
    func partOfBatch(way: String, service: String) async throws {
        let run = try await OwnSystem.run(
            service == "lock"
                ? lockServer(way, program: "batches.py") : OwnSystem.smallStore("batches.py", way: way, nodes: 1),
            "--think 50ms --warm-up 0s --timeout 20s --fault 'served+200ms power-off all for 10ms' "
                + (service == "lock" ? "--lease 20s" : "--key-count 4"))
        #expect(run.result.status == (way.hasPrefix("sound") ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "batches have writes to old keys, and to the key that is being synced",
        arguments: Tier.sample(1, of: ["riding", "merging"]))
    func kindsInBatch(way: String) async throws {
        let run = try await run(way, of: "batches.py")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "a server must not answer when it has waited too long for a sync", .turn(2, of: 6),
        arguments: Tier.sample(1, of: ["store", "lock"]))
    func slowSync(service: String) async throws {
        let way = "impatient"
        let run = try await OwnSystem.run(
            service == "lock"
                ? lockServer(way, program: "batches.py") : OwnSystem.smallStore("batches.py", way: way, nodes: 1),
            "--clients 2 --think 50ms --warm-up 0s --timeout 20s --fault 'served+200ms power-off all for 10ms' "
                + (service == "lock" ? "--lease 20s" : "--key-count 4"))
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "a write with two syncs gets a loss between them, and further ones follow after the window",
        arguments: Tier.sample(1, of: [("twice", Int32(0)), ("erasing", 4)]))
    func halfDone(way: String, status: Int32) async throws {
        let run = try await run(way, of: "batches.py")
        #expect(run.result.status == status, "\(run.result.testDescription)")
        let record = try #require(run.records.first)
        #expect(record.faults.count == 2)
        // A violation ends the losses.
        guard status == 0 else { return }
        #expect(run.result.output.contains("all nodes lost power"), "\(run.result.testDescription)")
        #expect(record.laterFaults?.allSatisfy { $0.afterNanoseconds > record.windowNanoseconds } == true)
    }

    @Test(
        "a store that leaves changes after each sync gets a loss for each kind of write",
        arguments: Tier.sample(1, of: [("marks", Int32(0)), ("swapped-marks", 4)]))
    func marks(way: String, status: Int32) async throws {
        let run = try await run(way, of: "durable.py")
        #expect(run.result.status == status, "\(run.result.testDescription)")
    }

    @Test(
        "a leader that answers one kind of write before its own sync loses it", .enabled(if: Tier.isAll),
        arguments: [("sound", Int32(0)), ("hasty", 4), ("unsynced", 4), ("slow-unsynced", 4)])
    func leader(way: String, status: Int32) async throws {
        // The syncs of slow writes are held for about 15 s.
        let window = "--warm-up 0s --duration \(way == "slow-unsynced" ? 32 : 14)s"
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("synced_cluster.py", way: way, nodes: 3),
            "--clients 1 --think 5ms \(window) --timeout 20s --fault '200ms power-off all for 100ms'")
        #expect(run.result.status == status, "\(run.result.testDescription)")
        #expect(run.result.output.contains(/fault +power-off 0,1,2/) == (status == 4))
    }

    @Test(
        "replicas must not confirm a write that came during their sync, and recovery needs more than one disk",
        .enabled(if: Tier.isAll), arguments: ["sound", "eager", "own"], ["", "-encoded"])
    func quorum(way: String, coding: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("quorum.py", way: way + coding, nodes: 3),
            "--think 50ms --warm-up 0s --timeout 20s --fault 'served+200ms power-off all for 10ms'")
        #expect(run.result.status == (way == "sound" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "replicas lose power within the same compaction, also while another node lags", .enabled(if: Tier.isAll),
        arguments: ["compacting", "compacting-hasty", "compacting-hasty-followers"])
    func replicatedCompaction(way: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("quorum.py", way: way, nodes: 3),
            "--think 20ms --timeout 20s --fault 'served+1s power-off all for 10ms'")
        #expect(run.result.status == (way == "compacting" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "a node that was killed earlier loses only its unsynced data", .enabled(if: Tier.isAll),
        arguments: ["sound", "unsynced-note"])
    func killedNode(way: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("synced_cluster.py", way: way, nodes: 3),
            "--clients 1 --think 5ms --warm-up 0s --timeout 20s "
                + "--fault 'served+300ms kill 2' --fault 'served+50ms power-off all for 10ms'")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.verdict.isCorrect == (way == "sound"), "\(run.result.testDescription)")
        #expect((record.incidents ?? []).map(\.node) == (way == "sound" ? [] : [2]))
    }

    @Test(
        "nothing durable is taken away",
        arguments: Tier.sample(1, of: ["fsync", "dsync", "reopen", "flagged", "msync"]) + (Tier.isAll ? ["syncfs"] : [])
    )
    func durable(way: String) async throws {
        let run = try await run(way, "power-off 0 torn")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(!record.verdict.isViolated && record.happenedFaults.count == 2, "\(run.result.testDescription)")
    }

    @Test(
        "a lock server that syncs too early or not always loses a held lock", .turn(3, of: 6),
        arguments: Tier.sample(1, of: [("too-early", Int32(4)), ("skips", 4), ("fsync", 0)]))
    func locks(way: String, status: Int32) async throws {
        let run = try await OwnSystem.run(
            lockServer(way),
            "--clients 2 --think 5ms --warm-up 0s --timeout 20s --lease 20s "
                + "--fault 'served+200ms power-off all for 100ms'")
        #expect(run.result.status == status, "\(run.result.testDescription)")
    }

    @Test(
        "a server that skips syncs only under the load is no pass, also beside a file with O_SYNC", .turn(4, of: 6),
        arguments: Tier.sample(1, of: ["store", "lock"]))
    func unsyncedLoad(service: String) async throws {
        let way = "lazy-start"
        let run = try await OwnSystem.run(
            service == "lock" ? lockServer(way) : OwnSystem.smallStore("durable.py", way: way, nodes: 1),
            "--clients 1 --think 5ms --warm-up 0s --timeout 20s --fault 'served+1s power-off all for 100ms' "
                + (service == "lock" ? "--lease 20s" : "--key-count 4"))
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        // On a busy machine, the loss of power meets one of those writes.
        #expect(verdict.isViolated || verdict.reason?.contains("no node synced") == true, "\(verdict)")
    }

    @Test(
        "deletes are tested though the load has none", .turn(5, of: 6),
        arguments: Tier.sample(1, of: ["lazy-deletes", "fsync"]))
    func deletes(way: String) async throws {
        let run = try await OwnSystem.run(
            storeWithDeletes(way),
            "--clients 2 --think 5ms --warm-up 0s --fault 'served+200ms power-off all for 100ms'")
        #expect(run.result.status == (way == "fsync" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test(
        "a checkpoint that is synced too early or too late is lost, also after a restart", .turn(6, of: 6),
        arguments: Tier.sample(1, of: ["unflushed", "late", "sound"]))
    func checkpoint(way: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("checkpoints.py", way: way, nodes: 1),
            "--clients 2 --think 5ms --warm-up 0s --timeout 20s --key-count 4 "
                + "--fault 'served+300ms kill 0 for 10ms' --fault 'served+50ms power-off all for 10ms'")
        #expect(run.result.status == (way == "sound" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test("the load must not write over a write that a loss of power has taken", .enabled(if: Tier.isAll))
    func hiddenLoss() async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("rare_syncs.py", way: "first", nodes: 1),
            "--keys uniform --key-count 64 --mix put=100 --warm-up 0s --duration 12s --timeout 20s "
                + "--fault '1s power-off all for 10ms'")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test("a sync that is seldom skipped is no pass", .enabled(if: Tier.isAll), arguments: ["seldom", "swaps"])
    func seldomSkipped(way: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.withCas(OwnSystem.smallStore("rare_syncs.py", way: way, nodes: 1)),
            "--warm-up 0s --duration 12s --timeout 20s --fault '100ms power-off all for 10ms'")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(verdict.isViolated || verdict.reason?.contains("sync") == true, "\(verdict)")
    }

    @Test("the default window on hosts outlasts the timeouts of a cut", arguments: [("network: hosts", 9), ("", 5)])
    func windowOnHosts(key: String, seconds: Int) async throws {
        try await TemporaryFolder.with { folder in
            try (OwnSystem.smallStore("durable.py", way: "fsync", nodes: 3) + key)
                .write(to: folder.appending(path: "mine.yaml"), atomically: true, encoding: .utf8)
            let result = try await Command.run(
                ["run", "mine.yaml", "--dry-run", "--fault", "1s partition 0|rest for 1s"], in: folder)
            #expect(result.output.contains(" \(seconds) s "), "\(result.testDescription)")
        }
    }

    @Test("a lock beside a user's gets the same clients and the same lease")
    func equalLocks() async throws {
        try await TemporaryFolder.with { folder in
            try lockServer("fsync").write(to: folder.appending(path: "mine.yaml"), atomically: true, encoding: .utf8)
            let words = [
                "run", "mine.yaml", "raft-lock", "--fault", "1s pause holder for 2s", "--dry-run", "--format", "json",
            ]
            let plan = try await Command.run(words, in: folder).output
            for field in [/"clients"\W+(\d+)/, /"leaseNanoseconds"\W+(\d+)/] {
                let values = plan.matches(of: field).map(\.1)
                #expect(values.count == 2 && Set(values).count == 1, "\(plan)")
            }
        }
    }

    @Test("a store gets hot and cold keys", arguments: ["linearizable", "session"])
    func coldKeys(promise: String) async throws {
        try await TemporaryFolder.with { folder in
            try OwnSystem.smallStore("durable.py", way: "fsync", nodes: 1).replacing("linearizable", with: promise)
                .write(
                    to: folder.appending(path: "mine.yaml"), atomically: true, encoding: .utf8)
            let words = ["run", "mine.yaml", "--fault", "1s power-off all", "--dry-run", "--format", "json"]
            let result = try await Command.run(words, in: folder)
            #expect(result.status == 0, "\(result.testDescription)")
            #expect(result.output.contains("hotspot"))
            #expect(result.errors.contains("no node restarts"))
        }
    }

    @Test(
        "a user's bank gets more accounts for a loss of power or a long pause, and a saga under any fault",
        arguments: [
            ("atomic", "power-off all", "512"), ("atomic", "kill 0", "64"), ("compensated", "kill 0", "1024"),
            ("atomic", "pause 0 for 8s", "1024"),
        ])
    func accounts(promise: String, fault: String, count: String) async throws {
        try await TemporaryFolder.with { folder in
            try "{service: bank, promise: \(promise), start: ./bank, client: {adapter: ./adapter}}"
                .write(to: folder.appending(path: "mine.yaml"), atomically: true, encoding: .utf8)
            let faults = ["--fault", "1s \(fault)" + (fault.contains("for") ? "" : " for 1s")]
            let result = try await Command.run(
                ["run", "mine.yaml", "--dry-run", "--format", "json"] + faults, in: folder)
            #expect(result.output.firstMatch(of: /"keyCount"\W+(\d+)/)?.1 == count[...], "\(result.testDescription)")
        }
    }

    private static let drill = "--connect 127.0.0.1:1,127.0.0.1:2 --allow-harm --rate 100"

    @Test(
        "a user's bank with several nodes keeps some accounts quiet under faults",
        arguments: [
            ("--nodes 3", "64,128"), ("--nodes 3 --key-count 2", "2,66"), ("--nodes 3 --keys zipf:0.9", "1000,1064"),
            ("--nodes 1", nil), (Self.drill, "32,64"), (Self.drill + " --key-count 1000", "744,1000"),
            (Self.drill + " --key-count 32", "32,32"),
            (Self.drill + " --keys conflict:10 --key-count 100 --clients 60", "61,100"),
        ] as [(String, String?)])
    func quietAccounts(flags: String, range: String?) async throws {
        try await TemporaryFolder.with { folder in
            try "{service: bank, promise: atomic, start: ./bank, client: {adapter: ./adapter}}"
                .write(to: folder.appending(path: "mine.yaml"), atomically: true, encoding: .utf8)
            let fault = flags.hasPrefix(Self.drill) ? "1s run: true" : "1s kill 0 for 1s"
            let words = ["run", "mine.yaml", "--dry-run", "--format", "json", "--fault", fault]
            let result = try await Command.run(words + flags.split(separator: " ").map(String.init), in: folder)
            let plan = result.output.filter { !$0.isWhitespace }
            #expect(plan.contains("keyCount"), "\(result.testDescription)")
            #expect(plan.firstMatch(of: /"quietAccounts":\[(.*?)\]/).map { String($0.1) } == range)
        }
    }

    @Test("a user's store gets its deletes also beside a built-in system")
    func deletesInComparison() async throws {
        try await TemporaryFolder.with { folder in
            try storeWithDeletes("fsync").write(
                to: folder.appending(path: "mine.yaml"), atomically: true, encoding: .utf8)
            let words = ["run", "mine.yaml", "raft", "--fault", "1s power-off all", "--dry-run", "--format", "json"]
            let result = try await Command.run(words, in: folder)
            #expect(result.output.contains(/"extraWrites"\W+delete/), "\(result.testDescription)")
        }
    }

    @Test("a staked cas may miss a key whose writes have failed")
    func failedStakes() async throws {
        let run = try await OwnSystem(client: .adapter, lie: "full").run(
            "--clients 2 --think 5ms --warm-up 0s --duration 1s --key-count 4 --mix get=40,put=30,cas=30 "
                + "--fault '200ms power-off all'")
        #expect(run.records.first?.verdict.isViolated == false, "\(run.result.testDescription)")
    }

    @Test("data outside the node's folder makes the fault missed, by its name")
    func outside() async throws {
        let run = try await run("outside")
        #expect(
            run.records.first?.faults.first?.failure?.contains("outside.log") == true, "\(run.result.testDescription)")
        #expect(!run.result.output.contains("came before the loss"))
    }

    @Test(
        "the products lose writes only without syncs", .enabled(if: Tier.isAll),
        arguments: ["redis", "etcd", "postgresql", "zookeeper"], ["synced", "buffered"])
    func products(name: String, durability: String) async throws {
        try await RealRun.showing(
            "\(name) --durability \(durability) --rate 200 --key-count 32 --fault '1s power-off all for 1s'",
            seconds: 20
        ) {
            durability == "synced" ? $0.verdict.isCorrect : $0.verdict.isViolated
        }
    }

    @Test("a paused node doesn't keep the others from being tested", .enabled(if: Tier.isAll), arguments: 0..<3)
    func paused(node: Int) async throws {
        try await RealRun.showing(
            "etcd --durability synced --rate 200 --key-count 32 --fault '1s pause \(node)' --fault '8s power-off all for 1s'",
            seconds: 25
        ) { $0.verdict.isCorrect }
    }

    @Test("the loss of a paused node is no pass, unless further losses can follow")
    func pausedAlone() async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("durable.py", way: "fsync", nodes: 1),
            "--clients 2 --think 5ms --warm-up 0s --duration 5s --requests 1000000 --timeout 20s --key-count 4 "
                + "--fault '200ms pause 0; 200ms power-off 0 for 100ms'")
        #expect(run.records.first?.verdict.reason?.contains("power") == true, "\(run.result.testDescription)")
    }

    @Test(
        "a loss that could take nothing is no pass",
        arguments: Tier.sample(
            1,
            of: [
                ("unused-dsync", "power-off 0"), ("reopen", "power-off all"), ("dsync", "power-off all"),
            ]))
    func untested(way: String, fault: String) async throws {
        let run = try await run(way, fault)
        #expect(run.records.first?.verdict.reason?.contains("power") == true, "\(run.result.testDescription)")
    }
}
