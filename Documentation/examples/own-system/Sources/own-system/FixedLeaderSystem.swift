import KeyValue
import ProtocolKit
import Replication
import Verification

struct FixedLeaderOptions: SystemOptions {
    /// A planted fault, to check that the simulator detects it.
    enum Fault: String, PlantedFault {
        case sendBeforeSync = "send-before-sync: the leader sends only what is on its own disk"
    }

    let replica: ReplicaOptions
    let fault: Fault?

    init(_ options: inout OptionReader) {
        replica = ReplicaOptions(&options)
        fault = options.plantedFault()
    }
}

/// Describes the protocol to `coordbench`.
struct FixedLeaderSystem: ClusterSystem {
    typealias Client = KeyValueClient<FixedLeader>
    typealias ProvidedService = KeyValueService

    static let descriptor = SystemDescriptor(
        name: "fixed-leader", family: .consensus, summary: "a leader that never changes, and followers that have all",
        source: "the example in coordbench's documentation", options: FixedLeaderOptions.self, defaultNodes: 3,
        nodeRange: 2...9)

    let options: FixedLeaderOptions

    init(options: VariantOptions, mutation: String?) throws(OptionError) {
        self.options = try FixedLeaderOptions(options, mutation: mutation, for: Self.descriptor)
    }

    func makeNode(_ id: NodeID, members: [NodeID]) -> FixedLeader {
        FixedLeader(id: id, members: members, options: options)
    }

    /// The cost of one operation. For a write the leader syncs first, then all followers at once.
    func costs(nodes: Int) -> [OperationCost] {
        KeyValueService.kinds.map { kind in
            kind == "get"
                ? OperationCost(kind: kind, messageDelays: 2, messages: 0, syncDelays: 0, syncs: 0)
                : OperationCost(
                    kind: kind, messageDelays: 4, messages: 2 * (nodes - 1), syncDelays: 2, syncs: nodes,
                    disksBusy: nodes - 1)
        }
    }

    static func replicaState(of node: FixedLeader) -> ReplicaState? { node.replica.state }

    /// Checked after every step of a simulation.
    static var invariants: [InvariantCheck<FixedLeader>] {
        [InvariantCheck(StateMachineSafety(\FixedLeader.replica))]
    }
}
