import KeyValue
import ProtocolKit
import Replication
import Verification

/// The catalogue entry for a key-value store replicated by Raft.
public struct RaftSystem: ClusterSystem {
    /// A server of the key-value store.
    public typealias Node = Raft<KeyValueStore>
    /// A client that follows redirects.
    public typealias Client = KeyValueClient<Node>
    public typealias ProvidedService = KeyValueService

    let options: RaftOptions

    public static let descriptor = SystemDescriptor(
        name: "raft", family: .consensus,
        summary: "replicated key-value store behind an elected leader",
        source: "Ongaro & Ousterhout 2014; Ongaro's thesis 2014, chapters 3, 4, 5, 6, 9 and 10",
        options: RaftOptions.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.raft)

    /// Raft with the given options.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try RaftOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// There can't be more voters than nodes.
    public func check(nodes: Int) throws(OptionError) {
        guard let voters = options.voters, voters > nodes else { return }
        throw .invalidValue(option: "voters", value: "\(voters)", valid: "0...\(nodes), the number of nodes")
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        Raft(id: id, members: members, options: options)
    }

    /// Whether the `sessions` option is on.
    public var hasSessions: Bool { options.hasSessions }

    /// A write: request, AppendEntries, response, reply; N−1 messages each way, N being the voters. Leader and
    /// followers sync in parallel, or one after the other with `parallel=off`. A read by `read-index` costs the same
    /// without the sync. Under a lease it costs only the client's two messages. A single server asks no other.
    public func costs(nodes all: Int) -> [OperationCost] {
        let nodes = min(all, options.voters ?? all)
        return options.reads.costs(
            nodes: nodes, messages: 2 * (nodes - 1), messageDelays: nodes == 1 ? 2 : 4,
            syncDelays: options.isParallel || nodes == 1 ? 1 : 2)
    }

    /// A minority of the voters may fail. A server that has lost its disk comes back as a learner and is admitted again
    /// by a change of the membership.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(
            tolerated: (min(nodes, options.voters ?? nodes) - 1) / 2,
            clocks: options.reads == .lease ? .steady : .any, replacesNodes: true)
    }

    /// A server's applied index and state digest, or nil if it isn't in its latest configuration.
    public static func replicaState(of node: Node) -> ReplicaState? { node.replicaState }

    /// Snapshots after every few entries, messages of single entries, short pipelines.
    public static func rareOptions(seed: UInt64) -> VariantOptions { .rareForReplicatedLogs(seed: seed) }

    public static var invariants: [InvariantCheck<Node>] { Node.invariants }
}
