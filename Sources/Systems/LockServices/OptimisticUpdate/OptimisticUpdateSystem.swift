import Consensus
import KeyValue
import Locks
import ProtocolKit
import Verification

struct OptimisticUpdateOptions: SystemOptions {
    let pause: RandomPause
    let pace: Pace
    let fault: OptimisticUpdateFault?

    init(_ options: inout OptionReader) {
        (pause, pace) = (RandomPause(&options), options.pace())
        fault = options.plantedFault()
    }
}

/// Planted faults, for tests of the checkers.
enum OptimisticUpdateFault: String, PlantedFault {
    case blindWrite = "blind-write: a value is written only if it is still the one that was read"
}

/// Updates without a lock, to compare with locks: one operation reads, computes and writes, as a client does between
/// `acquire` and `release`. The store is `raft` with its default options.
///
/// An update without contention costs a read and a compare-and-set: for N servers 8 delays, 4(N−1) messages, one sync
/// delay and N syncs. Each retry after a conflict costs the same again.
public struct OptimisticUpdateSystem: ClusterSystem {
    public typealias Node = Raft<KeyValueStore>
    /// A client that computes new values itself.
    public typealias Client = OptimisticClient
    /// The values that increments return reveal lost updates.
    public typealias ProvidedService = KeyValueService

    private let settings: OptimisticUpdateOptions
    private let store: RaftSystem

    public static let descriptor = SystemDescriptor(
        name: "optimistic-update", family: .locks,
        summary: "no lock: reads a replicated value, computes, writes if nothing has changed, or retries",
        source: "Kung & Robinson, On optimistic methods for concurrency control, 1981",
        options: OptimisticUpdateOptions.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.optimisticUpdate)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try OptimisticUpdateOptions(options, mutation: mutation, for: Self.descriptor)
        store = try RaftSystem(options: VariantOptions().following(settings.pace))
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node { store.makeNode(id, members: members) }

    /// A client of the store that adds by compare-and-set.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> OptimisticClient {
        OptimisticClient(
            store: store.makeClient(
                number: number, members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds),
            pause: settings.pause, timeoutNanoseconds: timeoutNanoseconds,
            comparesValues: settings.fault != .blindWrite)
    }

    /// Reads, and updates of numbers.
    public static var operationKinds: [String] { ["get", "increment"] }
    /// Updates only.
    public static var defaultMix: String { "increment" }
    /// As many numbers as a lock service has locks, so that updates conflict.
    public static var loadDefaults: LoadDefaults { LoadDefaults(keyCount: LockService.loadDefaults.keyCount) }

    /// A read's cost; an update's is that of a read and of a compare-and-set.
    public func costs(nodes: Int) -> [OperationCost] {
        let costs = store.costs(nodes: nodes)
        guard let read = costs.first(where: { $0.kind == "get" }), var update = costs.first(where: { $0.kind == "cas" })
        else { return [] }
        update.kind = "increment"
        update.messageDelays += read.messageDelays
        update.messages += read.messages
        update.clientMessages = 4
        return [read, update]
    }

    /// The same as for the underlying store.
    public func faultModel(nodes: Int) -> FaultModel { store.faultModel(nodes: nodes) }

    /// The same as for the underlying store.
    public static func replicaState(of node: Node) -> ReplicaState? { RaftSystem.replicaState(of: node) }

    /// The same as for the underlying store.
    public static var invariants: [InvariantCheck<Node>] { RaftSystem.invariants }
}
