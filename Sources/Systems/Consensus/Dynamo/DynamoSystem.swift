import KeyValue
import Placement
import ProtocolKit
import Replication
import Verification
import Workload

/// How concurrent writes to a key are reconciled (section 4.4 of the Dynamo paper).
public enum DynamoConflicts: String, Sendable, CaseIterable {
    /// The version with the greatest (wall time, node, incarnation, counter) wins.
    case lastWriterWins = "lww"
    /// Concurrent versions are kept as siblings until a client that has read them overwrites them.
    case versionVectors = "version-vectors"
}

/// Where a key's coordinator is found: at the client or at a node (section 6.4 of the Dynamo paper).
public enum DynamoRouting: String, Sendable, CaseIterable {
    /// The client knows the ring and asks a replica of the key.
    case client
    /// The client asks any node; one that isn't a replica of the key forwards the request.
    case server
}

/// The values of the option `placement`.
private struct PartitionPlacement: RawRepresentable, CaseIterable {
    static let tokens = PartitionPlacement(nil)
    static let allCases = [tokens] + PlacementName.allCases.map { PartitionPlacement($0) }

    let function: PlacementName?
    var rawValue: String { function?.rawValue ?? "tokens" }

    private init(_ function: PlacementName?) { self.function = function }
    init?(rawValue: String) { self.init(PlacementName(rawValue: rawValue)) }
}

/// The options of a Dynamo node.
public struct DynamoOptions: SystemOptions {
    /// N, the number of replicas per key, capped at the number of nodes.
    public var replicas: Int
    /// R and W: how many answers a read and a write wait for; 0 for a majority of the replicas.
    var readQuorum: Int
    var writeQuorum: Int
    /// How concurrent writes are reconciled.
    public var conflicts: DynamoConflicts
    /// Whether quorums are sloppy: other nodes stand in for replicas that can't be reached, and hand over later.
    var hasHints: Bool
    var hasReadRepair: Bool
    /// The anti-entropy interval in nanoseconds; 0 disables anti-entropy.
    var antiEntropyInterval: UInt64
    /// How long a tombstone is kept by wall clock, in nanoseconds.
    var tombstoneGrace: UInt64
    /// How long a coordinator waits for its quorum, in nanoseconds.
    var quorumTimeout: UInt64
    var routing: DynamoRouting
    /// The function that gives each partition its nodes; nil for the paper's tokens.
    var placement: PlacementName?
    var snapshotBytes: Int
    /// The chunk size for writing snapshots.
    var snapshotChunkBytes = 64 << 10
    var fault: DynamoFault?
    private let pace: Pace

    public init(_ options: inout OptionReader) {
        pace = options.pace()
        let replicas = options.integer("n", 0...16, default: 0, "replicas of a key; 0: all nodes, but at most 3")
        self.replicas = replicas == 0 ? 3 : replicas
        readQuorum = options.integer("r", 0...16, default: 0, "answers that a read waits for; 0: a majority of n")
        writeQuorum = options.integer("w", 0...16, default: 0, "answers that a write waits for; 0: a majority of n")
        conflicts = options.choice(
            "conflicts", default: .lastWriterWins,
            "concurrent writes: keep the latest by wall clock, or keep all as siblings")
        hasHints = options.toggle(
            "hints", default: true,
            "sloppy quorums: other nodes stand in for replicas that can't be reached, and hand over later")
        hasReadRepair = options.toggle("read-repair", default: true, "a read brings stale replicas up to date")
        antiEntropyInterval = options.timeout(
            "anti-entropy-ms", 0...3_600_000, default: 1_000,
            "milliseconds between a node's comparisons with a peer; 0: never")
        tombstoneGrace = options.milliseconds(
            "tombstone-grace-ms", 1...2_592_000_000, default: 86_400_000,
            "milliseconds that a deletion is remembered: must exceed the longest partition")
        quorumTimeout = options.timeout(
            "timeout-ms", 10...60_000, default: 1_000,
            "quorum timeout in milliseconds; a silent replica is suspected after a quarter of it")
        routing = options.choice(
            "routing", default: .client,
            "whether the client or the receiving node routes a request to the key's replicas")
        placement =
            options.choice(
                "placement", default: PartitionPlacement.tokens,
                "how the 256 partitions get their nodes: by the paper's tokens, or by a placement function"
            ).function
        snapshotBytes = options.integer(
            "snapshot-bytes", 4_096...1 << 32, default: 8 << 20, "bytes of log after which a snapshot is taken")
        fault = options.plantedFault()
        for (name, quorum) in [("r", readQuorum), ("w", writeQuorum)] where quorum > self.replicas {
            options.refuse(
                .invalidValue(
                    option: name, value: "\(quorum)", valid: "0...\(self.replicas), the replicas of a key"))
        }
    }

