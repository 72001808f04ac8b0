import KeyValue
import Placement
import ProtocolKit
import Workload

/// The options of the sharded store.
struct ShardOptions: SystemOptions {
    let placement: PlacementName
    let replicas: Int
    let spares: Int
    /// The rate at which a member fetches the keys that it gains.
    let bytesPerSecond: Int
    let snapshotBytes: Int
    /// How long an operation may lack a quorum before its client is told to try again, or is disconnected.
    let patienceNanoseconds: UInt64
    let fault: ShardFault?

    init(_ options: inout OptionReader) {
        placement = options.choice("placement", default: .ring, "the function that gives a key its replicas")
        replicas = options.integer("replicas", 1...9, default: 3, "copies of a key; a majority of them must answer")
        spares = options.integer("spares", 0...250, default: 1, "the last nodes, which aren't members until they join")
        bytesPerSecond =
            1_000
            * options.integer(
                "transfer-kbps", 1...10_000_000, default: 10_000, "kilobytes a second that a member copies")
        snapshotBytes = options.integer(
            "snapshot-bytes", 4_096...1 << 32, default: 64 << 20, "bytes of log after which a snapshot is taken")
        patienceNanoseconds = options.timeout(
            "timeout-ms", 10...600_000, default: 1_000,
            "milliseconds that an operation may lack a quorum; requests are resent after a tenth of it")
        fault = options.plantedFault()
    }

    /// How long a node waits for an answer before it asks again.
    var retryNanoseconds: UInt64 { patienceNanoseconds / 10 }

    /// The options that decide where keys are. Data that was placed under others can't be found.
    var placing: String { "placement=\(placement.rawValue),replicas=\(replicas),spares=\(spares)" }
}

/// Planted faults that each disable one rule, to test the checkers.
enum ShardFault: String, PlantedFault {
    case acceptStaleEpoch = "accept-stale-epoch: a replica refuses the requests of an earlier epoch"
    case oldQuorumOnly = "old-quorum-only: while data moves, an operation needs the quorums of both epochs"
    case tooFewSources = "too-few-sources: a new replica hears from a majority of the key's old replicas"
    case overwriteNewer = "overwrite-newer: a copy never replaces a newer version"
    case dropEarly = "drop-early: an old replica keeps its keys until the move has ended"
    case skipSync = "skip-sync: a replica answers once it has stored the write"
    case skipWriteBack = "skip-write-back: a read returns only a version that a quorum holds"
    case smallQuorum = "quorum-too-small: any two quorums have a replica in common"
    case forgetCounter = "forget-counter: versions are unique across the clients of one node"
    case forgetWriter = "forget-writer: two nodes' versions differ"
}

/// The catalogue entry for a linearizable store whose members join and leave under load (``ShardNode``).
public struct ShardedStoreSystem: ClusterSystem {
    /// The authority, a member or a spare.
    public typealias Node = ShardNode
    /// A client of any node.
    public typealias Client = KeyValueClient<Node>
    public typealias ProvidedService = KeyValueService

    private let options: ShardOptions

    public static let descriptor = SystemDescriptor(
        name: "sharded-store", family: .placement,
        summary: "replicated registers behind a placement function; data moves when a node joins or leaves",
        source: "Attiya, Bar-Noy & Dolev 1995; Lynch & Shvartsman 2002", options: ShardOptions.self, defaultNodes: 6,
        nodeRange: 2...256
    ).noting(.shardedStore)

    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try ShardOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// Checks that there are enough members for the replicas.
    public func check(nodes: Int) throws(OptionError) {
        let needed = 1 + options.replicas + options.spares
        guard nodes < needed else { return }
        throw .unsuitable(
            "the authority, replicas=\(options.replicas) and spares=\(options.spares) need \(needed) nodes",
            system: Self.descriptor.name)
    }

    private func members(nodes: Int) -> Roster {
        var roster = Roster(members: 1..<max(2, nodes - options.spares), of: nodes, fewest: options.replicas)
        roster.authority = ShardNode.authority
        roster.removesLastOnly = options.placement.facts.removal == .lastNode
        return roster
    }

    /// Node 0 is the authority, and the last nodes are spares.
    public func roster(nodes: Int) -> Roster? { members(nodes: nodes) }

    /// `authority`, or `member` or `spare` by what the node is at first.
    public func role(of node: NodeID, nodes: Int) -> String? {
        node == ShardNode.authority ? "authority" : node.place < nodes - options.spares ? "member" : "spare"
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        ShardNode(id: id, roster: self.members(nodes: members.count), options: options)
    }

    /// Creates a client that hasn't started yet. Every node coordinates, so the clients are spread over all.
    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) -> Client {
        KeyValueClient(
            members: members, preferred: members[number % members.count], timeoutNanoseconds: timeoutNanoseconds)
    }

    public static var operationKinds: [String] { ["get", "put"] }
    /// Nodes talk to the replicas of the keys that they coordinate.
    public static var linksOnDemand: Bool { true }

    /// The costs while no data moves, at a coordinator that isn't one of the key's R replicas.
    ///
    /// A phase takes R requests, R answers and two delays. A write has two phases, and the replicas sync at the same time.
    /// A read has one, since without concurrent writes the replicas agree.
    public func costs(nodes: Int) -> [OperationCost] {
        let copies = options.replicas
        guard (try? check(nodes: nodes)) != nil else { return [] }
        return [
            OperationCost(kind: "get", messageDelays: 4, messages: 2 * copies, syncDelays: 0, syncs: 0),
            OperationCost(
                kind: "put", messageDelays: 6, messages: 4 * copies, syncDelays: 1, syncs: copies, disksBusy: copies),
        ]
    }

    /// Each key keeps a majority without this many nodes. A change ends only when all its new members are up.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(tolerated: min(nodes - 1, (options.replicas - 1) / 2), replacesNodes: true)
    }

    /// Frequent snapshots, slow transfers, and each of the placement functions.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        let placement = PlacementName.allCases[random.below(PlacementName.allCases.count)]
        return VariantOptions(
            [("placement", placement.rawValue)] + (random.chance(0.5) ? [("snapshot-bytes", "4096")] : [])
                + (random.chance(0.5) ? [("transfer-kbps", "1")] : []))
    }

    /// Enough keys that every change moves some, and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        let moving: Circumstances = ["options placement=modulo,replicas=1", "think 3ms", "membership every 50ms"]
        return switch ShardFault(named: mutation) {
        case nil: ["keys 12", "operations 800"]
        case .acceptStaleEpoch:
            // Node 1 coordinates, holds no keys, and doesn't hear of the second change.
            moving.with("script @0s leave 1; @100ms one-way 0>1; @110ms join 5; @600ms heal", "operations 1000")
        case .oldQuorumOnly, .tooFewSources, .dropEarly: moving
        case .overwriteNewer: moving.with("keys 4", "workload put", "duplicate 0.3", "reorder 0.3")
        case .skipSync: ["sync 50us..40ms", "blackout every 200ms for 5ms..100ms"]
        case .skipWriteBack: ["keys 2", "think 3ms", "faults none", "loss 0.2"]
        case .smallQuorum, .forgetCounter, .forgetWriter: ["keys 2", "faults none", "loss 0.2"]
        }
    }

    /// The properties that are checked after every step, and at rest.
    public static var invariants: [InvariantCheck<Node>] {
        [InvariantCheck(resting: MajorityHolds()), InvariantCheck(VersionsGrow())]
    }
}
