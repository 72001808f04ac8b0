import Foundation
import Glibc
import Testing
import Tier

@Suite("A gate whose commands start the servers", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct ServerGateTests {
    /// Notes its process, so that tests can see that it has ended.
    private static let noted = "echo $$ >> started; "
    private static let redis = noted + "exec redis-server --bind $HOST --port $PORT --dir $DATA --save ''"

    /// A server that keeps each key's first value, and knows neither PING nor INFO.
    private static let liar = """
        import os, socketserver
        values = {}
        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                while line := self.rfile.readline():
                    words = [self.rfile.read(int(self.rfile.readline()[1:]) + 2)[:-2] for _ in range(int(line[1:]))]
                    value = values.setdefault(*words[1:]) if words[0] == b"SET" else values.get(words[-1])
                    found = b"$-1" if value is None else b"$%d\\r\\n%s" % (len(value), value)
                    self.wfile.write({b"SET": b"+OK", b"GET": found, b"DEL": b":1"}.get(words[0], b"-ERR") + b"\\r\\n")
        socketserver.ThreadingTCPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
        """

    @Test("a check that has failed stays failed in the report when a later one stops the gate")
    func stopped() async throws {
        let gate = """
            checks:
              - {name: costs, kind: exact, systems: unreplicated, require: messages_per_op == 9}
              - {name: speed, kind: paired, servers: {a: exit 1, b: exit 1}}
            """
        let result = try await Command.script(
            "coordbench gate g.yaml --allow-debug --output out; echo $?; cat out/junit.xml", files: ["g.yaml": gate])
        #expect(result.output.hasPrefix("69\n"), "\(result)")
        #expect(result.output.contains("<failure") && result.output.ranges(of: "<error").count == 1, "\(result)")
    }

    /// Runs a gate of redis against `b`, and waits until every noted process has ended.
    private func gate(
        b: String, more: String = "", trials: String = "{clients: 2, key-count: 4, timeout: 1s}",
        whileRunning: (@Sendable (Process, URL) -> Void)? = nil, inspect: (URL) throws -> Void = { _ in }
    ) async throws -> Command.Result {
        try await TemporaryFolder.with { folder in
            try Self.liar.write(to: folder.appending(path: "liar.py"), atomically: true, encoding: .utf8)
            try """
            checks:
              - name: mine
                kind: paired
                trials: \(trials)
                servers:
                  a: >
                    \(Self.redis)
                  b: >
                    \(b)
                  \(more)
            """.write(to: folder.appending(path: "gate.yaml"), atomically: true, encoding: .utf8)
            let result = try await Command.run(
                ["gate", "gate.yaml", "--output", "gate"], in: folder, environment: ["COORDBENCH_QUICK": "1"]
            ) { whileRunning?($0, folder) }
            for process in Self.started(in: folder) {
                while Self.runs(process) { try await Task.sleep(for: .milliseconds(20)) }
            }
            try inspect(folder)
            return result
        }
    }

    private static func started(in folder: URL) -> [Substring] {
        ((try? String(contentsOf: folder.appending(path: "started"), encoding: .utf8)) ?? "").split(separator: "\n")
    }

    private static func runs(_ process: Substring) -> Bool {
        (try? String(contentsOfFile: "/proc/\(process)/stat", encoding: .utf8)).map { !$0.contains(") Z ") } ?? false
    }

    @Test("each block starts A, B and A again, and a server that loses writes ends the gate with 4")
    func violated() async throws {
        let result = try await gate(
            b: Self.noted + "exec python3 liar.py",
            inspect: { folder in
                let trials = try FileManager.default.contentsOfDirectory(atPath: "\(folder.path)/gate/mine/trials")
                #expect(trials.count == 9 && Self.started(in: folder).count == 9)
                let evidence = try FileManager.default.subpathsOfDirectory(atPath: "\(folder.path)/gate/mine/evidence")
                #expect(evidence.contains { $0.hasSuffix("/index.html") })
            })
        #expect(result.status == 4 && result.output.contains("side B"), "\(result.testDescription)")
    }

    @Test(
        "a server that fails is named with its command and output, and no process is left", .needs("redis-server"),
        arguments: Tier.sample(
            3,
            of: [
                ("echo no such flag; exit 3", "ended with exit code 3 before it answered", "no such flag"),
                ("\(redis) --requirepass x", "wants a password", "requirepass"),
                ("\(redis) --maxmemory 1", "didn't take the load", "maxmemory"),
                ("no-such-server", "ended with exit code 127", "not found"),
                (
                    "\(noted)(setsid sh -c '\(noted)exec sleep 999' &); sleep 1", "must stay in the foreground",
                    "sleep 999"
                ),
                (
                    "\(noted)(until redis-cli -p $PORT dbsize | grep -q '^[1-9]'; do sleep 0.01; done; kill -9 $$) & \(redis)",
                    "ended by signal 9 under load", "redis-server"
                ),
            ]))
    func fails(command: String, reason: String, shown: String) async throws {
        let result = try await gate(
            b: command,
            inspect: { folder in
                let report = try String(contentsOf: folder.appending(path: "gate/junit.xml"), encoding: .utf8)
                #expect(report.contains("the server of side B"), "\(report)")
            })
        result.expect(status: 69, error: "the server of side B ")
        #expect(result.errors.contains(reason) && result.errors.contains(shown), "\(result.testDescription)")
    }

    @Test("a server that never listens is given up, and killed if it ignores the request to end")
    func neverListens() async throws {
        let result = try await gate(b: "trap '' TERM; " + Self.noted + "sleep 999", more: "start-timeout: 3s")
        result.expect(status: 69, error: "didn't listen on $PORT")
    }

    @Test(
        "the servers end when coordbench is interrupted or killed",
        arguments: [(SIGINT, Int32(130)), (SIGKILL, -SIGKILL)])
    func stopped(signal: Int32, status: Int32) async throws {
        let result = try await gate(
            b: "setsid sh -c '\(Self.noted)exec sleep 999' & sleep 999",
            whileRunning: { process, folder in
                let number = process.processIdentifier
                Thread.detachNewThread {
                    while Self.started(in: folder).count < 3, kill(number, 0) == 0 { usleep(10_000) }
                    kill(number, signal)
                }
            })
        #expect(result.status == status, "\(result.testDescription)")
    }

    @Test("wrong keys and settings are refused before anything starts")
    func refused() async throws {
        try await gate(b: "").expect(status: 64, error: "servers needs b:")
        try await gate(b: "x", more: "c: x").expect(status: 64, error: "no key 'c'")
        try await gate(b: "x", trials: "{connect: '127.0.0.1:1'}").expect(status: 64, error: "exclude each other")
        try await gate(b: "x", trials: "{durability: synced}").expect(status: 64, error: "has no effect")
    }
}
