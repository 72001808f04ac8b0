import ByteCoding

/// An action that a node asks the runtime to perform.
public enum Effect<Node: ProtocolNode> {
    /// Send a message once `after` is durable.
    case send(Node.Message, to: NodeID, after: Ticket)
    /// Answer a request once `after` is durable.
    case reply(Node.Response, to: RequestToken, after: Ticket)
    /// Send an unsolicited notice to a client once `after` is durable.
    case notify(Node.Response, ConnectionID, after: Ticket)
    /// The node has reached a crash point. If a fault is armed there, the remaining effects are dropped.
    case reach(String)
    /// Close a client's connection. Its pending requests get no response, so it should try another node.
    case disconnect(ConnectionID)
    /// Append a record to the log.
    case append(LogRecord)
    /// Remove the records from a position on.
    case truncateSuffix(from: LogIndex)
    /// The records up to and including a position are no longer needed.
    case discardPrefix(through: LogIndex)
    /// Replace the hard state.
    case writeHardState(Bytes)
    /// Begin a new snapshot, discarding any uncommitted one.
    case beginSnapshot(SnapshotMark)
    /// Append data to the snapshot in progress.
    case writeSnapshot(Bytes)
    /// Commit the snapshot in progress, replacing the previous one.
    case commitSnapshot
    /// Read a part of the stored snapshot; it comes back as ``Input/snapshotRead(_:)``.
    case readSnapshot(transfer: UInt64, offset: UInt64, maximumBytes: Int)
    /// Set a timer to come due at a monotonic time, replacing one of the same name.
    case setTimer(TimerID, at: UInt64)
    /// Cancel a timer.
    case cancelTimer(TimerID)
    /// Add to an event's counter.
    case count(ProtocolEvent, times: UInt64)
    /// The node can't go on: it stops, with the reason.
    case halt(String)
}

/// The buffer that a step appends its effects to; the runtime reuses it from step to step.
///
/// Every persisting effect (record, truncation, discard, hard state, committed snapshot) gets the next ticket. Tickets
/// complete in order. A `send` or `reply` with a ticket waits until that ticket is durable, so a promise is never sent
/// before the state behind it is persisted.
public struct Effects<Node: ProtocolNode> {
    /// The step's effects, in order.
    public var list: [Effect<Node>] = []
    /// How often the system's own events were counted, by name. ``removeAll()`` keeps them.
    public var ownCounts: [String: UInt64] = [:]
    @usableFromInline var ticketsIssued = UInt64(0)
    /// Whether a fault is armed at one of the node's ``ClusterSystem/crashPoints``. The runtime sets this flag; while
    /// it is false, reaching a crash point costs nothing.
    public var isAwaitedAtPoints = false
    /// The last ticket given out.
    @inlinable
    public var lastTicket: Ticket { Ticket(ticketsIssued) }

    /// An empty buffer.
    @inlinable
    public init() {
        list.reserveCapacity(64)
    }

    /// Removes all effects, keeping the capacity and the ticket counter.
    @inlinable
    public mutating func removeAll() {
        list.removeAll(keepingCapacity: true)
    }

    @inlinable
    @inline(__always)
    mutating func issue(_ effect: Effect<Node>) -> Ticket {
        ticketsIssued &+= 1
        list.append(effect)
        return lastTicket
    }

    /// Sends a message once `after` is durable.
    @inlinable
    public mutating func send(_ message: Node.Message, to peer: NodeID, after ticket: Ticket = .none) {
        list.append(.send(message, to: peer, after: ticket))
    }

    /// Answers a request once `after` is durable.
    ///
    /// A connection's answers are sent in the order of its requests, so a late answer holds back all later ones. Answer
    /// a request that has to wait at once, with "queued" for example, and send the outcome as a notice.
    @inlinable
    public mutating func reply(_ response: Node.Response, to token: RequestToken, after ticket: Ticket = .none) {
        list.append(.reply(response, to: token, after: ticket))
    }

