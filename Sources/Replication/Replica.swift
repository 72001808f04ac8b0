import ByteCoding
import ProtocolKit
import Verification

/// A log in memory, as far as a ``Replica`` applies it and gives up what is applied.
public protocol ReplicaLog: Sendable {
    /// An empty log.
    init()
    /// The last entry that was given up; zero where none was.
    var baseIndex: LogIndex { get }
    /// The last entry.
    var lastIndex: LogIndex { get }
    /// An entry after the base.
    subscript(index: LogIndex) -> LogRecord { get }
    /// Gives up the entries through an index.
    mutating func discard(through index: LogIndex)
}

/// What the nodes of all protocols that replicate a log have in common: the log, the state machine that applies it, the
/// clients that wait for answers, and snapshots. The protocols add elections, quorum rules and messages.
///
/// A node keeps its replica in a stored property. It moves `commitIndex` by its own rules and then calls
/// ``apply(through:effects:)``. The other calls are in the order of a node's life: ``recover(_:effects:)``;
/// ``beginLeading(from:at:)``, ``append(command:of:tag:at:effects:)``, ``read(_:_:isLeased:effects:)`` and
/// ``endLeading(effects:)`` where it leads; ``merge(_:after:of:replacing:effects:)`` where it follows;
/// ``endPass(at:effects:)``; ``snapshotPersisted(through:effects:)`` and ``install(_:effects:)``.
public struct Replica<Machine: StateMachine, Log: ReplicaLog>: Sendable {
    /// The node.
    public let id: NodeID
    @usableFromInline package let options: ReplicaOptions
    /// The node that leads, once known.
    public var leader: NodeID?
    /// The node has stopped: it ignores everything from then on.
    public var isHalted = false

    /// The log in memory.
    public var log = Log()
    /// How far the log is durable here.
    public var durable = DurableIndex()
    /// The last index known to be committed.
    public var commitIndex = LogIndex.zero
    /// Entries through here are to be dropped from memory, some each turn.
    @usableFromInline package var discardTarget = LogIndex.zero

    /// The replicated state machine.
    public var machine = Machine()
    /// The last index applied to it, and that entry's tag.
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
    ///   - patience: nanoseconds after which a peer that doesn't send its snapshot is asked again.
    ///   - hasHeader: whether snapshots begin with a part of the protocol's own.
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

    /// The same for a protocol that never sends a snapshot to another node.
    public mutating func stepAlone<Node: ProtocolNode>(
        _ input: Input<Node>, at now: Now, effects: inout Effects<Node>
    ) {
        switch input {
        case .timer(ReplicaTimer.writing): snapshots.continueWriting(at: now, effects: &effects)
        case .clientGone(let connection): sessions.remove(connection)
        default: break
        }
    }

    /// Goes on with a snapshot that is being written, and with dropping entries from memory.
    @inlinable
    public mutating func endPass(at now: Now, effects: inout Effects<some ProtocolNode>) {
        if snapshots.writer.isWriting { snapshots.continueWriting(at: now, effects: &effects) }
        if discardTarget > log.baseIndex {
            log.discard(through: min(discardTarget, LogIndex(log.baseIndex.rawValue &+ 1_024)))
        }
    }

    /// How far it is, for people.
    public var facts: [(name: String, value: String)] {
        [
            ("commit_index", "\(commitIndex)"), ("last_applied", "\(lastApplied)"),
            ("first_index", "\(log.baseIndex.next)"), ("last_index", "\(log.lastIndex)"),
            ("snapshot_index", "\(snapshots.stored?.index ?? .zero)"),
        ]
    }

    /// What the node is at the moment, for people.
    public func status(role: String) -> NodeStatus {
        NodeStatus(role: role, isLeader: leader == id, leader: leader, facts: facts)
    }

    /// How far it is, for the check that replicas end up equal.
    public var state: ReplicaState {
        ReplicaState(replica: "n\(id)", applied: lastApplied.rawValue, digest: machine.digest)
    }

    /// Stops for a reason that people read.
    public mutating func halt(_ reason: String, effects: inout Effects<some ProtocolNode>) {
        isHalted = true
        effects.halt(reason)
    }

    /// Sends a client to the leader. Nothing has been done for it.
    public func redirect(_ token: RequestToken, effects: inout Effects<some ProtocolNode>) {
        if let leader, leader != id {
            effects.count(.redirected)
            effects.reply(.refusal(.redirect(leader)), to: token)
        } else {
            effects.reply(.refusal(.noLeader), to: token)
        }
    }

    /// Refuses a request for lack of room.
    @usableFromInline
    package func refuse(_ token: RequestToken, effects: inout Effects<some ProtocolNode>) {
        effects.count(.refused)
        effects.reply(.refusal(.overloaded), to: token)
    }
}

/// The timers of a replica, beside those of its protocol.
package enum ReplicaTimer {
    /// The next chunk of a snapshot is due though nothing else happens.
    package static let writing = TimerID(100)
    /// The peer that a snapshot is fetched from may have to be asked again.
    package static let fetching = TimerID(101)
}
