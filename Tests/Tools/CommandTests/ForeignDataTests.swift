import Foundation
import Glibc
import Testing
import Tier

/// A private Redis server on a free port, holding data that no load may touch.
final class RedisServer: Sendable {
    let port: UInt16
    let process: Process
    let foreignKeys: Int

    init(in folder: URL) async throws {
        var started: (UInt16, Process)?
        // Another process may take the port between looking for one and listening.
        for _ in 0..<5 where started == nil {
            let port = try Self.freePort()
            let process = Process()
            process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
            process.arguments = [
                "redis-server", "--port", "\(port)", "--bind", "127.0.0.1", "--save", "", "--dir", folder.path,
                "--enable-debug-command", "local",
            ]
            process.standardInput = FileHandle.nullDevice
            process.standardOutput = FileHandle.nullDevice
            try process.run()
            while process.isRunning, started == nil {
                if try await Self.shell("redis-cli -p \(port) ping") == "PONG" { started = (port, process) }
            }
        }
        (port, process) = try #require(started)
        let names = ["k0", "k1", "k999", "c0", "l0", "none", "coordbench:none", "coordbench:k1", "lock:0"]
        for name in names { _ = try await Self.shell("redis-cli -p \(port) set \(name) mine") }
        foreignKeys = names.count
    }

    func stop() {
        // SIGTERM may be blocked, because a child inherits the signal mask of the Dispatch thread that started it.
        kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
    }

    /// A digest of all keys and values.
    func digest() async throws -> String { try await ask("debug digest") }

    func ask(_ command: String) async throws -> String { try await Self.shell("redis-cli -p \(port) \(command)") }

    /// Runs a shell command and returns its output.
    static func shell(_ command: String) async throws -> String {
        try await Command.run([], shell: command).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    private static func freePort() throws -> UInt16 {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(descriptor) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isBound = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, length) == 0 && getsockname(descriptor, $0, &length) == 0
            }
        }
        try #require(isBound)
        return UInt16(bigEndian: address.sin_port)
    }
}

@Suite(
    "Loading a Redis that holds others' data", .needs("redis-server"), .slow, .takingTurns, .serialized,
    .timeLimit(.minutes(20)))
struct ForeignDataTests {
    private func withRedis(_ body: (RedisServer, URL) async throws -> Void) async throws {
        try await TemporaryFolder.with { folder in
            let redis = try await RedisServer(in: folder)
            defer { redis.stop() }
            try await body(redis, folder)
        }
    }

    @Test("a run on a shared Redis touches only keys with a prefix of its own, and leaves the server as it was")
    func untouched() async throws {
        try await withRedis { redis, folder in
            let before = try await redis.digest()
            // Redis itself refuses every command on another key.
            #expect(try await redis.ask("acl setuser default resetkeys '~bench:*'") == "OK")
            let result = try await Command.run(
                [
                    "run", "--connect", "127.0.0.1:\(redis.port)", "--key-prefix", "bench:", "--mix",
                    "get=50,put=20,delete=10,append=10,increment=10", "--clients", "4", "--format", "csv",
                ], in: folder, environment: ["COORDBENCH_QUICK": "1"])
            #expect(result.output.contains(",correct,"), "\(result.testDescription)")
            #expect(!result.errors.contains("could not all be removed"), "\(result.errors)")
            #expect(try await redis.digest() == before)
            #expect(try await redis.ask("info errorstats").isEmpty == false)
            #expect(try await redis.ask("info errorstats").contains("NOPERM") == false)
        }
    }

