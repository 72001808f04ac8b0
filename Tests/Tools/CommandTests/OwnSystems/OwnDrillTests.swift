import Foundation
import Records
import Testing
import Tier

@Suite("A drill on the servers of a system file", .needs("python3"), .slow, .takingTurns, .serialized)
struct OwnDrillTests {
    /// Returns the server's port. Its process is in the file `pid`.
    private func start(_ command: String, _ variables: String, in servers: OwnServers) async throws -> UInt16 {
        let port = try servers.port()
        try await servers.start(
            "echo $$ >pid; exec env --default-signal DATA=. HOST=127.0.0.1 PORT=\(port) \(variables) \(command)",
            until: "curl -s http://127.0.0.1:\(port)/read/any")
        return port
    }

    /// Returns the run, and how often its command has run.
    ///
    /// - Parameter command: it finds the server's address in `$URL`, and its own number in `$RUN`.
    private func drill(on way: String, _ command: String, check: String?) async throws -> (run: RealRun, commands: Int)
    {
        var outcome: (run: RealRun, commands: Int)?
        try await OwnServers.with { servers in
            let port = try await start(OwnSystem.python("one_log.py"), "WAY=\(way)", in: servers)
            let move = "cd \(servers.folder.path);"
            let setUp = "\(move) echo >>commands; RUN=$(wc -l <commands); URL=http://127.0.0.1:\(port);"
            let run = try await OwnSystem.run(
                OwnSystem.oneLogLocks,
                "--connect 127.0.0.1:\(port) --warm-up 0s --timeout 20s --lease 4s --duration 3s "
                    + "--drill-evidence exit-code --fault '200ms run: \(setUp) \(command)' "
                    + (check.map { "--repeat-drill '\(move) \($0)'" } ?? ""))
            let commands = try await servers.shell("touch commands; wc -l <commands")
            outcome = (run, try #require(Int(commands)))
        }
        return try #require(outcome)
    }

    @Test("a fenced lock has no pass unless the commands may run again")
    func unrepeated() async throws {
        let (run, commands) = try await drill(on: "sound", "curl -sf $URL/reload", check: nil)
        #expect(run.result.status == 5 && commands == 1, "\(run.result.testDescription)")
        #expect(run.result.errors.contains("can't pass unless the drill is repeated"))
    }

    @Test(
        "the repeat shows a counter that is lost or too low, even after the command has returned",
        arguments: Tier.sample(1, of: ["sound", "forgetful", "lagging"]))
    func fencingCounter(way: String) async throws {
        let (run, _) = try await drill(on: way, "[ $RUN = 1 ] || (sleep 1.5; curl -s $URL/reload) &", check: "true")
        #expect(run.result.status == (way == "sound" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test("commands that cause their outage only once leave it without a verdict")
    func idleRepeat() async throws {
        let command = "[ $RUN = 2 ] || { kill -STOP $(cat pid); sleep 1.5; kill -CONT $(cat pid); }"
        let (run, _) = try await drill(on: "sound", command, check: "true")
        #expect(run.records.first?.verdict.reason?.contains("no outage") == true, "\(run.result.testDescription)")
    }

    @Test("a command that fails in the repeat gets a warning at once, and leaves no verdict", .enabled(if: Tier.isAll))
    func failedRepeat() async throws {
        let (run, _) = try await drill(on: "sound", "[ $RUN = 1 ]", check: "true")
        run.result.expect(status: 5, error: "has failed in the repeat")
    }

    @Test("no command runs if the check fails at the start")
    func sickServers() async throws {
        let (run, commands) = try await drill(on: "sound", "true", check: "echo b is down; false")
        run.result.expect(status: 69, error: "b is down")
        #expect(commands == 0)
    }

    @Test("the repeat waits until the check succeeds again", .turn(3, of: 3))
    func recovery() async throws {
        // The command makes the next two checks fail, and fails itself until they have.
        let check = "if [ -f sick ]; then mv sick weak; false; else ! rm weak; fi"
        let (run, commands) = try await drill(on: "sound", "[ ! -f sick ] && [ ! -f weak ] && touch sick", check: check)
        #expect(run.result.status == 0 && commands == 3, "\(run.result.testDescription)")
    }

    @Test(
        "a key or a lock that is stuck afterwards leaves it without a verdict",
        arguments: Tier.sample(1, of: [("lock", "never granted again"), ("transactions", "took no write")]))
    func stuck(service: String, reason: String) async throws {
        try await OwnServers.with { servers in
            let port = try await start("\(OwnSystem.python("store.py")) http", "LIE=stuck", in: servers)
            let run = try await OwnSystem.run(
                OwnSystem(service: service).text,
                "--connect 127.0.0.1:\(port) --allow-harm --key-count 200 --rate 10 --warm-up 0s --duration 2s "
                    + "--timeout 1s \(service == "lock" ? "--lease 1s" : "") "
                    + "--drill-evidence exit-code --fault '700ms run: kill -CONT $(cat \(servers.folder.path)/pid)'")
            #expect(run.records.first?.verdict.reason?.contains(reason) == true, "\(run.result.testDescription)")
        }
    }

    @Test(
        "the load's releases don't hide a lock that a command has left without a lease", .enabled(if: Tier.isAll),
        arguments: ["sound", "crashing"])
    func halfDoneRequest(way: String) async throws {
        let text = """
            service: lock
            promise: exclusive
            client:
              http:
                acquire: {method: PUT, path: /locks/$LOCK, body: $OWNER $LEASE_MS, busy: 409}
                release: {method: PUT, path: /locks/$LOCK, body: $OWNER 0, not-held: 409}
            """
        try await OwnServers.with { servers in
            let port = try await start(OwnSystem.python("shared_log.py"), "WAY=\(way)", in: servers)
            let command = "cd \(servers.folder.path); touch crash; sleep 0.3; rm crash"
            let run = try await OwnSystem.run(
                text,
                "--connect 127.0.0.1:\(port) --warm-up 0s --duration 4s --lease 2s --drill-evidence exit-code "
                    + "--fault '1s run: \(command)'")
            let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
            let isCaught = verdict.reason?.contains("cut a request for a lock short") == true
            #expect(way == "sound" ? verdict.isCorrect : isCaught, "\(run.result.testDescription)")
        }
    }

    @Test("a check that examines nothing is refused", arguments: ["true", "yes", "' '"])
    func emptyCheck(text: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.oneLogLocks, "--connect 127.0.0.1:1 --fault '1s run: true' --repeat-drill \(text) --dry-run")
        run.result.expect(status: 64, error: "a command is needed")
    }

    @Test("a command that needs the leader is refused before any other has struck")
    func unknownLeader() async throws {
        let run = try await OwnSystem.run(
            OwnSystem.oneLogLocks, "--connect 127.0.0.1:1 --fault '1s run: ./stop $COORDBENCH_LEADER' --dry-run")
        run.result.expect(status: 64, error: "let your command find it")
    }

    @Test("a fault can restart the node that a command has stopped", .needs("redis-server"))
    func gracefulRestart() async throws {
        let text = """
            service: key-value
            nodes: 1
            start: exec redis-server --bind $HOST --port $PORT --dir "$DATA" --appendonly yes --appendfsync always
            client: redis
            """
        let stop = "--fault '200ms run: redis-cli -u redis://$COORDBENCH_ADDRESSES shutdown'"
        let run = try await OwnSystem.run(
            text, "--warm-up 0s --rate 200 --duration 4s \(stop) --fault '2500ms restart 0'")
        #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
    }

    @Test("among several nodes, a command gets the leader only from the file", arguments: [1, 3])
    func leaderOfOwnNodes(nodes: Int) async throws {
        let text = "service: key-value\nnodes: \(nodes)\nstart: ./serve\nclient: redis"
        let run = try await OwnSystem.run(text, "--fault '1s run: ./stop $COORDBENCH_LEADER' --dry-run")
        #expect(run.result.testDescription.contains("needs leader: in the file") == (nodes > 1))
    }

    @Test("a run without a drill refuses the flag")
    func idleFlag() async throws {
        let run = try await OwnSystem.run(
            OwnSystem.oneLogLocks, "--connect 127.0.0.1:1 --repeat-drill ./check --dry-run")
        run.result.expect(status: 64, error: "with a 'run:' fault")
    }
}
