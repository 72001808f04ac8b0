import Consensus
import ProtocolKit
import Verification
import Workload

/// Adds the file system to a registry.
@_documentation(visibility: internal)
@inlinable
public func registerFileSystem<Registry: SystemRegistry>(_ registry: inout Registry) {
    registry.add(DistributedFileSystem.self)
}

/// The catalogue entry for a cluster of ``FileNode``.
@_documentation(visibility: internal)
public struct DistributedFileSystem: ClusterSystem {
    public typealias Node = FileNode
    public typealias Client = FileClient
    public typealias ProvidedService = FileService

    private let options: FileSystemOptions

    public static let descriptor = SystemDescriptor(
        name: "file-system", family: .consensus,
        summary: "distributed file system: names on Raft, blocks written through pipelines of data nodes",
        source: "Ghemawat, Gobioff & Leung 2003; Shvachko et al. 2010", options: FileSystemOptions.self,
        defaultNodes: 7,
        nodeRange: 2...64
    ).noting(.fileSystem)

    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try FileSystemOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func check(nodes: Int) throws(OptionError) {
        guard nodes < options.nameNodes + options.replicas else { return }
        throw .unsuitable(
            "name-nodes=\(options.nameNodes) and replicas=\(options.replicas) need at least "
                + "\(options.nameNodes + options.replicas) nodes, not \(nodes)", system: Self.descriptor.name)
    }

    public func objection(to workload: WorkloadOptions) -> String? {
        if case .fixed(Transfer.leastBytes...) = workload.valueSize { return nil }
        return "its transfers have one size, of at least \(Transfer.leastBytes) bytes; give such a --value-size"
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        FileNode(id: id, nodes: members.count, options: options)
    }

    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) -> Client {
        makeClient(
            number: number, members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds,
            keyPrefix: nil)
    }

    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64, keyPrefix: String?
    ) -> Client {
        FileClient(
            number: number, members: members, nameNodes: options.nameNodes, preferred: preferred,
            timeoutNanoseconds: timeoutNanoseconds, keyPrefix: keyPrefix)
    }

    public var promise: FilePromise { FilePromise() }

    public var hasLeader: Bool { true }

    public func role(of node: NodeID, nodes: Int) -> String? {
        node.rawValue < options.nameNodes ? "name-node" : ClusterRoles.dataNode
    }

    /// An operation on names is one of Raft. Opening, syncing and locating add the way from the data node to the leader
    /// and back. An append goes down the pipeline, and each further node answers the writer.
    ///
    /// With more data nodes than replicas, the cost of bytes depends on whether the client's node holds the block.
    public func costs(nodes: Int) -> [OperationCost] {
        let (names, replicas) = (options.nameNodes, options.replicas)
        func raft(_ kind: FileOperation.Kind, isLogged: Bool, relays: Int = 0) -> OperationCost {
            OperationCost(
                kind: "\(kind)", messageDelays: (names == 1 ? 2 : 4) + relays, messages: 2 * (names - 1) + relays,
                syncDelays: isLogged ? 1 : 0, syncs: isLogged ? names : 0, disksBusy: isLogged ? names : 1)
        }
        let ofNames =
            [.create, .delete, .rename].map { raft($0, isLogged: true) }
            + [.stat, .list].map { raft($0, isLogged: false) }
            + [.open, .sync, .close].map { raft($0, isLogged: true, relays: 2) }
        guard nodes == names + replicas else { return ofNames }
        let write = OperationCost(
            kind: "write", messageDelays: replicas == 1 ? 2 : replicas + 2, messages: 2 * (replicas - 1), syncDelays: 1,
            syncs: replicas, disksBusy: replicas)
        return ofNames + [write, raft(.read, isLogged: false, relays: 2)]
    }

    /// A minority of the name nodes may fail, and fewer data nodes than an append needs. A node that rots is one of them.
    public func faultModel(nodes: Int) -> FaultModel {
        let tolerated = min((options.nameNodes - 1) / 2, (options.replicas - 1) / 2)
        return FaultModel(tolerated: max(0, tolerated - (options.rot > 0 ? 1 : 0)), replacesNodes: true)
    }

    public static func replicaState(of node: Node) -> ReplicaState? { node.names?.raft.replicaState }

    /// Frequent checkpoints, tiny blocks, and bits that flip.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        var options: [(name: String, value: String)] = []
        if random.chance(0.5) { options.append(("snapshot-bytes", "4096")) }
        if random.chance(0.5) { options.append(("block-bytes", "\(16 << random.below(5))")) }
        if random.chance(0.2) { options.append(("rot", "10")) }
        return VariantOptions(options)
    }

    /// Times that fit a simulated run, and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        let logs: Circumstances = ["seeds alike", "workload append=2,read=1", "keys 4"]
        return switch FileSystemFault(named: mutation) {
        case nil: ["options dead-ms=300,lease-ms=500,election-ms=100", "keys 16", "timeout 1s"]
        case .ackBeforeSync:
            logs.with(
                "options name-nodes=1,replicas=1", "nodes 3", "operations 300", "think 2ms", "sync 1ms..40ms",
                "unsynced lost", "crash every 50ms for 1ms..5ms")
        case .noLeaseCheck, .acceptOldStamp: logs.with("faults none", "think 2ms", "messages uniform 100us 5ms")
        // A pipeline loses a node that has an unsynced append of the writer before.
        case .serveOldStamp:
            logs.with(
                "options dead-ms=50,block-bytes=64", "workload append=1,read=3", "operations 1500", "think 2ms",
                "faults none",
                "loss 0.1")
        case .skipChecksum: logs.with("options rot=2,block-bytes=64", "operations 200", "faults none")
        case .noRepair: ["seeds alike", "crash every 200ms for 100ms..500ms"]
        case .followerReads:
            ["workload race=2,list=1,rename=1", "keys 4", "think 2ms", "partition every 200ms for 200ms..600ms"]
        }
    }

    public static var invariants: [InvariantCheck<Node>] { [InvariantCheck(resting: Redundancy())] }
}
