/// A client of any replicated service that finds the leader and follows redirects. With a session, it retries a command
/// until it gets a response.
///
/// Without a session a command that may have arrived is never sent again: its outcome is reported as indeterminate.
///
/// A session that has expired is replaced. Commands that definitely had no effect in it are sent in the new one.
public struct LeaderClient<Node: ProtocolNode>: RetryingClient
where
    Node.Request: RequestEnvelope, Node.Request.Content: ServiceRequest, Node.Request.Content.Response == Node.Response
{
    /// The service's request type.
    public typealias Request = Node.Request.Content
    public typealias Operation = Request.Operation
    public typealias Result = Request.Result

    public var requests: RequestTable<SessionCommand<Request>>
    /// The request that opens a session; nil if the client uses no session.
    private let openSession: Request?
    private var session = SessionID.none
    private var nextSequence: UInt64 = 1
    /// The server that was asked for a session, and the deadline for trying the next server.
    private var sessionAsked: (server: NodeID, deadline: UInt64)?

    /// A client of `members` that asks `preferred` first and gives an operation `timeoutNanoseconds`.
    public init(members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64, usesSession: Bool = false) {
        requests = RequestTable(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
        openSession = usesSession ? Request.openSession : nil
    }

    public func content(for operation: Operation) -> SessionCommand<Request> {
        SessionCommand(request: Request(operation))
    }

    /// Whether the command is a read or belongs to a session.
    public func isRepeatable(_ command: SessionCommand<Request>) -> Bool {
        command.request.isRead || command.sequence > 0
    }

    /// Sends a request to the presumed leader. If the client uses a session, the request waits until it is open.
    public mutating func send(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>) {
        guard openSession == nil || hasSession(slot, now, &effects) else { return }
        let server = requests.server
        effects.request(
            Node.Request(carrying: requests[slot].request), id: requests.sent(slot, to: server), to: server)
    }

    /// Completes the operation or retries its request.
    public mutating func receive(
        _ response: consuming Node.Response, to slot: Int, from server: NodeID, _ now: Now,
        _ effects: inout ClientEffects<Self>
    ) {
        switch response.refusal {
        case nil:
            guard let result = requests.entries[slot].content.request.result(of: consume response) else {
                return requests.end(slot, .indeterminate(.malformedAnswer), &effects)
            }
            requests.end(slot, .answered(result), &effects)
        case .sessionExpired? where openSession != nil:
            if requests[slot].request.session == session { session = .none }
            send(slot, now, &effects)
        case let refusal?: refused(refusal, slot, by: server, now, &effects)
        }
    }

    /// Switches to the next server, also for a pending session request.
    public mutating func turnAway(from server: NodeID, because error: OperationError, _ now: Now) {
        requests.turnAway(from: server)
        if sessionAsked?.server == server { sessionAsked = nil }
    }

    // MARK: Sessions

    /// Returns whether an operation can be sent. Stamps a write with its sequence number, and requests a session if
    /// none is open.
    private mutating func hasSession(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>) -> Bool {
        let own = requests[slot].request.session
        if own != .none, own == session { return true }
        if own != .none, requests.entries[slot].mayHaveHappened {
            // The command may have been applied in the old session, and a new session would apply it again.
            requests.fail(slot, .sessionExpired, &effects)
            return false
        }
        guard session != .none else {
            askForSession(now, &effects)
            return false
        }
        if !requests[slot].request.isRead { stamp(slot) }
        return true
    }

    private mutating func stamp(_ slot: Int) {
        var lowest = nextSequence
        for other in requests.entries.indices
        where requests.entries[other].isUnderWay && requests[other].sequence > 0 {
            lowest = min(lowest, requests[other].sequence)
        }
        let stamp = SessionStamp(session: session, sequence: nextSequence, acknowledgedBelow: lowest)
        requests[slot] = SessionCommand(request: requests[slot].request.stamped(stamp), sequence: nextSequence)
        nextSequence += 1
    }

    /// Requests a session. A server that is silent for a tenth of the operation timeout may be paused or partitioned,
    /// so the client tries the next one. It uses the first session granted.
    private mutating func askForSession(_ now: Now, _ effects: inout ClientEffects<Self>) {
        guard let openSession else { return }
        requests.setRetry(now, &effects)
        if let asked = sessionAsked {
            guard asked.deadline <= now.monotonic else { return }
            requests.turnAway(from: asked.server)
        }
        let server = requests.server
        sessionAsked = (
            server, now.monotonic &+ max(requests.timeout / 10, RequestTable<SessionCommand<Request>>.retryDelay)
        )
        effects.request(Node.Request(carrying: openSession), id: .unlisted, to: server)
    }

    /// Handles the response to a session request.
    public mutating func receiveUnlisted(
        _ response: Node.Response, from server: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        guard openSession != nil, session == .none else { return }
        if let opened = Request.session(openedBy: response) {
            sessionAsked = nil
            requests.turn(to: server)
            session = opened
            nextSequence = 1
            sendWaiting(now, &effects)
        } else if sessionAsked?.server == server {
            sessionAsked = nil
            if case .redirect(let leader)? = response.refusal, requests.follow(leader, from: server) { return }
            requests.turnAway(from: server)
        }
    }
}

/// A request and its sequence number in a session, if any.
public struct SessionCommand<Request: ServiceRequest>: Sendable {
    var request: Request
    var sequence: UInt64 = 0
}

extension ClusterSystem where Client == LeaderClient<Node> {
    /// A client that asks the preferred node first.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        LeaderClient(
            members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds, usesSession: hasSessions)
    }
}