    /// Sends an unsolicited notice, such as a lock grant or a key change, once `after` is durable. Notices are sent in
    /// order, after earlier responses. An undeliverable notice is lost, so clients must be able to poll for the same
    /// information.
    ///
    /// A notice doesn't wait for requests that are still unanswered. On sockets it is a RESP3 push of two elements: the
    /// word `notice`, and the notice encoded as an answer. A RESP2 client gets no notices.
    @inlinable
    public mutating func notify(
        _ notice: Node.Response, to connection: ConnectionID, after ticket: Ticket = .none
    ) {
        list.append(.notify(notice, connection, after: ticket))
    }

    /// Reports that the node has reached one of its ``ClusterSystem/crashPoints``.
    ///
    /// A fault such as `kill 0 at votes-in` kills the node here. Effects after the point don't happen. Any part of the
    /// unsynced log may be on the disk.
    @inlinable
    @inline(__always)
    public mutating func reach(_ point: StaticString) {
        if isAwaitedAtPoints { list.append(.reach("\(point)")) }
    }

    /// Closes the connection of a client whose requests can no longer be answered. Responses that wait for a ticket are
    /// dropped, and the node receives ``Input/clientGone(_:)``.
    @inlinable
    public mutating func disconnect(_ connection: ConnectionID) {
        list.append(.disconnect(connection))
    }

    /// Appends a record to the log.
    @inlinable
    @discardableResult
    public mutating func append(_ record: LogRecord) -> Ticket {
        issue(.append(record))
    }

    /// Removes the records from a position on.
    @inlinable
    @discardableResult
    public mutating func truncateSuffix(from index: LogIndex) -> Ticket {
        issue(.truncateSuffix(from: index))
    }

    /// Discards the records up to and including a position.
    @inlinable
    @discardableResult
    public mutating func discardPrefix(through index: LogIndex) -> Ticket {
        issue(.discardPrefix(through: index))
    }

    /// Replaces the hard state (term and vote, ballot, epoch).
    @inlinable
    @discardableResult
    public mutating func writeHardState(_ state: Bytes) -> Ticket {
        issue(.writeHardState(state))
    }

    /// Begins a new snapshot, discarding any uncommitted one.
    @inlinable
    public mutating func beginSnapshot(_ mark: SnapshotMark) {
        list.append(.beginSnapshot(mark))
    }

    /// Appends data to the snapshot in progress.
    @inlinable
    public mutating func writeSnapshot(_ data: Bytes) {
        list.append(.writeSnapshot(data))
    }

    /// Commits the snapshot in progress, replacing the previous one. Recovery never sees a partial snapshot.
    @inlinable
    @discardableResult
    public mutating func commitSnapshot() -> Ticket {
        issue(.commitSnapshot)
    }

    /// Asks for a part of the stored snapshot.
    @inlinable
    public mutating func readSnapshot(transfer: UInt64, offset: UInt64, maximumBytes: Int) {
        list.append(.readSnapshot(transfer: transfer, offset: offset, maximumBytes: maximumBytes))
    }

    /// Sets a timer to come due at a monotonic time in nanoseconds, replacing one of the same name.
    @inlinable
    public mutating func setTimer(_ timer: TimerID, at deadline: UInt64) {
        list.append(.setTimer(timer, at: deadline))
    }

    /// Cancels a timer.
    @inlinable
    public mutating func cancelTimer(_ timer: TimerID) {
        list.append(.cancelTimer(timer))
    }

    /// Counts an event, or adds an amount if the event's name has a unit.
    @inlinable
    public mutating func count(_ event: ProtocolEvent, times: UInt64 = 1) {
        list.append(.count(event, times: times))
    }

    /// Counts an event of the system's own.
    @inlinable
    public mutating func count(own event: SystemEvent, times: UInt64 = 1) {
        ownCounts[event.name, default: 0] &+= times
    }

    /// Stops the node with a human-readable reason.
    @inlinable
    public mutating func halt(_ reason: String) {
        list.append(.halt(reason))
    }
}
