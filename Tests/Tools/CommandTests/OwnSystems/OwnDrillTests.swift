import Foundation
import Records
import Testing
import Tier

@Suite("A drill on the servers of a system file", .needs("python3"), .slow, .takingTurns, .serialized)
struct OwnDrillTests {
    private static let locks = """
        service: lock
        promise: fenced
        client:
          http:
            acquire: {method: PUT, path: /locks/$LOCK, body: $OWNER $LEASE_MS, busy: 409}
            release: {method: PUT, path: /locks/$LOCK, body: $OWNER 0, not-held: 409}
        """

    /// Returns the server's port. Its process is in the file `pid`.
    private func start(_ command: String, _ variables: String, in servers: OwnServers) async throws -> UInt16 {
        let port = try servers.port()
        try await servers.start(
            "echo $$ >pid; exec env --default-signal DATA=. HOST=127.0.0.1 PORT=\(port) \(variables) \(command)",
            until: "curl -s http://127.0.0.1:\(port)/read/any")
        return port
    }

    @Test(
        "a fenced lock passes only if the commands may run again with no lock held",
        arguments: [("sound", false, Int32(5)), ("sound", true, 0), ("forgetful", true, 4)])
    func fencingCounter(way: String, mayRepeat: Bool, status: Int32) async throws {
        try await OwnServers.with { servers in
            let port = try await start(OwnSystem.python("one_log.py"), "WAY=\(way)", in: servers)
            let command = "echo >>\(servers.folder.path)/commands; curl -sf http://127.0.0.1:\(port)/reload"
            let run = try await OwnSystem.run(
                Self.locks,
                "--connect 127.0.0.1:\(port) --warm-up 0s --timeout 20s --lease 4s --duration 3s "
                    + "--fault '200ms run: \(command)' \(mayRepeat ? "--repeat-drill" : "")")
            #expect(run.result.status == status, "\(run.result.testDescription)")
            #expect(run.result.errors.contains("can't pass this drill") != mayRepeat)
            guard way == "sound" else { return }
            #expect(try await servers.shell("wc -l <commands") == (mayRepeat ? "2" : "1"))
        }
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
                    + "--fault '700ms run: kill -CONT $(cat \(servers.folder.path)/pid)'")
            #expect(run.records.first?.verdict.reason?.contains(reason) == true, "\(run.result.testDescription)")
        }
    }

    @Test("a run without a drill refuses the flag")
    func idleFlag() async throws {
        let run = try await OwnSystem.run(Self.locks, "--connect 127.0.0.1:1 --repeat-drill --dry-run")
        run.result.expect(status: 64, error: "with a 'run:' fault")
    }
}
