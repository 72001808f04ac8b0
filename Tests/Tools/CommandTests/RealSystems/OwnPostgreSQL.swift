import Foundation
import Glibc

/// An address of a PostgreSQL or a PgBouncer that a test has started. Its superuser is `ann`, and it trusts all roles.
struct OwnPostgreSQL {
    private static let user = geteuid() == 0 ? "setpriv --reuid=65534 --regid=65534 --clear-groups" : ""
    private static let path = "PATH=$PATH:/usr/sbin:$(ls -d /usr/lib/postgresql/*/bin | tail -n 1); chmod 777 ."

    let own: OwnServers
    let port: UInt16

    /// Starts a server, or a standby of another.
    init(_ own: OwnServers, settings: [String] = [], following primary: OwnPostgreSQL? = nil) async throws {
        (self.own, port) = (own, try own.port())
        let creation =
            primary.map { "pg_basebackup -h 127.0.0.1 -p \($0.port) -U ann -R -c fast" } ?? "initdb -U ann -A trust"
        let flags = (settings + ["dynamic_shared_memory_type=mmap"]).map { "-c \($0)" }.joined(separator: " ")
        try await own.start(
            """
            \(Self.path); \(Self.user) \(creation) --no-sync -D \(port) || exit
            exec \(Self.user) postgres -D \(port) -F -h 127.0.0.1 -p \(port) -k '' \(flags)
            """, until: "\(psql()) -c 'SELECT 1'")
    }

    /// Starts a PgBouncer in front of a server.
    init(pooling server: OwnPostgreSQL, mode: String, settings: [String]) async throws {
        (own, port) = (server.own, try server.own.port())
        let lines =
            [
                "[databases]", "postgres = host=127.0.0.1 port=\(server.port) user=ann", "[pgbouncer]",
                "listen_addr=127.0.0.1", "listen_port=\(port)", "unix_socket_dir=", "auth_type=any",
                "pool_mode=\(mode)",
            ] + settings
        try write(lines.joined(separator: "\n") + "\n", to: "\(port).ini")
        try await own.start("\(Self.path); exec \(Self.user) pgbouncer \(port).ini", until: "\(psql()) -c 'SELECT 1'")
    }

    func address(as role: String = "ann") -> String { "postgresql://\(role)@127.0.0.1:\(port)/postgres" }

    func psql(database: String = "postgres") -> String {
        "psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p \(port) -U ann \(database)"
    }

    /// Stops a server at once.
    var stopCommand: String { "kill -QUIT $(head -n 1 \(own.folder.path)/\(port)/postmaster.pid)" }

    func write(_ text: String, to name: String) throws {
        try text.write(to: own.folder.appendingPathComponent(name), atomically: true, encoding: .utf8)
    }

    /// Runs statements, each in a transaction of its own, and returns their rows.
    @discardableResult
    func run(_ statements: String, database: String = "postgres") async throws -> String {
        try await own.shell("\(psql(database: database)) <<'END_OF_SQL'\n\(statements)\nEND_OF_SQL")
    }

    func wait(until condition: String, database: String = "postgres") async throws {
        while try await run("SELECT \(condition)", database: database) != "t" {
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    /// Makes an event trigger run a statement on each new table, whose name stands for `%s`.
    func onNewTable(_ statement: String) async throws {
        try await run(
            """
            CREATE FUNCTION plant() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE (
                SELECT format('\(statement)', object_identity)
                FROM pg_event_trigger_ddl_commands() WHERE object_type = 'table'); END $$;
            CREATE EVENT TRIGGER plant ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION plant();
            """)
    }

    /// Makes the writes to each new table hang on this server after the first 20, as on a disk that has stalled.
    func stallWrites() async throws {
        try await run(
            """
            CREATE SEQUENCE writes; GRANT ALL ON writes TO PUBLIC;
            CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                IF inet_server_port() = \(port) AND nextval('writes') > 20 THEN PERFORM pg_sleep(3600); END IF;
                RETURN NEW; END $$;
            """)
        try await onNewTable("CREATE TRIGGER stall BEFORE INSERT ON %s FOR EACH ROW EXECUTE FUNCTION stall()")
    }

    /// The query for the tables that loads have left.
    static let leftovers = "SELECT tablename FROM pg_tables WHERE tablename LIKE 'coordbench%'"
}
