import Foundation
import Testing
import Tier

@Suite("A Redis in the state that people have it in", .needs("redis-server"), .slow, .takingTurns, .serialized)
struct ServerInUseTests {
    private func withRedis(_ commands: String..., body: (RedisServer) async throws -> Void) async throws {
        try await TemporaryFolder.with { folder in
            let server = try await RedisServer(in: folder)
            defer { server.stop() }
            for command in commands { #expect(try await server.ask(command) == "OK", "\(command)") }
            try await body(server)
        }
    }

    @Test("a load that would evict is refused, and eviction is named if it is allowed")
    func eviction() async throws {
        try await withRedis("config set maxmemory 4mb maxmemory-policy allkeys-random") { server in
            let before = try await server.digest()
            let line = "coordbench run --connect 127.0.0.1:\(server.port) --clients 2 --value-size 10k"
            try await Command.script(line).expect(status: 69, error: "--allow-eviction")
            #expect(try await server.digest() == before)
            let allowed = try await Command.script(line + " --allow-eviction")
            #expect(allowed.errors.contains("was full and evicted"), "\(allowed.testDescription)")
        }
    }

    @Test("without INFO, lost keys are reported as possible evictions")
    func hiddenEviction() async throws {
        let full = "config set maxmemory 4mb maxmemory-policy allkeys-random"
        try await withRedis(full, "debug populate 5000", "acl setuser default -info") { server in
            let line = "coordbench run --connect 127.0.0.1:\(server.port) --clients 2 --value-size 10k"
            try await Command.script(line).expect(status: 69, error: "it evicts keys when it is full")
            try await Command.script(line + " --allow-eviction")
                .expect(status: 4, error: "keys fewer than before the load, and may have evicted")
        }
    }

    @Test("a full cache that hides its memory ends the trial of its room at the first eviction")
    func fullHiddenCache() async throws {
        let full = "config set maxmemory 4mb maxmemory-policy allkeys-random"
        try await withRedis("debug populate 6000 app 1000", full, "acl setuser ann on nopass '~*' +@all -@dangerous") {
            server in
            let line = "coordbench run --connect redis://ann:@127.0.0.1:\(server.port)"
            try await Command.script(line).expect(status: 69, error: "began to evict keys")
        }
    }

    @Test("one server under two names isn't two servers")
    func twoNames() async throws {
        try await withRedis { server in
            let names = ["127.0.0.1", "localhost", "redis://localhost"].enumerated().map {
                "\($1):\(server.port)" + ($0 == 2 ? "/1" : "")
            }
            try await Command.script("coordbench run redlock --connect " + names.joined(separator: ","))
                .expect(status: 69, error: "are the same server")
        }
    }

    @Test(
        "the server's own words name the cause",
        arguments: [
            ("config set maxmemory 1", "OOM when it is full"), ("config set min-replicas-to-write 1", "NOREPLICAS"),
            ("acl setuser default -set", "NOPERM"), ("config set maxclients 3", "maxclients"),
        ])
    func causes(command: String, words: String) async throws {
        try await withRedis(command) { server in
            let result = try await Command.script("coordbench run --connect 127.0.0.1:\(server.port)")
            result.expect(status: 69, error: words)
            #expect(!result.errors.contains("xargs"), "no key was written, so none is left")
        }
    }

    @Test("appends that could fill a server before they are stopped are refused with any flag, and slow ones run")
    func appends() async throws {
        try await withRedis("config set maxmemory 20mb") { server in
            let run =
                "coordbench run --connect 127.0.0.1:\(server.port) --mix append --value-size 4KiB --key-count 10 --allow-harm"
            try await Command.script(run).expect(status: 69, error: "appends could fill that")
            try await Command.script("\(run) --rate 5000").expect(status: 69, error: "a --rate of at most")
            let slow = try await Command.script("\(run) --rate 200 --format csv")
            #expect(slow.output.contains(",correct,"), "\(slow.testDescription)")
        }
    }

    @Test("a host name and a user without a password reach the server")
    func login() async throws {
        try await withRedis("acl setuser ann on nopass '~*' +@all", "acl setuser default -set") { server in
            let result = try await Command.script(
                "coordbench run --connect redis://ann:@localhost:\(server.port) --clients 2 --format csv")
            #expect(result.output.contains(",correct,"), "\(result.testDescription)")
        }
    }

    @Test("a Unix socket reaches the server")
    func unixSocket() async throws {
        let result = try await Command.script(
            """
            redis-server --port 0 --unixsocket "$PWD/s" --save '' > /dev/null &
            server=$!
            until redis-cli -s s ping > /dev/null 2>&1; do kill -0 $server || exit; done
            coordbench run --connect "unix://$PWD/s" --clients 2 --format csv
            kill -KILL $server
            """)
        #expect(result.output.contains(",correct,"), "\(result.testDescription)")
    }

    @Test("a server of another protocol is said to be one")
    func otherProtocol() async throws {
        let server = """
            import socket
            listener = socket.create_server(("127.0.0.1", 0))
            print(listener.getsockname()[1], flush=True)
            while True:
                client = listener.accept()[0]
                client.recv(4096)
                client.sendall(b"HTTP/1.1 400 Bad Request\\r\\n\\r\\n")
                client.close()
            """
        let result = try await Command.script(
            """
            python3 server.py > port &
            server=$!
            trap 'kill -KILL $server' EXIT
            until [ -s port ]; do kill -0 $server || exit; done
            coordbench run --connect "127.0.0.1:$(cat port)"
            """, files: ["server.py": server])
        result.expect(status: 69, error: "HTTP")
    }
}
