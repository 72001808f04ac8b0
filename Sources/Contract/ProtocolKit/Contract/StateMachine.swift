import ByteCoding

/// A deterministic service that a consensus algorithm replicates: the same payloads in the same order give the same
/// state and the same answers on every replica.
public protocol StateMachine: SnapshottableState {
    /// The type of client requests.
    associatedtype Request: ReplicatedRequest
    /// The type of the responses to clients.
    associatedtype Response: ClientResponse

    /// Applies a command that is chosen at a log position.
    ///
    /// - Parameter payload: a request's ``ReplicatedRequest/payload``. One that can't be decoded gets a refusal.
    mutating func apply(_ payload: Bytes, at index: LogIndex) -> Response

    /// Announces a command that will soon be applied, so that the state can load what it needs into the processor's
    /// cache.
    ///
    /// - Returns: a hint for ``prefetch(hint:)``, such as a key's hash; 0 if there is nothing more to load.
    func prefetch(_ payload: Bytes) -> UInt64

    /// Goes on loading a few commands later, when the first part has arrived. The state may have changed meanwhile.
    func prefetch(hint: UInt64)

    /// The time that the replicas agree on, in milliseconds: leaders advance it while they serve commands.
    var replicatedMilliseconds: UInt64 { get }

    /// Moves replicated time forward: sessions expire by it.
    mutating func advance(toReplicatedMilliseconds time: UInt64)

    /// When the state next changes by itself, in replicated milliseconds: a lease ends, a session expires. Leaders
    /// advance replicated time to that point even without requests. `UInt64.max` for never.
    var nextChange: UInt64 { get }

    /// Called when a new leader's no-op entry is applied. The service may have been unavailable for a while, so this is
    /// the place to extend deadlines that clients normally renew.
    ///
    /// Raft and primary-backup write such an entry in every term, multi-Paxos only to fill gaps, and Zab never.
    mutating func leaderChanged()

    /// Whether commands set deadlines, such as a lease's end. Replicated time is then advanced before each command, to
    /// the millisecond, so that a deadline counts from its command. Otherwise it may lag behind by some seconds.
    static var hasDeadlines: Bool { get }

    /// Whether commands and time can produce notices for sessions.
    static var givesNotices: Bool { get }

    /// Removes and returns the notices that commands and time have produced since the last call, oldest first. All
    /// replicas produce them; the one that a session is connected to sends them.
    mutating func takeNotices() -> [SessionNotice<Response>]

    /// Answers a read without a log position of its own.
    func query(_ payload: Bytes) -> Response

    /// A digest of the state: replicas that applied the same commands agree on it.
    var digest: UInt64 { get }
}

extension StateMachine {
    /// By default nothing is loaded ahead.
    @inlinable
    public func prefetch(_ payload: Bytes) -> UInt64 { 0 }
    /// By default nothing is loaded ahead.
    @inlinable
    public func prefetch(hint: UInt64) {}
    /// By default only commands change the state.
    @inlinable
    public var nextChange: UInt64 { .max }
    /// By default a new leader changes nothing.
    @inlinable
    public mutating func leaderChanged() {}
    /// By default commands set no deadlines.
    @inlinable
    public static var hasDeadlines: Bool { false }
    /// By default there are no notices.
    @inlinable
    public static var givesNotices: Bool { false }
    /// By default there are no notices.
    @inlinable
    public mutating func takeNotices() -> [SessionNotice<Response>] { [] }
}

/// An unsolicited message from a replicated service to a session, such as a lock grant.
public struct SessionNotice<Response: ClientResponse>: Sendable {
    /// The receiving session.
    public var session: SessionID
    /// The content of the notice.
    public var notice: Response
    /// Creates a notice.
    @inlinable
    public init(to session: SessionID, _ notice: Response) {
        self.session = session
        self.notice = notice
    }
}

/// A state that goes to disk and to peers in chunks.
public protocol SnapshottableState: Sendable {
    /// An empty state.
    init()

    /// An immutable copy of the state that is read in chunks.
    associatedtype Snapshot: StateSnapshot
    /// A frozen copy.
    func snapshot() -> Snapshot

    /// Restores the next chunk of a snapshot into an initially empty state.
    mutating func restore(chunk: Bytes) throws(WireError)
}

/// A request that a log can carry.
public protocol ReplicatedRequest: ClientRequest {
    /// The binary form, for log and wire.
    var payload: Bytes { get }
    /// Whether the request is read-only.
    var isRead: Bool { get }
    /// The session that it belongs to: the client that sent it gets the session's notices. Used only if the state
    /// machine produces notices.
    var session: SessionID { get }
    /// Wraps a payload without validating it. The state machine refuses payloads that it can't decode.
    init(payload: Bytes)
}

extension ReplicatedRequest {
    /// By default a request belongs to no session.
    @inlinable
    public var session: SessionID { .none }
}

/// A frozen state, given out in chunks.
public protocol StateSnapshot: Sendable {
    /// The next chunk of about `bytes` bytes (at least one whole item), or nil after the last.
    mutating func nextChunk(bytes: Int) -> Bytes?
}
