import ProtocolKit

/// A node of a file system after GFS and HDFS. The first nodes are name nodes, and the others data nodes.
///
/// A client hands its bytes to any data node, which acts as the file's writer, as in WebHDFS:
///
///     client     its data node                   other data nodes      name nodes (Raft)
///       │ open     │──────────────────────────────────────────────────▶│ grants the lease
///       │ append   │── packet ────────────────▶│── packet ──▶│         │
///       │          │◀── durable ───────────────┴─────────────┘         │
///       │ sync     │── the blocks' stamps and lengths ────────────────▶│ commits them, if the lease holds
///       │ read     │── which block? ──────────────────────────────────▶│
///       │          │── bytes, unless it has them ─▶│                   │
@_documentation(visibility: internal)
public struct FileNode: ProtocolNode {
    public typealias Message = FileMessage
    public typealias Request = FileRequest
    public typealias Response = FileResponse

    /// The timer of heartbeats and time-outs. Raft's timers have lower numbers.
    static let tick = TimerID(1_000)

    /// A node has one of the two.
    var names: NameNode?
    var data: DataNode?

    init(id: NodeID, nodes: Int, options: FileSystemOptions) {
        if id.rawValue < options.nameNodes {
            names = NameNode(id: id, nodes: nodes, options: options)
        } else {
            data = DataNode(id: id, nodes: nodes, options: options)
        }
    }

    public mutating func step(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>) {
        names?.step(input, at: now, effects: &effects)
        data?.step(input, at: now.monotonic, effects: &effects)
    }

    public var status: NodeStatus { names?.status ?? data?.status ?? NodeStatus(role: "none", isLeader: false) }
}
