import Records
import Testing
import Tier

@Suite("Replicas that get no load in a drill", .slow, .takingTurns, .serialized, .timeLimit(.minutes(30)))
struct RunningReplicaTests {
    private static let flags = "--rate 300 --key-count 4 --warm-up 0s --duration 2s --drill-evidence exit-code"

    /// Runs a drill of one command, and expects a pass unless that harms the replica at a port.
    private func drill(
        _ subject: String, command: String, harming port: UInt16?, sign: String = ""
    ) async throws {
        let run = try await RealRun("\(subject) \(Self.flags) --fault '1s run: \(command)'")
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        guard let port else { return #expect(verdict.isCorrect, "\(run.result.testDescription)") }
        #expect(verdict.reason?.contains(":\(port) \(sign)") == true, "\(run.result.testDescription)")
    }

    private func awaitLink(of replica: UInt16, in own: OwnServers) async throws {
        try await own.shell("until redis-cli -p \(replica) info | grep -q link_status:up; do sleep 0.05; done")
    }

    /// The ports of three primaries, and then those of their replicas.
    private func startCluster(in own: OwnServers) async throws -> [UInt16] {
        var ports: [UInt16] = []
        for number in 0..<6 {
            let cluster =
                "--cluster-enabled yes --cluster-config-file \(number).conf --cluster-port \(try own.port())"
            ports.append(try await own.redis(cluster + " --repl-diskless-sync-delay 0 --replica-read-only no"))
        }
        let addresses = ports.map { "127.0.0.1:\($0)" }
        try await own.shell(
            "redis-cli --cluster create \(addresses.joined(separator: " ")) --cluster-replicas 1 --cluster-yes")
        for port in ports {
            try await own.shell("until redis-cli -p \(port) cluster info | grep -q state:ok; do sleep 0.1; done")
        }
        for replica in ports[3...] { try await awaitLink(of: replica, in: own) }
        return ports
    }

    @Test(
        "a replica of Redis must keep what the load doesn't overwrite, and follow under locks", .needs("redis-server"),
        arguments: Tier.sample(
            1,
            of: [
                ("redis", "flushall"), ("redis", ""), ("redis-server-lock", "replicaof 127.0.0.1 1"),
                ("redis-server-lock", ""),
            ]))
    func redis(system: String, command: String) async throws {
        try await OwnServers.with { own in
            let primary = try await own.redis("--repl-diskless-sync-delay 0")
            let replica = try await own.redis("--replicaof 127.0.0.1 \(primary) --replica-read-only no")
            try await awaitLink(of: replica, in: own)
            try await drill(
                "\(system) --connect 127.0.0.1:\(primary),127.0.0.1:\(replica)",
                command: "redis-cli -p \(replica) \(command.isEmpty ? "ping" : command)",
                harming: command.isEmpty ? nil : replica,
                sign: command == "flushall" ? "had different data" : "had no link")
        }
    }

    @Test(
        "it must still answer reads", .needs("redis-server"), .enabled(if: Tier.isAll),
        arguments: [
            ("config set requirepass new", "client kill type normal", "password"),
            ("config set replica-serve-stale-data no", "replicaof 127.0.0.1 1", "MASTERDOWN"),
        ])
    func refusal(setting: String, command: String, cause: String) async throws {
        try await OwnServers.with { own in
            let primary = try await own.redis("--repl-diskless-sync-delay 0")
            let replica = try await own.redis("--replicaof 127.0.0.1 \(primary)")
            try await awaitLink(of: replica, in: own)
            let drill = "(echo \(setting); echo \(command)) | redis-cli -p \(replica)"
            let run = try await RealRun(
                "redis --connect 127.0.0.1:\(primary),127.0.0.1:\(replica) \(Self.flags) --fault '1s run: \(drill)'")
            let reason = try #require(run.records.first?.verdict.reason, "\(run.result.testDescription)")
            #expect(reason.contains(":\(replica) showed no data") && reason.contains(cause), "\(reason)")
        }
    }

    @Test(
        "a replica in a Redis Cluster is compared, even if it isn't listed", .needs("redis-server"),
        .enabled(if: Tier.isAll),
        arguments: [("flushall", "had different data"), ("cluster reset hard", "has no slots"), ("ping", "")]
            .map { ("redis", $0, $1) } + [("redis-server-lock", "config set masterauth wrong", "had no link")])
    func cluster(system: String, command: String, cause: String) async throws {
        try await OwnServers.with { own in
            let ports = try await startCluster(in: own)
            let commands = [command] + (system == "redis" ? [] : ["client kill type master"])
            let drill = ports[3...].flatMap { port in commands.map { "redis-cli -p \(port) \($0)" } }.joined(
                separator: "; ")
            let run = try await RealRun(
                "\(system) --connect redis://127.0.0.1:\(ports[0]) \(Self.flags) --fault '1s run: \(drill)'")
            let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
            let isCaught = verdict.reason?.contains(cause) == true
            #expect(cause.isEmpty ? verdict.isCorrect : isCaught, "\(run.result.testDescription)")
        }
    }

    @Test(
        "the load follows a Redis Cluster's failover, even if the one given node is gone", .needs("redis-server"),
        .enabled(if: Tier.isAll))
    func lostAddress() async throws {
        try await OwnServers.with { own in
            let ports = try await startCluster(in: own)
            let replicas = ports[3...].map(String.init).joined(separator: " ")
            let script = """
                redis-cli -p \(ports[0]) shutdown nosave
                for port in \(replicas); do
                    redis-cli -p $port info | grep -q master_port:\(ports[0]) && redis-cli -p $port cluster failover takeover
                done; true
                """
            try script.write(to: own.folder.appendingPathComponent("drill"), atomically: true, encoding: .utf8)
            try await drill(
                "redis --mix get --connect redis://127.0.0.1:\(ports[0])", command: "sh \(own.folder.path)/drill",
                harming: nil)
        }
    }

    @Test(
        "a warning says that the load doesn't follow a plain replica", .needs("redis-server"), .enabled(if: Tier.isAll))
    func plainFailover() async throws {
        try await OwnServers.with { own in
            let primary = try await own.redis()
            let replica = try await own.redis("--replicaof 127.0.0.1 \(primary)")
            try await awaitLink(of: replica, in: own)
            let run = try await RealRun(
                "redis-server-lock --connect redis://127.0.0.1:\(primary),127.0.0.1:\(replica) \(Self.flags) "
                    + "--lease 1s --timeout 1s --fault '1s run: redis-cli -p \(primary) failover'")
            let text = run.result.testDescription
            #expect(text.contains(":\(replica) is the primary now") && run.result.status != 0, "\(text)")
        }
    }

    @Test(
        "a standby of PostgreSQL must replay the load", .needs("postgresql"), .enabled(if: Tier.isAll),
        arguments: [true, false], ["postgresql", "postgresql-lock", "postgresql --mix get"])
    func standby(isStopped: Bool, system: String) async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            let standby = try await OwnPostgreSQL(own, following: primary)
            try await drill(
                "\(system) --connect postgresql://ann@127.0.0.1:\(primary.port),127.0.0.1:\(standby.port)/postgres",
                command: isStopped ? "\(standby.psql()) -c \"SELECT pg_wal_replay_pause()\"" : "true",
                harming: isStopped ? standby.port : nil,
                sign: "had paused its replay")
        }
    }

    @Test("a drill must not leave two primaries", .needs("postgresql"), .enabled(if: Tier.isAll))
    func secondPrimary() async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            let standby = try await OwnPostgreSQL(own, following: primary)
            try await drill(
                "postgresql-lock --connect postgresql://ann@127.0.0.1:\(primary.port),127.0.0.1:\(standby.port)/postgres",
                command: "\(standby.psql()) -c \"SELECT pg_promote()\"", harming: standby.port,
                sign: "were both primaries")
        }
    }

    @Test(
        "a standby with a forked log doesn't follow, even if the user can't see its receiver", .needs("postgresql"),
        .enabled(if: Tier.isAll), arguments: ["ann", "plain"], [true, false])
    func forkedLog(user: String, isForked: Bool) async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            try await primary.run("CREATE ROLE plain LOGIN")
            let heir = try await OwnPostgreSQL(own, settings: ["wal_keep_size=64MB"], following: primary)
            let standby = try await OwnPostgreSQL(own, following: primary)
            let promotion = "\(heir.psql()) -c 'SELECT pg_promote()'"
            let script = """
                \(isForked ? promotion : "")
                \(primary.psql()) -c 'CREATE TABLE late ()'
                until \(standby.psql()) -c 'TABLE late'; do sleep 0.05; done
                \(primary.stopCommand)
                \(isForked ? "" : promotion)
                \(standby.psql()) -c "ALTER SYSTEM SET primary_conninfo = 'host=127.0.0.1 port=\(heir.port) user=ann'"
                \(standby.psql()) -c 'SELECT pg_reload_conf()'
                """
            try primary.write(script, to: "drill")
            let hosts = [primary, heir, standby].map { "127.0.0.1:\($0.port)" }.joined(separator: ",")
            try await drill(
                "postgresql-lock --connect postgresql://\(user)@\(hosts)/postgres",
                command: "sh \(own.folder.path)/drill", harming: isForked ? standby.port : nil)
        }
    }

    @Test(
        "a replica that no longer tells its role isn't taken to follow", .needs("redis-server"),
        .enabled(if: Tier.isAll))
    func hiddenRole() async throws {
        try await OwnServers.with { own in
            let primary = try await own.redis()
            let replica = try await own.redis("--replicaof 127.0.0.1 \(primary)")
            try await awaitLink(of: replica, in: own)
            try await drill(
                "redis-server-lock --connect 127.0.0.1:\(primary),127.0.0.1:\(replica)",
                command: "redis-cli -p \(replica) acl setuser default -info", harming: replica, sign: "didn't say")
        }
    }

    @Test("nor is a standby", .needs("postgresql"), .enabled(if: Tier.isAll))
    func hiddenStandby() async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            try await primary.run("CREATE ROLE plain LOGIN")
            let standby = try await OwnPostgreSQL(own, following: primary)
            try await drill(
                "postgresql-lock --connect postgresql://plain@127.0.0.1:\(primary.port),127.0.0.1:\(standby.port)/postgres",
                command: "\(primary.psql()) -c \"REVOKE ALL ON pg_stat_wal_receiver FROM PUBLIC\"",
                harming: primary.port, sign: "didn't say")
        }
    }

    @Test(
        "a replica that never could be checked gets no pass, unless it shows the load's writes", .needs("redis-server"),
        .enabled(if: Tier.isAll),
        arguments: [
            ("redis-server-lock", "-info", ""), ("redis", "-get", "showed no data"), ("redis", "-info", ""),
        ])
    func neverChecked(system: String, rule: String, sign: String) async throws {
        try await OwnServers.with { own in
            let primary = try await own.redis("--repl-diskless-sync-delay 0")
            let replica = try await own.redis("--replicaof 127.0.0.1 \(primary)")
            try await awaitLink(of: replica, in: own)
            try await own.shell("redis-cli -p \(replica) acl setuser default \(rule)")
            try await drill(
                "\(system) --connect 127.0.0.1:\(primary),127.0.0.1:\(replica)", command: "true",
                harming: sign.isEmpty ? nil : replica, sign: sign)
        }
    }

    @Test(
        "a login without INFO hides no replica that has stopped following", .needs("redis-server"),
        .enabled(if: Tier.isAll), arguments: [("", false), ("", true), ("redis", true)])
    func restrictedLogin(system: String, isHarmed: Bool) async throws {
        try await OwnServers.with { own in
            let primary = try await own.redis("--repl-diskless-sync-delay 0")
            let replica = try await own.redis("--replicaof 127.0.0.1 \(primary)")
            try await awaitLink(of: replica, in: own)
            for port in [primary, replica] { try await own.shell("redis-cli -p \(port) acl setuser default -info") }
            let command = isHarmed ? "redis-cli -p \(replica) replicaof 127.0.0.1 \(try own.port())" : "true"
            try await drill(
                "\(system) --connect 127.0.0.1:\(primary),127.0.0.1:\(replica)", command: command,
                harming: isHarmed ? replica : nil, sign: "didn't show a new write")
        }
    }

    private func stopFollowing(_ replica: UInt16) -> String {
        "redis-cli -p \(replica) config set masterauth wrong; redis-cli -p \(replica) client kill type master"
    }

    @Test("nor in a Redis Cluster", .needs("redis-server"), .enabled(if: Tier.isAll), arguments: [true, false])
    func restrictedCluster(isHarmed: Bool) async throws {
        try await OwnServers.with { own in
            let ports = try await startCluster(in: own)
            for port in ports { try await own.shell("redis-cli -p \(port) acl setuser default -info") }
            try await drill(
                "--connect 127.0.0.1:\(ports[0])", command: isHarmed ? stopFollowing(ports[4]) : "true",
                harming: isHarmed ? ports[4] : nil, sign: "didn't show a new write")
        }
    }

    @Test("nor behind a Sentinel", .needs("redis-server"), .enabled(if: Tier.isAll), arguments: [true, false])
    func restrictedBehindSentinel(isHarmed: Bool) async throws {
        try await OwnServers.with { own in
            let primary = try await own.redis("--repl-diskless-sync-delay 0")
            let replica = try await own.redis("--replicaof 127.0.0.1 \(primary)")
            let sentinel = try own.port()
            try await awaitLink(of: replica, in: own)
            try await own.start(
                """
                printf '%s\\n' 'port \(sentinel)' 'bind 127.0.0.1' 'sentinel monitor shop 127.0.0.1 \(primary) 1' >s.conf
                exec redis-server ./s.conf --sentinel
                """, until: "redis-cli -p \(sentinel) sentinel replicas shop | grep -qx ok")
            for port in [primary, replica, sentinel] {
                let rights = port == sentinel ? "" : "-info"
                try await own.shell("redis-cli -p \(port) acl setuser app on '>pw' '~*' +@all \(rights)")
            }
            try await drill(
                "--connect redis://app:pw@127.0.0.1:\(sentinel)", command: isHarmed ? stopFollowing(replica) : "true",
                harming: isHarmed ? replica : nil, sign: "didn't show a new write")
        }
    }

    @Test("a standby that the command delays isn't excused", .needs("postgresql"), .enabled(if: Tier.isAll))
    func newDelay() async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            let standby = try await OwnPostgreSQL(own, following: primary)
            let delay = "-c \"ALTER SYSTEM SET recovery_min_apply_delay=3600000\" -c \"SELECT pg_reload_conf()\""
            let hosts = "127.0.0.1:\(primary.port),127.0.0.1:\(standby.port)"
            try await drill(
                "postgresql --connect postgresql://ann@\(hosts)/postgres", command: "\(standby.psql()) \(delay)",
                harming: standby.port, sign: "had become a delayed replica")
        }
    }

    @Test(
        "a standby that is delayed, or was paused from the start, must follow too", .needs("postgresql"),
        .enabled(if: Tier.isAll), arguments: [true, false])
    func uncomparedStandby(isDelayed: Bool) async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            let settings = isDelayed ? ["recovery_min_apply_delay=1h"] : []
            let standby = try await OwnPostgreSQL(own, settings: settings, following: primary)
            let pause = "\(standby.psql()) -c \"SELECT pg_wal_replay_pause()\""
            if !isDelayed { try await own.shell(pause) }
            let hosts = "127.0.0.1:\(primary.port),127.0.0.1:\(standby.port)"
            try await drill(
                "\(isDelayed ? "postgresql" : "postgresql-lock") --connect postgresql://ann@\(hosts)/postgres",
                command: isDelayed ? pause : "true", harming: standby.port, sign: "had paused its replay")
        }
    }

    @Test("a pooler and the primary behind it are one server", .needs("pgbouncer"), .enabled(if: Tier.isAll))
    func repointedPooler() async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            let standby = try await OwnPostgreSQL(own, following: primary)
            let pooler = try await OwnPostgreSQL(
                pooling: primary, mode: "session", settings: ["admin_users=ann", "server_login_retry=1"])
            let script = """
                sed -i s/port=\(primary.port)/port=\(standby.port)/ \(own.folder.path)/\(pooler.port).ini
                \(primary.stopCommand)
                \(standby.psql()) -c 'SELECT pg_promote()'
                \(pooler.psql(database: "pgbouncer")) -c RELOAD
                """
            try primary.write(script, to: "drill")
            try await drill(
                "postgresql-lock --connect postgresql://ann@127.0.0.1:\(pooler.port),127.0.0.1:\(standby.port)/postgres",
                command: "sh \(own.folder.path)/drill", harming: nil)
        }
    }

    @Test("a standby that is down behind a pooler isn't compared", .needs("pgbouncer"), .enabled(if: Tier.isAll))
    func pooler() async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            let standby = try await OwnPostgreSQL(own, following: primary)
            let pooler = try await OwnPostgreSQL(pooling: standby, mode: "session", settings: [])
            try await drill(
                "--connect postgresql://ann@127.0.0.1:\(primary.port),127.0.0.1:\(pooler.port)/postgres",
                command: standby.stopCommand, harming: nil)
        }
    }

    @Test(
        "a standby's own settings are no difference", .needs("postgresql"), .enabled(if: Tier.isAll),
        arguments: ["bytea_output=escape", "recovery_min_apply_delay=1h"])
    func settings(setting: String) async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            let standby = try await OwnPostgreSQL(own, settings: [setting], following: primary)
            let address = "postgresql://ann@127.0.0.1:\(primary.port),127.0.0.1:\(standby.port)/postgres"
            let run = try await RealRun("--connect \(address) \(Self.flags) --fault '1s run: true'")
            let isNamed = run.result.testDescription.contains("recovery_min_apply_delay")
            #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
            #expect(isNamed == setting.hasPrefix("recovery"), "\(run.result.testDescription)")
        }
    }
}
