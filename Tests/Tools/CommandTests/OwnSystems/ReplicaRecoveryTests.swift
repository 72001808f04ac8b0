import Foundation
import Records
import Testing
import Tier

@Suite("The recovery of a system file's replicas", .needs("python3"), .slow, .takingTurns, .serialized)
struct ReplicaRecoveryTests {
    private static let script = Command.package.appendingPathComponent(
        "Tests/Tools/CommandTests/OwnSystems/replicas.py")

    private static let crash = "--think 50ms --fault '1s kill 0' --fault '2s restart 0'"
    private static let longCrash = "--think 50ms --duration 12s --fault '1s kill 0 for 8s'"
    private static let blackout = "--think 50ms --fault '500ms kill all for 200ms'"
    private static let twoBlackouts = blackout + " --fault '6s kill all for 200ms' --duration 8s"
    private static let manyBlackouts = "--think 50ms --duration 17s --fault 'every 3s kill all for 1500ms'"
    private static let lateCommand = "--think 50ms --fault '2s run: sleep .4; kill -9 $(cat pid2)'"
    private static let longCommand =
        "--think 50ms --duration 7s --fault '2s run: kill -STOP $(cat pid0); sleep 1.3; kill -9 $(cat pid0)'"
    private static let pauseCommand =
        "--think 50ms --timeout 500ms --fault '2s run: kill -STOP $(cat pid?); sleep 2; kill -CONT $(cat pid?)'"
    private static let twoCrashes =
        "--think 50ms --duration 7s --fault '2s kill 0 for 2s' --fault '5s kill 1 for 500ms'"
    /// The cut may wait 3 s for its stakes, and then heals that much later.
    private static let cut = "--think 50ms --duration 7s --fault '1s partition 2|rest' --fault '3s heal'"
    private static let replicaCrash = "--rate 200 --duration 2s --fault '500ms kill 1' --fault '1s restart 1'"
    private static let slowCrash = "--rate 10 --fault '1s kill 0' --fault '2s restart 0'"
    /// Amid several crashes, the sign of a loss depends on when the reads fall. `ConvergenceTests` tests each sign.
    private static let anyLoss = "lacked an acknowledged write|the nodes disagreed|each node had lost writes"

    private func run(flaw: String, _ flags: String, promise: String = "eventual") async throws -> RealRun {
        let server = "FLAW=\(flaw) python3 '\(Self.script.path)'"
        let supervised = "while true; do \(server) & echo $! >pid$ID; wait; sleep 1; done"
        let text = """
            service: key-value
            promise: \(promise)
            nodes: 3
            start: \(flags.contains("run:") ? supervised : server)
            client:
              http:
                get: {method: GET, path: /$KEY, missing: 404}
                put: {method: PUT, path: /$KEY, body: $VALUE}
                delete: {method: DELETE, path: /$KEY}
                not-done: 503
            """
        return try await OwnSystem.run(text, "--warm-up 0s \(flags)")
    }

    @Test(
        "replicas that catch up are correct", .turn(1, of: 5),
        arguments: Tier.sample(1, of: [cut, lateCommand, pauseCommand])
            + (Tier.isAll ? [crash, slowCrash, blackout, twoBlackouts, manyBlackouts] : []))
    func honest(flags: String) async throws {
        let run = try await run(flaw: "none", flags)
        #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
    }

    @Test(
        "so are replicas that lose their latest writes in a crash",
        .enabled(if: Tier.isAll), arguments: [crash, twoCrashes, lateCommand, longCommand])
    func withoutLog(flags: String) async throws {
        let run = try await run(flaw: "no-log", flags)
        #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
    }

    @Test("unless the node that had to catch up is dead at the end", .enabled(if: Tier.isAll))
    func hiddenRecovery() async throws {
        let run = try await run(flaw: "no-log", Self.crash + " --fault '4500ms kill 0'")
        let reason = run.records.first?.verdict.reason
        #expect(reason?.contains("node 0 was down at the end") == true, "\(run.result.testDescription)")
    }

    @Test(
        "those that promise session guarantees must catch up too", .enabled(if: Tier.isAll),
        arguments: ["none", "no-repair"])
    func session(flaw: String) async throws {
        let run = try await run(flaw: flaw, Self.cut, promise: "session")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(flaw == "none" ? verdict.isCorrect : verdict.reason?.contains("disagreed") == true, "\(verdict)")
    }

