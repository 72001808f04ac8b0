import Foundation
import Testing
import Tier

@Suite(
    "An application beside a load on its servers", .needs("redis-server", "etcd", "zookeeper", "postgresql"), .slow,
    .takingTurns,
    .serialized, .timeLimit(.minutes(20)))
struct BystanderServerTests {
    /// A server, and the application of `bystander.py` on it.
    private struct Scene {
        let own: OwnServers
        let product: String
        let port: UInt16
        var address: String

        /// Runs a shell script beside the application, which must be unharmed. `run` in it is a load on the server.
        ///
        /// - Parameter compares: `all`, or `data` if sessions may be left to expire.
        @discardableResult
        func beside(_ script: String, status: Int32 = 0, compares: String = "all") async throws -> Command.Result {
            let application = Command.package.path + "/Tests/Tools/CommandTests/RealSystems/bystander.py"
            let start = """
                coordbench() { "$0" "$@"; }
                load='run --connect \(address) --allow-debug --allow-invalid --warm-up 0s --timeout 20s'
                run() { coordbench $load "$@"; }
                """
            let result = try await Command.run(
                [
                    application, product, "\(port)", compares, "sh", "-fc", start + "\n" + script,
                    Command.executable.path,
                ],
                in: own.folder, shell: "exec python3 -B \"$@\"")
            #expect(
                result.status == status && result.output.hasSuffix("unharmed\n"), "\(script): \(result.testDescription)"
            )
            return result
        }

        /// Runs each system for a moment. A short run may be too short for a verdict.
        ///
        /// - Parameter isExamined: whether `doctor` follows, with its own load.
        func load(_ systems: String..., isExamined: Bool = false) async throws {
            let runs = systems.map { "run '\($0)' --clients 4 --duration 1200ms --no-judge; [ $? -le 5 ] || exit" }
            let doctor = "coordbench doctor --connect \(address) | grep -q 'operations were' || exit"
            let result = try await beside((runs + (isExamined ? [doctor] : [])).joined(separator: "\n"))
            #expect(result.errors.components(separatedBy: "report: ").count == systems.count + 1, "\(result.errors)")
        }

        func expectRefusal(_ flags: String, _ words: String) async throws {
            try await beside("run --duration 2s \(flags)", status: 69).expect(status: 69, error: words)
        }

