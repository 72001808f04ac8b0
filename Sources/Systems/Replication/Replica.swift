import ByteCoding
import ProtocolKit
import Verification

/// The operations that a ``Replica`` needs to apply and compact an in-memory log.
public protocol ReplicaLog: Sendable {
    /// An empty log.
    init()
    /// The index of the last discarded entry, or zero.
    var baseIndex: LogIndex { get }
    /// The last entry.
    var lastIndex: LogIndex { get }
    /// An entry after the base.
    subscript(index: LogIndex) -> LogRecord { get }
    /// Discards the entries through an index.
    mutating func discard(through index: LogIndex)
}

/// The state common to all log-based protocols: log, state machine, waiting clients and snapshots.
///
/// The protocols add elections, quorum rules and messages.
///
/// A node keeps its replica in a stored property. It moves `commitIndex` by its own rules and then calls
/// ``apply(through:effects:)``. The other calls are in the order of a node's life: ``recover(_:effects:)``;
/// ``beginLeading(from:at:)``, ``append(command:of:tag:at:effects:)``, ``read(_:_:isLeased:effects:)`` and
/// ``endLeading(effects:)`` while it leads; ``merge(_:after:of:replacing:effects:)`` while it follows;
/// ``endPass(at:effects:)``; ``snapshotPersisted(through:effects:)`` and ``install(_:effects:)``.
public struct Replica<Machine: StateMachine, Log: ReplicaLog>: Sendable {
    /// The node.
    public let id: NodeID
    @usableFromInline package let options: ReplicaOptions
    /// The current leader, if known.
    public var leader: NodeID?
    /// The node has stopped: it ignores everything from then on.
    public var isHalted = false

    /// The log in memory.
    public var log = Log()
    /// How far the log is durable here.
    public var durable = DurableIndex()
    /// The last index known to be committed.
    public var commitIndex = LogIndex.zero
    /// The index through which entries are dropped from memory, a batch per event loop pass.
    @usableFromInline package var discardTarget = LogIndex.zero

    /// The replicated state machine.
    public var machine = Machine()
    /// The last index applied to the state machine, and that entry's tag.
    public var lastApplied = LogIndex.zero
    @usableFromInline package var appliedTag = UInt64(0)
    /// The snapshots that it writes, sends and fetches.
    public var snapshots: ReplicaSnapshots<Machine>

    /// The clients that wait for their commands.
    @usableFromInline package var pending = PendingReplies()
    /// The reads that wait, and the rounds that confirm them.
    @usableFromInline package var reads = ReadQueue<Machine>()
    @usableFromInline package var sessions = SessionConnections()
    /// While this node leads: the entry that must be applied before it serves reads. Its clients' commands follow it.
    public var leadershipStart = LogIndex(.max)
    /// Payload bytes of those commands that aren't applied.
    @usableFromInline package var uncommittedBytes = 0
    @usableFromInline package var clock = LeaderClock()

    /// The replica of a node before its start.
    ///
    /// - Parameters:
    ///   - patience: nanoseconds to wait before repeating a snapshot request.
    ///   - hasHeader: whether snapshots begin with a protocol-specific header.
    public init(id: NodeID, options: ReplicaOptions, patience: UInt64, hasHeader: Bool = false) {
        self.id = id
        self.options = options
        snapshots = ReplicaSnapshots(
            dueBytes: options.snapshotBytes, chunkBytes: options.snapshotChunkBytes, patience: patience,
            hasHeader: hasHeader)
    }

    /// Handles the inputs that are the same for all protocols.
    public mutating func step<Node: ProtocolNode>(
        _ input: Input<Node>, at now: Now, effects: inout Effects<Node>
    ) where Node.Message: SnapshotMessages {
        switch input {
        case .timer(ReplicaTimer.writing): snapshots.continueWriting(at: now, effects: &effects)
        case .timer(ReplicaTimer.fetching): snapshots.retryFetch(at: now, effects: &effects)
        case .snapshotRead(let part): snapshots.send(part, effects: &effects)
        case .clientGone(let connection): sessions.remove(connection)
        default: break
        }
    }

    /// Handles the common inputs for a protocol that never sends snapshots to other nodes.
    public mutating func stepAlone<Node: ProtocolNode>(
        _ input: Input<Node>, at now: Now, effects: inout Effects<Node>
    ) {
        switch input {
        case .timer(ReplicaTimer.writing): snapshots.continueWriting(at: now, effects: &effects)
        case .clientGone(let connection): sessions.remove(connection)
        default: break
        }
    }

    /// Continues writing the current snapshot and dropping compacted entries from memory.
    @inlinable
    public mutating func endPass(at now: Now, effects: inout Effects<some ProtocolNode>) {
        if snapshots.writer.isWriting { snapshots.continueWriting(at: now, effects: &effects) }
        if discardTarget > log.baseIndex {
            log.discard(through: min(discardTarget, LogIndex(log.baseIndex.rawValue &+ 1_024)))
        }
    }

    /// The log and snapshot indices, for status output.
    public var facts: [(name: String, value: String)] {
        [
            ("commit_index", "\(commitIndex)"), ("last_applied", "\(lastApplied)"),
            ("first_index", "\(log.baseIndex.next)"), ("last_index", "\(log.lastIndex)"),
            ("snapshot_index", "\(snapshots.stored?.index ?? .zero)"),
        ]
    }

    /// Returns the node's status for display.
    public func status(role: String) -> NodeStatus {
        NodeStatus(role: role, isLeader: leader == id, leader: leader, facts: facts)
    }

    /// The applied index and state digest, for the convergence check.
    public var state: ReplicaState {
        ReplicaState(replica: "n\(id)", applied: lastApplied.rawValue, digest: machine.digest)
    }

    /// Halts the node with a human-readable reason.
    public mutating func halt(_ reason: String, effects: inout Effects<some ProtocolNode>) {
        isHalted = true
        effects.halt(reason)
    }

    /// Redirects a client to the leader without executing its request.
    public func redirect(_ token: RequestToken, effects: inout Effects<some ProtocolNode>) {
        if let leader, leader != id {
            effects.count(.redirected)
            effects.reply(.refusal(.redirect(leader)), to: token)
        } else {
            effects.reply(.refusal(.noLeader), to: token)
        }
    }

    /// Refuses a request because the node is overloaded.
    @usableFromInline
    package func refuse(_ token: RequestToken, effects: inout Effects<some ProtocolNode>) {
        effects.count(.refused)
        effects.reply(.refusal(.overloaded), to: token)
    }
}

/// The timers of a replica, beside those of its protocol.
package enum ReplicaTimer {
    /// Writes the next snapshot chunk on an idle node.
    package static let writing = TimerID(100)
    /// Retries a snapshot request.
    package static let fetching = TimerID(101)
}
