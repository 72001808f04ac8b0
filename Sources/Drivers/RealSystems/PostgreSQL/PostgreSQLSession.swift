/// A statement with parameters.
final class PostgreSQLStatement {
    /// The type of a parameter. The raw value is its OID in `pg_type`.
    enum Parameter: UInt32 {
        case bytea = 17
        case bigint = 20
        case int = 23
    }

    let name: String
    let types: [UInt32]
    /// The text with `$1`, `$2` and so on.
    let text: String
    private let parameters: [Parameter]
    private let compose: (_ arguments: [String]) -> String

    init(_ name: String, _ parameters: [Parameter], _ compose: @escaping (_ arguments: [String]) -> String) {
        (self.name, self.parameters, self.compose) = (name, parameters, compose)
        types = parameters.map(\.rawValue)
        text = compose(parameters.indices.map { "$\($0 + 1)" })
    }

    var preparation: String { "PREPARE \(name) (\(parameters.map { "\($0)" }.joined(separator: ", "))) AS \(text);" }

    /// The statement with these arguments, as a part of a simple query.
    func call(_ numbers: [Int64], isPrepared: Bool) -> String {
        isPrepared
            ? "EXECUTE \(name)(\(numbers.map { "\($0)" }.joined(separator: ", ")));"
            : compose(zip(numbers, parameters).map { "(\($0))::\($1)" }) + ";"
    }
}

/// The settings and statements that a connection needs.
///
/// A direct connection sets and prepares them once. A pooler lends its sessions to other clients too, so a pooled
/// connection repeats the settings in each transaction and prepares nothing.
struct PostgreSQLSession {
    /// Each has the form `name = value`.
    var settings: [String] = []
    var statements: [PostgreSQLStatement] = []

    func setUp(named name: String) -> String {
        ((["application_name = '\(name)'"] + settings).map { "SET \($0);" } + statements.map(\.preparation)).joined()
    }

    var localSettings: String { settings.map { "SET LOCAL \($0);" }.joined() }
}

/// A running server's state on a new connection, before the connection changes anything.
struct PostgreSQLGreeting: Sendable {
    let process: String
    /// Whether a pooler stands between. It makes up the process ID that it announces at the login.
    let isPooled: Bool
    let takesWrites: Bool
    /// The time of the server's start, which tells servers apart under any address.
    let identity: String
    /// The sessions that the load has on the server.
    let loadSessions: Int

    /// A pooler's session lacks the load's name. It counts while it runs a statement of the load, or its role's commit.
    static func query(tag: String) -> String {
        """
        SELECT pg_backend_pid() AS process; SHOW transaction_read_only;
        SELECT extract(epoch FROM pg_postmaster_start_time()) AS identity;
        SELECT (SELECT count(*) FROM pg_stat_activity WHERE position('\(tag)' IN application_name) = 1
            OR state = 'active' AND pid <> pg_backend_pid() AND usename = session_user AND (position('\(tag)' IN query) > 0
                OR query = 'COMMIT' AND query_start < now() - interval '100ms')) AS sessions
        """
    }

    /// - Parameter announced: the process ID of the login.
    init?(_ answers: [String], announced: Int32) {
        guard answers.count == 4, let sessions = Int(answers[3]) else { return nil }
        (process, identity, loadSessions) = (answers[0], answers[2], sessions)
        (isPooled, takesWrites) = (answers[0] != "\(announced)", answers[1] == "off")
    }
}
