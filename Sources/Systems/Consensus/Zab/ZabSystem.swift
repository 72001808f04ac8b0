import KeyValue
import ProtocolKit
import Replication
import Verification

/// The catalogue entry for a key-value store replicated by Zab.
public struct ZabSystem: ClusterSystem {
    /// A server of the key-value store.
    public typealias Node = Zab<KeyValueStore>
    /// A client that stays with its server.
    public typealias Client = OrderedKeyValueClient<Node>
    public typealias ProvidedService = OrderedKeyValueService

    let options: ZabOptions

    public static let descriptor = SystemDescriptor(
        name: "zab", family: .consensus,
        summary: "replicated key-value store by primary-backup atomic broadcast, as ZooKeeper's",
        source: "Junqueira, Reed & Serafini 2011; Medeiros 2012", options: ZabOptions.self, defaultNodes: 3,
        nodeRange: 1...9
    ).noting(.zab)

    /// Zab with the given options.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try ZabOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        Zab(id: id, members: members, options: options)
    }

    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        OrderedKeyValueClient(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
    }

    /// Sequentially consistent; linearizable with `reads=sync`.
    public var promise: ConsistencyModel { options.reads == .sync ? .linearizable : .sequential }

    /// The theoretical costs.
    ///
    /// A write at the leader takes request, PROPOSE, ACK and reply, with PROPOSE, ACK and COMMIT for each of N−1
    /// followers; all sync in parallel. Through a follower (`serves=followers`), forwarding adds a message and a delay,
    /// and the reply waits for COMMIT.
    ///
    /// A local read, or any read on a single server, costs the client's two messages. A read with `sync` adds a ping
    /// and a pong per follower and, at a follower, a round trip to the leader.
    public func costs(nodes: Int) -> [OperationCost] {
        let isAlone = nodes == 1
        let isForwarded = options.serving == .followers && !isAlone
        let others = nodes - 1
        return OrderedKeyValueService.kinds.map { kind in
            guard kind == "get" else {
                return OperationCost(
                    kind: kind, messageDelays: isAlone ? 2 : isForwarded ? 6 : 4,
                    messages: 3 * others + (isForwarded ? 1 : 0), syncDelays: 1, syncs: nodes, disksBusy: nodes)
            }
            guard options.reads == .sync, !isAlone else {
                return OperationCost(kind: kind, messageDelays: 2, messages: 0, syncDelays: 0, syncs: 0)
            }
            return OperationCost(
                kind: kind, messageDelays: isForwarded ? 6 : 4, messages: 2 * others + (isForwarded ? 2 : 0),
                syncDelays: 0, syncs: 0)
        }
    }

    /// Tolerates the failure of a minority.
    ///
    /// The rest is a quorum, whose intact members remember every epoch that the failed processes promised.
    ///
    /// A process that lost its disk first receives the history, and counts once all others have discarded its old
    /// incarnation.
    public func faultModel(nodes: Int) -> FaultModel { FaultModel(tolerated: (nodes - 1) / 2, replacesNodes: true) }

    /// The delivered transactions and the state's digest.
    public static func replicaState(of node: Node) -> ReplicaState? { node.replica.state }

    /// Snapshots after every few transactions, messages of single proposals, short pipelines.
    public static func rareOptions(seed: UInt64) -> VariantOptions { .rareForReplicatedLogs(seed: seed) }

    public static var invariants: [InvariantCheck<Node>] { Node.invariants }
}

/// The consistency of reads.
public enum ZabReads: String, Sendable, CaseIterable {
    /// The node that is asked answers from its own state: sequentially consistent.
    case local
    /// A quorum first confirms the leader, and the node catches up with what was committed by then: linearizable.
    /// ZooKeeper's `sync` asks no quorum.
    case sync
}

/// Which nodes serve clients; the others redirect them.
public enum ZabServing: String, Sendable, CaseIterable {
    /// Every node that is up to date.
    case any
    /// The leader only.
    case leader
    /// Followers only, which frees the leader for broadcasting (ZooKeeper's `leaderServes=no`).
    case followers
}

/// The options of a Zab node.
public struct ZabOptions: SystemOptions {
    @usableFromInline var replica: ReplicaOptions
    @usableFromInline var batchEntries: Int
    /// The approximate payload limit of a message; a larger proposal is sent alone.
    @usableFromInline var batchBytes = 1 << 20
    @usableFromInline var window: Int
    @usableFromInline var reads: ZabReads
    @usableFromInline var serving: ZabServing
    /// How long a follower waits to hear from its leader, and a leader from a quorum, in nanoseconds.
    @usableFromInline var electionTimeout: UInt64
    @usableFromInline var mutation: ZabMutation?

    public init(_ options: inout OptionReader) {
        batchEntries = options.integer(
            "batch", 1...65_536, default: 1_024, "maximum proposals per message; 1 sends each request at once")
        window = options.integer(
            "pipeline", 1...256, default: 16, "maximum proposal messages in flight per follower")
        reads = options.choice(
            "reads", default: .local,
            "local reads are sequentially consistent; sync asks a quorum first: linearizable")
        serving = options.choice(
            "serves", default: .any, "which nodes serve clients; the others redirect them")
        replica = ReplicaOptions(&options)
        electionTimeout = options.timeout(
            "election-ms", 10...60_000, default: 300,
            "failure detection timeout in milliseconds; heartbeats come six times as often")
        mutation = options.plantedFault()
    }

