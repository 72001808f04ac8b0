import Foundation
import Harness
import LoopbackRuntime
import RESP
import Testing
import Tier

@Suite("Nodes with a secret", .slow, .takingTurns, .serialized, .timeLimit(.minutes(10)))
struct SecretTests {
    private static let secret = "open-sesame-0123456789"

    @Test(
        "clients are served only with the secret, which no argument shows", .needs("redis-server"),
        arguments: ["processes", "shared"])
    func clients(isolation: String) async throws {
        try await TemporaryFolder.with { folder in
            let file = folder.appendingPathComponent("secret")
            try "\u{FEFF}\(Self.secret)\r\n".write(to: file, atomically: true, encoding: .utf8)
            let arguments = ["raft", "--durability", "memory", "--isolation", isolation, "--secret-file", file.path]
            try await ServedCluster.withNodes(arguments) { nodes, serve in
                let address = try SocketAddress(parsing: try #require(nodes.first { $0.isLeader }).address)
                func answers(_ lines: String...) async throws -> [String] {
                    try await onThread {
                        let connection = try ControlConnection(to: address, timeoutNanoseconds: 60_000_000_000)
                        return lines.map { line in
                            switch try? connection.ask(
                                line.split(separator: " ").map(String.init), timeoutNanoseconds: 60_000_000_000)
                            {
                            case .error(let text)?: String(text.text.prefix { $0 != " " })
                            case nil: "closed"
                            default: "served"
                            }
                        }
                    }
                }
                #expect(
                    try await answers("INFO", "MULTI", "SET a b", "HELLO 3") == Array(repeating: "NOAUTH", count: 4))
                #expect(try await answers("AUTH \(Self.secret.dropLast())", "INFO") == ["WRONGPASS", "closed"])
                #expect(try await answers("SET a \(String(repeating: "x", count: 8 << 20))") == ["closed"])
                for login in ["AUTH", "AUTH default", "HELLO 2 AUTH default"] {
                    #expect(try await answers("\(login) \(Self.secret)", "INFO") == ["served", "served"])
                }
                for child in ChildProcesses.of(serve.processIdentifier) {
                    for part in ["cmdline", "environ"] {
                        #expect(try await RedisServer.shell("grep -c sesame /proc/\(child)/\(part)").hasPrefix("0"))
                    }
                }
            }
        }
    }

    @Test("a peer with another secret, or none, gets no link")
    func peers() async throws {
        let links = try await onThread {
            let secrets = [Self.secret, Self.secret, Self.secret.uppercased(), nil].map {
                $0.flatMap { ClusterSecret($0) }
            }
            var launch = NodeLaunch(
                executable: Command.executable.path, system: "raft", nodes: 4, durability: .memory, dataFolder: "/none",
                cluster: 1, seed: 1)
            let nodes = try secrets.enumerated().map { node, secret in
                launch.secret = secret
                return try launch.processes.start(node, former: nil, earlierStarts: 0)
            }
            defer { for node in nodes { try? node.kill() } }
            var addresses = nodes.map(\.address)
            for node in nodes.reversed() { node.tell(addresses) }
            for (place, secret) in secrets.enumerated() { addresses[place].client.login = secret?.login }
            let count = { (place: Int) in try? ControlConnection(to: addresses[place].client).info()["peers_up"] }
            while count(0) ?? "0" == "0" || count(1) ?? "0" == "0" { Pause.milliseconds(10) }
            Pause.milliseconds(200)
            return addresses.indices.map(count)
        }
        #expect(links == ["1", "1", "0", "0"])
    }

    @Test(
        "a file without one word of the right length is refused",
        arguments: ["", "short", "two words of enough length", "äääääääääääääääääää"])
    func badFile(text: String) async throws {
        try await TemporaryFolder.with { folder in
            try text.write(to: folder.appendingPathComponent("secret"), atomically: true, encoding: .utf8)
            try await Command.run(["serve", "raft", "--secret-file", "secret"], in: folder).expect(
                status: 64, error: "a secret is one word")
        }
    }
}