    @Test(
        "locks run on real Redis servers and leave no key behind",
        arguments: Tier.sample(1, of: [("redis-lock", 1), ("redlock", 3)]))
    func locks(system: String, count: Int) async throws {
        try await TemporaryFolder.with { folder in
            var servers: [RedisServer] = []
            defer { for server in servers { server.stop() } }
            for _ in 0..<count { servers.append(try await RedisServer(in: folder)) }
            let addresses = servers.map { "127.0.0.1:\($0.port)" }.joined(separator: ",")
            let load = "--clients 4 --key-count 2 --hold 1ms --duration 1s --warm-up 20ms --format csv --allow-debug"
            let result = try await Command.run(
                ["run", system, "--connect", addresses] + load.split(separator: " ").map(String.init), in: folder)
            #expect(result.output.contains(",correct,"), "\(result.testDescription)")
            for server in servers { #expect(try await server.ask("dbsize") == "\(server.foreignKeys)") }
        }
    }

    @Test("a run reports a missing or wrong password, names the row after the server, and never stores the password")
    func password() async throws {
        try await withRedis { redis, folder in
            let quick = ["COORDBENCH_QUICK": "1"]
            let load = ["--clients", "4", "--mix", "get=50,put=50"]
            let address = "127.0.0.1:\(redis.port)"
            #expect(try await redis.ask("config set requirepass se:cret") == "OK")
            let none = try await Command.run(["run", "--connect", address], in: folder, environment: quick)
            none.expect(status: 69, error: "\(address) wants a password")
            let wrong = try await Command.run(
                ["run", "--connect", address], in: folder, environment: quick.merging(["REDISCLI_AUTH": "x"]) { $1 })
            wrong.expect(status: 69, error: "refuses the login: WRONGPASS")

            let right = try await Command.run(
                ["run", "--connect", "redis://:se%3Acret@\(address)/2", "--format", "csv"] + load, in: folder,
                environment: quick)
            #expect(right.output.contains(",redis,") && right.output.contains(",correct,"), "\(right.testDescription)")
            #expect(!right.errors.contains("could not all be removed"), "\(right.errors)")
            let written = try await RedisServer.shell("grep -rl 'se:cret\\|se%3Acret' \(folder.path)/results")
            #expect(written.isEmpty)
            #expect(
                try await RedisServer.shell("grep -c 'redis://\(address)/2' \(folder.path)/results/latest/run.json")
                    == "1")

            let both = try await Command.run(
                ["compare", "unreplicated", "--connect", address] + load, in: folder,
                environment: quick.merging(["REDISCLI_AUTH": "se:cret"]) { $1 })
            // Two blocks are too few for a verdict.
            #expect(both.status == 5, "\(both.testDescription)")
            #expect(both.output.contains("unreplicated and redis 7"), "\(both.testDescription)")
            #expect(both.output.contains("unreplicated, 1 node, memory"), "as durable as the server")
        }
    }

    /// Returns a hook that runs `action` in the background once the load has written some keys.
    private static func onceWritten(
        _ redis: RedisServer, _ action: @escaping @Sendable (Process) -> Void
    ) -> @Sendable (Process) -> Void {
        { process in
            Task {
                while process.isRunning {
                    let size = try await redis.ask("dbsize").split(separator: " ").last.flatMap { Int($0) } ?? 0
                    guard size > redis.foreignKeys + 100 else { continue }
                    return action(process)
                }
            }
        }
    }

    @Test("a run on a shared Redis leaves the server as it was when it is interrupted")
    func interrupted() async throws {
        try await withRedis { redis, folder in
            let before = try await redis.digest()
            let result = try await Command.run(
                ["run", "--connect", "127.0.0.1:\(redis.port)", "--duration", "10m", "--allow-debug"], in: folder,
                whileRunning: Self.onceWritten(redis) { process in process.interrupt() })
            #expect(result.status == 130, "\(result.testDescription)")
            #expect(try await redis.digest() == before, "\(result.testDescription)")
        }
    }

    @Test("a run on a shared Redis prints a command that removes any keys it left behind")
    func leftOver() async throws {
        try await withRedis { redis, folder in
            let before = try await redis.digest()
            let result = try await Command.run(
                [
                    "run", "--connect", "127.0.0.1:\(redis.port)", "--duration", "10m", "--timeout", "300ms",
                    "--allow-debug",
                ], in: folder,
                whileRunning: Self.onceWritten(redis) { process in
                    kill(redis.process.processIdentifier, SIGSTOP)
                    process.interrupt()
                })
            #expect(result.status == 130, "\(result.testDescription)")
            kill(redis.process.processIdentifier, SIGCONT)
            let line = try #require(
                result.errors.split(separator: "\n").first { $0.contains("this removes them: ") },
                "\(result.testDescription)")
            #expect(line.contains("coordbench clean redis --connect 127.0.0.1:\(redis.port) --remove"))
            let command = try #require(line.components(separatedBy: "this removes them: ").last)
            #expect(try await redis.digest() != before)
            _ = try await RedisServer.shell(command)
            #expect(try await redis.digest() == before, "\(command)")
        }
    }
}
