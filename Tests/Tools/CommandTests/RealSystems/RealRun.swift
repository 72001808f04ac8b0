import Foundation
import Glibc
import Harness
import LoopbackRuntime
import Records
import Testing
import Tier

/// A run of the command on real systems, with its records.
struct RealRun {
    let result: Command.Result
    let records: [TrialRecord]

    /// Debian has no Consul, so its tests are skipped where it isn't installed.
    static let hasConsul = Tier.isInstalled("consul")

    /// - Parameter line: the arguments of `coordbench run`.
    init(_ line: String, in folder: URL? = nil, environment: [String: String] = [:]) async throws {
        (result, records) = try await TemporaryFolder.with { output in
            let arguments = Command.arguments(of: "coordbench run \(line) --allow-debug --allow-invalid")
            let result = try await Command.run(
                arguments + ["--output", output.path], in: folder ?? output, environment: environment)
            #expect(!FileManager.default.fileExists(atPath: "\(output.path)/data"), "the servers' files are left")
            #expect(try await RedisServer.shell("grep -rl sesame \(output.path)") == "")
            #expect(!(result.output + result.errors).contains("sesame"))
            return (result, (try? ResultsFolder.load(from: output.path).records) ?? [])
        }
    }

    /// Runs once, and requires every record to show something.
    ///
    /// - Parameter seconds: the window of a run whose events have fixed times, with room for a slow failover. Without it,
    ///   the run has a number of operations, so a busy machine gives the same evidence.
    @discardableResult
    static func showing(
        _ line: String, seconds: Int? = nil, requests: Int = 300, in folder: URL? = nil,
        environment: [String: String] = [:], _ shows: (TrialRecord) -> Bool = { $0.verdict.isCorrect }
    ) async throws -> RealRun {
        let length = seconds.map { "--duration \($0)s" } ?? "--requests \(requests) --duration 120s"
        let run = try await RealRun("\(line) \(length)", in: folder, environment: environment)
        try #require(!run.records.isEmpty && run.records.allSatisfy(shows), "\(run.result.testDescription)")
        return run
    }
}

/// Servers that a test starts as a user would, in a temporary folder.
final class OwnServers {
    let folder: URL
    private var processes: [Process] = []

    private init(in folder: URL) { self.folder = folder }

    static func with(_ body: (OwnServers) async throws -> Void) async throws {
        try await TemporaryFolder.with { folder in
            let servers = OwnServers(in: folder)
            defer {
                // Each leads a process group.
                for process in servers.processes { kill(-process.processIdentifier, SIGKILL) }
                for process in servers.processes { process.waitUntilExit() }
            }
            try await body(servers)
        }
    }

    func port() throws -> UInt16 { try Socket.freeAddress().port }

    /// Starts a command, and waits until another succeeds.
    func start(_ command: String, until ready: String) async throws {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/bin/sh")
        (process.arguments, process.currentDirectoryURL) = (["-c", "exec >>log 2>&1 </dev/null\n\(command)"], folder)
        try process.run()
        processes.append(process)
        while try await Command.run([], in: folder, shell: ready).status != 0 {
            try #require(process.isRunning, "\(ProcessGroup.lastLines(of: "\(folder.path)/log"))")
            try await Task.sleep(for: .milliseconds(300))
        }
    }

