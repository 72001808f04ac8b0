import ProtocolKit

/// A client's copy of the catalogue, with the node that it asks about each partition.
struct Routes: Sendable {
    private(set) var partitioning = Partitioning.hash
    private var map = PartitionMap()
    /// The node for the catalogue's group, and then for each partition.
    private var leaders: [NodeID]
    private let nodes: Int

    init(nodes: Int, first: NodeID) { (self.nodes, leaders) = (nodes, [first]) }

    var isEmpty: Bool { leaders.count == 1 }

    /// A number that is equal for the requests of one partition.
    func place(of request: DatabaseRequest) -> Int { request.position(by: partitioning).map(place) ?? 0 }
    func place(ofRow key: Int64) -> Int { place(at: partitioning.position(ofRow: key)) }
    private func place(at position: UInt64) -> Int { map.place(of: position) + 1 }

    func node(for request: DatabaseRequest) -> NodeID { leaders[place(of: request)] }

    /// Notes that `server` has sent a request on, or can't serve it if `leader` is nil.
    mutating func redirect(_ request: DatabaseRequest, from server: NodeID, to leader: NodeID?) {
        let place = place(of: request)
        if let leader, leader.place < nodes {
            leaders[place] = leader
        } else if leaders[place] == server {
            leaders[place] = successor(of: server)
        }
    }

    /// Asks another node in place of one that is out of reach. Every node redirects.
    mutating func avoid(_ server: NodeID) {
        for place in leaders.indices where leaders[place] == server { leaders[place] = successor(of: server) }
    }

    private func successor(of server: NodeID) -> NodeID { NodeID((server.rawValue + 1) % UInt32(nodes)) }

    /// Takes over what a node knows, except where the copy has a later epoch.
    mutating func learn(_ listing: PartitionListing) {
        partitioning = listing.partitioning
        for (partition, leader) in listing.entries
        where leader.place < nodes && leaders.count <= 4 * PartitionMap.mostPartitions {
            map.learn(partition)
            let place = place(at: partition.id.start)
            if leaders.count == map.partitions.count { leaders.insert(leader, at: place) }
            if map.partitions[place - 1].epoch == partition.epoch { leaders[place] = leader }
        }
    }
}
