/// A client that sends one request per operation and retries it when that is safe.
///
/// - A request that was refused temporarily, or never sent because its server can't be reached, definitely had no
///   effect. It is retried until the operation times out.
/// - A request whose connection closed may have taken effect. It is retried only if it is repeatable; otherwise its
///   outcome is indeterminate.
/// - The client switches to the next server if the current one knows no leader, is silent or is unreachable. It follows
///   redirects.
///
/// A conforming type encodes operations, sends requests and interprets responses. This protocol does the rest.
public protocol RetryingClient: ProtocolClient {
    /// The state stored for an operation in flight, typically its request.
    associatedtype Content: Sendable

    /// The operations in flight.
    var requests: RequestTable<Content> { get set }

    /// Encodes an operation.
    ///
    /// - Throws: the error with which the operation fails before it is sent.
    func content(for operation: Operation) throws(OperationError) -> Content

    /// Whether a request may be sent again although it may have taken effect.
    func isRepeatable(_ content: Content) -> Bool

    /// Sends a waiting operation's request, or leaves it waiting.
    mutating func send(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>)

    /// Handles the answer to an operation's request.
    mutating func receive(
        _ response: consuming Node.Response, to slot: Int, from server: NodeID, _ now: Now,
        _ effects: inout ClientEffects<Self>)

    /// Handles the answer to a request that was sent as ``RequestID/unlisted``.
    mutating func receiveUnlisted(
        _ response: Node.Response, from server: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>)

    /// Ends an operation without an answer.
    mutating func giveUp(
        _ slot: Int, _ error: OperationError, _ now: Now, _ effects: inout ClientEffects<Self>)

    /// Called when a request wasn't sent because its server is unreachable. The request is retried after a short delay.
    mutating func noteUnsent(_ slot: Int)

    /// Switches away from a server that couldn't serve a request.
    mutating func turnAway(from server: NodeID, because error: OperationError, _ now: Now)
}

extension RetryingClient {
    /// By default a request that may have taken effect is never repeated.
    public func isRepeatable(_ content: Content) -> Bool { false }

    /// Ignores the response.
    public mutating func receiveUnlisted(
        _ response: Node.Response, from server: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {}

    /// Does nothing, since other servers may be reachable.
    public mutating func noteUnsent(_ slot: Int) {}

    /// Ends the operation as failed if it definitely had no effect.
    public mutating func giveUp(
        _ slot: Int, _ error: OperationError, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        requests.fail(slot, error, &effects)
    }

    /// Switches to the next server.
    public mutating func turnAway(from server: NodeID, because error: OperationError, _ now: Now) {
        requests.turnAway(from: server)
    }

    @inline(__always)
    public mutating func step(_ input: consuming ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>) {
        switch consume input {
        case .invoke(let id, let operation): invoke(id, operation, now, &effects)
        case .response(let response, let request, let server): answered(request, response, server, now, &effects)
        case let other: serve(other, at: now, effects: &effects)
        }
    }

    /// The default handling of an input. A client that handles some inputs itself, such as notices, forwards the rest
    /// here.
    public mutating func serve(
        _ input: consuming ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>
    ) {
        switch consume input {
        case .start, .connected, .notice: break
        case .invoke(let id, let operation): invoke(id, operation, now, &effects)
        case .response(let response, let request, let server): answered(request, response, server, now, &effects)
        case .disconnected(let server): lost(server, .disconnected, now, &effects)
        case .unreachable(let server): lost(server, .unreachable, now, &effects)
        case .timer(.patrol): endOverdue(now, &effects)
        case .timer:
            requests.beginRetry()
            sendWaiting(now, &effects)
        }
    }

    private mutating func answered(
        _ request: RequestID, _ response: consuming Node.Response, _ server: NodeID, _ now: Now,
        _ effects: inout ClientEffects<Self>
    ) {
        if let slot = requests.answered(request) {
            receive(response, to: slot, from: server, now, &effects)
        } else if request == .unlisted {
            receiveUnlisted(response, from: server, now, &effects)
        }
    }

    private mutating func invoke(
        _ id: OperationID, _ operation: Operation, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        do throws(OperationError) {
            let slot = requests.add(id, try content(for: operation), now, &effects)
            send(slot, now, &effects)
        } catch {
            effects.complete(id, .failed(error))
        }
    }

    /// Handles a refusal by retrying on another server or later, unless the refusal is final.
    public mutating func refused(
        _ refusal: Refusal, _ slot: Int, by server: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        switch refusal {
        case .redirect(let leader) where requests.follow(leader, from: server): send(slot, now, &effects)
        case .redirect, .noLeader:
            turnAway(from: server, because: .noLeader, now)
            requests.hold(slot, now, &effects)
        case .overloaded: giveUp(slot, .overloaded, now, &effects)
        case .sessionExpired: giveUp(slot, .sessionExpired, now, &effects)
        case .rejected: giveUp(slot, .rejected, now, &effects)
        }
    }

    private mutating func lost(
        _ server: NodeID, _ error: OperationError, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        turnAway(from: server, because: error, now)
        for slot in requests.entries.indices where requests.entries[slot].state == .sent(to: server) {
            let mayHaveHappened = error == .disconnected
            if mayHaveHappened, !isRepeatable(requests[slot]) {
                giveUp(slot, error, now, &effects)
            } else {
                if mayHaveHappened { requests.entries[slot].mayHaveHappened = true } else { noteUnsent(slot) }
                requests.hold(slot, now, &effects)
            }
        }
    }

    private mutating func endOverdue(_ now: Now, _ effects: inout ClientEffects<Self>) {
        for slot in requests.entries.indices
        where requests.entries[slot].isUnderWay && requests.entries[slot].deadline <= now.monotonic {
            if let server = requests.server(asked: slot) { turnAway(from: server, because: .timedOut, now) }
            giveUp(slot, .timedOut, now, &effects)
        }
        requests.endPatrol(now, &effects)
    }

    /// Sends the requests of all operations that wait.
    package mutating func sendWaiting(_ now: Now, _ effects: inout ClientEffects<Self>) {
        for slot in requests.entries.indices where requests.entries[slot].state == .waiting {
            send(slot, now, &effects)
        }
    }
}
