import Foundation
import Testing
import Tier

@Suite(
    "doctor on Redis and PostgreSQL", .needs("redis-server", "postgresql"), .slow, .takingTurns, .serialized,
    .timeLimit(.minutes(20)))
struct PrimaryHealthServerTests {
    @Test("our own nodes aren't taken for Redis")
    func ownNodes() async throws {
        try await ServedCluster.withNodes(["2pc", "--durability", "memory", "--isolation", "shared"]) { nodes, _ in
            let result = try await Command.run(["doctor", "--connect", nodes.map(\.address).joined(separator: ",")])
            result.expect(status: 64, error: "the servers of 2pc can't be examined")
        }
    }

    @Test(
        "Redis with a replica that lags or is down, without syncs, slow, nearly full, and without the replicas it needs"
    )
    func redis() async throws {
        try await OwnServers.with { own in
            let primary = try await own.redis("--maxmemory 20mb")
            let replica = try await own.redis("--replicaof 127.0.0.1 \(primary)")
            let (first, second) = ("redis-cli -e -p \(primary)", "redis-cli -e -p \(replica)")
            try await own.shell("until \(second) info | grep -q link_status:up; do sleep 0.1; done")
            try await own.shell("\(second) client pause 600000 write; \(first) set small x")
            let both = "127.0.0.1:\(primary),127.0.0.1:\(replica) --read-only"
            try await Health.of(both).expect("lag", "warning", "\(replica) lags").expect(
                "sync", "warning", "doesn't sync"
            )
            .expect("replication", "warning", "asynchronous").expect("failover", "warning", "no replica")
            try await own.shell("\(second) shutdown nosave; \(first) config set min-replicas-to-write 0")
            try await own.shell("\(first) setrange big 10000000 x")
            let used = "$(\(first) info memory | tr -d '\\r' | sed -n 's/^used_memory://p')"
            try await own.shell("\(first) config set maxmemory $((\(used) * 107 / 100))")
            let slow = try await own.slowLink(to: primary)
            try await Health.of("127.0.0.1:\(slow),127.0.0.1:\(replica) --read-only").expect(
                "members", "warning", "\(replica) is down"
            )
            .expect("latency", "warning", "is slow").expect("space", "warning", "nearly full")
        }
    }

    @Test("another primary's replica is no spare, and a server that is full or answers no write fails")
    func unfit() async throws {
        try await OwnServers.with { own in
            let (lone, other) = (try await own.redis(), try await own.redis())
            let replica = try await own.redis("--replicaof 127.0.0.1 \(other)")
            try await own.shell("until redis-cli -p \(replica) info | grep -q link_status:up; do sleep 0.05; done")
            try await Health.of("redis://127.0.0.1:\(lone),127.0.0.1:\(replica) --read-only")
                .expect("members", "failure", "different leaders").expect("failover", "warning", "no replica")
            try await own.shell("redis-cli -p \(other) config set maxmemory-policy volatile-lru maxmemory 100kb")
            try await Health.of("127.0.0.1:\(other) --read-only").expect("space", "failure", "is full")
                .expect("failover", "unknown", "weren't asked")
            for flag in ["--accept=x", "--no-such-flag"] {
                let wrong = try await Command.run([
                    "doctor", "--connect", "127.0.0.1:\(lone)", "--format", "nagios", flag,
                ])
                #expect(wrong.status == 3 && wrong.output.hasPrefix("UNKNOWN - "), "\(wrong)")
            }
            try await own.shell("redis-cli -p \(lone) client pause 15000 write")
            try await Health.of("127.0.0.1:\(lone)").expect("writes", "failure", "no answer")
        }
    }

