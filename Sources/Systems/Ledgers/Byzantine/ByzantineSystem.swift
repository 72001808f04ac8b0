import KeyValue
import ProtocolKit
import Verification
import Workload

/// The options of a Byzantine ledger.
struct ByzantineOptions: Sendable {
    let batch: Int
    let scheme: SignatureScheme
    let timeoutNanoseconds: UInt64
    let snapshotBytes: Int
    let twins: Int
    let silent: Int
    let fault: ByzantineFault?

    init(_ options: inout OptionReader, faults: [ByzantineFault]) {
        batch = options.integer("batch", 1...Block.mostTransactions, default: 1_024, "most transactions in a block")
        scheme = options.choice(
            "signatures", default: .ed25519, "how replicas sign; hash is free to forge, and shows what signatures cost")
        timeoutNanoseconds = options.timeout(
            "election-ms", 10...60_000, default: 300,
            "time that a transaction waits before a replica wants the next view; it doubles with each fruitless view")
        snapshotBytes = options.integer(
            "snapshot-bytes", 4_096...1 << 32, default: 8 << 20,
            "bytes of blocks between checkpoints, or about the size of the state if that is larger")
        twins = options.integer(
            "twins", 0...16, default: 0,
            "the last nodes, which are second copies of the first replicas, with their keys")
        silent = options.integer("silent", 0...16, default: 0, "the first replicas, which vote but never propose")
        fault = options.plantedFault(among: faults)
    }

    /// The interval at which a replica sends its status and repeats its messages.
    var tickNanoseconds: UInt64 { timeoutNanoseconds / 6 }
}

/// Planted faults that each disable one rule, to test the checkers.
enum ByzantineFault: String, PlantedFault {
    case smallQuorum = "small-quorum: two quorums share an honest replica"
    case voteTwice = "vote-twice: a replica votes for one block in a view and at a height"
    case skipSync = "skip-sync: a vote is durable before it is sent"
    case executeTwice = "execute-twice: a transaction that is decided twice is executed once"
    case skipCommit = "skip-commit: a block is decided after two rounds of votes, not one"
    case forgetPrepared = "forget-prepared: a new view begins with the block that the last one may have decided"
    case oneChain = "one-chain: a block is decided by a chain of certificates, not by its own"
}

private struct ProtocolOptions<Rules: ByzantineProtocol>: SystemOptions {
    let values: ByzantineOptions

    init(_ options: inout OptionReader) {
        let own: [ByzantineFault] =
            Rules.self == PBFT.self ? [.skipCommit, .forgetPrepared] : [.oneChain, .executeTwice]
        values = ByzantineOptions(&options, faults: [.smallQuorum, .voteTwice, .skipSync] + own)
    }
}

/// The catalogue entry for a key-value store behind Byzantine agreement (``LedgerNode``).
public struct ByzantineSystem<Rules: ByzantineProtocol>: ClusterSystem {
    /// A replica, or its twin.
    public typealias Node = LedgerNode
    /// A client that checks receipts.
    public typealias Client = LedgerClient
    public typealias ProvidedService = KeyValueService

    private let options: ByzantineOptions
    private let rules: any Agreement

    public static var descriptor: SystemDescriptor {
        SystemDescriptor(
            name: Rules.facts.name, family: .consensus, summary: Rules.facts.summary, source: Rules.facts.source,
            options: ProtocolOptions<Rules>.self, defaultNodes: 4, nodeRange: 4...SignatureScheme.mostSigners
        ).noting(Rules.self == PBFT.self ? .pbft : .hotStuff)
    }

    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try ProtocolOptions<Rules>(options, mutation: mutation, for: Self.descriptor).values
        guard let rules = Rules() as? any Agreement else {
            throw .unsuitable("only the protocols of this module can be run", system: Rules.facts.name)
        }
        self.rules = rules
        try CryptoLibrary.require(for: Rules.facts.name)
    }

    /// Checks that there are 3f + 1 replicas for some f > 0, besides the twins.
    public func check(nodes: Int) throws(OptionError) {
        let needed = options.twins + max(4, options.twins + 1, options.silent + 1)
        guard nodes < needed else { return }
        throw .unsuitable(
            "these options need at least \(needed) nodes: "
                + (options.twins > 0 ? "each twin is a node besides the 3f + 1 replicas" : "one replica must propose"),
            system: Rules.facts.name)
    }

    private func committee(nodes: Int) -> Committee {
        var committee = Committee(nodes: nodes, twins: options.twins, scheme: options.scheme)
        if options.fault == .smallQuorum { committee.quorum = committee.tolerated + 1 }
        return committee
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        LedgerNode(id: id, committee: committee(nodes: members.count), options: options, rules: rules)
    }

    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) -> Client {
        LedgerClient(committee: committee(nodes: members.count), timeoutNanoseconds: timeoutNanoseconds)
    }

    /// The view has a leader.
    public var hasLeader: Bool { true }

    /// `twin` for both copies of a replica that has two.
    public func role(of node: NodeID, nodes: Int) -> String? { committee(nodes: nodes).isTwinned(node) ? "twin" : nil }

    /// A read goes through a block like a write, and so does every other kind.
    public func costs(nodes: Int) -> [OperationCost] {
        guard options.twins == 0, options.silent == 0 else { return [] }
        return ["get", "put"].map { kind in
            var cost = Rules.cost(replicas: nodes)
            cost.kind = kind
            return cost
        }
    }

    /// f replicas may be faulty, and twins and silent ones are among them.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(tolerated: max(0, committee(nodes: nodes).tolerated - max(options.twins, options.silent)))
    }

    /// The executed transactions and the store. Replicas of HotStuff may differ in the empty blocks after them.
    public static func replicaState(of node: Node) -> ReplicaState? {
        guard !node.replica.committee.isTwinned(node.replica.id) else { return nil }
        let state = node.replica.state
        return ReplicaState(replica: "n\(node.replica.id)", applied: state.executions, digest: state.store.digest)
    }

    /// Frequent checkpoints and small blocks.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        return VariantOptions(
            (random.chance(0.5) ? [("snapshot-bytes", "4096")] : []) + (random.chance(0.25) ? [("batch", "1")] : []))
    }

    /// Signatures that cost no time, and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        let twin: Circumstances = ["nodes 5", "options twins=1"]
        let restless: Circumstances = [
            "options election-ms=10", "seeds alike", "think 2ms", "loss 0.2", "partition every 30ms for 5ms..40ms",
        ]
        return switch ByzantineFault(named: mutation) {
        case nil: ["options signatures=hash,election-ms=120", "operations 300"]
        case .smallQuorum: twin
        case .voteTwice: twin.with("think 1ms", "reorder 0.3", "clients 8", "options batch=1")
        case .skipSync: ["think 2ms", "sync 50us..40ms", "blackout every 200ms for 5ms..50ms"]
        case .executeTwice: Circumstances(restless.clauses + ["workload increment=1,get=1"])
        case .oneChain: restless
        case .skipCommit, .forgetPrepared:
            restless.with("messages exponential 50us 3ms 30ms", "clients 8", "loss 0.4", "options batch=4")
        }
    }

    /// The properties that are checked after every step.
    public static var invariants: [InvariantCheck<Node>] {
        [InvariantCheck(OneChain()), InvariantCheck(ExecutedOnce())]
    }
}
