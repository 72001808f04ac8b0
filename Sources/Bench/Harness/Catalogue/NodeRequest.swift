import LoopbackRuntime
import Migration
import ProtocolKit
import Records

/// The settings of one node that runs as a process of its own (`coordbench node`).
package struct NodeRequest: Sendable {
    package var options: VariantOptions
    package var configuration: NodeConfiguration
    /// A planted fault of the protocol, for tests.
    package var mutation: String?
    /// Tells the user what happened to the node's folder.
    package var note: @Sendable (String) -> Void = { _ in }

    package init(options: VariantOptions, configuration: NodeConfiguration, mutation: String? = nil) {
        self.options = options
        self.configuration = configuration
        self.mutation = mutation
    }

    /// Migrates the node's folder if an earlier revision wrote it in another format.
    func migrate(_ system: String) throws(RuntimeError) {
        guard configuration.durability != .memory, !configuration.isReplacement, let folder = configuration.dataFolder
        else { return }
        let migration = NodeMigration(
            folder: folder, system: system, nodes: configuration.members.count,
            identity: LogFormat.Identity(cluster: configuration.cluster, node: configuration.id.rawValue))
        if let kept = try migration.run() { note(NodeMigration.sentence(keptIn: kept)) }
    }
}

/// The settings of a cluster for interactive use (`coordbench serve`).
package struct ServeRequest: Sendable, Hashable {
    package var options: VariantOptions
    package var nodes: Int
    package var durability: Durability
    package var isolation: PlannedTrial.Isolation
    /// The first node's client port, followed consecutively by the others; 0 picks free ports.
    package var clientPort: UInt16
    package var host: String
    package var dataFolder: String
    /// The path of this program, for nodes in processes of their own.
    package var executable: String
    /// The nodes that start as replacements of themselves.
    package var replaced: [Int] = []
    package var secret: ClusterSecret?

    package init(
        options: VariantOptions, nodes: Int, durability: Durability, isolation: PlannedTrial.Isolation,
        clientPort: UInt16, host: String, dataFolder: String, executable: String
    ) {
        self.options = options
        self.nodes = nodes
        self.durability = durability
        self.isolation = isolation
        self.clientPort = clientPort
        self.host = host
        self.dataFolder = dataFolder
        self.executable = executable
    }
}

/// One node of a served cluster.
package struct ServedNode: Sendable, Hashable {
    package var id: NodeID
    /// Where clients reach it: `host:port`.
    package var clientAddress: String
    package var isLeader: Bool
}