    @Test("a healthy Redis passes in each format, and a login that sees nothing gets no ok")
    func formats() async throws {
        try await OwnServers.with { own in
            let port = try await own.redis(
                "--appendonly yes --appendfsync always --user ann on '>sesame' '~*' +@all -@dangerous")
            let line = "coordbench doctor --connect 127.0.0.1:\(port) --read-only --accept failover,latency --format"
            async let nagios = Command.run(Command.arguments(of: "\(line) nagios"))
            async let page = Command.run(Command.arguments(of: "\(line) prometheus"))
            let (plugin, samples) = try await (nagios, page)
            #expect(
                plugin.status == 0
                    && plugin.output.wholeMatch(of: /OK - redis [^|\n]+ \| members_up=1;;;0;1 .*\n/) != nil, "\(plugin)"
            )
            #expect(samples.output.contains("coordbench_health_state{cluster=\"127.0.0.1:\(port)\"} 0\n"), "\(samples)")
            try await own.shell("redis-cli -e -p \(port) acl setuser default off")
            try await Health.of("redis://ann:sesame@127.0.0.1:\(port)").expect("answers", "ok", "linearizable")
                .expect("sync", "unknown", "INFO").expect("space", "unknown", "INFO").expect(
                    "failover", "unknown", "this login")
            #expect(try await Health.of("redis://ann:wrong@127.0.0.1:\(port)").level == "unknown")
            #expect(try await Health.of("127.0.0.1:\(try own.port())").level == "failure")
        }
    }

    @Test("Sentinels that lack a quorum fail the check", .enabled(if: Tier.isAll))
    func sentinel() async throws {
        try await OwnServers.with { own in
            let (primary, port) = (try await own.redis(), try own.port())
            try await own.start(
                """
                printf '%s\\n' 'port \(port)' 'bind 127.0.0.1' 'sentinel monitor shop 127.0.0.1 \(primary) 2' >sentinel.conf
                exec redis-server ./sentinel.conf --sentinel
                """, until: "redis-cli -p \(port) ping")
            try await Health.of("127.0.0.1:\(port)").expect("failover", "failure", "no quorum").expect(
                "members", "ok", "\(primary) leads")
        }
    }

    @Test(
        "a Redis Cluster is found from one node, and fails the check when a shard has no primary",
        .enabled(if: Tier.isAll))
    func cluster() async throws {
        try await OwnServers.with { own in
            var ports: [UInt16] = []
            for number in 0..<3 {
                ports.append(
                    try await own.redis(
                        "--cluster-enabled yes --cluster-config-file \(number).conf --cluster-port \(try own.port())"))
            }
            try await own.shell(
                "redis-cli --cluster create \(ports.map { "127.0.0.1:\($0)" }.joined(separator: " ")) --cluster-yes")
            for port in ports {
                try await own.shell("until redis-cli -p \(port) cluster info | grep -q state:ok; do sleep 0.1; done")
            }
            try await Health.of("127.0.0.1:\(ports[0])").expect("members", "ok", "3 of 3").expect(
                "answers", "ok", "linearizable"
            )
            .expect("failover", "warning", "no replica")
            try await own.shell("redis-cli -p \(ports[1]) client pause 600000 write")
            try await Health.of("127.0.0.1:\(ports[0]) --read-only").expect("writes", "failure", "\(ports[1])")
            try await own.shell("redis-cli -p \(ports[2]) shutdown nosave")
            try await Health.of("127.0.0.1:\(ports[0])").expect("members", "failure", "\(ports[2]) is down")
        }
    }

    @Test("a PostgreSQL whose commits hang fails, and keeps no table and no session", .enabled(if: Tier.isAll))
    func hangingCommits() async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            let standby = try await OwnPostgreSQL(own, following: primary)
            try await primary.run("CREATE ROLE plain LOGIN")
            try await primary.run("ALTER SYSTEM SET synchronous_standby_names = '*'; SELECT pg_reload_conf()")
            try await primary.wait(until: "count(*) = 1 FROM pg_stat_replication WHERE sync_state = 'sync'")
            let address = "127.0.0.1:\(primary.port)/postgres"
            try await Health.of("postgresql://plain@\(address) --read-only").expect(
                "replication", "unknown", "this login")
            try await own.shell(
                "\(standby.psql()) -Atc 'SELECT pid FROM pg_stat_wal_receiver' >receiver; kill -STOP $(cat receiver)")
            let health = try await Health.of("postgresql://ann@\(address)")
            try await primary.wait(until: "count(*) = 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
            try await own.shell("kill -CONT $(cat receiver)")
            health.expect("writes", "failure", "no answer")
            try await primary.wait(until: "count(*) = 0 FROM pg_tables WHERE tablename LIKE 'coordbench%'")
        }
    }

    @Test("PostgreSQL with a standby that lags or is down, without syncs, slow, nearly full, and without a quorum")
    func postgres() async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own, settings: ["max_connections=8"])
            let standby = try await OwnPostgreSQL(own, following: primary)
            try await primary.wait(until: "count(*) = 1 FROM pg_stat_replication WHERE state = 'streaming'")
            try await standby.run("SELECT pg_wal_replay_pause()")
            try await standby.wait(until: "pg_get_wal_replay_pause_state() = 'paused'")
            try await primary.run("CREATE TABLE mine ()")
            let slow = try await own.slowLink(to: primary.port)
            for _ in 0..<4 { try await own.start("exec \(primary.psql()) -c 'SELECT pg_sleep(3600)'", until: "true") }
            try await primary.wait(until: "count(*) = 4 FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
            let address = { (first: UInt16) in "postgresql://ann@127.0.0.1:\(first),127.0.0.1:\(standby.port)/postgres"
            }
            try await Health.of("\(address(slow)) --read-only").expect("lag", "warning", "\(standby.port) lags")
                .expect("latency", "warning", "is slow").expect("sync", "warning", "doesn't sync")
                .expect("replication", "warning", "asynchronous").expect("connections", "warning", "nearly full")
            try await own.shell("kill -QUIT $(head -n 1 \(standby.port)/postmaster.pid)")
            try await primary.wait(until: "count(*) = 0 FROM pg_stat_replication")
            try await primary.run("ALTER SYSTEM SET synchronous_standby_names = '*'; SELECT pg_reload_conf()")
            try await primary.wait(until: "current_setting('synchronous_standby_names') = '*'")
            try await Health.of(address(primary.port)).expect("members", "warning", "\(standby.port) is down")
                .expect("replication", "failure", "no quorum").expect("answers", "unknown", "no load")
        }
    }
}
