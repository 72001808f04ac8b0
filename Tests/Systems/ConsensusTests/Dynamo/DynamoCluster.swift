import ByteCoding
import ProtocolKit

@testable import Consensus

/// Dynamo nodes driven by hand.
typealias DynamoCluster = SteppedNetwork<Dynamo>

extension SteppedNetwork<Dynamo> {
    /// Creates `count` running, connected nodes.
    convenience init(_ count: Int = 3, options: DynamoOptions = DynamoOptions()) {
        self.init(count, tellsLinks: true) { Dynamo(id: $0, members: $1, options: options) }
        for node in 0..<count { start(node) }
    }

    /// The receivers of the messages in flight.
    var receivers: [Int] { network.map { Int($0.to.rawValue) } }

    /// The cell of a key in a node's store.
    func cell(_ key: Bytes, at node: Int) -> Cell? { nodes[node]?.store.cell(key, hash: KeyHash.hash(key)) }

    /// The key's preference list.
    func preferences(_ key: Bytes) -> [Int] {
        let (ring, partition) = (make(NodeID(0)).ring, PreferenceRing.partition(of: KeyHash.hash(key)))
        return (0..<ring.nodes).map { ring.node(partition, rank: $0) }
    }
}

extension DynamoRequest {
    static func set(_ key: Bytes, _ value: Bytes) -> DynamoRequest { DynamoRequest(.put, key: key, value: value) }
    static func read(_ key: Bytes) -> DynamoRequest { DynamoRequest(.get, key: key) }
    static func remove(_ key: Bytes) -> DynamoRequest { DynamoRequest(.delete, key: key) }
}