    /// The interval for heartbeats and retries, in nanoseconds.
    var heartbeatInterval: UInt64 { electionTimeout / 6 }
}

/// Planted faults that each disable one rule, to test the checkers.
public enum ZabMutation: String, PlantedFault {
    /// NEWLEADER is acknowledged before the history is durable.
    case acknowledgeNewLeaderEarly =
        "ack-newleader-early: a follower acknowledges NEWLEADER once the history is durable (phase 2)"
    /// The epoch that was accepted counts as the epoch of the history.
    case mergeEpochs =
        "merge-epochs: f.p and f.a are separate: an accepted epoch says nothing of the history (phases 1 and 2)"
    /// The accepted epoch isn't written to the hard state.
    case forgetAcceptedEpoch = "forget-accepted-epoch: f.p is durable before ACK-E (phase 1)"
    /// A follower acknowledges proposals before they are durable.
    case skipSync = "skip-sync-before-ack: a proposal is durable before it is acknowledged (phase 3)"
    /// The leader commits transactions as soon as they are locally durable.
    case commitWithoutQuorum =
        "commit-without-quorum: a transaction is committed once a quorum has acknowledged it (phase 3)"
    /// The highest number wins the election, whatever its history.
    case electByID = "elect-by-id-only: the new leader's history is the latest of a quorum (phase 1)"
    /// A follower keeps transactions that its leader's history doesn't have.
    case noTruncate = "no-truncate-on-sync: a follower's history becomes its leader's (phase 2: TRUNC)"
    /// A read is answered before the writes that its connection sent before it.
    case readOvertakesWrite =
        "read-overtakes-write: a client's operations are done in the order in which it sent them"
    /// A node serves a client that has seen a later state.
    case serveClientAhead = "serve-client-ahead: a server refuses a client whose last zxid is ahead of it"
    /// The leader broadcasts before a quorum has its history.
    case broadcastEarly =
        "broadcast-before-sync: a quorum acknowledges NEWLEADER before the leader broadcasts (phase 2)"
    /// A read with `sync` is answered without asking a quorum.
    case syncWithoutQuorum =
        "sync-without-quorum: a quorum confirms the leader before a read with sync is answered"
}

// The rules that planted faults disable.
extension Zab {
    @inlinable
    func leavesOut(_ rule: ZabMutation) -> Bool { options.mutation == rule }

    /// The epoch of the history, by which histories are compared (f.a).
    var historyEpoch: Epoch { leavesOut(.mergeEpochs) ? acceptedEpoch : currentEpoch }

    /// Whether a vote is for a later history than another.
    func isBetter(_ vote: Vote, than other: Vote) -> Bool {
        leavesOut(.electByID) ? vote.candidate > other.candidate : vote > other
    }

    /// Whether a follower's history is later than the leader's, so that its owner must lead.
    func isLater(_ epoch: Epoch, _ last: Zxid) -> Bool {
        guard !leavesOut(.electByID), !leavesOut(.mergeEpochs) else { return false }
        return (epoch, last) > (currentEpoch, replica.log.last.zxid)
    }

    /// The promise to persist before an epoch is acknowledged.
    var promise: (epoch: Epoch, leader: NodeID?) {
        leavesOut(.forgetAcceptedEpoch) ? (currentEpoch, nil) : (acceptedEpoch, acceptedFrom)
    }

    /// Whether a leader waits for a quorum to have its history.
    var isQuorumNeededToBroadcast: Bool { !leavesOut(.broadcastEarly) }

    /// Which existing transactions a follower overwrites; no conflicts remain after TRUNC.
    @inlinable
    var replacedEntries: ReplacedEntries { leavesOut(.noTruncate) ? .none : .conflicting }

    /// The ticket that must be durable before NEWLEADER is acknowledged.
    var newLeaderAcknowledgedAfter: Ticket {
        leavesOut(.acknowledgeNewLeaderEarly) ? .none : following.newLeaderTicket
    }

    /// Whether a follower's history is durable.
    @inlinable
    var mayAcknowledge: Bool { replica.log.lastIndex <= replica.durable.index || leavesOut(.skipSync) }

    /// The last index that a quorum has acknowledged.
    @inlinable
    var committable: LogIndex { leavesOut(.commitWithoutQuorum) ? replica.durable.index : quorumIndex }

    /// Whether a client has seen a later state than this node's: it would go back in time.
    @inlinable
    func isBehind(_ seen: Zxid?) -> Bool {
        guard let seen, seen > appliedZxid else { return false }
        return !leavesOut(.serveClientAhead)
    }

    /// Whether a read has to wait for a write of its connection.
    @inlinable
    func mustWait(_ read: WaitingRead) -> Bool { read.after > writes.done && !leavesOut(.readOvertakesWrite) }

    /// Whether a leader asks a quorum before reads with `sync` are answered.
    @inlinable
    var asksQuorum: Bool { !leavesOut(.syncWithoutQuorum) }
}
