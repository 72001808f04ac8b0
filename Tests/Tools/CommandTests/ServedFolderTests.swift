import Foundation
import Glibc
import LoopbackRuntime
import RESP
import Testing
import Tier

@Suite("The folder of a served cluster", .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct ServedFolderTests {
    /// Asks a served node, on a thread of its own.
    static func ask(_ address: String, _ words: [String]) async throws -> RESPValue {
        try await onThread {
            try ControlConnection(to: try SocketAddress(parsing: address)).ask(
                words, timeoutNanoseconds: 30_000_000_000)
        }
    }

    /// Retries a command that a node refuses because it doesn't lead. On a busy machine the leader may change.
    static func askLeader(_ address: String, _ words: [String]) async throws -> RESPValue {
        var address = address
        for _ in 0..<600 {
            let answer = try await ask(address, words)
            guard case .error(let line) = answer else { return answer }
            if line.text.hasPrefix("MOVED") { address = String(line.text.split(separator: " ")[2]) }
            try await Task.sleep(for: .milliseconds(50))
        }
        return try await ask(address, words)
    }

    @Test(
        "a served folder is refused to a second server, which names the owning process, while the first keeps running")
    func twice() async throws {
        try await TemporaryFolder.with { folder in
            let arguments = ["unreplicated", "--data", folder.path]
            try await ServedCluster.withNodes(arguments) { nodes, process in
                #expect(try await Self.ask(nodes[0].address, ["SET", "k", "1"]) == .ok)
                let second = try await Command.run(["serve"] + arguments)
                second.expect(status: 69, error: "\(folder.path) is in use by process \(process.processIdentifier)")
                #expect(second.errors.contains("name another data folder"))
                #expect(try await Self.ask(nodes[0].address, ["INCR", "k"]) == .integer(2))
            }
            try await ServedCluster.with(arguments) { address in
                let answer = try await Self.ask(address, ["GET", "k"])
                #expect(answer == .bulk("2"))
            }
        }
    }

    @Test("a served folder is refused to a node that is started by hand, while the cluster runs")
    func nodeByHand() async throws {
        try await TemporaryFolder.with { folder in
            try await ServedCluster.withNodes(["unreplicated", "--data", folder.path]) { nodes, _ in
                let second = try await Command.run(
                    [
                        "node", "--system", "unreplicated", "--id", "0", "--nodes", "1", "--data",
                        "\(folder.path)/node-0",
                    ])
                second.expect(status: 69, error: "node 0 of unreplicated with clients at \(nodes[0].address)")
            }
        }
    }

    @Test(
        "a served folder can be served again at once after the server was killed, with all that was acknowledged", .slow
    )
    func afterKill() async throws {
        try await TemporaryFolder.with { folder in
            let arguments = ["raft", "--data", folder.path]
            for round in 1...3 {
                try await ServedCluster.withNodes(arguments) { nodes, process in
                    let leader = try #require(nodes.first { $0.isLeader })
                    #expect(try await Self.ask(leader.address, ["INCR", "n"]) == .integer(Int64(round)))
                    kill(process.processIdentifier, SIGKILL)
                }
            }
        }
    }

    @Test("a served folder is removed by the next server if it was a temporary one and its server was killed")
    func abandoned() async throws {
        try await TemporaryFolder.with { parent in
            let environment = ["TMPDIR": parent.path]
            func names() throws -> [String] { try FileManager.default.contentsOfDirectory(atPath: parent.path) }
            try await ServedCluster.withNodes(["unreplicated"], environment: environment) { _, process in
                kill(process.processIdentifier, SIGKILL)
            }
            let left = try names()
            #expect(left.count == 1, "the killed server left its folder")
            try await ServedCluster.withNodes(["unreplicated"], environment: environment) { _, _ in
                let now = try names()
                #expect(now.count == 1 && now != left, "\(now)")
            }
            #expect(try names().isEmpty)
        }
    }
}
