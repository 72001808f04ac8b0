import ProtocolKit

/// A client of lock services whose nodes take ``LockRequest`` and answer ``LockResponse``. The client never keeps a
/// lock without its user's knowledge.
///
/// - Answers come in the order of the requests on a connection (RESP2), so a wait for a lock holds up the answers
///   behind it. With several waits on each connection, a grant could be stuck behind a wait for a lock whose grant is
///   stuck in the same way on another connection. So a client has only one `LOCK` outstanding. Releases needn't wait
///   for it.
/// - A holder releases its lock only after the answer to its write or renewal. That answer must not be stuck behind
///   the outstanding `LOCK`, which may wait for this very lock. So the `LOCK` is cancelled first, and then sent again.
/// - After a `LOCK` that has timed out the client sends a `CANCEL`, so that a late grant doesn't block the lock until
///   its lease ends.
/// - If locks are lost with their connection, releases and writes with tokens that the present connection didn't
///   grant fail at once. So an answer to a release shows that the connection lasted for the whole hold.
/// - A request that may have taken effect is never resent.
public struct LockClient<Node: ProtocolNode>: RetryingClient
where Node.Request: RequestEnvelope, Node.Request.Content == LockRequest, Node.Response == LockResponse {
    public typealias Operation = LockOperation
    public typealias Result = LockResult

    public var requests: RequestTable<LockRequest>
    /// The slots of all acquisitions, in order. Only the first has been sent.
    private var acquisitions: [Int] = []
    /// The slot of the acquisition that was cancelled to let a holder's request pass, until it is sent again.
    private var interrupted: Int?
    private let losesLocksWithConnection: Bool
    /// The number of unreleased grants of the present connection under each token, if locks are lost with it.
    private var heldTokens: [UInt64: Int] = [:]

    /// A client of `members` that asks `preferred` first and times operations out after `timeoutNanoseconds`.
    public init(
        members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64, losesLocksWithConnection: Bool = false
    ) {
        requests = RequestTable(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
        self.losesLocksWithConnection = losesLocksWithConnection
    }

    /// The request of an operation, unless its token is lost.
    public func content(for operation: LockOperation) throws(OperationError) -> LockRequest {
        switch operation {
        case .release(_, _, let token), .fencedWrite(_, _, let token), .renew(_, _, let token, _):
            guard !losesLocksWithConnection || heldTokens[token] != nil else { throw .disconnected }
        case .acquire, .acquireShared, .tryAcquire: break
        }
        return LockRequest(operation)
    }

    /// Sends a request; an acquisition waits for those before it.
    public mutating func send(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>) {
        switch requests[slot] {
        case .tryAcquire where acquisitions.isEmpty, .release, .cancel: break
        case .acquire, .acquireShared, .tryAcquire:
            if !acquisitions.contains(slot) { acquisitions.append(slot) }
            guard acquisitions.first == slot else { return }
            interrupted = nil
        case .fencedWrite, .renew: interruptWait(&effects)
        }
        let server = requests.server
        effects.request(Node.Request(carrying: requests[slot]), id: requests.sent(slot, to: server), to: server)
    }

    private mutating func interruptWait(_ effects: inout ClientEffects<Self>) {
        guard let first = acquisitions.first, interrupted != first, let server = requests.server(asked: first) else {
            return
        }
        switch requests[first] {
        case .acquire(let name, let owner, _), .acquireShared(let name, let owner, _):
            interrupted = first
            effects.request(Node.Request(carrying: .cancel(name: name, owner: owner)), id: .unlisted, to: server)
        case .tryAcquire, .renew, .release, .cancel, .fencedWrite: break
        }
    }

    /// Completes the operation or schedules a resend.
    public mutating func receive(
        _ response: LockResponse, to slot: Int, from server: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        if case .refused(let refusal) = response { return refused(refusal, slot, by: server, now, &effects) }
        // Even a grant is void, because the cancellation behind it ends the hold.
        if interrupted == slot { return send(slot, now, &effects) }
        let result = requests[slot].result(of: response)
        if losesLocksWithConnection, case .granted(let grant)? = result { heldTokens[grant.token, default: 0] += 1 }
        forgetToken(releasedIn: slot)
        requests.end(slot, result.map { .answered($0) } ?? .indeterminate(.malformedAnswer), &effects)
        if acquisitions.first == slot {
            acquisitions.removeFirst()
            if let next = acquisitions.first { send(next, now, &effects) }
        }
    }

    /// Fails the operation, and cancels it if it is an acquisition. The next acquisition is sent after a delay, since
    /// it may be overdue too.
    public mutating func giveUp(
        _ slot: Int, _ error: OperationError, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        switch requests[slot] {
        case .acquire(let name, let owner, _), .acquireShared(let name, let owner, _),
            .tryAcquire(let name, let owner, _):
            if error == .timedOut, let server = requests.server(asked: slot) {
                // The connection is FIFO, so the cancellation applies to this request and not to the next one.
                let cancellation = Node.Request(carrying: .cancel(name: name, owner: owner))
                effects.request(cancellation, id: .unlisted, to: server)
            }
            acquisitions.removeAll { $0 == slot }
            if interrupted == slot { interrupted = nil }
            if !acquisitions.isEmpty { requests.setRetry(now, &effects) }
        case .renew, .release, .cancel, .fencedWrite: break
        }
        forgetToken(releasedIn: slot)
        requests.fail(slot, error, &effects)
    }

    private mutating func forgetToken(releasedIn slot: Int) {
        guard case .release(_, _, let token) = requests[slot], let count = heldTokens[token] else { return }
        heldTokens[token] = count > 1 ? count - 1 : nil
    }

    /// Switches to the next server; locks may be lost with the connection.
    public mutating func turnAway(from server: NodeID, because error: OperationError, _ now: Now) {
        if error == .disconnected || error == .unreachable { heldTokens.removeAll(keepingCapacity: true) }
        requests.turnAway(from: server)
    }
}

extension LockRequest: RequestEnvelope {
    /// The request itself.
    public typealias Content = LockRequest

    /// The request of a user's operation: locks are named `lock:n`, owners `user:n`.
    package init(_ operation: LockOperation) {
        func name(_ lock: UInt32) -> ShortName { ShortName("lock:", lock) }
        func user(_ owner: UInt32) -> ShortName { ShortName("user:", owner) }
        switch operation {
        case .acquire(let lock, let owner, let lease):
            self = .acquire(name: name(lock), owner: user(owner), leaseMilliseconds: lease)
        case .acquireShared(let lock, let owner, let lease):
            self = .acquireShared(name: name(lock), owner: user(owner), leaseMilliseconds: lease)
        case .tryAcquire(let lock, let owner, let lease):
            self = .tryAcquire(name: name(lock), owner: user(owner), leaseMilliseconds: lease)
        case .renew(let lock, let owner, let token, let lease):
            self = .renew(name: name(lock), owner: user(owner), token: token, leaseMilliseconds: lease)
        case .release(let lock, let owner, let token):
            self = .release(name: name(lock), owner: user(owner), token: token)
        case .fencedWrite(let lock, _, let token): self = .fencedWrite(name: name(lock), token: token)
        }
    }

    /// Converts a response to a result, or returns nil if the response doesn't match this request.
    func result(of response: LockResponse) -> LockResult? {
        switch (self, response) {
        case (.acquire, .granted(let grant)), (.acquireShared, .granted(let grant)), (.tryAcquire, .granted(let grant)):
            .granted(grant)
        case (.acquire, .withdrawn), (.acquireShared, .withdrawn), (.tryAcquire, .withdrawn): .withdrawn
        case (.renew, .number(let number)): .renewed(number > 0)
        case (.release, .number(let number)): .released(number > 0)
        case (.fencedWrite, .number(let number)): .written(number > 0, decision: number.magnitude)
        default: nil
        }
    }
}
