import ByteCoding
import Locking
import ProtocolKit
import Workload

/// The algorithm of "Distributed Locks with Redis": a client holds a lock while a majority of independent servers keep
/// its value under the lock's name. With one server it is the simple lock from the same article.
///
///     client                        each server
///       ├─ SET key value NX PX lease ──▶│ all at once; a silent server is given up soon
///       │◀─ OK, or null ────────────────┤
///       │   a majority, in time: held until the first sending + lease − drift
///       │   otherwise: delete the key everywhere, pause for a random time, begin again with another value
///       ├─ EVAL "delete my value" ─────▶│ to all servers, whatever they had answered
///
/// - **Validity.** The lease counts from the moment before the first server was asked, on a monotonic clock. An
///   allowance for clock drift is subtracted.
/// - **Extension.** A lock that is still held when a third of its lease is left is extended on all servers, as often as
///   the options allow. The extension succeeds if a majority agrees in time.
/// - **Order and tokens.** There are none: the client that asks at the right moment is next, and a resource can't tell
///   that a write comes too late.
public struct RedlockClient: ProtocolClient, Sendable {
    public typealias Node = RedisLockServer
    public typealias Operation = LockOperation
    public typealias Result = LockResult

    /// The number of outstanding requests at which a server is skipped.
    private static let mostOwed = 1 << 14

    private let servers: [NodeID]
    private let rules: RedlockRules
    private let timeout: UInt64
    private let keyStart: [UInt8]
    private var random = SeededGenerator(seed: 0)
    private var claims = SlotArray<RedlockClaim>()
    /// The claims of the locks that are held.
    private var held: [LockHolder: Int] = [:]
    /// The number of outstanding requests per server.
    private var owed: [Int]
    private var timer = SharedTimer(TimerID(1))

    /// A client of independent servers.
    ///
    /// - Parameter keyPrefix: the prefix of all keys.
    init(servers: [NodeID], rules: RedlockRules, timeoutNanoseconds: UInt64, keyPrefix: String) {
        self.servers = servers
        self.rules = rules
        timeout = timeoutNanoseconds
        keyStart = Array("\(keyPrefix)lock:".utf8)
        owed = servers.map { _ in 0 }
    }

    private var quorum: Int { rules.quorum(of: servers.count) }

    public mutating func step(
        _ input: consuming ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>
    ) {
        switch input {
        // Mix in the time, so that two processes with the same seed draw different values.
        case .start(let seed): random = SeededGenerator(seed: seed ^ now.wall)
        case .invoke(let id, let operation): begin(operation, id, now.monotonic, &effects)
        case .response(let response, let request, let server):
            take(response, to: request, from: server, now.monotonic, &effects)
        case .disconnected(let server), .unreachable(let server): lose(server, now.monotonic, &effects)
        case .timer: endOverdue(now.monotonic, &effects)
        case .connected, .notice: break
        }
    }

    private mutating func begin(
        _ operation: LockOperation, _ id: OperationID, _ now: UInt64, _ effects: inout ClientEffects<Self>
    ) {
        switch operation {
        case .acquire(let lock, let owner, let milliseconds):
            let lease = UInt64(milliseconds) * 1_000_000
            // Such a short lease would expire before the lock is acquired.
            guard lease > RedlockRules.drift(of: lease) else { return effects.complete(id, .failed(.rejected)) }
            let claim = RedlockClaim(
                operation: id, holder: LockHolder(lock: lock, owner: owner), key: key(of: lock), lease: lease,
                invoked: now, deadline: now + timeout)
            acquire(claims.insert(claim) { $0.round = $1.round }, now, &effects)
        case .release(let lock, let owner, _):
            guard let place = held.removeValue(forKey: LockHolder(lock: lock, owner: owner)) else {
                return effects.complete(id, .answered(.released(false)))
            }
            claims[place].operation = id
            claims[place].deadline = now + timeout
            ask(place, .releasing, giveBack(place), now, &effects)
        default: effects.complete(id, .failed(.rejected))
        }
    }

