import Measurement
import ProtocolKit

/// How long a pooler leaves a server's session with one client.
enum PostgreSQLPooling: String, Sendable {
    case session
    /// For a transaction, or only for a statement.
    case transaction
}

/// Finds out whether a pooler has room for a load, and how it pools. It asks only for process IDs, so it works with any
/// pooler and changes no session.
///
/// In session mode the probe may use the pool up, and other clients then wait with it. So it opens one connection at a
/// time, and gives up as soon as one takes much longer than the others.
final class PostgreSQLPoolerProbe {
    /// The connections that are being opened at a time, once they are known to share sessions.
    private static let window = 8
    private static let leastPatience = UInt64.milliseconds(500)
    private static let rounds = 16

    private let count: Int
    private let call: Call<PostgreSQLPooling>
    private let makeRoute: () -> Route<PostgreSQLConnection>
    private var begun = 0
    private var slowestNanoseconds: UInt64 = 0
    private var sessions: Set<String?> = []
    private var connections: [PostgreSQLConnection] = []

    /// - Parameter count: the connections that the pooler must serve at once, at least 2.
    init(count: Int, _ call: Call<PostgreSQLPooling>, makeRoute: @escaping () -> Route<PostgreSQLConnection>) {
        precondition(count >= 2, "sessions are compared between two connections")
        (self.count, self.call, self.makeRoute) = (count, call, makeRoute)
    }

    private var isShared: Bool { sessions.count < connections.count }

    func start() {
        while !call.isOver, begun < min(count, connections.count + (isShared ? Self.window : 1)) { openNext() }
    }

    private func openNext() {
        let (before, since) = (begun, MonotonicClock.now())
        begun += 1
        if before > 0, !isShared {
            call.hub.after(max(Self.leastPatience, 5 * slowestNanoseconds)) { [self] in
                guard connections.count == before else { return }
                call.fail(.notDone(.rejected, "it has no session for client \(before + 1)"))
            }
        }
        makeRoute().use(call) { [self] connection in
            connections.append(connection)
            sessions.insert(connection.greeting?.process)
            slowestNanoseconds = max(slowestNanoseconds, MonotonicClock.now() - since)
            guard connections.count == count else { return start() }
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
