import KeyValue
import ProtocolKit
import Replication

/// A single unreplicated server, the baseline for the other systems.
public struct UnreplicatedSystem: ClusterSystem {
    /// The server.
    public typealias Node = Unreplicated<KeyValueStore>
    /// The system's client.
    public typealias Client = KeyValueClient<Node>
    public typealias ProvidedService = KeyValueService

    private let options: ReplicaOptions

    /// Name and options.
    public static let descriptor = SystemDescriptor(
        name: "unreplicated", family: .consensus, summary: "one key-value server with a log: the upper bound",
        source: "no replication", options: ReplicaOptions.self, defaultNodes: 1, nodeRange: 1...1
    ).noting(.unreplicated)

    /// The server with the given options.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try ReplicaOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        Unreplicated(id: id, options: options)
    }

    /// Request, sync, reply; a read is answered from memory.
    public func costs(nodes: Int) -> [OperationCost] {
        KeyValueService.kinds.map { kind in
            let syncs = kind == "get" ? 0 : 1
            return OperationCost(kind: kind, messageDelays: 2, messages: 0, syncDelays: syncs, syncs: syncs)
        }
    }

    /// A single server needs no agreement invariants.
    public static var invariants: [InvariantCheck<Node>] { [] }
}