    // MARK: Claims

    private mutating func free(_ place: Int) {
        claims[place].stage = .free
        claims[place].due = .max
        claims.free(place)
    }

    private mutating func end(
        _ place: Int, _ completion: Completion<LockResult>, _ effects: inout ClientEffects<Self>
    ) {
        effects.complete(claims[place].operation, completion)
        free(place)
    }

    private func key(of lock: UInt32) -> Bytes {
        var name = keyStart
        name.append(contentsOf: "\(lock)".utf8)
        return Bytes(name)
    }

    /// A unique value: 120 random bits in printable characters.
    private mutating func drawValue() -> Bytes {
        var characters: [UInt8] = []
        characters.reserveCapacity(20)
        for _ in 0..<2 {
            var bits = random.next()
            for _ in 0..<10 {
                characters.append(0x30 + UInt8(bits & 63))
                bits >>= 6
            }
        }
        return Bytes(characters)
    }

    // MARK: Servers

    private mutating func acquire(_ place: Int, _ now: UInt64, _ effects: inout ClientEffects<Self>) {
        claims[place].value = drawValue()
        let claim = claims[place]
        let request = RedisLockRequest.set(
            key: claim.key, value: claim.value, milliseconds: Int64(claim.lease / 1_000_000))
        ask(place, .acquiring, request, now, &effects)
    }

    private func giveBack(_ place: Int) -> RedisLockRequest {
        rules.checksOwner
            ? .release(key: claims[place].key, value: claims[place].value) : .delete(key: claims[place].key)
    }

    /// Asks all servers at once.
    private mutating func ask(
        _ place: Int, _ stage: RedlockClaim.Stage, _ request: RedisLockRequest, _ now: UInt64,
        _ effects: inout ClientEffects<Self>
    ) {
        let patience = now + min(rules.serverTimeout, claims[place].deadline - min(claims[place].deadline, now))
        claims[place].ask(stage, at: now, until: patience)
        timer.set(noLaterThan: patience, &effects)
        let id = RequestID(UInt64(claims[place].round) << 32 | UInt64(place))
        for server in servers.indices where !send(request, id, to: server, &effects) {
            claims[place].lost.insert(server)
        }
        if !claims[place].lost.isEmpty { settle(place, now, &effects) }
    }

    /// Sends a request unless the server has too many outstanding.
    private mutating func send(
        _ request: RedisLockRequest, _ id: RequestID, to server: Int, _ effects: inout ClientEffects<Self>
    ) -> Bool {
        guard owed[server] < Self.mostOwed else { return false }
        owed[server] += 1
        effects.request(request, id: id, to: servers[server])
        return true
    }

    private mutating func take(
        _ response: RedisLockResponse, to request: RequestID, from node: NodeID, _ now: UInt64,
        _ effects: inout ClientEffects<Self>
    ) {
        guard let server = servers.firstIndex(of: node) else { return }
        owed[server] = max(0, owed[server] - 1)
        let place = Int(request.rawValue & 0xFFFF_FFFF)
        guard place < claims.count, claims[place].isAsking, UInt64(claims[place].round) == request.rawValue >> 32
        else { return }
        claims[place].heard.insert(server)
        let fits = response.fits(claims[place].stage)
        if !fits { claims[place].isMuddled = true }
        // No operation waits for an extension, so the release reports its answer.
        if claims[place].isMuddled, claims[place].stage != .extending { return abandon(place, &effects) }
        if fits, response.agrees { claims[place].agreed.insert(server) }
        if response.isError { claims[place].erred.insert(server) }
        if response.refusesForGood { claims[place].refused.insert(server) }
        settle(place, now, &effects)
    }

