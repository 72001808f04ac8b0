import ByteCoding
import ProtocolKit

/// The name of a Raft group. A group's members never change: a move hands the keys to a group of the next generation.
///
/// Partitions are never merged, so a start belongs to one partition for ever, and names need no allocator.
struct GroupID: Hashable, Comparable, Sendable {
    /// The group that keeps the catalogue and issues timestamps. It sorts before all others.
    static let catalogue = GroupID(start: 0, generation: 0)

    /// The partition's first position.
    var start: UInt64
    var generation: UInt32

    static func < (left: Self, right: Self) -> Bool { (left.start, left.generation) < (right.start, right.generation) }
}

extension GroupID: WireCodable, CustomStringConvertible {
    func encode(into writer: inout ByteWriter) { writer.write(start, generation) }

    init(from reader: inout ByteReader) throws(WireError) {
        self.init(start: try reader.read(), generation: try reader.read())
    }

    var description: String { self == .catalogue ? "catalogue" : "\(String(start, radix: 16))/\(generation)" }
}

/// A range of positions and the nodes that keep it.
struct Partition: Hashable, Sendable {
    static let mostMembers = 9

    var id: GroupID
    /// The last position.
    var last: UInt64
    /// Rises with each split and move.
    var epoch: UInt32 = 1
    /// The first member leads whenever it can.
    var members: [NodeID]

    func contains(_ position: UInt64) -> Bool { id.start <= position && position <= last }
}

extension Partition: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(id, last, epoch)
        writer.write(members)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        self.init(
            id: try reader.read(), last: try reader.read(), epoch: try reader.read(), members: try reader.readMembers())
        guard id.start <= last else { throw .invalid(what: "range of a partition") }
    }
}

extension ByteReader {
    /// Reads one or more different nodes.
    mutating func readMembers() throws(WireError) -> [NodeID] {
        let members: [NodeID] = try readList(limit: Partition.mostMembers, of: "number of members")
        guard Partition.areMembers(members, of: Partition.mostMembers) else { throw .invalid(what: "members") }
        return members
    }
}

extension Partition {
    /// Whether a list names one or more different nodes of a cluster.
    static func areMembers(_ members: [NodeID], of nodes: Int) -> Bool {
        !members.isEmpty && Set(members).count == members.count && members.allSatisfy { $0.rawValue < nodes }
    }
}

extension NodeID {
    var place: Int { Int(rawValue) }
}
