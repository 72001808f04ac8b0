import Foundation
import Testing
import Tier

/// `coordbench place`, from a key file to lines.
@Suite("coordbench place", .takingTurns)
struct PlaceTests {
    private func place(_ keys: Data, _ arguments: [String]) async throws -> Command.Result {
        try await TemporaryFolder.with { folder in
            let file = folder.appendingPathComponent("keys")
            try keys.write(to: file)
            return try await Command.run(["place", "--keys", file.path] + arguments, in: folder)
        }
    }

    @Test("jump takes numbers as they are, as in its paper")
    func integers() async throws {
        let result = try await place(
            Data("0\n1\n2\r\n7\n18446744073709551615".utf8),
            ["--algorithm", "jump", "--nodes", "100", "--key-type", "integer"])
        #expect(result.status == 0, "\(result.testDescription)")
        #expect(result.output.hasPrefix("0 0\n1 55\n2 62\n7 97\n18446744073709551615 "), "\(result.output)")
    }

    @Test("ketama prints hash, point and server as memcached's own test program does")
    func ketama() async throws {
        let weights = [600, 300, 200, 350, 1_000, 800, 950, 100]
        let nodes = weights.enumerated().flatMap { ["--node", "10.0.1.\($0.offset + 1):11211=\($0.element)"] }
        let result = try await place(Data("SVa_]_V41)\n*/Z;?V(.\\8\n".utf8), ["--algorithm", "ketama"] + nodes)
        #expect(
            result.output == "443691461 445379617 10.0.1.7:11211\n1422915503 1428303028 10.0.1.1:11211\n",
            "\(result.testDescription)")
    }

    @Test("kafka gives the partitions of kafka-python's default partitioner")
    func kafka() async throws {
        let result = try await place(
            Data("order-1\norder-2\norder-3\norder-4\n".utf8), ["--algorithm", "kafka", "--nodes", "12"])
        #expect(result.output == "order-1 10\norder-2 3\norder-3 3\norder-4 2\n", "\(result.testDescription)")
    }

    @Test("a host name is hashed with its address, as spymemcached 2.12.3 does")
    func hostNames() async throws {
        func points(_ host: String) async throws -> [Substring] {
            let nodes = (11211...11213).flatMap { ["--node", "\(host):\($0)"] }
            return try await place(Data("a\nb\nc\n".utf8), ["--algorithm", "ketama[naming=spymemcached]"] + nodes)
                .output.split(separator: "\n").map { $0.split(separator: " ")[1] }
        }
        let named = try await points("localhost")
        #expect(named.count == 3)
        #expect(try await points("localhost/127.0.0.1") == named)
    }

    @Test("the keys that move are those whose places differ", arguments: ["ring", "modulo", "jump"])
    func moves(algorithm: String) async throws {
        let keys = Data((1...500).map { "key\($0)\n" }.joined().utf8)
        func output(_ nodes: String...) async throws -> String {
            try await place(keys, ["--algorithm", algorithm, "--nodes"] + nodes).output
        }
        let moved = try await zip(output("4").split(separator: "\n"), output("5").split(separator: "\n")).count(
            where: !=)
        #expect(try await output("4", "--to-nodes", "5").hasPrefix("\(moved) of 500 keys move"))
    }

    @Test("slots, hash functions, replicas and removed nodes can be chosen")
    func choices() async throws {
        // Slot 11,058 of 16,384.
        let redis = try await place(Data("somekey\n".utf8), ["--algorithm", "slots", "--nodes", "3"])
        #expect(redis.output == "somekey 2\n")
        let copies = ["--algorithm", "ring", "--node", "a", "--node", "b", "--node", "c", "--replicas", "3"]
        let all = try await place(Data("k\n".utf8), copies)
        #expect(all.output.split(separator: " ").count == 4, "\(all.testDescription)")
        let rest = try await place(Data("k\n".utf8), copies.dropLast(2) + ["--remove", "a", "--remove", "c"])
        #expect(rest.output == "k b\n")
        let hashed = try await place(
            Data("foobar\n".utf8), ["--algorithm", "modulo", "--nodes", "1000", "--hash", "fnv1a"])
        #expect(hashed.output == "foobar \(0x8594_4171_F739_67E8 as UInt64 % 1_000)\n")
    }

    @Test(
        "invalid nodes and options exit with 64 and explain the correct usage",
        arguments: [
            (["--algorithm", "hrw", "--nodes", "3"], "no placement function is called 'hrw'"),
            (["--algorithm", "jump"], "name each node, or give their number with --nodes"),
            (["--algorithm", "jump", "--nodes", "0"], "0 nodes; 1 to 1000000 are possible"),
            (["--algorithm", "jump", "--nodes", "2", "--node", "a"], "not both"),
            (["--algorithm", "ring", "--node", "a", "--node", "a"], "two nodes are called 'a'"),
            (["--algorithm", "ring", "--node", "a=0"], "the weight of 'a' can't be '0'"),
            (["--algorithm", "ring", "--node", "a=-1"], "the weight of 'a' can't be '-1'"),
            (["--algorithm", "ring", "--node", "a=inf"], "the weight of 'a' can't be 'inf'"),
            (["--algorithm", "ring", "--nodes", "2", "--replicas", "3"], "3 replicas need as many nodes"),
            (["--algorithm", "ring", "--nodes", "2", "--remove", "7"], "there is no node '7'"),
            (["--algorithm", "jump", "--nodes", "3", "--remove", "1"], "jump can't remove a node other than the last"),
            (["--algorithm", "maglev[table=65536]", "--nodes", "3"], "the next prime is 65537"),
            (["--algorithm", "maglev[table=2]", "--nodes", "3"], "too small for 3 nodes"),
            (["--algorithm", "jump", "--node", "a", "--node", "b=2"], "jump can't give nodes different weights"),
        ])
    func wrong(arguments: [String], message: String) async throws {
        let result = try await place(Data("k\n".utf8), arguments)
        result.expect(status: 64, error: message)
        #expect(result.output.isEmpty)
    }

    @Test(
        "an invalid key ends with 65 and names the line",
        arguments: [
            (Data([0x61, 10, 0x00, 0x01, 10]), "text", "keys:2: the byte 0 is a control character"),
            (Data([0xFF, 0x61, 10]), "text", "keys:1: the line isn't UTF-8"),
            (Data(repeating: 0x61, count: 400_000), "text", "keys:1: a key may have at most 64 KiB"),
            (Data("1\n-2\n".utf8), "integer", "keys:2: '-2' is not a whole number below 2^64"),
        ])
    func binary(keys: Data, type: String, message: String) async throws {
        let result = try await place(keys, ["--algorithm", "ring", "--nodes", "3", "--key-type", type])
        result.expect(status: 65, error: message)
    }
}