    /// Ends an operation whose answers can't be believed.
    private mutating func abandon(_ place: Int, _ effects: inout ClientEffects<Self>) {
        if claims[place].stage == .acquiring { giveBackEverywhere(place, &effects) }
        end(place, .indeterminate(.malformedAnswer), &effects)
    }

    private mutating func giveBackEverywhere(_ place: Int, _ effects: inout ClientEffects<Self>) {
        let request = giveBack(place)
        for server in servers.indices { _ = send(request, .unlisted, to: server, &effects) }
    }

    /// Handles a lost connection, whose outstanding answers will never arrive.
    private mutating func lose(_ node: NodeID, _ now: UInt64, _ effects: inout ClientEffects<Self>) {
        guard let server = servers.firstIndex(of: node) else { return }
        owed[server] = 0
        for place in claims.indices where claims[place].isAsking {
            claims[place].lost.insert(server)
            settle(place, now, &effects)
        }
    }

    // MARK: Decisions

    /// Takes the next step as soon as the missing answers can't change it.
    ///
    /// - Parameter isOver: whether the round has timed out.
    private mutating func settle(
        _ place: Int, _ now: UInt64, isOver: Bool = false, _ effects: inout ClientEffects<Self>
    ) {
        let claim = claims[place]
        let open = isOver ? 0 : servers.count - claim.heard.union(claim.lost).count
        let isAgreed = claim.agreed.count >= quorum
        guard isAgreed || claim.agreed.count + open < quorum else { return }
        let start = rules.takesOffElapsed ? claim.began : now
        let end = start + claim.lease - RedlockRules.drift(of: claim.lease)
        switch claim.stage {
        case .acquiring:
            guard isAgreed, now < end else { return retreat(place, now, &effects) }
            hold(place, from: start, &effects)
        case .extending:
            claims[place].stage = .holding
            claims[place].due = .max
            if isAgreed, now < end { planExtension(place, validUntil: end, &effects) }
        case .releasing: settleRelease(place, open: open, isOver: isOver, now, &effects)
        case .free, .pausing, .holding: break
        }
    }

    /// Completes a release once the answers show whether the lock was still held. An error isn't such an answer.
    ///
    /// Within the lease, only the answers of all servers show a loss. A lock that a bare majority has granted survives
    /// the failure of one of them, though no majority can then confirm its release.
    ///
    /// - Parameter open: the number of servers that may still answer.
    private mutating func settleRelease(
        _ place: Int, open: Int, isOver: Bool, _ now: UInt64, _ effects: inout ClientEffects<Self>
    ) {
        let claim = claims[place]
        let majority = servers.count / 2 + 1
        let served = claim.heard.count - claim.erred.count
        let hasExpired = now >= claim.validUntil + RedlockRules.drift(of: claim.lease)
        if claim.agreed.count >= quorum {
            end(place, .answered(.released(true)), &effects)
        } else if hasExpired ? served >= majority : served == servers.count && claim.agreed == NodeSet() {
            end(place, .answered(.released(false)), &effects)
        } else if claim.erred.count == servers.count {
            end(place, .failed(.rejected), &effects)
        } else if open == 0 || served + open < majority {
            let error: OperationError = !claim.erred.isEmpty ? .rejected : isOver ? .timedOut : .disconnected
            end(place, .indeterminate(error), &effects)
        }
    }

    /// Completes a successful acquisition.
    private mutating func hold(_ place: Int, from start: UInt64, _ effects: inout ClientEffects<Self>) {
        let claim = claims[place]
        let drift = RedlockRules.drift(of: claim.lease)
        claims[place].stage = .holding
        claims[place].due = .max
        // The owner's former lease has ended, or it wouldn't have got the lock again.
        if let former = held.updateValue(place, forKey: claim.holder) { free(former) }
        claims[place].extensionsLeft = rules.extensions
        planExtension(place, validUntil: start + claim.lease - drift, &effects)
        let waited = start - min(start, claim.invoked + drift)
        let grant = LockGrant(token: 0, arrival: 0, waitedMicroseconds: waited / 1_000)
        effects.complete(claim.operation, .answered(.granted(grant)))
    }

