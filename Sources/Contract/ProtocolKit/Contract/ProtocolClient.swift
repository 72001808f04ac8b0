/// The client side of an algorithm, under the same contract as its nodes. It implements lock recipes, optimistic
/// retries or quorum logic, and handles redirects and retries.
public protocol ProtocolClient: Sendable {
    /// The nodes it talks to.
    associatedtype Node: ProtocolNode
    /// The type of the operations that users invoke.
    associatedtype Operation: Sendable
    /// The type of the results that users receive.
    associatedtype Result: Sendable

    /// Whether servers may send it unsolicited notices (``ClientInput/notice(_:from:)``). Its connections then speak
    /// RESP3.
    static var takesNotices: Bool { get }

    /// Handles one input.
    mutating func step(_ input: consuming ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>)
}

extension ProtocolClient {
    /// By default servers only answer requests.
    @inlinable
    public static var takesNotices: Bool { false }
}

/// An input to a client.
public enum ClientInput<Client: ProtocolClient> {
    /// The first input, with a seed of the client's own.
    case start(seed: UInt64)
    /// A user starts an operation; it ends with one `complete`.
    case invoke(OperationID, Client.Operation)
    /// A server's answer to a request.
    case response(Client.Node.Response, to: RequestID, from: NodeID)
    /// An unsolicited notice from a server (``Effects/notify(_:to:after:)``).
    case notice(Client.Node.Response, from: NodeID)
    /// A requested connection is established.
    case connected(NodeID)
    /// A server couldn't be connected to: requests to it since the last connection were never sent.
    case unreachable(NodeID)
    /// A connection closed. Its pending requests will get no response, but may have taken effect.
    case disconnected(NodeID)
    /// A timer that was set has come due.
    case timer(TimerID)
}

/// How an operation ended.
public enum Completion<Result: Sendable>: Sendable {
    /// The operation was answered.
    case answered(Result)
    /// The operation definitely had no effect.
    case failed(OperationError)
    /// The operation may have taken effect, or may still do so.
    case indeterminate(OperationError)
}

extension Completion {
    /// Whether the server answered, but not in a way that fits the operation.
    @inlinable @inline(__always)
    package var isMalformed: Bool {
        switch self {
        case .answered: false
        case .failed(let error), .indeterminate(let error): error == .malformedAnswer
        }
    }
}

/// Why a history with malformed answers proves nothing; nil if there are none.
///
/// A checker takes them for lost answers, but a server that mixes up its answers gives them too.
package func doubt(aboutMalformedAnswers count: Int) -> String? {
    guard count > 0 else { return nil }
    return count == 1 ? "1 answer didn't fit its request" : "\(count) answers didn't fit their requests"
}

/// Why an operation wasn't answered; each kind is counted apart.
public enum OperationError: UInt8, CaseIterable, Sendable, Error {
    /// No answer within the time allowed.
    case timedOut
    /// The connection ended first.
    case disconnected
    /// No server could be reached.
    case unreachable
    /// Servers know no leader.
    case noLeader
    /// The server was overloaded.
    case overloaded
    /// The session had expired.
    case sessionExpired
    /// The server rejected the request as invalid.
    case rejected
    /// The server's answer couldn't be understood.
    case malformedAnswer

    /// The name that reports use.
    public var name: String {
        switch self {
        case .timedOut: "timed_out"
        case .disconnected: "disconnected"
        case .unreachable: "unreachable"
        case .noLeader: "no_leader"
        case .overloaded: "overloaded"
        case .sessionExpired: "session_expired"
        case .rejected: "rejected"
        case .malformedAnswer: "malformed_answer"
        }
    }
}

/// An action that a client asks the runtime to perform.
public enum ClientEffect<Client: ProtocolClient> {
    /// Send a request to a server, connecting first if there is no connection.
    case request(Client.Node.Request, id: RequestID, to: NodeID)
    /// End an operation.
    case complete(OperationID, Completion<Client.Result>)
    /// Set a timer to come due at a monotonic time, replacing one of the same name.
    case setTimer(TimerID, at: UInt64)
    /// Cancel a timer.
    case cancelTimer(TimerID)
}

/// The buffer that a client's step appends its effects to.
public struct ClientEffects<Client: ProtocolClient> {
    /// The step's effects, in order.
    @inlinable public var list: [ClientEffect<Client>] {
        get { first.map { [$0] + rest } ?? rest }
        _modify {
            if let effect = first.take() { rest.insert(effect, at: 0) }
            keepsNextApart = false
            yield &rest
        }
    }
    /// The first effect, if the runtime has asked to keep it apart. Most steps have one, and then need no array.
    @usableFromInline package var first: ClientEffect<Client>?
    @usableFromInline package var rest: [ClientEffect<Client>] = []
    /// A runtime sets this before a step, when the buffer is empty.
    @usableFromInline package var keepsNextApart = false
    /// The servers whose connections are closed before the effects in ``list`` are performed.
    public var disconnections: [NodeID] = []

    /// An empty buffer.
    @inlinable
    public init() {
        rest.reserveCapacity(16)
    }

    @inlinable @inline(__always)
    mutating func add(_ effect: consuming ClientEffect<Client>) {
        guard keepsNextApart else { return append(effect) }
        keepsNextApart = false
        first = consume effect
    }

    @inlinable @inline(never)
    mutating func append(_ effect: consuming ClientEffect<Client>) { rest.append(effect) }

    /// Removes all effects, keeping the capacity.
    @inlinable
    public mutating func removeAll() {
        first = nil
        rest.removeAll(keepingCapacity: true)
        if !disconnections.isEmpty { disconnections = [] }
    }

    /// Closes the connection to a server, so that the next request opens a new one. Its pending requests will get no
    /// response, but may take effect. No ``ClientInput/disconnected(_:)`` follows.
    @inlinable
    public mutating func disconnect(from server: NodeID) {
        disconnections.append(server)
    }

    /// Sends a request to a server, connecting first if there is no connection.
    @inlinable
    public mutating func request(_ request: consuming Client.Node.Request, id: RequestID, to server: NodeID) {
        add(.request(request, id: id, to: server))
    }

    /// Ends an operation.
    @inlinable
    public mutating func complete(_ operation: OperationID, _ completion: consuming Completion<Client.Result>) {
        add(.complete(operation, completion))
    }

    /// Sets a timer to come due at a monotonic time in nanoseconds, replacing one of the same name.
    @inlinable
    public mutating func setTimer(_ timer: TimerID, at deadline: UInt64) {
        add(.setTimer(timer, at: deadline))
    }

    /// Cancels a timer.
    @inlinable
    public mutating func cancelTimer(_ timer: TimerID) {
        add(.cancelTimer(timer))
    }
}
