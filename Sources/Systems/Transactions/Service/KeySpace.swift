import ProtocolKit
import Workload

/// The keys of one kind of data. A key is made of the load's prefix, the space and an index.
enum KeySpace: Int64, CaseIterable {
    case list, register, account

    private static let indexBits: Int64 = 28

    init(_ kind: TransactionKind) {
        switch kind {
        case .listAppend, .long, .writeSkew: self = .list
        case .ycsb: self = .register
        case .bank, .bankAudit: self = .account
        }
    }

    /// The spaces that a load uses.
    static func all(in options: WorkloadOptions) -> [KeySpace] {
        allCases.filter(options.mix.kinds.compactMap(TransactionKind.init).map(KeySpace.init).contains)
    }

    /// The number of keys. Lists come in pairs, and accounts in branches with one account in each partition.
    func count(in options: WorkloadOptions) -> Int {
        let unit = self == .account ? Partitions.count : self == .list ? 2 : 1
        return (min(options.keyCount, 1 << (Self.indexBits - 1)) + unit - 1) / unit * unit
    }

    /// The key with index 0. It depends on the key prefix, which keeps apart the runs on a server that stays up.
    func firstKey(in options: WorkloadOptions) -> Int64 {
        // FNV-1a
        let digest = (options.keyPrefix ?? "").utf8.reduce(UInt32(0)) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return (Int64(digest) << 2 | rawValue) << Self.indexBits
    }

    /// `list 5`.
    static func words(for key: Int64) -> String {
        "\(KeySpace(rawValue: key >> indexBits & 3) ?? .list) \(key & (1 << indexBits - 1))"
    }
}

/// Where keys are kept. A key's partition is its remainder by 8, and the partitions are dealt out to the shards.
///
/// A single node is coordinator and shard. In a larger cluster node 0 coordinates, and the others are shards.
struct Partitions: Sendable {
    static let count = 8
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
