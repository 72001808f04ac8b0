import ProtocolKit

/// Where keys are kept. A key's partition is its remainder by 8, and the partitions are dealt out to the shards.
///
/// A single node is coordinator and shard. In a larger cluster node 0 coordinates, and the others are shards.
struct Partitions: Sendable {
    static let count = TransactionService.partitions
    static let coordinator = NodeID(0)

    let nodes: Int

    var shards: Range<Int> { nodes == 1 ? 0..<1 : 1..<nodes }

    func shard(of key: Int64) -> NodeID {
        NodeID(UInt32(shards.lowerBound + Int(key & Int64(Self.count - 1)) % shards.count))
    }
}

extension NodeSet {
    init(_ node: NodeID) { self.init(Int(node.rawValue)) }

    /// Calls `body` with each node, in ascending order.
    func forEachNode(_ body: (NodeID) -> Void) {
        var rest = rawValue
        while rest != 0 {
            body(NodeID(UInt32(rest.trailingZeroBitCount)))
            rest &= rest - 1
        }
    }
}
