import Consensus
import Locks
import ProtocolKit
import Replication
import Verification

/// Locks by ZooKeeper's recipe, on a replicated tree.
public struct ZooKeeperRecipeSystem: LockRecipeSystem {
    /// A server of the tree.
    public typealias Node = ZooKeeperRecipe.Node
    /// The clients' recipe.
    public typealias Recipe = ZooKeeperRecipe

    public let options: RecipeOptions

    public static let descriptor = SystemDescriptor(
        name: "zookeeper-recipe", family: .locks,
        summary: "ephemeral sequential nodes on a replicated tree, each client watching the one before its own",
        source: "Hunt, Konar, Junqueira & Reed, ZooKeeper, USENIX ATC 2010, section 2.4", options: RecipeOptions.self,
        defaultNodes: 3, nodeRange: 1...9
    ).noting(.zooKeeperRecipe)

    /// Creates the system with the given options.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try RecipeOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        var node = Node(
            id: id, members: members,
            options: ZabOptions(replica: options.replica, electionTimeout: options.electionTimeout))
        node.replica.machine.fault = options.fault
        return node
    }

    /// At the leader: an acquisition without contention creates a node and lists the children. The first is a write of
    /// Zab: request, PROPOSE, ACK, reply; PROPOSE, ACK and COMMIT for each of N−1 followers; all sync in parallel. The
    /// second is a local read. A release deletes the node, another write, and so is a fenced write.
    ///
    /// A waiting client sets a watch, one more write, while others hold the lock. A hand-over then takes the deletion,
    /// the notice and a local read.
    public func costs(nodes: Int) -> [OperationCost] {
        let writeDelays = nodes == 1 ? 2 : 4
        return Self.operationKinds.map { kind in
            let isAcquisition = kind == "acquire"
            return OperationCost(
                kind: kind, messageDelays: writeDelays + (isAcquisition ? 2 : 0), messages: 3 * (nodes - 1),
                clientMessages: isAcquisition ? 4 : 2, syncDelays: 1, syncs: nodes, disksBusy: nodes)
        }
    }

    /// The delivered transactions and the state's digest.
    public static func replicaState(of node: Node) -> ReplicaState? { node.replica.state }

    /// Checks that all replicas have the same log and the same state. Zab's own properties are checked with the
    /// key-value store.
    public static var invariants: [InvariantCheck<Node>] {
        [InvariantCheck(LogMatching(\Node.replica)), InvariantCheck(StateMachineSafety(\Node.replica))]
    }
}