    @discardableResult
    func shell(_ command: String) async throws -> String {
        let result = try await Command.run([], in: folder, shell: command)
        try #require(result.status == 0, "\(result.testDescription)")
        return result.output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    /// Makes `NAME.pem` and `NAME.key`, a certificate for 127.0.0.1 that is its own authority.
    func makeCertificate(_ name: String) async throws {
        try await shell(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout \(name).key "
                + "-out \(name).pem -subj /CN=\(name) -addext subjectAltName=IP:127.0.0.1 -days 2")
    }

    /// Starts a cluster of one member, and returns its client port.
    func etcd(_ name: String, scheme: String = "http", flags: String = "", client: String = "") async throws -> UInt16 {
        let (port, peer) = (try port(), "http://127.0.0.1:\(try port())")
        let url = "\(scheme)://127.0.0.1:\(port)"
        try await start(
            "exec etcd --name \(name) --data-dir \(name) --listen-client-urls \(url) --advertise-client-urls \(url) "
                + "--listen-peer-urls \(peer) --initial-advertise-peer-urls \(peer) --initial-cluster \(name)=\(peer) "
                + "--unsafe-no-fsync \(flags)", until: "etcdctl --endpoints \(url) \(client) put mine kept")
        return port
    }

    /// Starts a server whose user `ann` has the password `sesame`, and returns its port.
    func postgres(_ name: String, flags: String = "") async throws -> UInt16 {
        let port = try port()
        let user = geteuid() == 0 ? "setpriv --reuid=65534 --regid=65534 --clear-groups" : ""
        try await start(
            """
            PATH=$PATH:$(ls -d /usr/lib/postgresql/*/bin | tail -n 1); chmod 777 .; echo sesame >password
            \(user) initdb -D \(name) -U ann --pwfile password -A md5 --no-sync || exit
            exec \(user) postgres -D \(name) -F -h 127.0.0.1 -p \(port) -k '' -c dynamic_shared_memory_type=mmap \(flags)
            """, until: "\(Self.psql(port)) 'CREATE TABLE mine ()'")
        return port
    }

    static func psql(_ port: UInt16) -> String { "PGPASSWORD=sesame psql -h 127.0.0.1 -p \(port) -U ann postgres -Atc" }

    /// Starts a standalone server, and returns its port.
    func zooKeeper(_ name: String, settings: String = "") async throws -> UInt16 {
        let port = try port()
        try await start(
            """
            printf '%s\\n' dataDir=./\(name) clientPort=\(port) clientPortAddress=127.0.0.1 admin.enableServer=false \
            forceSync=no \(settings) >\(name).cfg
            exec java -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp /usr/share/java/zookeeper.jar \
            org.apache.zookeeper.server.quorum.QuorumPeerMain ./\(name).cfg
            """, until: "\(Self.nodeCount(port)) | grep -q count")
        return port
    }

    static func nodeCount(_ port: UInt16) -> String {
        "echo srvr | curl -s -m 5 telnet://127.0.0.1:\(port) | grep 'Node count'"
    }

    /// Starts an agent that wants the token `sesame`, and returns its port.
    func consul(_ name: String) async throws -> UInt16 {
        let ports = try (0..<3).map { _ in try port() }
        try await start(
            "exec consul agent -dev -node \(name) -bind 127.0.0.1 -log-level warn -hcl 'disable_update_check = true "
                + "ports { http = \(ports[0]), server = \(ports[1]), serf_lan = \(ports[2]), serf_wan = -1, dns = -1, "
                + "grpc = -1 } acl { enabled = true, default_policy = \"deny\", tokens { master = \"sesame\" } }'",
            until: "consul kv put -http-addr 127.0.0.1:\(ports[0]) -token sesame mine kept && "
                + "consul catalog nodes -http-addr 127.0.0.1:\(ports[0]) -token sesame | grep -q \(name)")
        return ports[0]
    }

    /// Starts a proxy that passes for one server, and hands its connections to two independent ones in turn.
    ///
    /// - Parameter honest: the first connections, which all go to the first server, so that the checks before a load pass.
    func splitBrain(_ first: UInt16, _ second: UInt16, honest: Int) async throws -> UInt16 {
        let port = try port()
        let script = Command.package.appendingPathComponent("Tests/Tools/CommandTests/RealSystems/split_brain.py")
        try await start(
            "exec python3 '\(script.path)' \(port) \(first) \(second) \(honest) >ready-\(port)",
            until: "test -s ready-\(port)")
        return port
    }
}
