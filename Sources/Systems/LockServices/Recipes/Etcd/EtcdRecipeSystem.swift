import Consensus
import Locks
import ProtocolKit
import Replication
import Verification

/// Locks that follow etcd's client recipe, on a replicated key-value store with revisions.
public struct EtcdRecipeSystem: LockRecipeSystem {
    public typealias Node = EtcdRecipe.Node
    /// The clients' recipe.
    public typealias Recipe = EtcdRecipe

    public let options: RecipeOptions

    public static let descriptor = SystemDescriptor(
        name: "etcd-recipe", family: .locks,
        summary: "keys with leases in the order of their create revisions, on a replicated key-value store",
        source: "etcd 3.4, client/v3/concurrency: Mutex", options: RecipeOptions.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.etcdRecipe)

    /// Creates the system with the given options.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try RecipeOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        var node = Node(
            id: id, members: members,
            options: RaftOptions(replica: options.replica, electionTimeout: options.electionTimeout))
        node.replica.machine.fault = options.fault
        return node
    }

    /// Without contention each operation is one write of Raft: request, AppendEntries, response, reply; N−1 messages
    /// each way; leader and followers sync in parallel.
    ///
    /// A waiting client sets a watch, one more write, while others hold the lock. A hand-over then takes the deletion,
    /// the notice, and a read that a quorum confirms.
    public func costs(nodes: Int) -> [OperationCost] {
        Self.operationKinds.map {
            OperationCost(
                kind: $0, messageDelays: nodes == 1 ? 2 : 4, messages: 2 * (nodes - 1), syncDelays: 1, syncs: nodes,
                disksBusy: nodes)
        }
    }

    /// The server's applied state; nil if it doesn't consider itself a member.
    public static func replicaState(of node: Node) -> ReplicaState? { node.replicaState }

    /// The properties of figure 3 of the Raft paper that hold at all times. The others are checked with the key-value
    /// store.
    public static var invariants: [InvariantCheck<Node>] {
        [
            InvariantCheck(ElectionSafety<SessionStore<RevisionOperation>>()),
            InvariantCheck(LogMatching(\Node.replica)),
            InvariantCheck(StateMachineSafety(\Node.replica)),
        ]
    }
}
