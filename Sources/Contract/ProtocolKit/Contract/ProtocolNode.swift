import ByteCoding

/// The server side of a distributed algorithm: a pure state machine that one runtime drives on sockets and disks and
/// another in simulated time.
///
/// A step never blocks, reads a clock, draws from a global source of randomness, or touches a file or socket: all of
/// that comes in with the input and `now`, and goes out through `effects`. It never iterates a `Dictionary` or `Set`,
/// whose order differs from process to process.
///
/// Inputs arrive in passes. A runtime delivers all available inputs, then ``Input/passEnded`` once. The node should
/// then send what it has accumulated: one batch per peer instead of one message per request.
public protocol ProtocolNode: Sendable {
    /// The type of the messages between nodes.
    associatedtype Message: WireCodable & Sendable
    /// The type of client requests.
    associatedtype Request: ClientRequest
    /// The type of the responses to clients.
    associatedtype Response: ClientResponse

    /// Handles one input.
    mutating func step(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>)

    /// A human-readable summary of the node's state (`INFO`, traces), such as `role:leader term:3`.
    var status: NodeStatus { get }

    /// Whether a message only serves to make links reliable, as acknowledgements and repeated messages do. Costs don't
    /// include such messages; they are counted apart.
    static func isLinkOverhead(_ message: Message) -> Bool
}

extension ProtocolNode {
    /// By default no message is link overhead.
    @inlinable
    public static func isLinkOverhead(_ message: Message) -> Bool { false }
}

/// An input to a node.
public enum Input<Node: ProtocolNode> {
    /// The first input: what was recovered from disk.
    case start(Recovery)
    /// A message from a peer.
    case message(Node.Message, from: NodeID)
    /// A client's request, to be answered once with `reply`.
    case request(Node.Request, RequestToken)
    /// A client's connection is gone; replies to it are dropped.
    case clientGone(ConnectionID)
    /// A timer that was set has come due.
    case timer(TimerID)
    /// The link to a peer is up: messages sent from now on may arrive.
    case linkUp(NodeID)
    /// The link to a peer is down: messages sent before may be lost.
    case linkDown(NodeID)
    /// Everything up to and including this ticket is persisted at the run's durability level.
    case persisted(through: Ticket)
    /// A part of the stored snapshot that the node had asked for.
    case snapshotRead(SnapshotPart)
    /// The pass has no more inputs. The node should send its accumulated batches.
    case passEnded
}

/// The state that a node recovers from its disk when it starts.
public struct Recovery: Sendable {
    /// A durable counter of this node's starts, beginning at 1.
    public var incarnation: UInt64
    /// A seed specific to this start, for randomised timeouts and the like.
    public var seed: UInt64
    /// The last hard state written, or nil.
    public var hardState: Bytes?
    /// The last complete snapshot, or nil.
    public var snapshot: (mark: SnapshotMark, data: Bytes)?
    /// The records after the discarded prefix, in order, without gaps.
    public var log: [LogRecord]
    /// Whether the node replaces a node of the same ID that lost its disk. It has forgotten its earlier promises, so it
    /// must not be relied on for them. The incarnation still increases. The flag is set at every start until something
    /// is durable, so the node must record that it is a replacement in its first write.
    public var isReplacement = false

    /// Creates the recovered state.
    public init(
        incarnation: UInt64, seed: UInt64, hardState: Bytes? = nil,
        snapshot: (mark: SnapshotMark, data: Bytes)? = nil, log: [LogRecord] = []
    ) {
        self.incarnation = incarnation
        self.seed = seed
        self.hardState = hardState
        self.snapshot = snapshot
        self.log = log
    }
}

/// One record of a node's log.
public struct LogRecord: Hashable, Sendable {
    /// Its position; each record's is one more than its predecessor's.
    public let index: LogIndex
    /// A protocol-defined number, such as Raft's term.
    public let tag: UInt64
    /// A protocol-defined record kind.
    public let kind: UInt8
    /// The content.
    public let payload: Bytes
    /// Creates a record.
    @inlinable
    public init(index: LogIndex, tag: UInt64, kind: UInt8, payload: Bytes) {
        self.index = index
        self.tag = tag
        self.kind = kind
        self.payload = payload
    }

    /// Compares all fields. Unlike the derived function, it lets callers compare records in place.
    @inlinable @inline(__always)
    public static func == (left: LogRecord, right: LogRecord) -> Bool {
        guard left.index == right.index, left.tag == right.tag, left.kind == right.kind else { return false }
        return left.payload == right.payload
    }
}

/// The log position up to and including which a snapshot covers the state.
public struct SnapshotMark: Hashable, Sendable, BitwiseCopyable {
    /// The last position that the snapshot contains.
    public let index: LogIndex
    /// The tag (Raft's term) of the record there.
    public let tag: UInt64
    /// Creates a mark.
    @inlinable
    public init(index: LogIndex, tag: UInt64) {
        self.index = index
        self.tag = tag
    }
}

extension SnapshotMark: WireCodable {
    /// Appends index and tag.
    public func encode(into writer: inout ByteWriter) { writer.write(index, tag) }

    /// Reads index and tag. Some protocols' tags use all 63 bits of a positive integer.
    public init(from reader: inout ByteReader) throws(WireError) {
        self.init(index: try reader.read(), tag: try reader.read())
        guard tag <= Int64.max else { throw .tooLarge(what: "tag", value: tag, limit: UInt64(Int64.max)) }
    }
}

/// A part of a stored snapshot, read back to be sent to a peer.
public struct SnapshotPart: Hashable, Sendable {
    /// The transfer, as the node named it in ``Effects/readSnapshot(transfer:offset:maximumBytes:)``.
    public let transfer: UInt64
    /// The snapshot it belongs to.
    public let mark: SnapshotMark
    /// Where the part starts, in bytes.
    public let offset: UInt64
    /// The bytes of this part.
    public let data: Bytes
    /// Whether the snapshot ends with this part.
    public let isLast: Bool
    /// Creates a snapshot part.
    public init(transfer: UInt64, mark: SnapshotMark, offset: UInt64, data: Bytes, isLast: Bool) {
        self.transfer = transfer
        self.mark = mark
        self.offset = offset
        self.data = data
        self.isLast = isLast
    }
}

/// A node's human-readable status.
public struct NodeStatus: Sendable {
    /// Its role in the cluster: `leader`, `follower`, `coordinator` ...
    public var role: String
    /// Whether clients are best served here.
    public var isLeader: Bool
    /// The leader as far as the node knows.
    public var leader: NodeID?
    /// Further facts in order: (`term`, `3`) ...
    public var facts: [(name: String, value: String)]
    /// Creates a status.
    public init(role: String, isLeader: Bool, leader: NodeID? = nil, facts: [(name: String, value: String)] = []) {
        self.role = role
        self.isLeader = isLeader
        self.leader = leader
        self.facts = facts
    }
}