    /// R and W for a given number of replicas.
    func quorums(replicas: Int) -> (read: Int, write: Int) {
        let majority = replicas / 2 + 1
        return (
            min(readQuorum == 0 ? majority : readQuorum, replicas),
            min(writeQuorum == 0 ? majority : writeQuorum, replicas)
        )
    }

    /// How long a replica may be silent before the coordinator asks another node to stand in for it.
    var silence: UInt64 { quorumTimeout / 4 }
    /// How often a node looks for hints that can be delivered, in nanoseconds.
    var handoffInterval: UInt64 { pace.timeout(.milliseconds(100)) }
    /// How long an unresponsive node stays suspected unless it sends a message, in nanoseconds.
    var suspicion: UInt64 { pace.timeout(.seconds(1)) }
}

/// Planted faults that each disable one rule, to test the checkers.
enum DynamoFault: String, PlantedFault {
    case dropHint = "drop-hint: a hinted replica is kept until it is delivered (section 4.6)"
    case acknowledgeBeforeW = "ack-before-w: a write succeeds once W nodes have responded (section 4.5)"
    case skipSync = "skip-sync: a replica responds once it has stored the write (section 4.5)"
    case reuseVersionCounter =
        "reuse-version-counter: a version names one write, across restarts (section 4.4)"
    case overwriteNewer = "overwrite-newer: a replica keeps the newer of two versions (section 4.4)"
    case forgetSibling =
        "forget-sibling: versions on parallel branches are kept until they are reconciled (section 4.4)"
    case ignoreContext =
        "ignore-context: a put with a context replaces the versions that it has seen (section 4.4)"
    case dropTombstoneEarly = "drop-tombstone-early: a tombstone outlives every replica's absence"
    case skipRange = "skip-range: anti-entropy compares every range that two replicas share (section 4.7)"
    case readOvertakesWrite =
        "read-overtakes-write: a read sees the writes of its key that its connection sent before it"
}

// The rules that planted faults disable.
extension Dynamo {
    var keepsHints: Bool { options.fault != .dropHint }
    /// The answers that a write waits for.
    var awaitedWrites: Int { options.fault == .acknowledgeBeforeW ? 1 : writeQuorum }
    var awaitsDisk: Bool { options.fault != .skipSync }
    /// Whether versions are unique across restarts.
    var countsVersions: Bool { options.fault != .reuseVersionCounter }
    /// The actor under whose name this node coordinates writes of a key.
    func actor(generation: UInt32) -> UInt64 {
        Dot.actor(node: id, incarnation: countsVersions ? incarnation : 1, generation: generation)
    }
    /// The versions that a write with this context replaces.
    func replaced(by context: VersionVector) -> VersionVector {
        options.fault == .ignoreContext ? VersionVector() : context
    }
    var grace: UInt64 { options.fault == .dropTombstoneEarly ? 0 : options.tombstoneGrace }
    func comparesRange(_ partition: Int) -> Bool { options.fault != .skipRange || partition & 1 == 0 }
    var keepsOrder: Bool { options.fault != .readOvertakesWrite }

    /// Merges a record into the store.
    ///
    /// - Returns: the merged record, or nil if nothing changed.
    mutating func merge(_ record: VersionedRecord) -> VersionedRecord? {
        guard options.fault == .overwriteNewer || options.fault == .forgetSibling else { return store.merge(record) }
        var kept = record
        if options.fault == .forgetSibling, let mine = store.cell(record.key, hash: record.hash) {
            // The incoming set replaces the stored one even if they are concurrent.
            if mine.includes(record.cell) { return store.merge(record) }
            if case .siblings(var set) = record.cell, case .siblings(let other) = mine {
                set.clock.join(other.clock)
                kept = VersionedRecord(key: record.key, hash: record.hash, cell: .siblings(set))
            }
        }
        store.set(kept)
        return kept
    }
}

