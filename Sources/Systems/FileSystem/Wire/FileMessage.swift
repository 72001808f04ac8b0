import ByteCoding
import Consensus
import ProtocolKit

/// A message between the nodes of a file system.
@_documentation(visibility: internal)
public struct FileMessage: Sendable {
    enum Content: Sendable {
        case raft(RaftMessage)

        // Between data nodes and name nodes.
        /// An encoded ``NameCommand``.
        case call(UInt64, Bytes)
        case answer(UInt64, CallAnswer)
        case heartbeat(Heartbeat)
        case orders(Orders)

        // Between data nodes.
        case packet(Packet)
        /// From each node of a pipeline to the writer.
        case outcome(lease: UInt64, end: Version, PacketOutcome)
        /// Asks for bytes of a block's version.
        case read(UInt64, Block, Range<Int>)
        /// The bytes, or nil if the node has no intact replica that covers the version.
        case bytes(UInt64, Piece?)
    }

    let content: Content

    init(_ content: Content) { self.content = content }
}

/// An append on its way through a pipeline.
struct Packet: Sendable {
    var block: BlockID
    var stamp: Stamp
    /// The version that the piece follows.
    var base: Version
    var piece: Piece
    var writer: NodeID
    /// The nodes after the receiver.
    var rest: [NodeID]

    var end: Version { Version(stamp: stamp, length: base.length + piece.data.count) }
}

enum PacketOutcome: UInt8, WireCase {
    case durable
    /// The node lacks the base, has a newer stamp, or got damaged bytes.
    case refused
    case full
}

/// A data node's sign of life, with its block report.
struct Heartbeat: Sendable {
    var incarnation: UInt64
    var sequence: UInt64
    /// The heartbeat since which `replicas` has all changes; 0 if it lists all replicas.
    var base: UInt64
    var freeBytes: UInt64
    /// Dropped replicas have the version ``Version/absent``.
    var replicas: [Block]
    /// The leases that the node renews.
    var leases: [UInt64]
}

/// The leader's answer to a heartbeat.
struct Orders: Sendable {
    var incarnation: UInt64
    /// The heartbeat whose report the leader has; 0 asks for a full one.
    var sequence: UInt64
    var dead: NodeSet
    /// Blocks to be fetched, if the node lacks them.
    var fetches: [Block] = []
    /// Replicas to be dropped, unless they are beyond these versions.
    var drops: [Block] = []
}

extension FileMessage: WireCodable {
    public func encode(into writer: inout ByteWriter) {
        switch content {
        case .raft(let message): writer.write(UInt8(1), message)
        case .call(let number, let payload): writer.write(UInt8(2), number, payload)
        case .answer(let number, let answer): writer.write(UInt8(3), number, answer)
        case .heartbeat(let beat):
            writer.write(UInt8(4), beat.incarnation, beat.sequence, beat.base, beat.freeBytes)
            writer.write(beat.replicas)
            writer.write(beat.leases)
        case .orders(let orders):
            writer.write(UInt8(5), orders.incarnation, orders.sequence, orders.dead.rawValue)
            writer.write(orders.fetches)
            writer.write(orders.drops)
        case .packet(let packet):
            writer.write(UInt8(6), packet.block, packet.stamp, packet.base, packet.piece, packet.writer)
            writer.write(packet.rest)
        case .outcome(let lease, let end, let outcome): writer.write(UInt8(7), lease, end, outcome)
        case .read(let number, let block, let range):
            writer.write(UInt8(8), number, block, UInt32(range.lowerBound), UInt32(range.count))
        case .bytes(let number, let piece): writer.write(UInt8(9), number, piece)
        }
    }

    public init(from reader: inout ByteReader) throws(WireError) {
        let tag = try reader.read(UInt8.self)
        switch tag {
        case 1: content = .raft(try reader.read())
        case 2: content = .call(try reader.read(), try reader.readBytes(limit: 1 << 20))
        case 3: content = .answer(try reader.read(), try reader.read())
        case 4:
            content = .heartbeat(
                Heartbeat(
                    incarnation: try reader.read(), sequence: try reader.read(), base: try reader.read(),
                    freeBytes: try reader.read(),
                    replicas: try reader.readList(limit: FileLimits.replicas, of: "replicas"),
                    leases: try reader.readList(limit: FileLimits.writers, of: "leases")))
        case 5:
            content = .orders(
                Orders(
                    incarnation: try reader.read(), sequence: try reader.read(),
                    dead: NodeSet(rawValue: try reader.read()),
                    fetches: try reader.readList(limit: FileLimits.orders, of: "fetches"),
                    drops: try reader.readList(limit: FileLimits.orders, of: "drops")))
        case 6:
            let packet = Packet(
                block: try reader.read(), stamp: try reader.read(), base: try reader.read(), piece: try reader.read(),
                writer: try reader.read(), rest: try reader.readList(limit: 64, of: "pipeline"))
            guard !packet.piece.data.isEmpty, packet.end.length <= FileLimits.blockBytes, packet.stamp > .zero else {
                throw .invalid(what: "packet")
            }
            content = .packet(packet)
        case 7: content = .outcome(lease: try reader.read(), end: try reader.read(), try reader.read())
        case 8:
            let (number, block) = (try reader.read(UInt64.self), try reader.read(Block.self))
            let start = try reader.readCount(limit: block.version.length, of: "offset")
            let count = try reader.readCount(
                limit: min(FileLimits.transferBytes, block.version.length - start), of: "count")
            guard count > 0 else { throw .invalid(what: "count") }
            content = .read(number, block, start..<start + count)
        case 9: content = .bytes(try reader.read(), try reader.readOptional())
        default: throw .unknownTag(what: "message of the file system", value: UInt64(tag))
        }
    }
}

extension Effects<FileNode> {
    mutating func send(_ content: FileMessage.Content, to peer: NodeID, after ticket: Ticket = .none) {
        send(FileMessage(content), to: peer, after: ticket)
    }

    mutating func reply(_ answer: FileResponse.Answer, to token: RequestToken) {
        reply(FileResponse(answer), to: token)
    }
}