    @Test("a replica may send some reads to another, and is asked once for each", .enabled(if: Tier.isAll))
    func redirects() async throws {
        let run = try await run(flaw: "redirecting", Self.crash)
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        let redirects = record.serverErrors?.first { $0.text.contains("redirects") }?.count ?? 0
        #expect(record.verdict.isCorrect && (1..<2_000).contains(redirects), "\(run.result.testDescription)")
    }

    @Test(
        "a system that recovers only in part has no verdict",
        arguments: Tier.sample(
            1,
            of: [
                ("no-repair", cut, "the nodes disagreed"),
                ("shedding", crash, "the nodes disagreed|node 0 kept failing"),
                ("first-wins", blackout, "lacked an acknowledged write"),
                ("no-deletes", blackout, "lacked an acknowledged write"),
                ("no-log", blackout + " --fault '2s delay 0>1 1s for 100ms'", "lacked an acknowledged write"),
                ("new-keys-only", crash, "the nodes disagreed"),
                (
                    "paging", "--think 10ms --key-count 100k --duration 7s --fault '1s kill 0 for 3s'",
                    "the nodes disagreed"
                ),
                ("first-hint", crash, "the nodes disagreed"),
                ("own-wins", cut, "the nodes disagreed"),
                ("late-deletes", longCrash, "lacked an acknowledged write"),
                ("briefly-deaf", longCrash, "lacked an acknowledged write"),
                ("deletes-win", crash, "the nodes disagreed"),
                ("no-tombstones", crash, "the nodes disagreed"),
                ("old-tombstones", twoCrashes, anyLoss),
                ("old-tombstones", longCommand, "lacked an acknowledged write|the nodes disagreed"),
                ("briefly-deaf", crash, "lacked an acknowledged write"),
                ("briefly-deaf", lateCommand + " --duration 7s", "lacked an acknowledged write"),
                ("restamping", lateCommand, "lacked an acknowledged write"),
                ("deaf", lateCommand, "lacked an acknowledged write|some keys took no write"),
                ("restamping", crash, "lacked an acknowledged write"),
                ("restamping", "--think 50ms --duration 7s --fault 'every 2s kill 0 for 1s'", anyLoss),
                ("compaction", manyBlackouts, anyLoss),
                ("forgetful", pauseCommand, "lacked an acknowledged write|the nodes disagreed"),
                ("one-log", twoBlackouts, anyLoss),
                ("no-repair", lateCommand, "the nodes disagreed"),
                ("no-repair", crash, "the nodes disagreed"),
                ("read-only", crash, "node 0 served writes before the faults, and none after them"),
                ("no-rejoin", crash, "node 0 served reads before the faults, and none after them"),
                ("no-rejoin", crash + " --fault '3s kill 2'", "node 0 served reads before the faults"),
                ("no-overwrites", crash, "node 0 served writes to an existing key before the faults"),
                ("slow-no-rejoin", crash, "node 0 served reads before the faults, and none after them"),
                // The last writes show it if the load has overwritten all that were dropped.
                ("deaf", crash, "lacked an acknowledged write|some keys took no write"),
                ("read-only-key", slowCrash, "after "),
                ("read-only-keys", crash, "no node served writes to an existing key"),
            ]))
    func flawed(flaw: String, flags: String, reason: String) async throws {
        let run = try await run(flaw: flaw, flags)
        let pattern = try Regex(reason)
        #expect(run.records.first?.verdict.reason?.contains(pattern) == true, "\(run.result.testDescription)")
    }

