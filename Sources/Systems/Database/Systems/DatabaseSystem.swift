import ProtocolKit
import Workload

/// A sharded database under one of its loads. All of them have the same nodes.
public protocol DatabaseSystem: ClusterSystem, SystemOptions where Node == DatabaseNode {
    /// The chosen options.
    var options: DatabaseOptions { get }
}

extension DatabaseSystem {
    /// Creates the system with the given options and, for tests, a planted fault.
    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        try self.init(options, mutation: mutation, for: Self.descriptor)
    }

    /// A partition can't have more replicas than there are nodes.
    public func check(nodes: Int) throws(OptionError) {
        guard let replicas = options.replicas, replicas > nodes else { return }
        throw .unsuitable("\(replicas) replicas need at least \(replicas) nodes", system: Self.descriptor.name)
    }

    /// Creates a node that hasn't started yet.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> DatabaseNode {
        DatabaseNode(id: id, nodes: members.count, options: options)
    }

    /// `leader` is the leader of the catalogue's group.
    public var hasLeader: Bool { true }

    /// The properties that are checked after every step, and at the end.
    public static var invariants: [InvariantCheck<DatabaseNode>] {
        [InvariantCheck(GroupSafety()), InvariantCheck(resting: SettledPartitions())]
    }

    /// Small checkpoints and pieces, partitions by range, and splits by size.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        let choices = [("snapshot-bytes", "4096"), ("by", "range"), ("split-keys", "2")].filter { _ in
            random.chance(0.5)
        }
        return VariantOptions(choices.filter { name, _ in descriptor.options.contains { $0.name == name } })
    }

    /// Four nodes whose few partitions split and move all the time.
    static var restless: Circumstances {
        ["nodes 4", "keys 8", "operations 200", "options partitions=2,election-ms=60,reshape-ms=40,reshapes=12"]
    }

    func faultModel(nodes: Int, includesClients: Bool) -> FaultModel {
        FaultModel(tolerated: (options.replicas(among: nodes) - 1) / 2, includesClients: includesClients)
    }

    /// The cost of a round of a group: a write, or a read without the sync. Nil if partitions split and move at random.
    func cost(of kind: String, nodes: Int, writes: Bool) -> OperationCost? {
        let replicas = options.replicas(among: nodes)
        guard options.churnPause == nil else { return nil }
        return OperationCost(
            kind: kind, messageDelays: replicas == 1 ? 2 : 4, messages: 2 * (replicas - 1), syncDelays: writes ? 1 : 0,
            syncs: writes ? replicas : 0, disksBusy: writes ? replicas : 0)
    }
}

extension SystemDescriptor {
    init(database name: String, family: Family, _ summary: String, source: String, options: (some SystemOptions).Type) {
        self.init(
            name: name, family: family, summary: summary, source: source, options: options, defaultNodes: 3,
            nodeRange: 1...Partition.mostMembers)
    }
}