    /// Records a lock's validity. If extensions remain, schedules one for when a third of the lease is left.
    private mutating func planExtension(
        _ place: Int, validUntil end: UInt64, _ effects: inout ClientEffects<Self>
    ) {
        claims[place].validUntil = end
        guard claims[place].extensionsLeft > 0 else { return }
        claims[place].due = end - claims[place].lease / 3
        timer.set(noLaterThan: claims[place].due, &effects)
    }

    private mutating func extend(_ place: Int, _ now: UInt64, _ effects: inout ClientEffects<Self>) {
        guard now < claims[place].validUntil else {
            claims[place].due = .max
            return
        }
        claims[place].extensionsLeft -= 1
        claims[place].deadline = claims[place].validUntil
        let claim = claims[place]
        let request = RedisLockRequest.extend(
            key: claim.key, value: claim.value, milliseconds: Int64(claim.lease / 1_000_000))
        ask(place, .extending, request, now, &effects)
    }

    /// Ends a failed attempt: deletes the key on all servers, and tries again after a random time. The delay keeps
    /// clients that have split the servers from colliding again.
    private mutating func retreat(_ place: Int, _ now: UInt64, _ effects: inout ClientEffects<Self>) {
        // A lone server that has refused has no key of this client.
        if rules.releasesAfterFailure, servers.count > 1 || claims[place].heard.isEmpty {
            giveBackEverywhere(place, &effects)
        }
        guard claims[place].refused.count < quorum else { return end(place, .failed(.rejected), &effects) }
        guard now < claims[place].deadline else { return end(place, .failed(.timedOut), &effects) }
        claims[place].stage = .pausing
        claims[place].attempts += 1
        claims[place].due = min(
            now + rules.pause.draw(after: claims[place].attempts, &random), claims[place].deadline)
        timer.set(noLaterThan: claims[place].due, &effects)
    }

    // MARK: Time

    private mutating func endOverdue(_ now: UInt64, _ effects: inout ClientEffects<Self>) {
        timer.fired()
        for place in claims.indices where claims[place].due <= now {
            switch claims[place].stage {
            case .acquiring, .extending, .releasing: settle(place, now, isOver: true, &effects)
            case .pausing where now < claims[place].deadline: acquire(place, now, &effects)
            case .pausing: end(place, .failed(.timedOut), &effects)
            case .holding: extend(place, now, &effects)
            case .free: break
            }
        }
        timer.set(noLaterThan: claims.reduce(.max) { min($0, $1.due) }, &effects)
    }
}

extension RedisLockResponse {
    /// Whether Redis can give this answer to the request of a stage.
    fileprivate func fits(_ stage: RedlockClaim.Stage) -> Bool {
        switch self {
        case .done, .absent: stage == .acquiring
        case .number(let count): stage != .acquiring && (0...1).contains(count)
        case .value: false
        case .failure, .refused: true
        }
    }

    /// Whether a server has carried the request out.
    fileprivate var agrees: Bool {
        switch self {
        case .done: true
        case .number(let count): count > 0
        case .absent, .value, .failure, .refused: false
        }
    }

    /// Whether a server has answered with an error.
    fileprivate var isError: Bool {
        switch self {
        case .failure, .refused: true
        case .done, .number, .absent, .value: false
        }
    }

    /// Whether the same request would be refused again, for example because a password is missing. A server that is
    /// starting or overloaded serves it later.
    fileprivate var refusesForGood: Bool {
        switch refusal {
        case .redirect?: true
        case .rejected(let reason)?: !reason.hasPrefix("LOADING") && !reason.hasPrefix("OOM")
        case .noLeader?, .overloaded?, .sessionExpired?, nil: false
        }
    }
}
