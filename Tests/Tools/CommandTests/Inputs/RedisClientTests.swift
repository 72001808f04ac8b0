import Foundation
import Testing
import Tier

@Suite("Redis's own clients on served nodes", .needs("redis-server"), .slow, .takingTurns, .serialized)
struct RedisClientTests {
    private static let flags = ["--durability", "memory", "--isolation", "shared"]

    private func python(_ program: String, on system: String) async throws {
        try await ServedCluster.withNodes([system] + Self.flags) { nodes, _ in
            let ports = nodes.map { $0.address.split(separator: ":")[1] }.joined(separator: ", ")
            let result = try await Command.script(
                "'\(Command.python)' test.py", files: ["test.py": "import redis\nports = [\(ports)]\n" + program])
            #expect(result.status == 0, "\(result.testDescription)")
        }
    }

    @Test(
        "redis-py works with its defaults, and what is refused has no effect",
        .needs(Command.python))
    func library() async throws {
        try await python(
            """
            def refused(action):
                try:
                    action()
                except redis.ResponseError:
                    return True
            cluster = redis.RedisCluster("127.0.0.1", ports[-1])
            assert cluster.set("a", "1") and cluster.get("a") == b"1"
            port = cluster.get_primaries()[0].port
            client = redis.Redis("127.0.0.1", port, password="any", client_name="me")
            assert client.pipeline().set("b", "1").incr("b").get("b").execute() == [True, 2, b"2"]
            assert refused(client.pipeline().set("c", "1").lpush("list", "x").execute)
            assert refused(lambda: redis.Redis("127.0.0.1", port, db=5).set("c", "1"))
            assert client.get("c") is None
            """, on: "raft")
        try await python(
            """
            client = redis.Redis("127.0.0.1", ports[0])
            with client.lock("door", timeout=15) as lock:
                assert not client.lock("door").acquire(blocking=False)
                assert lock.extend(15) and client.pttl("door") > 15_000
                assert lock.reacquire() and client.pttl("door") <= 15_000
            with client.lock("door"):
                assert client.pttl("door") == -1
            assert client.get("door") is None
            """, on: "redis-lock")
    }

    @Test("redis-benchmark and redis-cli work on the first port")
    func programs() async throws {
        try await ServedCluster.with(["raft"] + Self.flags) { address in
            let port = address.split(separator: ":")[1]
            let result = try await Command.script(
                "redis-benchmark -p \(port) -t set,get -n 200 -c 2 --csv && redis-cli -p \(port) -a any set k v")
            #expect(result.output.contains("\"GET\",") && result.output.hasSuffix("OK\n"), "\(result.testDescription)")
            #expect(!result.errors.contains("WARNING") && !result.errors.contains("AUTH"), "\(result.testDescription)")
        }
    }
}
