/// A request to a replicated service, which ``LeaderClient`` creates from a user's operation.
///
/// Its binary form begins with a byte below 128, so that it can carry a ``SessionStamp`` (``StampedCommand``).
public protocol ServiceRequest: ReplicatedRequest, RequestEnvelope where Content == Self {
    /// The type of the operations that users invoke.
    associatedtype Operation: Sendable
    /// The type of the servers' responses.
    associatedtype Response: ClientResponse
    /// The type of the results that users receive.
    associatedtype Result: Sendable = Response

    /// Encodes an operation.
    init(_ operation: Operation)

    /// Converts a response other than a refusal to the user's result; nil if it doesn't match this request.
    func result(of response: consuming Response) -> Result?

    /// The request that opens a session; nil for services without sessions.
    static var openSession: Self? { get }

    /// The session that the answer to ``openSession`` names.
    static func session(openedBy response: Response) -> SessionID?
}

extension ServiceRequest {
    /// By default the service has no sessions.
    public static var openSession: Self? { nil }
    /// By default no answer opens a session.
    public static func session(openedBy response: Response) -> SessionID? { nil }

    /// The session that the command belongs to.
    public var session: SessionID {
        payload.withUnsafeBytes { StampedCommand($0)?.stamp?.session } ?? .none
    }

    /// Returns the command with `stamp`, replacing any earlier stamp. Reads are never stamped.
    public func stamped(_ stamp: SessionStamp) -> Self {
        isRead ? self : Self(payload: payload.withUnsafeBytes { StampedCommand($0)?.coded(with: stamp) } ?? payload)
    }
}

extension ServiceRequest where Result == Response {
    /// The answer itself.
    @inlinable
    public func result(of response: consuming Response) -> Response? { response }
}

extension RequestEnvelope where Content == Self {
    /// The request itself.
    @inlinable
    public init(carrying content: Self) { self = content }
}
