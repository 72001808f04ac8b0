import ByteCoding

/// A client's operations in flight, and its current server.
///
/// An operation waits in a slot until its request is sent, and waits again if the request definitely had no effect.
/// Slots are reused, so an operation needs no allocation. Two timers serve all operations: the patrol timer ends
/// overdue operations, about twenty times per timeout, and the retry timer resends waiting ones.
public struct RequestTable<Content: Sendable>: Sendable {
    enum State: Hashable, Sendable {
        /// An empty slot; `next` links the free list.
        case free(next: Int)
        case waiting
        case sent(to: NodeID)
    }

    struct Entry: Sendable {
        var operation: OperationID
        var content: Content
        var deadline: UInt64
        /// The number of the latest attempt. Responses to earlier attempts, and to the slot's earlier operations, are
        /// ignored.
        var sending: UInt32
        var state = State.waiting
        /// Whether an earlier, unanswered attempt may have taken effect.
        var mayHaveHappened = false

        var isUnderWay: Bool {
            if case .free = state { false } else { true }
        }

        @inline(__always)
        mutating func reuse(for operation: OperationID, _ content: consuming Content, deadline: UInt64) {
            self.content = consume content
            (self.operation, self.deadline, state, mayHaveHappened) = (operation, deadline, .waiting, false)
        }

        mutating func send(to server: NodeID) -> UInt32 {
            state = .sent(to: server)
            sending &+= 1
            return sending
        }

        /// Returns the operation that it had.
        mutating func free(next: Int) -> OperationID {
            state = .free(next: next)
            return operation
        }
    }

    /// The servers that can be asked.
    public let members: [NodeID]
    /// The server that requests currently go to.
    public private(set) var server: NodeID
    /// The timeout of an operation, in nanoseconds.
    public let timeout: UInt64
    /// How long an operation waits before it is sent again, in nanoseconds.
    static var retryDelay: UInt64 { .milliseconds(20) }

    var entries: ContiguousArray<Entry> = []
    /// The slot for the next operation: the most recently freed one, or a new one at the end.
    private var nextSlot = 0
    private var isPatrolSet = false
    private var isRetrySet = false

    /// An empty table of a client that asks `preferred` first.
    public init(members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) {
        precondition(members.contains(preferred), "the preferred server is one of the members")
        self.members = members
        server = preferred
        timeout = timeoutNanoseconds
    }

    /// The content stored for the operation in a slot.
    public subscript(slot: Int) -> Content {
        _read { yield entries[slot].content }
        _modify { yield &entries[slot].content }
    }

    /// The server that has the request of the operation in a slot; nil while the operation waits.
    public func server(asked slot: Int) -> NodeID? {
        if case .sent(let server) = entries[slot].state { server } else { nil }
    }

    // MARK: Life cycle of an operation

    /// Adds a waiting operation and returns its slot.
    @inline(__always)
    mutating func add<Client>(
        _ operation: OperationID, _ content: consuming Content, _ now: Now, _ effects: inout ClientEffects<Client>
    ) -> Int {
        if !isPatrolSet { setPatrol(now, &effects) }
        let slot = nextSlot
        let deadline = now.monotonic &+ timeout
        if slot < entries.count, case .free(let next) = entries[slot].state {
            nextSlot = next
            entries[slot].reuse(for: operation, consume content, deadline: deadline)
        } else {
            append(operation, consume content, deadline: deadline)
        }
        return slot
    }

    @inline(never)
    private mutating func append(_ operation: OperationID, _ content: consuming Content, deadline: UInt64) {
        entries.append(Entry(operation: operation, content: content, deadline: deadline, sending: 0))
        nextSlot = entries.count
    }

    /// Marks an operation's request as sent and returns the identifier to send it with.
    @inline(__always)
    public mutating func sent(_ slot: Int, to server: NodeID) -> RequestID {
        RequestID(UInt64(entries[slot].send(to: server)) << 32 | UInt64(slot))
    }

    /// Marks an answered request's operation as waiting and returns its slot; nil if the response is stale.
    @inline(__always)
    mutating func answered(_ request: RequestID) -> Int? {
        let slot = Int(request.rawValue & 0xFFFF_FFFF)
        // Answers mostly come in the order of their slots, and after the round trip those have left the cache.
        entries.prefetch(slot &+ 2)
        guard slot < entries.count, case .sent = entries[slot].state,
            UInt64(entries[slot].sending) == request.rawValue >> 32
        else { return nil }
        entries[slot].state = .waiting
        return slot
    }

    /// Schedules an operation for a retry.
    public mutating func hold<Client>(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Client>) {
        entries[slot].state = .waiting
        setRetry(now, &effects)
    }

    /// Ends an operation.
    public mutating func end<Client>(
        _ slot: Int, _ completion: consuming Completion<Client.Result>, _ effects: inout ClientEffects<Client>
    ) {
        let operation = entries[slot].free(next: nextSlot)
        nextSlot = slot
        effects.complete(operation, completion)
    }

    /// Ends an operation without an answer: it has failed if it definitely had no effect.
    public mutating func fail<Client>(
        _ slot: Int, _ error: OperationError, _ effects: inout ClientEffects<Client>
    ) {
        let isOpen = entries[slot].mayHaveHappened || server(asked: slot) != nil
        end(slot, isOpen ? .indeterminate(error) : .failed(error), &effects)
    }

    // MARK: Time

    @inline(never)
    private mutating func setPatrol<Client>(_ now: Now, _ effects: inout ClientEffects<Client>) {
        isPatrolSet = true
        effects.setTimer(.patrol, at: now.monotonic &+ max(timeout / 20, 1))
    }

    /// Sets the patrol's timer again while operations are in flight.
    mutating func endPatrol<Client>(_ now: Now, _ effects: inout ClientEffects<Client>) {
        isPatrolSet = false
        // A key path into a generic type would be built at run time, on every call.
        if entries.contains(where: { $0.isUnderWay }) { setPatrol(now, &effects) }
    }

    /// Starts the timer that resends waiting operations.
    public mutating func setRetry<Client>(_ now: Now, _ effects: inout ClientEffects<Client>) {
        guard !isRetrySet else { return }
        isRetrySet = true
        effects.setTimer(.retry, at: now.monotonic &+ Self.retryDelay)
    }

    mutating func beginRetry() { isRetrySet = false }

    // MARK: Servers

    /// Switches to the next server if `node` is the current one.
    public mutating func turnAway(from node: NodeID) {
        guard server == node, let place = members.firstIndex(of: node) else { return }
        server = members[(place + 1) % members.count]
    }

    /// Makes `node` the current server.
    package mutating func turn(to node: NodeID) { server = node }

    /// Follows a redirect.
    ///
    /// - Returns: whether the current server now differs from the sender of the redirect.
    package mutating func follow(_ leader: NodeID, from node: NodeID) -> Bool {
        guard members.contains(leader) else { return false }
        if server == node { server = leader }
        return server != node
    }
}

extension TimerID {
    static let patrol = TimerID(1)
    static let retry = TimerID(2)
}

extension RequestID {
    /// The identifier of requests that belong to no operation.
    public static let unlisted = RequestID(.max)
}
