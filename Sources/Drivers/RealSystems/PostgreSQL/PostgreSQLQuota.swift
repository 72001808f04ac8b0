/// A limit of a running server that the load shares with other clients.
struct PostgreSQLQuota {
    let name: String
    /// Negative if there is no limit.
    let limit: Int
    /// The share of other clients.
    let used: Int

    /// The name of a quota, and the SQL expressions for its two numbers.
    typealias Source = (name: String, limit: String, used: String)

    /// - Parameter isOwn: the condition for the load's rows in `pg_stat_activity`.
    static func connections(isOwn: String) -> [Source] {
        let others = "SELECT count(*) FROM pg_stat_activity WHERE (\(isOwn)) IS NOT TRUE AND"
        let unreserved = """
            current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
                - coalesce(current_setting('reserved_connections', true)::int, 0)
            """
        return [
            ("max_connections", unreserved, "\(others) datname IS NOT NULL"),
            (
                "the role's CONNECTION LIMIT",
                "SELECT CASE WHEN rolsuper THEN -1 ELSE rolconnlimit END FROM pg_roles WHERE rolname = session_user",
                "\(others) usename = session_user AND datname IS NOT NULL"
            ),
            // A superuser may exceed this limit, but its sessions count against the others.
            (
                "the database's CONNECTION LIMIT",
                "SELECT datconnlimit FROM pg_database WHERE datname = current_database()",
                "\(others) datname = current_database()"
            ),
        ]
    }

    static let preparedTransactions: Source = (
        "max_prepared_transactions", "current_setting('max_prepared_transactions')",
        "SELECT count(*) FROM pg_prepared_xacts"
    )

    /// A tenth of the limit stays free for other clients.
    private var spare: Int { limit / 10 + min(1, limit % 10) }

    private var free: Int { max(0, limit - max(0, used)) }

    /// How many the load may take.
    var room: Int { limit < 0 ? .max : max(0, free - spare) }

    /// - Parameter extra: the number that the load needs besides one for each user.
    func objection(toUsers users: Int, extra: Int) -> String? {
        guard room < users + extra else { return nil }
        return "it has \(free) of \(name) free, and the load needs \(users)"
            + (extra > 0 ? " and \(extra) to watch the server" : "")
            + (spare > 0 ? ", and leaves \(spare) to other clients" : "")
            + "; raise that limit, or lower --clients or --in-flight"
    }
}
