import ByteCoding
import RESP
import Verification

/// Bounds of the sessions of a replicated state machine.
public enum SessionLimits {
    /// The maximum number of open sessions.
    public static let sessions = 65_536
    /// The maximum number of cached responses, and thus of commands in flight, per session.
    public static let window: UInt64 = 4_096
    /// Replicated time without a command after which a session expires.
    public static let expiryMilliseconds: UInt64 = 60_000
}

/// The client sessions of a replicated state machine (Ongaro's thesis, section 6.3). Each session caches a window of
/// responses, so a retried command is answered without being applied again, even with many commands in flight.
///
/// A state machine applies a command with a ``SessionStamp`` only if ``answer(to:now:)`` returns nil, and passes the
/// new answer to ``keep(_:for:)``.
public struct SessionTable<Response: ClientResponse>: Sendable {
    /// One session.
    public struct Session: Sendable {
        /// Its identifier.
        public let id: SessionID
        /// Answers to commands below this number have been dropped.
        public internal(set) var acknowledgedBelow: UInt64 = 1
        /// Replicated time of the last command.
        public internal(set) var lastActiveMilliseconds: UInt64
        /// Kept answers in order of their sequence numbers.
        public internal(set) var answers: [(sequence: UInt64, response: Response)] = []
    }

    /// The sessions, sorted by their monotonically increasing identifiers.
    public private(set) var sessions: [Session] = []

    /// No sessions.
    public init() {}

    /// Opens a session named after the log position of its registration; nil if there are too many.
    public mutating func open(at index: LogIndex, now: UInt64) -> SessionID? {
        guard sessions.count < SessionLimits.sessions else { return nil }
        let id = SessionID(index.rawValue)
        sessions.append(Session(id: id, lastActiveMilliseconds: now))
        return id
    }

    /// Returns the cached response or a refusal for a command; nil if the command should be applied.
    public mutating func answer(to stamp: SessionStamp, now: UInt64) -> Response? {
        guard let position = position(of: stamp.session) else { return .refusal(.sessionExpired) }
        return sessions[position].answer(to: stamp, now: now)
    }

    /// Keeps the answer to a command that was applied.
    public mutating func keep(_ response: Response, for stamp: SessionStamp) {
        guard let position = position(of: stamp.session) else { return }
        let place = sessions[position].place(of: stamp.sequence)
        sessions[position].answers.insert((stamp.sequence, response), at: place)
    }

    /// Drops the sessions that have been silent for too long.
    public mutating func expire(now: UInt64) {
        sessions.removeAll {
            $0.lastActiveMilliseconds < now && now - $0.lastActiveMilliseconds > SessionLimits.expiryMilliseconds
        }
    }

    private func position(of id: SessionID) -> Int? {
        let position = sessions.partitioningIndex { $0.id >= id }
        return position < sessions.count && sessions[position].id == id ? position : nil
    }
}

extension SessionTable.Session {
    /// The index of the first answer whose sequence number is at least `sequence`.
    fileprivate func place(of sequence: UInt64) -> Int {
        answers.partitioningIndex { $0.sequence >= sequence }
    }

    fileprivate mutating func answer(to stamp: SessionStamp, now: UInt64) -> Response? {
        lastActiveMilliseconds = now
        let below = min(stamp.acknowledgedBelow, stamp.sequence)
        if below > acknowledgedBelow {
            acknowledgedBelow = below
            answers.removeFirst(place(of: below))
        }
        guard stamp.sequence >= acknowledgedBelow else {
            return .refusal(.rejected("the session's command \(stamp.sequence) was acknowledged before"))
        }
        guard stamp.sequence - acknowledgedBelow < SessionLimits.window else { return .refusal(.overloaded) }
        let place = place(of: stamp.sequence)
        return place < answers.count && answers[place].sequence == stamp.sequence ? answers[place].response : nil
    }
}

// MARK: Snapshots

extension SessionTable.Session: WireCodable {
    /// Appends the session and its answers, for a snapshot.
    public func encode(into writer: inout ByteWriter) {
        writer.write(id, acknowledgedBelow, lastActiveMilliseconds, UInt32(answers.count))
        for (sequence, response) in answers {
            writer.write(sequence)
            writer.write(UInt32(0))
            let start = writer.count
            if let refusal = response.refusal {
                refusal.encode(into: &writer) { _ in nil }
            } else {
                response.encode(into: &writer)
            }
            writer.patch(UInt32(writer.count - start), at: start - 4)
        }
    }

    /// Reads a session.
    public init(from reader: inout ByteReader) throws(WireError) {
        id = SessionID(try reader.read())
        acknowledgedBelow = try reader.read()
        lastActiveMilliseconds = try reader.read()
        for _ in 0..<(try reader.readCount(limit: Int(SessionLimits.window), of: "answers")) {
            let sequence: UInt64 = try reader.read()
            if let last = answers.last, last.sequence >= sequence { throw .invalid(what: "order of answers") }
            let count = try reader.readCount(limit: RESPLimits().messageBytes, of: "answer")
            guard let response = Response(answer: try reader.readRegion(count: count)) else {
                throw .invalid(what: "answer")
            }
            answers.append((sequence, response))
        }
    }
}

extension SessionTable {
    /// Restores a session from a snapshot. Sessions must arrive sorted, because lookups use binary search.
    public mutating func restore(from reader: inout ByteReader) throws(WireError) {
        let session = try Session(from: &reader)
        if let last = sessions.last, last.id >= session.id { throw .invalid(what: "order of sessions") }
        guard sessions.count < SessionLimits.sessions else {
            throw .tooLarge(
                what: "number of sessions", value: UInt64(sessions.count) + 1, limit: UInt64(SessionLimits.sessions))
        }
        sessions.append(session)
    }
}

extension ClientResponse {
    /// Reads an answer as clients get it, refusals included.
    fileprivate init?(answer region: UnsafeRawBufferPointer) {
        guard let (value, _) = try? RESPValue.parse(region) else { return nil }
        if case .error(let line) = value {
            self = .refusal(Refusal(errorLine: line))
        } else {
            self.init(value)
        }
    }
}
