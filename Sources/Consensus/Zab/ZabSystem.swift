import KeyValue
import ProtocolKit
import Replication
import Verification

/// Zab under a replicated key-value store: the catalogue's entry.
public struct ZabSystem: ClusterSystem {
    /// A server of the key-value store.
    public typealias Node = Zab<KeyValueStore>
    /// A client that stays with its server.
    public typealias Client = OrderedKeyValueClient<Node>
    /// What clients do.
    public typealias ProvidedService = OrderedKeyValueService

    /// What every node is set to.
    let options: ZabOptions

    /// Name, source and options.
    public static let descriptor = SystemDescriptor(
        name: "zab", family: .consensus,
        summary: "replicated key-value store by primary-backup atomic broadcast, as ZooKeeper's",
        source: "Junqueira, Reed & Serafini 2011; Medeiros 2012", options: ZabOptions.self, defaultNodes: 3,
        nodeRange: 1...9)

    /// Zab with a user's choice of options.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try ZabOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// A server before its start.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        Zab(id: id, members: members, options: options)
    }

    /// A client before its start.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        OrderedKeyValueClient(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
    }

    /// Sequentially consistent; linearizable with `reads=sync`.
    public var promise: ConsistencyModel { options.reads == .sync ? .linearizable : .sequential }

    /// At the leader: request, PROPOSE, ACK, reply; PROPOSE, ACK and COMMIT for each of N−1 followers; leader and
    /// followers sync at once. Through a follower (`serves=followers`) the forwarded request is one message and one
    /// delay more, and the reply waits for COMMIT. A local read is the client's two messages; one with `sync` waits for
    /// a ping and a pong of each follower, at a follower for its question and the leader's answer, too. A single
    /// server has no one to ask.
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

    /// A minority: the rest is a quorum, the intact part of which remembers every epoch that one of the minority promised.
    ///
    /// A process that has lost its disk gets the history first, and counts once every other has forgotten its predecessor.
    public func faultModel(nodes: Int) -> FaultModel { FaultModel(tolerated: (nodes - 1) / 2, replacesNodes: true) }

    /// The delivered transactions and the state's digest.
    public static func replicaState(of node: Node) -> ReplicaState? { node.replica.state }

    /// Snapshots after every few transactions, messages of single proposals, short pipelines.
    public static func rareOptions(seed: UInt64) -> VariantOptions { .rareForReplicatedLogs(seed: seed) }

    /// What must hold at every moment.
    public static var invariants: [InvariantCheck<Node>] { Node.invariants }
}

/// What a read promises.
public enum ZabReads: String, Sendable, CaseIterable {
    /// The node that is asked answers from its own state: sequentially consistent.
    case local
    /// A quorum first confirms the leader, and the node catches up with what was committed by then: linearizable.
    /// ZooKeeper's `sync` asks no quorum.
    case sync
}

/// Which nodes serve clients; the others name one that does.
public enum ZabServing: String, Sendable, CaseIterable {
    /// Every node that is up to date.
    case any
    /// The leader only.
    case leader
    /// Followers only, which leaves the leader its broadcasts (ZooKeeper's `leaderServes=no`).
    case followers
}

/// What a Zab node is set to.
public struct ZabOptions: SystemOptions {
    /// What it has in common with other replicas.
    @usableFromInline var replica: ReplicaOptions
    @usableFromInline var batchEntries: Int
    /// About the most payload bytes in one message; a larger proposal goes alone.
    @usableFromInline var batchBytes = 1 << 20
    @usableFromInline var window: Int
    @usableFromInline var reads: ZabReads
    @usableFromInline var serving: ZabServing
    /// How long a follower waits for word from its leader, and a leader for word from a quorum, in nanoseconds.
    @usableFromInline var electionTimeout: UInt64
    @usableFromInline var mutation: ZabMutation?

    /// Declares the options and takes the user's choice of them.
    public init(_ options: inout OptionReader) {
        batchEntries = options.integer(
            "batch", 1...65_536, default: 1_024, "most proposals in a message; 1 sends each request at once")
        window = options.integer(
            "pipeline", 1...256, default: 16, "most messages with proposals under way to a follower")
        reads = options.choice(
            "reads", default: .local,
            "local reads are sequentially consistent; sync asks a quorum first: linearizable")
        serving = options.choice(
            "serves", default: .any, "which nodes serve clients; the others name one that does")
        replica = ReplicaOptions(&options)
        electionTimeout = options.milliseconds(
            "election-ms", 10...60_000, default: 300,
            "how long nodes wait for word from each other, in milliseconds; heartbeats come six times as often")
        mutation = options.plantedFault()
    }

    /// Nanoseconds between heartbeats, and between attempts at whatever wasn't answered.
    var heartbeatInterval: UInt64 { electionTimeout / 6 }
}

/// Rules that can be left out, for tests of the checkers.
public enum ZabMutation: String, PlantedFault {
    /// NEWLEADER is acknowledged before the history is durable.
    case acknowledgeNewLeaderEarly =
        "ack-newleader-early: a follower acknowledges NEWLEADER once the history is durable (phase 2)"
    /// The epoch that was accepted counts as the epoch of the history.
    case mergeEpochs =
        "merge-epochs: f.p and f.a are apart: an accepted epoch says nothing of the history (phases 1 and 2)"
    /// The accepted epoch isn't written to the hard state.
    case forgetAcceptedEpoch = "forget-accepted-epoch: f.p is durable before ACK-E (phase 1)"
    /// A follower acknowledges proposals before they are durable.
    case skipSync = "skip-sync-before-ack: a proposal is durable before it is acknowledged (phase 3)"
    /// The leader commits what it holds itself.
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

// The rules as the protocol asks for them: what each says in the paper, unless it is left out.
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

    /// What must be durable before an epoch is accepted.
    var promise: (epoch: Epoch, leader: NodeID?) {
        leavesOut(.forgetAcceptedEpoch) ? (currentEpoch, nil) : (acceptedEpoch, acceptedFrom)
    }

    /// Whether a leader waits for a quorum to have its history.
    var isQuorumNeededToBroadcast: Bool { !leavesOut(.broadcastEarly) }

    /// Which transactions of a follower give way to the leader's: after TRUNC none is left that would have to.
    @inlinable
    var replacedEntries: ReplacedEntries { leavesOut(.noTruncate) ? .none : .conflicting }

    /// What has to be durable before NEWLEADER is acknowledged.
    var newLeaderAcknowledgedAfter: Ticket {
        leavesOut(.acknowledgeNewLeaderEarly) ? .none : following.newLeaderTicket
    }

    /// Whether a follower's history is durable.
    @inlinable
    var mayAcknowledge: Bool { replica.log.lastIndex <= replica.durable.index || leavesOut(.skipSync) }

    /// What is committed: the history that a quorum has acknowledged.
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
