import ByteCoding
import ProtocolKit

/// The sessions of replicated locks. A session expires after being idle for its timeout, in replicated time.
///
/// Expiry scans all sessions, so it runs only when one may have expired.
struct LockSessions: Sendable {
    struct Session: Hashable, Sendable {
        let id: SessionID
        let timeoutMilliseconds: UInt32
        /// The replicated time of its last command.
        fileprivate(set) var lastActive: UInt64

        /// When the session expires if it stays idle.
        fileprivate var end: UInt64 { lastActive.saturatingSum(UInt64(timeoutMilliseconds)) }
    }

    /// The maximum number of open sessions.
    static let limit = 65_536

    /// The sessions, sorted by their monotonically increasing IDs.
    private(set) var all: [Session] = []
    /// No session ends before this replicated time.
    private(set) var nextEnd = UInt64.max

    /// Opens a session whose ID is the log position of its command. Returns false if there are too many.
    mutating func open(_ id: SessionID, timeoutMilliseconds: UInt32, now: UInt64) -> Bool {
        guard all.count < Self.limit else { return false }
        add(Session(id: id, timeoutMilliseconds: timeoutMilliseconds, lastActive: now))
        return true
    }

    private mutating func add(_ session: Session) {
        all.append(session)
        nextEnd = min(nextEnd, session.end)
    }

    /// Whether a session hasn't ended.
    func contains(_ id: SessionID) -> Bool { place(of: id) != nil }

    /// Records a session's activity. Returns false if the session has expired.
    mutating func touch(_ id: SessionID, now: UInt64) -> Bool {
        guard let place = place(of: id) else { return false }
        all[place].lastActive = now
        return true
    }

    /// Restarts the timeout of every session.
    mutating func touchAll(now: UInt64) {
        for place in all.indices { all[place].lastActive = now }
    }

    /// Ends the sessions that have been silent for too long, and returns them.
    mutating func end(now: UInt64) -> [SessionID] {
        guard nextEnd <= now else { return [] }
        let silent = all.filter { $0.end <= now }.map(\.id)
        if !silent.isEmpty { all.removeAll { $0.end <= now } }
        nextEnd = all.map(\.end).min() ?? .max
        return silent
    }

    private func place(of id: SessionID) -> Int? {
        var (low, high) = (0, all.count)
        while low < high {
            let middle = (low + high) / 2
            if all[middle].id < id { low = middle + 1 } else { high = middle }
        }
        return low < all.count && all[low].id == id ? low : nil
    }
}

extension LockSessions.Session: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(id.rawValue, timeoutMilliseconds, lastActive)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        (id, timeoutMilliseconds, lastActive) = (SessionID(try reader.read()), try reader.read(), try reader.read())
    }
}

extension LockSessions {
    /// Restores a session from a snapshot.
    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        let session = try reader.read(Session.self)
        if let last = all.last, last.id >= session.id { throw .invalid(what: "order of sessions") }
        guard all.count < Self.limit else {
            throw .tooLarge(what: "number of sessions", value: UInt64(all.count) + 1, limit: UInt64(Self.limit))
        }
        add(session)
    }
}

extension UInt64 {
    /// The sum, clamped to `UInt64.max`.
    func saturatingSum(_ other: UInt64) -> UInt64 {
        let (sum, isOver) = addingReportingOverflow(other)
        return isOver ? .max : sum
    }
}
