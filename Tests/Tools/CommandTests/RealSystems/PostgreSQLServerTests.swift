import Foundation
import Records
import Testing
import Tier

@Suite("PostgreSQL as people run it", .needs("postgresql"), .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct PostgreSQLServerTests {
    /// A number of operations in place of a duration gives the same evidence on a busy machine.
    private static let load = "--clients 4 --key-count 8 --requests 200 --duration 120s --warm-up 0s --timeout 20s"

    private func run(_ system: String, at address: String, _ flags: String = load) async throws -> RealRun {
        let second =
            system.hasPrefix("postgresql-2pc") ? "--connect \(address.replacing("127.0.0.1", with: "localhost"))" : ""
        return try await RealRun("\(system) --connect \(address) \(second) \(flags)")
    }

    @discardableResult
    private func expectCorrect(_ system: String, at address: String) async throws -> TrialRecord {
        let run = try await run(system, at: address)
        let record = try #require(run.records.first, "\(system): \(run.result.testDescription)")
        #expect(record.verdict.isCorrect && run.result.status == 0, "\(run.result.testDescription)")
        return record
    }

    private func expectRefusal(_ system: String, at address: String, _ message: String) async throws {
        try await run(system, at: address).result.expect(status: 69, error: message)
    }

    /// All that a load could leave in a database.
    private static let state = """
        SELECT oid::regclass, relacl FROM pg_class WHERE oid >= 16384 ORDER BY oid;
        SELECT gid FROM pg_prepared_xacts; SELECT * FROM pg_db_role_setting; SELECT * FROM pg_default_acl;
        SELECT * FROM pg_publication_tables; SELECT slot_name, active_pid FROM pg_replication_slots;
        SELECT pid, classid, objid FROM pg_locks WHERE locktype = 'advisory';
        """

    /// A step of an application: it adds an order, and prints all that a load could have left in its session.
    private static let step = """
        WITH added AS (INSERT INTO orders DEFAULT VALUES)
        SELECT (SELECT string_agg(name || '=' || setting, ' ' ORDER BY name) FROM pg_settings
                WHERE source = 'session' AND name <> 'application_name'),
            current_setting('application_name'), (SELECT count(*) FROM pg_prepared_statements),
            (SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid());
        """

    @Test(
        "an application with a subscriber notices no load, whether direct or through a pooler in any mode",
        .enabled(if: Tier.isAll))
    func bystander() async throws {
        try await OwnServers.with { own in
            let server = try await OwnPostgreSQL(
                own, settings: ["wal_level=logical", "max_prepared_transactions=20", "deadlock_timeout=20ms"])
            try await server.run(
                """
                CREATE TABLE orders (id serial PRIMARY KEY); CREATE PUBLICATION shop FOR TABLE orders;
                CREATE ROLE backup; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO backup;
                CREATE DATABASE copy; SELECT pg_create_logical_replication_slot('copy', 'pgoutput');
                \\connect copy
                CREATE TABLE orders (id int PRIMARY KEY);
                CREATE SUBSCRIPTION copy CONNECTION 'host=127.0.0.1 port=\(server.port) user=ann dbname=postgres'
                    PUBLICATION shop WITH (create_slot = false, copy_data = false);
                """)
            // In a pool of one session, the application gets the very session that the load uses.
            let transactions = try await OwnPostgreSQL(
                pooling: server, mode: "transaction", settings: ["default_pool_size=1"])
            let statements = try await OwnPostgreSQL(
                pooling: server, mode: "statement", settings: ["default_pool_size=2", "server_round_robin=1"])
            let sessions = try await OwnPostgreSQL(pooling: server, mode: "session", settings: ["server_reset_query="])
            let all = [server, transactions, statements, sessions]
            try server.write(Self.step, to: "step.sql")
            let steps = all.map { "\($0.psql()) -f step.sql >>seen 2>>errors" }.joined(separator: "; ")
            try await own.start(
                "while :; do [ -e stop ] && touch stopped && exec sleep 3600; \(steps); sleep 0.1; done",
                until: "test -s seen")
            try await own.start(
                "exec \(server.psql()) -c 'SELECT pg_advisory_lock(1668247410, 0), pg_sleep(3600)'",
                until: "\(server.psql()) -c 'SELECT locktype FROM pg_locks' | grep -q advisory")
            try await server.wait(until: "count(*) > 0 FROM orders", database: "copy")
            let before = try await server.run(Self.state)

            let (store, lock, txn, bank) = ("postgresql", "postgresql-lock", "postgresql-txn", "postgresql-2pc")
            let served = [[store, lock, txn, bank], [store, txn, bank], [store, bank], [lock]]
            for (place, systems) in zip(all, served) {
                for system in systems {
                    let record = try await expectCorrect(system, at: place.address())
                    let note = place.port == server.port ? "protocol=prepared" : "protocol=unprepared"
                    #expect(record.serverSettings?.contains(note) == true)
                    #expect(record.allOperations.errorCount == 0, "\(system): \(record.serverErrors ?? [])")
                }
            }
            for place in Tier.isAll ? all : [server] {
                try await Health.of(place.address()).expect("answers", "ok", "linearizable")
            }
            for pooler in [transactions, statements] {
                try await expectRefusal(lock, at: pooler.address(), "postgresql-lock needs a session")
            }
            try await expectRefusal(txn, at: statements.address(), "a pooler in statement mode")

            try await own.shell("touch stop; until [ -e stopped ]; do sleep 0.1; done; \(steps)")
            #expect(try await own.shell("cat errors; sort -u seen") == "|psql|0|0")
            #expect(try await server.run(Self.state) == before)
            let orders = try await own.shell("wc -l <seen")
            #expect(try await server.run("SELECT count(*) FROM orders") == orders)
            try await server.wait(until: "count(*) = \(orders) FROM orders", database: "copy")
        }
    }

    @Test("a load that would harm others is refused before it changes anything")
    func refusals() async throws {
        try await OwnServers.with { own in
            let server = try await OwnPostgreSQL(
                own, settings: ["wal_level=logical", "max_prepared_transactions=20", "log_statement=ddl"])
            try await server.run(
                """
                CREATE ROLE bob LOGIN; GRANT CREATE ON SCHEMA public TO bob;
                CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
                """)
            let dropSlot = "SELECT pg_drop_replication_slot('s')"
            let cases: [(system: String, make: String, message: String, undo: String)] = [
                ("postgresql", "CREATE PUBLICATION p FOR ALL TABLES", "FOR ALL TABLES (p)", "DROP PUBLICATION p"),
                (
                    "postgresql-txn", "CREATE PUBLICATION p FOR TABLES IN SCHEMA public", "IN SCHEMA (p)",
                    "DROP PUBLICATION p"
                ),
                (
                    "postgresql", "CREATE EVENT TRIGGER t ON ddl_command_start EXECUTE FUNCTION audit()",
                    "event trigger (t)", "DROP EVENT TRIGGER t"
                ),
                (
                    "postgresql", "SELECT pg_create_logical_replication_slot('s', 'test_decoding')",
                    "(s with test_decoding)", dropSlot
                ),
                (
                    "postgresql-2pc", "SELECT pg_create_logical_replication_slot('s', 'pgoutput', false, true)",
                    "two_phase (s)", dropSlot
                ),
                (
                    "postgresql[max-growth-mib=1]",
                    "SELECT pg_create_physical_replication_slot('s', true); "
                        + "SELECT pg_logical_emit_message(true, '', repeat('x', 2000000))", "slot holds back", dropSlot
                ),
                (
                    "postgresql-lock", "ALTER ROLE bob CONNECTION LIMIT 4", "role's CONNECTION LIMIT",
                    "ALTER ROLE bob CONNECTION LIMIT -1"
                ),
                (
                    "postgresql", "ALTER DATABASE postgres CONNECTION LIMIT 5", "database's CONNECTION LIMIT",
                    "ALTER DATABASE postgres CONNECTION LIMIT -1"
                ),
                (
                    "postgresql", "ALTER ROLE bob SET default_transaction_read_only = on",
                    "0 of the 1 servers take writes",
                    "ALTER ROLE bob RESET ALL"
                ),
            ]
            for (system, make, message, undo) in cases {
                try await server.run(make)
                try await expectRefusal(system, at: server.address(as: "bob"), message)
                try await server.run(undo)
            }
            let pooler = try await OwnPostgreSQL(pooling: server, mode: "transaction", settings: ["max_client_conn=5"])
            try await expectRefusal("postgresql", at: pooler.address(), "doesn't serve 7 clients")
            try await server.run("ALTER SYSTEM SET synchronous_standby_names = 'gone'; SELECT pg_reload_conf()")
            try await server.wait(until: "current_setting('synchronous_standby_names') = 'gone'")
            try await expectRefusal("postgresql", at: server.address(as: "bob"), "synchronous standbys (gone)")
            #expect(try await own.shell("grep -E '(CREATE|DROP) TABLE IF' log; true") == "")
        }
    }

    @Test(
        "a load stops when its table is too large, and its sessions don't pile up when writes hang",
        .enabled(if: Tier.isAll))
    func bounds() async throws {
        try await OwnServers.with { own in
            let server = try await OwnPostgreSQL(own)
            try await server.onNewTable(
                "INSERT INTO %s SELECT int4send(n), int4send(n) FROM generate_series(1, 20000) n")
            try await run(
                "postgresql[event-triggers=on,max-growth-mib=1]", at: server.address(), "--duration 2s --think 5ms"
            )
            .result.expect(status: 69, error: "the load's table has grown")

            try await server.run(
                """
                DROP FUNCTION plant CASCADE;
                CREATE ROLE bob LOGIN CONNECTION LIMIT 12; GRANT CREATE ON SCHEMA public TO bob;
                """)
            try await server.stallWrites()
            let stalled = try await run(
                "postgresql[event-triggers=on]", at: server.address(as: "bob"),
                "--clients 2 --key-count 4 --mix put=1 --warm-up 0s --duration 3s --timeout 200ms")
            #expect(!stalled.records.isEmpty, "\(stalled.result.testDescription)")
            #expect(try await own.shell("grep 'too many connections' log; true") == "")
            #expect(try await own.shell("grep 'due to statement timeout' log; true") != "")
            #expect(try await server.run(OwnPostgreSQL.leftovers) == "")
        }
    }

    @Test(
        "nor do they pile up behind a pooler, which replaces each session that a client gives up",
        .enabled(if: Tier.isAll), arguments: [("", 8), (",pool-size=2", 64)])
    func stalledPool(option: String, clients: Int) async throws {
        try await OwnServers.with { own in
            let server = try await OwnPostgreSQL(own, settings: ["max_connections=40"])
            try await server.stallWrites()
            let pooler = try await OwnPostgreSQL(
                pooling: server, mode: "transaction", settings: ["default_pool_size=2"])
            let stalled = try await run(
                "postgresql[event-triggers=on\(option)]", at: pooler.address(),
                "--clients \(clients) --key-count 4 --mix put=1 --warm-up 0s --duration 12s --timeout 500ms")
            let sessions = Int(try await server.run("SELECT count(*) FROM pg_stat_activity WHERE query ~ '^INSERT'"))
            #expect((2...10).contains(sessions ?? 0), "\(stalled.result.testDescription)")
            #expect(try await own.shell("grep 'too many clients' log; true") == "")
        }
    }

    @Test("clients follow a switchover, and the table is dropped on the new primary", .enabled(if: Tier.isAll))
    func switchover() async throws {
        try await OwnServers.with { own in
            let primary = try await OwnPostgreSQL(own)
            try await primary.stallWrites()
            let standby = try await OwnPostgreSQL(own, following: primary)
            try await primary.wait(until: "count(*) = 1 FROM pg_stat_replication WHERE state = 'streaming'")
            try primary.write(
                "[shop]\nhost=127.0.0.1,127.0.0.1\nport=\(standby.port),\(primary.port)\nuser=ann\ndbname=postgres\n",
                to: "services")
            let named = try await RealRun(
                "postgresql-lock --connect service=shop \(Self.load)",
                environment: ["PGSERVICEFILE": "\(own.folder.path)/services"])
            #expect(named.records.first?.verdict == .correct, "\(named.result.testDescription)")
            try await own.start(
                """
                until \(primary.psql()) -c 'SELECT wait_event FROM pg_stat_activity' | grep -q PgSleep; do sleep 0.1; done
                kill -INT $(head -n 1 \(primary.port)/postmaster.pid)
                while [ -e \(primary.port)/postmaster.pid ]; do sleep 0.1; done
                \(standby.psql()) -c 'SELECT pg_promote()'; exec sleep 3600
                """, until: "true")
            let both = "postgresql://ann@127.0.0.1:\(standby.port),127.0.0.1:\(primary.port)/postgres"
            let record = try await expectCorrect("postgresql[event-triggers=on]", at: both)
            // Only the operations that were under way are lost.
            #expect(record.allOperations.errorCount <= 4)
            #expect(record.warnings.contains { $0.contains("the primary was restarted or replaced") })
            #expect(try await standby.run(OwnPostgreSQL.leftovers) == "")

            let later = try await expectCorrect("postgresql-lock", at: both)
            #expect(later.warnings.contains { $0.contains("began without") && $0.contains("\(primary.port)") })
        }
    }

    @Test("through a pooler, a load fills neither the server nor the pool, and clean keeps the table of a slow one")
    func poolers() async throws {
        try await OwnServers.with { own in
            let server = try await OwnPostgreSQL(own, settings: ["max_connections=18"])
            let sessions = try await OwnPostgreSQL(pooling: server, mode: "session", settings: ["default_pool_size=2"])
            try await expectRefusal("postgresql", at: sessions.address(), "no session for client 3")
            let pooler = try await OwnPostgreSQL(
                pooling: server, mode: "transaction", settings: ["default_pool_size=2"])
            try await run("postgresql", at: pooler.address(), "").result.expect(status: 69, error: "max_connections")
            let result = try await Command.run(
                [], in: own.folder,
                shell: """
                    "$0" run 'postgresql[pool-size=2]' --connect \(pooler.address()) --rate 1/min --key-count 4 \
                    --duration 10m --allow-debug --live json 2>progress & load=$!
                    until grep -q measuring progress; do kill -0 $load || exit; sleep 0.1; done
                    "$0" clean --connect \(pooler.address()) --remove; kill -INT $load; wait $load
                    """)
            #expect(result.output.contains("its run is still going"), "\(result.testDescription)")
        }
    }

    @Test("a server that loses the load's whole table isn't correct")
    func lostTable() async throws {
        try await OwnServers.with { own in
            let server = try await OwnPostgreSQL(own)
            let drop = "SELECT format('DROP TABLE %I', relname) FROM pg_stat_user_tables WHERE n_tup_upd > 0 \\gexec"
            try server.write(drop, to: "drop.sql")
            try await own.start("while :; do \(server.psql()) -f drop.sql; sleep 0.2; done", until: "true")
            let run = try await run("postgresql", at: server.address(), "--clients 2 --key-count 4 --rate 50")
            #expect(run.records.first?.verdict.isUnknown == true, "\(run.result.testDescription)")
        }
    }

    @Test("direct sessions with the load's role don't pass for those of its pool")
    func besidePool() async throws {
        try await OwnServers.with { own in
            let server = try await OwnPostgreSQL(own, settings: ["max_connections=18"])
            let pooler = try await OwnPostgreSQL(
                pooling: server, mode: "transaction", settings: ["default_pool_size=12"])
            let psql = "psql -XAt '\(server.address())' -c"
            for count in 1...3 {
                try await own.start(
                    "exec \(psql) 'SELECT pg_sleep(600)'",
                    until: "\(psql) 'SELECT wait_event FROM pg_stat_activity' | grep -c PgSleep | grep -qx \(count)")
            }
            try await run("postgresql[pool-size=12]", at: pooler.address(), "").result
                .expect(status: 69, error: "max_connections")
        }
    }
}