        /// Starts two loads and kills one. `clean` must remove its data alone, and Ctrl-C that of the other.
        func clean(_ flags: String = "") async throws {
            let result = try await beside(
                """
                slow='--duration 10m --clients 2 --think 50ms --key-count 20 \(flags)'
                "$0" $load $slow --output first & first=$!
                "$0" $load $slow --output second & second=$!
                clean() { coordbench clean --connect \(address) \(flags) --remove; }
                until [ "$(clean | grep -c 'still going')" = 2 ]; do kill -0 $first && kill -0 $second || exit; done
                kill -KILL $first; wait $first
                clean; kill -INT $second; wait $second
                """, status: 130, compares: "data")
            for state in ["removed", "kept: its run is still going"] {
                #expect(result.output.split(separator: "\n").count { $0.hasSuffix(state) } == 1, "\(result.output)")
            }
        }
    }

    private func redis(_ own: OwnServers, _ flags: String = "") async throws -> Scene {
        let port = try await own.redis("--enable-debug-command local \(flags)")
        return Scene(own: own, product: "redis", port: port, address: "127.0.0.1:\(port)")
    }

    /// The client for any server of the protocol, and the one that follows Sentinel or a cluster.
    private static let redisClients = ["", "'redis[mode=single]'"]

    @Test("Redis keeps its keys, settings and connections under each service", .enabled(if: Tier.isAll))
    func redisServices() async throws {
        try await OwnServers.with { own in
            var scene = try await redis(own, "--maxmemory 20mb --maxclients 100")
            try await scene.load("redis", "redis[mode=single]", "redis-lock", "redis-server-lock", isExamined: true)
            for client in Self.redisClients {
                try await scene.expectRefusal("\(client) --mix put --key-count 10000 --value-size 4k", "noeviction")
                try await scene.expectRefusal("\(client) --clients 90", "maxclients")
            }
            try await scene.expectRefusal("redis-server-lock --key-count 1000000 --allow-harm", "noeviction")
            try await scene.clean()
            for _ in 0..<2 { scene.address += ",\(try await redis(own).address)" }
            try await scene.load("redlock", "redis-server-redlock")
        }
    }

    @Test(
        "a user who can't see Redis's memory may run only a small load, and only if there is room",
        .enabled(if: Tier.isAll))
    func hiddenRoom() async throws {
        try await OwnServers.with { own in
            var scene = try await redis(own, "--maxmemory 20mb --user ann on nopass '~*' +@all -@dangerous")
            scene.address = "redis://ann:@\(scene.address)"
            try await scene.load("resp", "redis[mode=single]")
            let client = "redis-cli -p \(scene.port)"
            let used = "$(\(client) info memory | tr -d '\\r' | sed -n 's/^used_memory://p')"
            try await own.shell("\(client) config set maxmemory $((\(used) + 1500000))")
            for client in Self.redisClients {
                try await scene.expectRefusal("\(client) --value-size 10k", "a load may take only")
                try await scene.expectRefusal("\(client) --value-size 2k", "answered OOM")
            }
            try await own.shell("\(client) config set maxmemory-policy allkeys-lru")
            try await scene.expectRefusal("--value-size 10k", "a load may take only")
        }
    }

    @Test("a compare-and-set works on Redis, and of ten million keys only the written ones are deleted")
    func redisWithManyKeys() async throws {
        try await OwnServers.with { own in
            let scene = try await redis(own)
            let calls =
                "redis-cli -p \(scene.port) info commandstats | sed -n 's/^cmdstat_del:calls=\\([0-9]*\\).*/\\1/p'"
            for flags in [
                "--mix get=50,cas=50 --key-count 20", "--mix put --key-count 10M --value-size 16 --threads 2",
            ] {
                let result = try await scene.beside("run \(flags) --clients 4 --requests 500 --duration 10m")
                #expect(result.output.contains("Correct"), "\(result.output)")
            }
            try await scene.beside("[ $(\(calls)) -lt 100000 ]")
        }
    }

    @Test("a load stops when others fill Redis, and is refused if it would flood their notifications")
    func redisChanges() async throws {
        try await OwnServers.with { own in
            let scene = try await redis(own, "--maxmemory 20mb --notify-keyspace-events EA")
            let client = "redis-cli -p \(scene.port)"
            let fill = """
                run --duration 10m --think 5ms & load=$!
                until [ "$(\(client) dbsize)" -gt 100 ]; do kill -0 $load || exit; done
                for key in 1 2 3 4; do \(client) setrange big$key 4000000 x; done
                wait $load; status=$?; \(client) del big1 big2 big3 big4; exit $status
                """
            try await scene.beside(fill, status: 69).expect(status: 69, error: "the load was stopped")
            try await own.start(
                "exec \(client) psubscribe '__keyevent@*'", until: "[ \"$(\(client) pubsub numpat)\" = 1 ]")
            for client in Self.redisClients { try await scene.expectRefusal(client, "keyspace notifications") }
            try await own.shell("\(client) config set notify-keyspace-events Egx")
            try await scene.load("redis")
            try await scene.expectRefusal("redis-server-lock", "for each del or expire")
        }
    }

    @Test("etcd keeps its keys, leases and quota under each service")
    func etcd() async throws {
        try await OwnServers.with { own in
            let port = try await own.etcd("alone", flags: "--quota-backend-bytes 200000000")
            let scene = Scene(own: own, product: "etcd", port: port, address: "etcd://127.0.0.1:\(port)")
            try await scene.load("etcd", "etcd-lock", "etcd-watch", isExamined: true)
            try await scene.clean("--key-prefix bench:")
        }
    }

    @Test(
        "ZooKeeper keeps its nodes, sessions and connections under each service, also after Ctrl-C with many nodes",
        .enabled(if: Tier.isAll))
    func zooKeeper() async throws {
        try await OwnServers.with { own in
            let port = try await own.zooKeeper("alone", settings: "4lw.commands.whitelist=srvr,mntr")
            let scene = Scene(own: own, product: "zookeeper", port: port, address: "zookeeper://127.0.0.1:\(port)")
            try await scene.load("zookeeper", "zookeeper-lock", "zookeeper-watch", isExamined: true)
            try await scene.expectRefusal("zookeeper-lock --clients 60", "maxClientCnxns")
            try await scene.expectRefusal("--key-count 1000000 --value-size 1k", "keeps all data in memory")
            try await scene.beside(
                """
                "$0" $load --mix put --key-count 200000 --value-size 32 --clients 4 --in-flight 64 --duration 10m & load=$!
                until [ "$(\(OwnServers.nodeCount(port)) | tr -dc 0-9)" -gt 30000 ]; do kill -0 $load || exit; sleep 0.2; done
                kill -INT $load; wait $load
                """, status: 130, compares: "data")
            try await scene.clean()
        }
    }

    @Test(
        "Consul keeps its keys, sessions and connections under each service", .enabled(if: Tier.isAll),
        .enabled(if: RealRun.hasConsul, "consul isn't installed"))
    func consul() async throws {
        try await OwnServers.with { own in
            let port = try await own.consul("alone")
            let scene = Scene(own: own, product: "consul", port: port, address: "consul://sesame@127.0.0.1:\(port)")
            try await scene.load("consul", "consul-lock", isExamined: true)
            try await scene.expectRefusal("--clients 50 --in-flight 4", "http_max_conns_per_client")
            try await Command.run(["clean", "--connect", "consul://127.0.0.1:\(port)"])
                .expect(status: 69, error: "CONSUL_HTTP_TOKEN")
            try await scene.clean()
        }
    }

    @Test("clean lists PostgreSQL's tables and prepared transactions, and removes only a load's, only when told to")
    func postgres() async throws {
        try await OwnServers.with { own in
            let port = try await own.postgres("data", flags: "-c max_prepared_transactions=4")
            let (psql, left) = (OwnServers.psql(port), "coordbench:Ab3dEf7h:")
            let statements = """
                BEGIN; CREATE TABLE "\(left)accounts0" (id int, balance bigint);
                CREATE TABLE "coordbench:Zq3xT9bA:rows" (owner text); COMMIT;
                BEGIN; INSERT INTO "\(left)accounts0" VALUES (1, 1); PREPARE TRANSACTION '\(left)7:0';
                BEGIN; PREPARE TRANSACTION 'coordbench:payments:7:0';
                """
            try statements.write(to: own.folder.appendingPathComponent("left.sql"), atomically: true, encoding: .utf8)
            try await own.shell("\(psql) \"$(cat left.sql)\"")
            let names =
                "\(psql) \"SELECT tablename FROM pg_tables WHERE schemaname = 'public' "
                + "UNION SELECT gid FROM pg_prepared_xacts ORDER BY 1\""
            let before = try await own.shell(names)
            let clean = ["clean", "--connect", "postgresql://ann:sesame@127.0.0.1:\(port)/postgres"]
            let listing = try await Command.run(clean)
            #expect(listing.output.contains("1 prepared transaction, 1 table"), "\(listing.testDescription)")
            #expect(try await own.shell(names) == before)
            #expect(listing.status == 0)
            // One of the hosts is down.
            let both = clean[2].replacing("@", with: "@127.0.0.1:\(try own.port()),")
            try await Command.run(["clean", "--connect", both, "--remove"])
                .expect(status: 69, error: "not all servers were searched")
            let kept = before.split(separator: "\n").filter { !$0.hasPrefix(left) }
            #expect(try await own.shell(names) == kept.joined(separator: "\n"))
        }
    }

    @Test(
        "a heartbeat that one server keeps is reported",
        arguments: [("redis-lock", 1), ("redis-server-lock", 1), ("redis-server-redlock", 3)])
    func keptHeartbeat(system: String, servers: Int) async throws {
        try await OwnServers.with { own in
            var ports: [UInt16] = []
            for _ in 0..<servers { ports.append(try await own.redis()) }
            let client = "redis-cli -p \(ports[servers - 1])"
            let addresses = ports.flatMap { ["--connect", "127.0.0.1:\($0)"] }
            // The names of locks end in a digit.
            let result = try await Command.run(
                ["run", system, "--allow-debug", "--duration", "10m"] + addresses, in: own.folder,
                shell: """
                    "$0" "$@" --rate 100 --warm-up 0s & load=$!
                    until [ "$(\(client) get "$(\(client) keys '*:alive')")" -ge 2 ]; do kill -0 $load || exit; sleep 0.1; done
                    \(client) acl setuser default -del '(+del ~*[0-9])'; kill -INT $load; wait $load
                    """)
            result.expect(status: 130, error: "heartbeat key may be left")
            #expect(try await own.shell("\(client) keys '*:alive'").contains(":alive"))
        }
    }

    @Test("a suspended run whose data clean has removed has no verdict", arguments: Tier.sample(1, of: redisClients))
    func suspended(client: String) async throws {
        try await OwnServers.with { own in
            let scene = try await redis(own)
            let keys = "redis-cli -p \(scene.port) keys"
            let beating = "until \(keys) '*:alive' | grep -q .; do kill -0 $load || exit; sleep 0.1; done"
            let result = try await scene.beside(
                """
                "$0" $load \(client) --duration 10m --rate 1000 --key-count 20 & load=$!
                until [ "$(redis-cli -p \(scene.port) get "$(\(keys) '*:alive')")" -ge 2 ]; do kill -0 $load || exit; sleep 0.1; done
                kill -STOP $load; coordbench clean --connect \(scene.address) --remove; kill -CONT $load
                \(beating); kill -INT $load; wait $load
                """, status: 130, compares: "data")
            result.expect(status: 130, error: "heartbeat was missing")
        }
    }

    @Test("clean knows the keys of a watch load that no user writes")
    func spareWatchKeys() async throws {
        try await OwnServers.with { own in
            let address = "127.0.0.1:\(try await own.etcd("alone"))"
            try await own.shell("etcdctl --endpoints \(address) put coordbench:Ab3dEf7h:w-1 x")
            let result = try await Command.run(["clean", "--connect", "etcd://\(address)", "--remove"])
            #expect(result.status == 0, "\(result.testDescription)")
            #expect(try await own.shell("etcdctl --endpoints \(address) get --prefix coordbench") == "")
        }
    }
}