    @Test(
        "with a built-in driver, a restarted node must serve too", .turn(2, of: 5), .needs("etcd"),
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

    @Test(
        "a restarted replica of Redis must follow its primary again", .turn(3, of: 5), .needs("redis-server"),
        arguments: ["$follow"]
            + Tier.sample(1, of: ["", "--replicaof 127.0.0.1 $PEER_PORT", "$follow --rename-command GET OTHER"]))
    func unusedReplica(flagsAfterRestart: String) async throws {
        let text = """
            service: key-value
            promise: linearizable
            nodes: 2
            start-timeout: 10s
            client: redis
            start: |
              first=${ADDRESSES%%,*}
              [ $ID = 0 ] || follow="--replicaof ${first%:*} ${first#*:}"
              [ ! -e "$DATA/started" ] || follow="\(flagsAfterRestart)"
              touch "$DATA/started"
              exec redis-server --bind $HOST --port $PORT --dir "$DATA" --repl-diskless-sync-delay 0 $follow
            """
        let run = try await OwnSystem.run(
            text, Self.replicaCrash)
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        if flagsAfterRestart == "$follow" {
            #expect(verdict.isCorrect, "\(verdict)")
        } else {
            #expect(verdict.reason?.contains("couldn't be read at node 1") == true, "\(verdict)")
        }
    }

    @Test(
        "a replica that serves no reads must show its link to the primary", .turn(4, of: 5), .needs("redis-server"),
        arguments: Tier.sample(1, of: [true, false]))
    func unreadableReplica(followsAgain: Bool) async throws {
        let text = """
            service: key-value
            nodes: 2
            start-timeout: 10s
            client: redis
            start: |
              first=${ADDRESSES%%,*}
              [ $ID = 0 ] || follow="--replicaof ${first%:*} ${first#*:} --rename-command GET OTHER"
              [ ! -e "$DATA/started" ] || \(followsAgain) || follow=
              touch "$DATA/started"
              exec redis-server --bind $HOST --port $PORT --dir "$DATA" --repl-diskless-sync-delay 0 $follow
            """
        let run = try await OwnSystem.run(text, Self.replicaCrash)
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(followsAgain ? verdict.isCorrect : verdict.reason?.contains("at node 1") == true, "\(verdict)")
    }

    @Test(
        "a replica that follows must still have all keys", .turn(2, of: 3), .needs("redis-server"),
        arguments: Tier.sample(1, of: [true, false]))
    func partialLoss(losesKey: Bool) async throws {
        let text = """
            service: key-value
            nodes: 2
            client: redis
            start: |
              first=${ADDRESSES%%,*}
              [ $ID = 0 ] || follow="--replicaof ${first%:*} ${first#*:} --replica-read-only no"
              [ $ID = 0 ] || echo $PORT >replica
              exec redis-server --bind $HOST --port $PORT --dir "$DATA" --repl-diskless-sync-delay 0 $follow
            """
        let client = "redis-cli -p $(cat replica)"
        let command = "\(client) \(losesKey ? "del" : "get") $(\(client) keys \\*k7)"
        let flags = "--rate 50 --mix get --key-count 16 --warm-up 0s --duration 1s --drill-evidence exit-code"
        let run = try await OwnSystem.run(text, "\(flags) --fault '300ms run: \(command)'")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(losesKey ? verdict.reason?.contains("had different data") == true : verdict.isCorrect, "\(verdict)")
    }

    @Test("behind Sentinels, a replica that never connects is missed", .turn(5, of: 5), .needs("redis-server"))
    func unlistedReplica() async throws {
        let text = """
            service: key-value
            nodes: 2
            start-timeout: 10s
            client: redis
            start: |
              first=${PEERS%%,*}
              echo "sentinel monitor main ${first%:*} ${first#*:} 2" > "$DATA/sentinel.conf"
              redis-server --bind $HOST --port $PEER_PORT --dir "$DATA" &
              until redis-cli -h ${first%:*} -p ${first#*:} ping; do sleep 0.1; done
              exec redis-server "$DATA/sentinel.conf" --sentinel --bind $HOST --port $PORT
            """
        let run = try await OwnSystem.run(text, Self.replicaCrash)
        let reason = run.records.first?.verdict.reason
        #expect(reason?.contains("couldn't be read at node 1") == true, "\(run.result.testDescription)")
    }

    /// A search in vain would last for the start-timeout.
    @Test(
        "on hosts, the servers behind Sentinels may have ports that the file doesn't name", .needs("redis-server"),
        .enabled(if: Tier.isAll), .timeLimit(.minutes(5)))
    func unnamedPorts() async throws {
        let text = """
            service: key-value
            nodes: 2
            network: hosts
            port: 26379
            start-timeout: 10m
            client: redis
            start: |
              echo "sentinel monitor main ${HOSTS%%,*} 6379 2" > "$DATA/sentinel.conf"
              [ $ID = 0 ] || follow="--replicaof ${HOSTS%%,*} 6379"
              redis-server --dir "$DATA" --protected-mode no --repl-diskless-sync-delay 0 $follow &
              exec redis-server "$DATA/sentinel.conf" --sentinel
            """
        let run = try await OwnSystem.run(text, Self.replicaCrash)
        #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
    }
}
