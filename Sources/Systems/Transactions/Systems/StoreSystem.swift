import ProtocolKit
import Verification
import Workload

/// A transactional store, which differs from the others in its concurrency control.
public protocol StoreSystem: ClusterSystem, SystemOptions
where Node == StoreNode, Client == StoreClient, ProvidedService == TransactionService {
    /// The chosen options.
    var design: StoreDesign { get }
    /// The options that make a store's own rare paths common.
    static func rareChoices(_ random: inout SeededGenerator) -> [(name: String, value: String)]
}

/// The options of a store, as its nodes and clients use them.
public struct StoreDesign: Sendable {
    let settings: StoreSettings
}

extension StoreSystem {
    /// Creates the system with the given options and, for tests, a planted fault.
    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        try self.init(options, mutation: mutation, for: Self.descriptor)
    }

    /// Node 0, or a shard.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> StoreNode {
        StoreNode(id: id, members: members.count, settings: design.settings)
    }

    /// A client of all nodes.
    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) -> StoreClient
    {
        StoreClient(nodes: members.count, settings: design.settings, timeoutNanoseconds: timeoutNanoseconds)
    }

    /// No single command is an operation: clients build each transaction from several.
    public static var takesServiceCommands: Bool { false }

    /// The isolation level.
    public var promise: IsolationPromise { IsolationPromise(design.settings.level) }

    /// Nodes may crash and come back, and clients may crash in the middle of a transaction.
    public func faultModel(nodes: Int) -> FaultModel { FaultModel(tolerated: 0, includesClients: true) }

    /// `coordinator` or `oracle` for node 0, otherwise `shard`.
    public func role(of node: NodeID, nodes: Int) -> String? {
        node == Partitions.coordinator ? design.settings.roleOfFirstNode : "shard"
    }

    /// Equal for all nodes only once no transaction and no lock is left at any.
    public static func replicaState(of node: StoreNode) -> ReplicaState? {
        ReplicaState(replica: "n\(node.id)", applied: 1, digest: node.isIdle ? 0 : UInt64(node.id.rawValue) + 1)
    }

    /// Where the nodes can be killed.
    public static var crashPoints: [CrashPoint] {
        [
            CrashPoint("prepared", "shard: its writes are being logged, and it hasn't answered"),
            CrashPoint("votes-in", "coordinator: all have voted yes, nothing is decided"),
            CrashPoint("decided", "the deciding node: the commit is being logged, and no other node knows it"),
        ].filter { $0.name != "votes-in" || !Self().design.settings.isCommittedByClients }
    }

    /// None: atomicity and isolation show in the history.
    public static var invariants: [InvariantCheck<StoreNode>] { [] }

    /// By default a store has no choices of its own.
    public static func rareChoices(_ random: inout SeededGenerator) -> [(name: String, value: String)] { [] }

    /// Frequent checkpoints and short lives, and the store's own choices.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        var options = rareChoices(&random)
        if random.chance(0.5) { options.append(("checkpoint", "20")) }
        if random.chance(0.5) { options.append(("lifetime", "\(250 << random.below(3))")) }
        return VariantOptions(options)
    }

    /// All kinds of transaction on few keys, and what exposes each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        guard let fault = StoreFault(named: mutation) else {
            return [
                "keys 8", "operations 200", "timeout 2s",
                "workload list-append=50,write-skew=20,long=2,ycsb=12,bank=12,bank-audit=4",
            ]
        }
        let contended: Circumstances = ["seeds alike", "think 1ms", "faults none"]
        switch fault {
        case .voteBeforeSync:
            return ["seeds alike", "sync 5ms..20ms", "unsynced lost", "crash every 40ms for 1ms..20ms"]
        case .releaseEarly, .skipValidation, .unlockReads: return contended.with("workload write-skew")
        case .skipCertification: return contended.with("options level=serializable", "workload write-skew")
        case .reuseTimestamp, .collectEarly, .commitBeforePrewrites: return contended
        }
    }

    /// The costs of the bank's transactions, which have a fixed number of steps, without conflicts.
    ///
    /// BEGIN and each step are a round trip, and a JOIN travels with a shard's first step. On a single node BEGIN does.
    ///
    /// **A coordinator's commit** on N shards takes 4 delays and 3N messages: prepare, vote and outcome. The shards'
    /// records are synced in parallel, and then the decision. Readers log nothing and get no outcome. A single node syncs
    /// both records at once.
    ///
    /// **A client's commit** takes three round trips: the prewrites, the timestamp and the primary. The other shards learn
    /// it afterwards.
    ///
    /// **A reader below serializable** only releases its snapshot, and doesn't wait for that.
    public func costs(nodes: Int) -> [OperationCost] {
        let isAlone = nodes == 1
        func cost(_ kind: TransactionKind, steps: Int, shards: Int, writes: Bool) -> OperationCost {
            let remote = isAlone ? 0 : shards
            var (delays, requests, messages) = (2 * steps + (isAlone ? 0 : 2), 1 + remote + steps, 0)
            var syncs: (delays: Int, all: Int) = writes ? (2, shards + 1) : (0, 0)
            if !writes, design.settings.releasesReaders {
                requests += remote + 1
            } else if design.settings.isCommittedByClients {
                (delays, requests) = (delays + 6, requests + 2 * shards + 1)
            } else {
                (delays, requests, messages) = (delays + (isAlone ? 2 : 4), requests + 1, remote * (writes ? 3 : 2))
                if writes, isAlone { syncs = (1, 1) }
            }
            return OperationCost(
                kind: kind.rawValue, outcome: "committed", messageDelays: delays, messages: messages,
                clientMessages: 2 * requests, syncDelays: syncs.delays, syncs: syncs.all, disksBusy: writes ? shards : 0
            )
        }
        let shards = Partitions(nodes: nodes).shards.count
        return [
            cost(.bank, steps: 4, shards: min(2, shards), writes: true),
            cost(.bankAudit, steps: Partitions.count, shards: shards, writes: false),
        ]
    }
}

extension SystemDescriptor {
    init(store name: String, _ summary: String, source: String, options: (some SystemOptions).Type) {
        self.init(
            name: name, family: .commit, summary: summary, source: source, options: options, defaultNodes: 3,
            nodeRange: 1...Partitions.count + 1)
    }
}
