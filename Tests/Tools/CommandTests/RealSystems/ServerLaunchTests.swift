import Foundation
import Testing
import Tier

@Suite(
    "The arguments and files with which managed servers are started", .needs("etcd"), .slow, .takingTurns,
    .timeLimit(.minutes(10)))
struct ServerLaunchTests {
    /// Runs a system on a script that ends at once, and returns the arguments and the files that the script got.
    ///
    /// - Parameter help: the script's answer to `--help`.
    private func launch(_ system: String, _ options: String, help: String = "") async throws -> String {
        try await TemporaryFolder.with { folder in
            let (program, seen) = (folder.appendingPathComponent("program"), folder.appendingPathComponent("seen"))
            let script = """
                #!/bin/sh
                [ "$1" != --help ] || exec echo '\(help)' >&2
                { echo "$@"; cat ./*.hcl; } >'\(seen.path)'
                exit 1
                """
            try script.write(to: program, atomically: true, encoding: .utf8)
            try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: program.path)
            try await RealRun("\(system)[program=\(program.path),\(options)] --nodes 1").result.expect(
                status: 69, error: "isn't running")
            return try String(contentsOf: seen, encoding: .utf8)
        }
    }

    @Test(
        "etcd's heartbeat is a tenth of its election timeout unless it is set",
        arguments: [("election-ms=900", 90), ("election-ms=900,heartbeat-ms=150", 150)])
    func heartbeat(options: String, milliseconds: Int) async throws {
        #expect(
            try await launch("etcd", options).contains("--election-timeout=900 --heartbeat-interval=\(milliseconds) "))
    }

    @Test("a heartbeat that etcd would refuse is refused before the run")
    func slowHeartbeat() async throws {
        try await RealRun("etcd[election-ms=900,heartbeat-ms=181] --dry-run").result.expect(
            status: 64, error: "at most a fifth of election-ms")
    }

    @Test("etcd with TLS serves HTTP on a port of its own if its version can", arguments: [true, false])
    func httpPort(isKnown: Bool) async throws {
        let words = try await launch("etcd", "mutual-tls=on", help: isKnown ? "  --listen-client-http-urls" : "")
        #expect(words.contains("--client-cert-auth"))
        #expect(words.contains("--listen-client-http-urls=https://127.0.0.1:") == isKnown)
    }

    @Test("Consul keeps dead members, and its agents take no orders over HTTP")
    func consul() async throws {
        let configuration = try await launch("consul", "raft-multiplier=1")
        #expect(configuration.contains("autopilot { cleanup_dead_servers = false }"))
        #expect(configuration.contains(#"block_endpoints = ["/v1/agent/check""#))
    }
}
