import ByteCoding
import ProtocolKit

/// A session as the replicas keep it. It expires in replicated time, which deletes the keys that it owns.
struct LiveSession: Sendable {
    /// The session and its client's current connection.
    var sender: SessionSender
    /// How long the session lives after a command, in replicated milliseconds.
    var milliseconds: UInt64
    /// When the session expires unless another command arrives.
    var end: UInt64
    /// The keys that the session owns, and those that it watches.
    var keys: [Bytes] = []
    var watched: [Bytes] = []

    /// Restarts the session's timeout.
    ///
    /// Replicated time is rounded down to a millisecond. One millisecond is added, so that a session never expires
    /// early.
    mutating func renew(at now: UInt64) { end = min(now, .max - milliseconds - 1) + milliseconds + 1 }
}

// Sessions (leases, in etcd's words).
extension Keyspace {
    /// Opens a session whose ID is the command's log index, unless there are too many.
    mutating func openSession(at index: UInt64, milliseconds: Int64, now: UInt64) -> StoreAnswer {
        guard sessions.count < StoreLimits.sessions else { return .refused(.overloaded) }
        var session = LiveSession(
            sender: SessionSender(session: SessionID(index), connection: 0),
            milliseconds: Self.lifetime(milliseconds), end: 0)
        session.renew(at: now)
        sessions.append(session)
        earliestEnd = min(earliestEnd, session.end)
        return .number(Int64(index))
    }

    /// Sets how long a session lives after each command, and its client's connection.
    mutating func announce(_ sender: SessionSender, milliseconds: Int64, now: UInt64) -> StoreAnswer {
        guard let place = position(of: sender.session) else { return .refused(.sessionExpired) }
        guard sender.connection >= sessions[place].sender.connection else { return .refused(.supersededConnection) }
        sessions[place].sender = sender
        sessions[place].milliseconds = Self.lifetime(milliseconds)
        sessions[place].renew(at: now)
        earliestEnd = min(earliestEnd, sessions[place].end)
        return .number(1)
    }

    /// Renews a session when one of its commands arrives.
    ///
    /// - Returns: why the command can't be served, or nil if it can.
    mutating func renew(_ sender: SessionSender, now: UInt64) -> Refusal? {
        guard let place = position(of: sender.session) else { return .sessionExpired }
        guard sender.connection == sessions[place].sender.connection else { return .supersededConnection }
        sessions[place].renew(at: now)
        return nil
    }

    /// Ends overdue sessions, with their keys and watches.
    mutating func endSessions(now: UInt64) {
        guard earliestEnd <= now else { return }
        let ended = sessions.filter { $0.end <= now }
        sessions.removeAll { $0.end <= now }
        earliestEnd = sessions.lazy.map(\.end).min() ?? .max
        for session in ended {
            for key in session.keys { remove(key) }
            for key in session.watched { unwatch(key, for: session.sender.session) }
        }
    }

    /// The index of a session, found by binary search; nil if it has expired.
    func position(of session: SessionID) -> Int? {
        var (low, high) = (0, sessions.count)
        while low < high {
            let middle = (low + high) / 2
            if sessions[middle].sender.session < session { low = middle + 1 } else { high = middle }
        }
        return low < sessions.count && sessions[low].sender.session == session ? low : nil
    }

    private static func lifetime(_ milliseconds: Int64) -> UInt64 {
        let bounds = StoreLimits.sessionMilliseconds
        return UInt64(min(max(milliseconds, bounds.lowerBound), bounds.upperBound))
    }
}

extension Refusal {
    /// The command arrived on a connection that its session no longer uses.
    static let supersededConnection = Refusal.rejected("the session has moved to a newer connection")
}
