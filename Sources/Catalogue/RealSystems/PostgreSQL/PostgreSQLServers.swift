import Harness
import LoopbackRuntime
import ProtocolKit
import Records
import Synchronization
import UserText

/// Servers of PostgreSQL, and the table that a load has on each.
final class PostgreSQLServers: ServerGroup {
    /// What a load keeps.
    enum Schema {
        /// Keys and values, on the one server that takes writes.
        case rows
        /// Nothing but advisory locks, on the one server that takes writes.
        case locks
        /// Accounts, a share on each server.
        case accounts
        /// The lists and registers of transactions, on the one server that takes writes.
        case lists
    }

    let endpoints: [Endpoint]
    let notes = ServerNotes()
    /// The start of the names of the load's connections and prepared transactions.
    let tag: String
    private let parameters: [[String: String]]
    private let schema: Schema
    private let plan: PlannedTrial
    /// The number in the last connection's name. Ranks begin far apart, so that their names differ.
    private let connections = Atomic(Int.random(in: 0..<1 << 40))
    /// The servers that hold the load's data.
    private let holders = Guarded<[Int]>([])

    init(_ endpoints: [Endpoint], _ parameters: [[String: String]], _ plan: PlannedTrial, schema: Schema) {
        (self.endpoints, self.parameters, self.plan, self.schema) = (endpoints, parameters, plan, schema)
        // A name has at most 63 bytes, and the prefix ends with its random part.
        tag = String((plan.workload.keyPrefix ?? "").suffix(40))
    }

    /// The quoted name of the load's table on a server. Two addresses may lead to one database.
    func table(on server: Int) -> String { "\"\(tag)\(schema == .accounts ? "accounts\(server)" : "rows")\"" }

    /// A route to the server that takes writes.
    func route(_ seat: Seat, setUp: String) -> Route<PostgreSQLConnection> {
        route(seat, to: holders.value, setUp: setUp)
    }

    func route(_ seat: Seat, to servers: [Int], setUp: String? = nil) -> Route<PostgreSQLConnection> {
        Route(seat, servers: servers) { [self] server in
            let name = "\(tag)\(connections.add(1, ordering: .relaxed).newValue)"
            return PostgreSQLConnection(seat, server: server, parameters: parameters[server], name: name, setUp: setUp)
        }
    }

    /// The statement after which a server gives up a wait when its client does.
    var timeLimit: String { "SET statement_timeout = \(min(max(1, plan.timeoutNanoseconds / 1_000_000), 1 << 30));" }

    func status(of member: Int, _ seat: Seat, _ call: Call<MemberStatus>) {
        route(seat, to: [member]).use(call) { connection in
            connection.run("SHOW server_version", call) { rows in
                call.answer(
                    MemberStatus(version: rows.values.first.map { "postgresql \($0.text.prefix { $0 != " " })" }))
            }
        }
    }

    @discardableResult
    private func run(_ statements: String, on server: Int, _ control: Control) throws -> [String] {
        try control.ask(server) { seat, call in
            self.route(seat, to: [server]).use(call) { $0.run(statements, call) { call.answer($0.values.map(\.text)) } }
        }
    }

    func prepare(_ control: Control) throws {
        let writable = try endpoints.indices.filter {
            try run("SHOW transaction_read_only", on: $0, control) == ["off"]
        }
        guard writable.count == (schema == .accounts ? endpoints.count : 1) else {
            throw DeploymentError(
                "\(writable.count) of the \(endpoints.count) servers take writes, and the load needs "
                    + (schema == .accounts ? "all" : "exactly one")
                    + "; a standby takes none, nor does a role with default_transaction_read_only")
        }
        for server in writable { try checkRoom(on: server, control) }
        holders.value = writable
        let columns =
            switch schema {
            case .rows: "key bytea PRIMARY KEY, value bytea NOT NULL"
            case .lists: "key bigint PRIMARY KEY, length bigint NOT NULL, elements bigint[] NOT NULL"
            case .accounts, .locks: "id int PRIMARY KEY, balance bigint CHECK (balance >= 0)"
            }
        for server in writable where schema != .locks {
            // With room in its page, a row's next version needs no change of the index.
            try run(
                "CREATE TABLE IF NOT EXISTS \(table(on: server)) (\(columns)) WITH (fillfactor = 50)", on: server,
                control)
        }
    }

    func join(_ control: Control) throws { try prepare(control) }

    /// Refuses a load that would take the connections that others need, and notes the settings of a running server.
    private func checkRoom(on server: Int, _ control: Control) throws {
        guard !plan.connect.isEmpty else { return }
        let shown =
            ["fsync", "synchronous_commit", "default_transaction_isolation"]
            + (schema == .lists ? ["deadlock_timeout"] : [])
        let free = [
            """
            least(
                current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
                    - (SELECT count(*) FROM pg_stat_activity WHERE datname IS NOT NULL),
                (SELECT rolconnlimit FROM pg_roles WHERE rolname = session_user AND rolconnlimit >= 0 AND NOT rolsuper))
            """,
            "current_setting('max_prepared_transactions')::int - (SELECT count(*) FROM pg_prepared_xacts)",
        ]
        let values = try run((free.map { "SELECT \($0);" } + shown.map { "SHOW \($0);" }).joined(), on: server, control)
        for (name, value) in zip(shown, values.dropFirst(2)) { notes.add("\(name)=\(Printable.line(value))") }
        let users = plan.clients * plan.inFlight
        let limits =
            ["max_connections (or the role's limit)"] + (schema == .accounts ? ["max_prepared_transactions"] : [])
        for (name, value) in zip(limits, values) where Int(value) ?? 0 < users {
            throw DeploymentError(
                "\(plan.connect[server]) has \(Int(value) ?? 0) of \(name) free, and the load needs \(users); raise "
                    + "that setting, or lower --clients or --in-flight")
        }
    }

    func review(_ record: inout TrialRecord, _ control: Control) {
        guard let setting = notes.all.first(where: { $0.hasPrefix("deadlock_timeout=") }), !setting.hasSuffix("ms")
        else { return }
        record.warnings.append(
            "with \(setting), each deadlock holds its transactions up for that long; use a higher --key-count, or "
                + "have a superuser run ALTER ROLE ... SET deadlock_timeout = '10ms'")
    }

    func removeData(_ control: Control) throws {
        let isOwn = { [tag] (column: String) in "left(\(column), \(tag.utf8.count)) = '\(tag)'" }
        for server in holders.value {
            let others = "FROM pg_stat_activity WHERE \(isOwn("application_name")) AND pid <> pg_backend_pid()"
            // A session of the load may still prepare a transaction, which would keep the table locked.
            for _ in 0..<100 {
                if try run("SELECT pg_terminate_backend(pid) \(others)", on: server, control).isEmpty { break }
                Pause.milliseconds(10)
            }
            guard schema != .locks else { continue }
            let query =
                "SELECT quote_literal(gid) FROM pg_prepared_xacts WHERE \(isOwn("gid")) AND database = current_database()"
            for name in try run(query, on: server, control) {
                try run("ROLLBACK PREPARED \(name)", on: server, control)
            }
            try run("DROP TABLE IF EXISTS \(table(on: server))", on: server, control)
        }
    }

    var removalCommand: String {
        let tables = holders.value.map(table).joined(separator: ", ")
        return
            (schema == .accounts
            ? "ROLLBACK PREPARED for each name in pg_prepared_xacts that begins with \(tag), then " : "")
            + "DROP TABLE IF EXISTS \(tables)"
    }
}
