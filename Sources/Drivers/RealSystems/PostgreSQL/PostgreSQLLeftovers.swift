import Deployments
import ProtocolKit
import Records

extension PostgreSQL {
    func footprint(of demand: Demand) -> Footprint {
        let (plan, users) = (demand.plan, demand.plan.clients * demand.plan.inFlight)
        // Pages are half full, so that a row's next version fits beside it.
        let rows = "up to \(plan.workload.keyCount) rows, about \(Quantity.describe(bytes: 2 * plan.dataBytes))"
        let table = "the table \"\(plan.prefixPattern)\(schema == .accounts ? "accounts" : "rows")\""
        let creates =
            switch schema {
            case .locks: "no table; up to \(min(users, plan.workload.keyCount)) advisory locks at a time"
            case .rows: "\(table) with \(rows)"
            case .lists: "\(table) with \(rows) and all that is appended"
            case .accounts: "\(table) on each server with \(rows) in all, and up to \(users) prepared transactions"
            }
        let removal =
            switch schema {
            case .locks: "the locks with their sessions"
            case .rows, .lists: "the table by DROP TABLE"
            case .accounts: "prepared transactions by ROLLBACK PREPARED, and the tables by DROP TABLE"
            }
        return Footprint(
            creates: creates, connections: users, removal: removal,
            stays: schema == .locks ? nil : "the write-ahead log of all writes, also in archives")
    }
}

extension PostgreSQLServers: SharedServers {
    /// The columns of a load's table, which an application's table with such a name is unlikely to have too.
    private static let ownColumns = ["key,value", "key,length,elements", "id,balance"]

    /// A prefix has no quote, so it can stand in a literal as it is.
    private static func begins(_ column: String, with prefix: String) -> String {
        "left(\(column), \(prefix.utf8.count)) = '\(prefix)'"
    }

    /// The ordinary tables of all schemas whose names have a prefix.
    private static func tables(with prefix: String) -> String {
        "FROM pg_class c WHERE relkind = 'r' AND \(begins("relname", with: prefix))"
    }

    /// The prepared transactions of this database whose names have a prefix.
    private static func transactions(with prefix: String) -> String {
        "FROM pg_prepared_xacts WHERE database = current_database() AND \(begins("gid", with: prefix))"
    }

    var omission: String? {
        unreached.value.isEmpty ? nil : unreached.value.values.sorted().joined(separator: "; ")
    }

    /// The servers that take writes and can be reached. A standby has what its primary has.
    private func primaries(_ control: Control) throws -> [Int] {
        var seen: Set<[String]> = []
        let query = "SELECT pg_is_in_recovery(); SELECT pg_postmaster_start_time(); SELECT current_database()"
        let servers = endpoints.indices.filter { server in
            guard unreached.value[server] == nil else { return false }
            do {
                let answers = try run(query, on: server, control)
                return answers.first == "f" && seen.insert(answers).inserted
            } catch {
                unreached.update { $0[server] = "\(error)" }
                return false
            }
        }
        guard !servers.isEmpty else {
            defer { unreached.set([:]) }
            throw DeploymentError(omission ?? "all servers are standbys; give the primary's address")
        }
        return servers
    }

    var ownPrefix: String { tag }

    /// Reads the table, so that its statistics change however slow the load is.
    func beat(_ number: Int, _ control: Control) {
        for server in schema == .locks || !hasPooler ? [] : writers {
            _ = look("SELECT 1 FROM \(table(on: server)) LIMIT 1", on: server, control)
        }
    }

    func search(_ survey: inout LeftoverSurvey, _ control: Control) throws {
        // A table's name has only the last 40 characters of the prefix.
        let start = String(survey.start.suffix(40 - RunPrefix.tagLength - 1))
        let columns = """
            (SELECT string_agg(attname, ',' ORDER BY attnum) FROM pg_attribute
            WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)
            """
        let list = Self.ownColumns.map { "'\($0)'" }.joined(separator: ", ")
        for server in try primaries(control) {
            for isOwn in [true, false] {
                let query =
                    "SELECT relname \(Self.tables(with: start)) AND coalesce(\(columns) IN (\(list)), false) = \(isOwn)"
                for name in try run(query, on: server, control) {
                    survey.note(name, behind: start, as: "tables") { isOwn && ["rows", "accounts#"].contains($0) }
                }
            }
            for name in try run("SELECT gid \(Self.transactions(with: start))", on: server, control) {
                survey.note(name, behind: start, as: "prepared transactions") { $0 == "#:#" }
            }
        }
    }

    /// A pooler's sessions don't have the load's name, but any use of the table shows in its statistics.
    func signOfLife(of prefix: String, _ control: Control) throws -> SignOfLife {
        let query = """
            SELECT count(*) FROM pg_stat_activity WHERE \(Self.begins("application_name", with: prefix));
            SELECT concat_ws(' ', seq_scan, idx_scan, n_tup_ins) FROM pg_stat_user_tables
            WHERE \(Self.begins("relname", with: prefix)) ORDER BY relid
            """
        let answers = try primaries(control).map { try run(query, on: $0, control) }
        return answers.allSatisfy { $0.first == "0" } ? .heartbeat(answers.joined().joined(separator: ",")) : .connected
    }

    func remove(_ prefix: String, _ control: Control) throws {
        for server in try primaries(control) {
            for name in try run("SELECT quote_literal(gid) \(Self.transactions(with: prefix))", on: server, control) {
                try run("ROLLBACK PREPARED \(name)", on: server, control)
            }
            let query = "SELECT format('%s.%I', relnamespace::regnamespace, relname) \(Self.tables(with: prefix))"
            for table in try run(query, on: server, control) {
                // Without CASCADE, a view or a foreign key of an application keeps the table.
                try run("SET LOCAL lock_timeout = 5000; DROP TABLE IF EXISTS \(table)", on: server, control)
            }
        }
    }
}
