import Placement
import ProtocolKit

/// Chooses the data nodes of a block by rendezvous hashing, in as many zones as possible.
struct BlockPlacement: Sendable {
    private static let mostCached = 64

    /// All data nodes.
    let all: NodeSet
    private let options: FileSystemOptions
    private var functions: [NodeSet: Rendezvous] = [:]

    init(nodes: Int, options: FileSystemOptions) {
        all = NodeSet((min(nodes, options.nameNodes)..<nodes).map { NodeID(UInt32($0)) })
        self.options = options
    }

    /// The nodes that should hold a block if only `eligible` can; all of these if they are too few.
    mutating func nodes(of block: BlockID, among eligible: NodeSet) -> [NodeID] {
        if functions[eligible] == nil {
            if functions.count == Self.mostCached { functions = [:] }
            let members = eligible.nodes.map { node in
                let zone = (Int(node.rawValue) - options.nameNodes) % options.zones
                return PlacementNode(id: PlacementNodeID(rawValue: node.rawValue), zone: "\(zone)")
            }
            functions[eligible] = try? Rendezvous(nodes: members)
        }
        var chosen: [PlacementNodeID] = []
        functions[eligible]?.replicas(forKeyHash: block.rawValue, count: options.replicas, into: &chosen)
        return chosen.map { NodeID($0.rawValue) }
    }
}

extension NodeSet {
    init(_ nodes: [NodeID]) { self = nodes.reduce([]) { $0.union(NodeSet($1)) } }

    init(_ node: NodeID) { self.init(Int(node.rawValue)) }

    func contains(_ node: NodeID) -> Bool { contains(Int(node.rawValue)) }

    /// The members in ascending order.
    var nodes: [NodeID] { (0..<64 - rawValue.leadingZeroBitCount).filter(contains).map { NodeID(UInt32($0)) } }
}
