import ByteCoding
import Foundation
import Glibc
import RESP
import Testing
import Tier

@Suite("A served cluster whose folder lost data", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct LostDataTests {
    /// Serves a cluster from a folder and lets clients write to it.
    private func write(_ arguments: [String]) async throws {
        try await ServedCluster.withNodes(arguments) { nodes, _ in
            let leader = try #require(nodes.first { $0.isLeader })
            for count in 1...20 {
                let answer = try await ServedFolderTests.askLeader(leader.address, ["INCR", "n"])
                #expect(answer == .integer(Int64(count)))
            }
        }
    }

    private func log(_ folder: URL, node: Int) throws -> String {
        let path = folder.appendingPathComponent("node-\(node)")
        let names = try FileManager.default.contentsOfDirectory(atPath: path.path).filter { $0.hasPrefix("wal-") }
        return path.appendingPathComponent(try #require(names.max())).path
    }

    @Test(
        "a cluster that lost data doesn't start, and the advice fits a system without copies",
        arguments: ["processes", "shared"])
    func unreplicated(isolation: String) async throws {
        try await TemporaryFolder.with { folder in
            let arguments = ["unreplicated", "--data", folder.path, "--isolation", isolation]
            try await write(arguments)
            let path = try log(folder, node: 0)
            try #require(truncate(path, 300) == 0)
            let result = try await Command.run(["serve"] + arguments)
            result.expect(status: 65, error: "\(path) has lost what was written to it")
            #expect(result.errors.contains("unreplicated keeps no other copy"), "\(result.testDescription)")
            let asked = try await Command.run(["serve"] + arguments + ["--replace", "0"])
            asked.expect(status: 64, error: "can't replace a node")
        }
    }

    @Test(
        "a cluster starts with the damaged node as a replacement, which the other nodes bring up to date",
        arguments: Tier.sample(1, of: [("cut", "processes"), ("removed", "processes"), ("removed", "shared")]))
    func raft(damage: String, isolation: String) async throws {
        try await TemporaryFolder.with { folder in
            let arguments = ["raft", "--data", folder.path, "--isolation", isolation]
            try await write(arguments)
            let node = folder.appendingPathComponent("node-1")
            if damage == "cut" {
                try #require(truncate(try log(folder, node: 1), 300) == 0)
            } else {
                try FileManager.default.removeItem(at: node)
            }
            let result = try await Command.run(["serve"] + arguments)
            #expect(result.status == 65, "\(result.testDescription)")
            #expect(
                result.errors.contains("node-1") && result.errors.contains("--replace"), "\(result.testDescription)")
            let tooMany = try await Command.run(["serve"] + arguments + ["--replace", "1", "--replace", "2"])
            tooMany.expect(status: 64, error: "at most 1 can be replaced")

            try await ServedCluster.withNodes(arguments + ["--replace", "1"]) { nodes, _ in
                let leader = try #require(nodes.first { $0.isLeader })
                #expect(try await ServedFolderTests.askLeader(leader.address, ["INCR", "n"]) == .integer(21))
            }
            let kept = node.appendingPathComponent("replaced-1").path
            #expect(FileManager.default.fileExists(atPath: kept) == (damage == "cut"), "old files are put aside")
            try await ServedCluster.withNodes(arguments) { nodes, _ in
                let leader = try #require(nodes.first { $0.isLeader })
                #expect(try await ServedFolderTests.askLeader(leader.address, ["INCR", "n"]) == .integer(22))
            }
        }
    }

    @Test("A folder of another system or number of nodes is refused; without --nodes its own number is used")
    func otherCluster() async throws {
        try await TemporaryFolder.with { folder in
            try await write(["raft", "--nodes", "1", "--data", folder.path])
            for arguments in [["zab"], ["raft", "--nodes", "3"]] {
                let result = try await Command.run(["serve"] + arguments + ["--data", folder.path])
                result.expect(status: 65, error: "it holds raft on 1 node;")
            }
            try await ServedCluster.withNodes(["raft", "--data", folder.path]) { nodes, _ in
                let answer = try await ServedFolderTests.ask(nodes[0].address, ["INCR", "n"])
                #expect(nodes.count == 1 && answer == .integer(21))
            }
        }
    }

    @Test(
        "A store's data is refused under another placement, and is still there under its own", .enabled(if: Tier.isAll))
    func otherPlacement() async throws {
        try await TemporaryFolder.with { folder in
            let data = ["--data", folder.path]
            try await ServedCluster.withNodes(["sharded-store"] + data) { nodes, _ in
                _ = try await ServedFolderTests.ask(nodes[1].address, ["SET", "k", "v"])
            }
            let result = try await Command.run(["serve", "sharded-store[placement=modulo]"] + data)
            #expect(
                result.status != 0 && result.errors.contains("placed with placement=ring"), "\(result.testDescription)")
            try await ServedCluster.withNodes(["sharded-store"] + data) { nodes, _ in
                let answer = try await ServedFolderTests.ask(nodes[1].address, ["GET", "k"])
                #expect(answer == .bulk(Bytes("v")))
            }
        }
    }

    @Test("A store that lacks a member's folder starts with that member as a replacement, which gets its keys back")
    func storeMember() async throws {
        try await TemporaryFolder.with { folder in
            let arguments = ["sharded-store", "--nodes", "5", "--data", folder.path]
            try await ServedCluster.withNodes(arguments) { nodes, _ in
                let answer = try await ServedFolderTests.askLeader(nodes[1].address, ["SET", "k", "v"])
                #expect(answer == .ok)
            }
            try FileManager.default.removeItem(at: folder.appendingPathComponent("node-2"))
            try await Command.run(["serve"] + arguments).expect(status: 65, error: "--replace")
            try await ServedCluster.withNodes(arguments + ["--replace", "2"]) { nodes, _ in
                let answer = try await ServedFolderTests.askLeader(nodes[2].address, ["GET", "k"])
                #expect(answer == .bulk("v"))
            }
        }
    }

    @Test("A full disk makes the server exit with 74", arguments: ["processes", "shared"])
    func fullDisk(isolation: String) async throws {
        try await TemporaryFolder.with { folder in
            // No file may grow beyond a megabyte: a log's first segment doesn't fit.
            let result = try await Command.run(
                ["serve", "unreplicated", "--data", folder.path, "--isolation", isolation],
                shell: #"ulimit -f 2000; exec "$0" "$@""#)
            result.expect(status: 74, error: "can't write")
        }
    }
}
