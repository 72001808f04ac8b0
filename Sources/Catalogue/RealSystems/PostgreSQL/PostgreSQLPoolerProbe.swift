import ProtocolKit

/// How long a pooler leaves a server's session with one client.
enum PostgreSQLPooling: String, Sendable {
    case session
    /// For a transaction, or only for a statement.
    case transaction
}

/// Finds out whether a pooler has room for a load, and how it pools. It asks only for process IDs, so it works with any
/// pooler and changes no session.
final class PostgreSQLPoolerProbe {
    /// The connections that are being opened at a time.
    private static let window = 8
    private static let rounds = 16

    private let count: Int
    private let call: Call<PostgreSQLPooling>
    private let makeRoute: () -> Route<PostgreSQLConnection>
    private var begun = 0
    private var connections: [PostgreSQLConnection] = []

    /// - Parameter count: the connections that the pooler must serve at once, at least 2.
    init(count: Int, _ call: Call<PostgreSQLPooling>, makeRoute: @escaping () -> Route<PostgreSQLConnection>) {
        precondition(count >= 2, "sessions are compared between two connections")
        (self.count, self.call, self.makeRoute) = (count, call, makeRoute)
    }

    func start() { for _ in 0..<Self.window { openNext() } }

    private func openNext() {
        guard begun < count else { return }
        begun += 1
        makeRoute().use(call) { [self] connection in
            connections.append(connection)
            guard connections.count == count else { return openNext() }
            let isShared = Set(connections.map { $0.greeting?.process }).count < count
            if isShared { call.answer(.transaction) } else { compare(round: 0) }
        }
    }

    /// Each of two connections asks twice in turn. That meets another session whether a pooler lends the one that it
    /// has used last or the one that has waited longest.
    private func compare(round: Int) {
        guard round < Self.rounds else { return call.answer(.session) }
        let connection = connections[round / 2 % 2]
        guard connection.isOpen else { return call.fail(.notDone(.disconnected, "it has closed a connection")) }
        connection.run("SELECT pg_backend_pid()", call) { [self] rows in
            if rows.texts.first == connection.greeting?.process {
                compare(round: round + 1)
            } else {
                call.answer(.transaction)
            }
        }
    }
}
