import ByteCoding
import Placement
import ProtocolKit

/// A node that joins, leaves, or gets its lost keys back.
struct MemberChange: Hashable, Sendable, WireCodable {
    enum Kind: UInt8, WireCase {
        case leave, join
        /// The node has lost its data. The members stay, and the node copies all its keys from their other replicas.
        case repair
    }

    /// The most changes in a cluster's life.
    static let limit = 10_000

    var node: NodeID
    var kind: Kind

    /// The operator's order; nil for a repair.
    var order: OperatorOrder? { kind == .repair ? nil : kind == .join ? .join(node) : .leave(node) }

    func encode(into writer: inout ByteWriter) { writer.write(node, kind) }
}

extension MemberChange {
    init(from reader: inout ByteReader) throws(WireError) {
        self.init(node: try reader.read(), kind: try reader.read())
    }
}

/// Where the keys are in one epoch. It lists every change so far, because some placement functions depend on their order.
struct Layout: Hashable, Sendable, WireCodable {
    /// The tag of a layout in which several changes move at once. The tags 0 and 1 are the number of changes that move.
    private static let mergedTag = UInt8(2)

    var changes: [MemberChange] = []
    /// The number of last changes whose data is still moving. It is more than 1 only after changes were merged.
    var moving = 0

    var isMoving: Bool { moving > 0 }

    /// Each change has two epochs: an odd one while its data moves, and an even one afterwards. Merging skips epochs.
    var epoch: UInt64 { UInt64(2 * changes.count - (isMoving ? 1 : 0)) }

    func encode(into writer: inout ByteWriter) {
        writer.write(changes)
        if moving > 1 { writer.write(Self.mergedTag, UInt32(moving)) } else { writer.write(UInt8(moving)) }
    }
}

extension Layout {
    init(from reader: inout ByteReader) throws(WireError) {
        changes = try reader.readList(limit: MemberChange.limit, of: "changes")
        let tag = try reader.read(UInt8.self)
        guard tag <= Self.mergedTag else { throw .unknownTag(what: "layout", value: UInt64(tag)) }
        moving = tag == Self.mergedTag ? Int(try reader.read(UInt32.self)) : Int(tag)
        guard moving >= Int(tag), moving <= changes.count else { throw .invalid(what: "layout") }
    }
}

/// The placement functions of a ``Layout``.
struct Placements: Sendable {
    /// The placement before the changes that are under way, or the only one.
    private(set) var current: ClusterPlacement
    /// The placement after those changes; nil while no data moves.
    private(set) var next: ClusterPlacement?
    /// The members after the last change.
    private(set) var roster: Roster
    /// The members of `current` that are being repaired. They count as replicas only in `next`.
    private(set) var emptied: [NodeID] = []
    /// The number of changes in `current`, and of all changes.
    private var settled = 0
    private var applied = 0
    let copies: Int

    init(_ name: PlacementName, roster: Roster, copies: Int) {
        guard let first = try? ClusterPlacement(name, members: roster.members, capacity: roster.nodes) else {
            preconditionFailure("\(name.rawValue) can't place keys on \(roster.members.count) equal nodes")
        }
        current = first
        self.roster = roster
        self.copies = copies
    }

    /// The replicas of a key that must answer.
    var quorum: Int { copies / 2 + 1 }

    /// The old members that have their data.
    var sources: [NodeID] { current.members.filter { !emptied.contains($0) } }

    /// Without this many sources, each key still has a majority of its old replicas among the others. It is negative if
    /// too many members have lost their data.
    var sparedSources: Int { copies - quorum - emptied.count }

    /// The placements of a later layout; nil if its changes are impossible.
    func advanced(to layout: Layout) -> Placements? {
        var (later, last) = (self, next ?? current)
        (later.settled, later.applied) = (layout.changes.count - layout.moving, layout.changes.count)
        guard later.applied >= applied, later.settled == settled || later.settled >= applied else { return nil }
        if later.settled == applied { later.current = last }
        for place in applied..<later.applied {
            let change = layout.changes[place]
            if let order = change.order {
                guard later.roster.objection(to: order) == nil,
                    (try? change.kind == .join ? last.add(change.node) : last.remove(change.node)) != nil
                else { return nil }
                later.roster.note(order)
            }
            if place + 1 == later.settled { later.current = last }
        }
        later.next = layout.isMoving ? last : nil
        let repaired = layout.changes[later.settled...].filter { $0.kind == .repair }.map(\.node)
        later.emptied = later.current.members.filter(repaired.contains)
        return later
    }

    /// Finds a key's replicas.
    func find(_ key: Bytes, into sets: inout ReplicaSets) {
        let hash = key.withUnsafeBytes { current.hash($0) }
        current.replicas(of: hash, count: copies, into: &sets.current)
        if !emptied.isEmpty { sets.current.removeAll { emptied.contains(NodeID($0)) } }
        sets.next.removeAll(keepingCapacity: true)
        next?.replicas(of: hash, count: copies, into: &sets.next)
    }
}

/// The replicas of one key.
struct ReplicaSets: Sendable {
    var current: [PlacementNodeID] = []
    /// Its replicas after the change that is under way; empty while no data moves.
    var next: [PlacementNodeID] = []

    /// The replicas that the change adds.
    var gained: [PlacementNodeID] { next.filter { !current.contains($0) } }

    /// Whether some nodes are a quorum of both sets.
    func isQuorum(_ nodes: [PlacementNodeID], of size: Int) -> Bool {
        current.count(where: nodes.contains) >= size && (next.isEmpty || next.count(where: nodes.contains) >= size)
    }
}

extension NodeID {
    init(_ placed: PlacementNodeID) { self.init(placed.rawValue) }
    var placed: PlacementNodeID { PlacementNodeID(rawValue: rawValue) }
    var place: Int { Int(rawValue) }
}
