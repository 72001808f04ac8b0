import ProtocolKit

/// The sessions whose last request came to this node. This node sends them the notices of the state machine; the other
/// nodes apply the same commands and send none.
@usableFromInline
package struct SessionConnections: Sendable {
    private var connections: [SessionID: ConnectionID] = [:]
    /// The sessions of each connection.
    private var sessions: [ConnectionID: [SessionID]] = [:]

    @usableFromInline
    package init() {}

    /// The connection of a session, or nil if its client isn't connected to this node.
    @usableFromInline
    package func connection(of session: SessionID) -> ConnectionID? { connections[session] }

    /// Records that this node received a request of a session.
    @usableFromInline
    package mutating func note(_ session: SessionID, at connection: ConnectionID) {
        guard session != .none, connections[session] != connection else { return }
        forget(session)
        connections[session] = connection
        sessions[connection, default: []].append(session)
    }

    /// Forgets a session's connection, for example because the session moved to another node.
    package mutating func forget(_ session: SessionID) {
        guard let connection = connections.removeValue(forKey: session) else { return }
        sessions[connection]?.removeAll { $0 == session }
    }

    /// Forgets a closed connection.
    package mutating func remove(_ connection: ConnectionID) {
        for session in sessions.removeValue(forKey: connection) ?? [] { connections[session] = nil }
    }

    /// Forgets all sessions.
    ///
    /// - Returns: their connections, oldest first.
    package mutating func removeAll() -> [ConnectionID] {
        defer { self = SessionConnections() }
        return sessions.keys.sorted()
    }
}