/// Bounds of a Dynamo node.
enum DynamoLimits {
    /// Operations that a coordinator has in progress; more are refused.
    static let pending = 1 << 16
    /// Hints per node; anti-entropy repairs writes beyond this limit.
    static let hints = 1 << 20
    /// Siblings per key; a write that would exceed this is refused.
    static let siblings = 256
    /// Siblings per key in a message, with headroom for merges after partitions.
    static let siblingsOnWire = 1 << 14
    /// Entries of a version vector; beyond them those of the oldest incarnations are dropped (section 4.4).
    static let clockEntries = 256
    /// Entries of a version vector that a message may hold.
    static let clockEntriesOnWire = 1 << 12
    /// The bound on counters and wall times, low enough that arithmetic on them cannot overflow.
    static let number = UInt64(1) << 62
    /// Parts of a message.
    static let parts = 1 << 16
    /// The number of queued parts that triggers a send before the pass ends.
    static let gatheredParts = 4_096
    /// The approximate number of queued bytes that triggers a send before the pass ends.
    static let gatheredBytes = 1 << 20
    /// Bytes of a record: a key and its siblings.
    static let recordBytes = 256 << 20
    /// Ranges, or keys, in one message of a comparison.
    static let compared = 1_024
    /// Tombstones per node; beyond this, the oldest are dropped early.
    static let tombstones = 1 << 20
}

/// The catalogue entry for Dynamo, a key-value store with get, put and delete.
public struct DynamoSystem: ClusterSystem {
    /// A node of the store.
    public typealias Node = Dynamo
    /// The system's client.
    public typealias Client = DynamoClient
    public typealias ProvidedService = KeyValueService

    let options: DynamoOptions

    public static let descriptor = SystemDescriptor(
        name: "dynamo", family: .consensus,
        summary: "eventually consistent key-value store of quorums without a leader",
        source: "DeCandia et al. 2007, sections 4.2 to 4.8; Bailis et al. (PBS) 2012",
        options: DynamoOptions.self, defaultNodes: 3, nodeRange: 1...16
    ).noting(.dynamo)

    /// Dynamo with the given options.
    ///
    /// - Throws: ``OptionError`` for invalid options, including a quorum larger than the number of replicas.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try DynamoOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        Dynamo(id: id, members: members, options: options)
    }

    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        DynamoClient(
            number: number, members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds,
            options: options, routing: options.routing)
    }

    /// Eventual consistency, for any R and W.
    ///
    /// Reads don't write back before answering, clocks may misorder sequential writes, and sloppy quorums needn't
    /// intersect.
    public var promise: ConsistencyModel { .eventual }

    /// A register's operations.
    public static var operationKinds: [String] { ["get", "put", "delete"] }

    /// Tolerates failures as long as every key keeps a read and a write quorum.
    ///
    /// Anti-entropy and read repair restore a node that lost its disk.
    public func faultModel(nodes: Int) -> FaultModel {
        let replicas = min(options.replicas, nodes)
        let quorums = options.quorums(replicas: replicas)
        return FaultModel(tolerated: replicas - max(quorums.read, quorums.write), replacesNodes: true)
    }

    /// Snapshots after every few writes.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        return VariantOptions(random.chance(0.5) ? [("snapshot-bytes", "4096")] : [])
    }

    /// The state for the convergence check, if the node replicates every key and anti-entropy is on.
    public static func replicaState(of node: Node) -> ReplicaState? {
        guard node.ring.replicas == node.members.count, node.options.antiEntropyInterval > 0 else { return nil }
        return ReplicaState(
            replica: "\(node.id)", applied: node.disk.lastIndex.rawValue, digest: node.store.valueDigest)
    }

    /// The costs with N replicas, one of which coordinates.
    ///
    /// An operation takes the request, N−1 writes or reads, their replies, and the reply to the client. All replicas
    /// sync a write in parallel; reads don't sync. With a quorum of 1 the coordinator answers alone, in 2 delays, but
    /// sends the same messages.
    ///
    /// With `routing=server` and more nodes than replicas, a request may have to be forwarded (section 4.5). That adds
    /// 2 delays and 2 messages, for a total of 6 delays, 2N messages and, for a write, 1 sync delay.
    public func costs(nodes: Int) -> [OperationCost] {
        let replicas = min(options.replicas, nodes)
        let quorums = options.quorums(replicas: replicas)
        return Self.operationKinds.map { kind in
            let isRead = kind == "get"
            let quorum = isRead ? quorums.read : quorums.write
            return OperationCost(
                kind: kind, messageDelays: quorum == 1 ? 2 : 4, messages: 2 * (replicas - 1),
                syncDelays: isRead ? 0 : 1, syncs: isRead ? 0 : replicas,
                disksBusy: isRead ? 1 : replicas)
        }
    }

    public static var invariants: [InvariantCheck<Node>] {
        [
            InvariantCheck(VersionUniqueness()), InvariantCheck(ReplicaOrder()), InvariantCheck(SiblingConcurrency()),
            InvariantCheck(NoLostUpdate()), InvariantCheck(AcknowledgedWrites()), InvariantCheck(HintDelivery()),
        ]
    }
}
