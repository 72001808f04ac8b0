import KeyValue
import ProtocolKit
import Replication
import Verification

/// The catalogue entry for a key-value store with primary-backup replication.
public struct PrimaryBackupSystem: ClusterSystem {
    public typealias Node = PrimaryBackup<KeyValueStore>
    /// A client that follows redirects.
    public typealias Client = KeyValueClient<Node>
    public typealias ProvidedService = KeyValueService

    let options: PrimaryBackupOptions

    public static let descriptor = SystemDescriptor(
        name: "primary-backup", family: .consensus,
        summary: "replicated key-value store whose primary writes to all backups of an agreed view",
        source:
            "Alsberg & Day 1976; Budhiraja, Marzullo, Schneider & Toueg 1993; views as in Lin et al. 2008 (PacificA)",
        options: PrimaryBackupOptions.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.primaryBackup)

    /// Primary-backup replication with the given options.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try PrimaryBackupOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        PrimaryBackup(id: id, members: members, options: options)
    }

    /// Whether the `sessions` option is on.
    public var hasSessions: Bool { options.hasSessions }

    /// A node's applied index and state digest, or nil while it rebuilds its state.
    public static func replicaState(of node: Node) -> ReplicaState? {
        node.rebuilding == nil ? node.replica.state : nil
    }

    /// The theoretical costs.
    ///
    /// A synchronous write (Alsberg & Day 1976, n-host resiliency) takes request, update, answer and reply, with N−1
    /// messages each way and all disks syncing in parallel. An asynchronous write takes the request, the primary's sync
    /// and the reply, followed by N−1 unacknowledged updates. A read sends a round to all nodes and waits for a
    /// majority. Under a lease or on a single node, it costs only the client's two messages.
    public func costs(nodes: Int) -> [OperationCost] {
        let others = nodes - 1
        return KeyValueService.kinds.map { kind in
            if kind == "get" {
                return options.reads == .lease || nodes == 1
                    ? OperationCost(kind: kind, messageDelays: 2, messages: 0, syncDelays: 0, syncs: 0)
                    : OperationCost(kind: kind, messageDelays: 4, messages: 2 * others, syncDelays: 0, syncs: 0)
            }
            return options.isSynchronous && nodes > 1
                ? OperationCost(
                    kind: kind, messageDelays: 4, messages: 2 * others, syncDelays: 1, syncs: nodes,
                    disksBusy: nodes)
                : OperationCost(kind: kind, messageDelays: 2, messages: others, syncDelays: 1, syncs: nodes)
        }
    }

    /// Tolerates the failure of a minority, or no failures if a view may shrink to one node.
    ///
    /// The primary restores a node that lost its disk, but only as a passive copy. The node joins no view and gives no
    /// promises, because it has forgotten its earlier ones.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(
            tolerated: options.copies == .majority ? (nodes - 1) / 2 : 0,
            clocks: options.reads == .lease ? .steady : .any, replacesNodes: true)
    }

    /// Snapshots after every few updates, small messages, short pipelines.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        .rareForReplicatedLogs(seed: seed)
    }

    /// The safety properties of views and logs.
    public static var invariants: [InvariantCheck<Node>] {
        [
            InvariantCheck(OnePrimaryPerView()), InvariantCheck(PromisesAreKept()),
            InvariantCheck(CommittedIsHeldByMembers()),
            InvariantCheck(LeaderCompleteness(\Node.replica, term: \.promised, role: \.role, leading: .primary)),
            InvariantCheck(LogMatching(\Node.replica)), InvariantCheck(StateMachineSafety(\Node.replica)),
        ]
    }
}

/// When a primary answers a write.
public enum PrimaryBackupMode: String, Sendable, CaseIterable {
    /// Once the write is durable on all members of the view.
    case synchronous = "sync"
    /// Once the write is durable at the primary, which replicates it afterwards.
    case asynchronous = "async"
}

/// How a primary makes sure that it still is the primary before it answers a read.
public enum PrimaryBackupReads: String, Sendable, CaseIterable {
    /// One round of heartbeats, answered by a majority of all nodes, confirms the primary for all waiting reads.
    case round
    /// A majority has promised not to elect another primary for a limited time.
    case lease
}

/// How small a view may get.
public enum PrimaryBackupCopies: String, Sendable, CaseIterable {
    /// A majority of all nodes: whichever minority fails, one node is left that holds everything.
    case majority
    /// The primary alone: writes go on with fewer copies (Kafka's `min.insync.replicas=1`).
    case one
}

/// The options of a primary-backup node.
public struct PrimaryBackupOptions: SystemOptions {
    @usableFromInline var replica: ReplicaOptions
    @usableFromInline var mode: PrimaryBackupMode
    @usableFromInline var reads: PrimaryBackupReads
    var copies: PrimaryBackupCopies
    @usableFromInline var batchEntries: Int
    /// The approximate payload limit of an update; a larger entry is sent alone.
    @usableFromInline var batchBytes = 1 << 20
    @usableFromInline var window: Int
    /// The maximum number of entries in flight to an asynchronous backup, which answers only heartbeats.
    @usableFromInline var maximumShippedEntries = UInt64(1 << 16)
    /// The minimum silence before a primary is replaced or a backup is dropped, in nanoseconds.
    @usableFromInline var timeout: UInt64
    var hasSessions: Bool
    @usableFromInline var mutation: PrimaryBackupMutation?

    public init(_ options: inout OptionReader) {
        mode = options.choice(
            "mode", default: .synchronous,
            "answer a write once all backups hold it, or once the primary does (a failover loses writes)")
        reads = options.choice(
            "reads", default: .round,
            "how the primary knows that it still is the primary before it answers a read")
        copies = options.choice(
            "copies", default: .majority, "minimum size of a view: a majority of the nodes, or the primary alone")
        batchEntries = options.integer(
            "batch", 1...65_536, default: 1_024, "maximum entries per update; 1 sends each request at once")
        window = options.integer("pipeline", 1...256, default: 16, "maximum unanswered updates per backup (sync)")
        replica = ReplicaOptions(&options)
        timeout = options.timeout(
            "timeout-ms", 10...60_000, default: 300,
            "shortest failure detection timeout in milliseconds; heartbeats come six times as often")
        hasSessions = options.toggle(
            "sessions", default: false, "clients have sessions: a retried command is applied once")
        mutation = options.plantedFault()
        replica.readsOvertakeWrites = mutation == .readOvertakesWrite
    }

    /// Whether writes are answered only once all members hold them.
    @inlinable
    var isSynchronous: Bool { mode == .synchronous }

    /// Nanoseconds between heartbeats.
    var heartbeatInterval: UInt64 { timeout / 6 }

    /// The lease duration: the timeout minus 10% for clock drift.
    @inlinable
    var leaseDuration: UInt64 { timeout - timeout / 10 }
}

/// Planted faults that each disable one rule, to test the checkers.
public enum PrimaryBackupMutation: String, PlantedFault {
    /// A synchronous primary answers once its own disk has the entry.
    case acknowledgeBeforeBackups =
        "ack-before-backups: all members of the view hold a write before it is acknowledged"
    /// A primary stops waiting for a silent backup without a new view.
    case dropWithoutViewChange = "drop-backup-without-view-change: a view gets smaller by agreement only"
    /// The promised epoch isn't written to the hard state.
    case promiseNotPersisted = "promise-not-persisted: a promise is durable before it is given"
    /// The accepted view isn't written to the hard state.
    case viewNotPersisted = "view-not-persisted: a view is durable before it is accepted"
    /// A backup takes updates of epochs before the one that it promised.
    case noViewCheck = "no-view-check: a backup refuses updates of epochs before the one that it promised"
    /// The candidate with the shortest log wins.
    case shortestLogWins = "shortest-log-wins: of the candidates the one with the longest log becomes primary"
    /// A node outside the newest view may become primary.
    case staleCandidate = "stale-candidate: only a member of the newest view becomes primary"
    /// A node becomes a member before it holds what was acknowledged.
    case admitUnsynchronised =
        "admit-unsynchronised: a node holds all that was acknowledged before it becomes a member"
    /// A node that believes it is the primary answers reads immediately.
    case readWithoutCheck =
        "read-without-check: a primary knows that it still is the primary before it answers a read"
    /// A lease runs from the receipt of the answers.
    case leaseFromReply = "lease-from-reply: a lease runs from the sending of the heartbeat"
    /// A new primary answers reads before it has applied what its predecessors acknowledged.
    case readBeforeCaughtUp =
        "read-before-caught-up: a new primary applies what was acknowledged before it serves reads"
    /// A backup answers before its disk has the entries.
    case skipSync = "skip-sync: entries are durable before they are acknowledged"
    /// A read doesn't wait for the write that its connection sent before it.
    case readOvertakesWrite = "read-overtakes-write: a read sees the writes that its connection sent before it"
}

// The rules that planted faults disable.
extension PrimaryBackup {
    @inlinable
    func leavesOut(_ rule: PrimaryBackupMutation) -> Bool { options.mutation == rule }

    /// Whether an entry is committed only once all members hold it.
    @inlinable
    var waitsForBackups: Bool { !options.isSynchronous || !leavesOut(.acknowledgeBeforeBackups) }

    /// Whether the primary stops waiting for a silent node that is in the view.
    func isGivenUp(_ peer: Backup, at now: Now) -> Bool {
        leavesOut(.dropWithoutViewChange) && peer.progressAt + options.timeout / 2 <= now.monotonic
    }

    /// The state to persist before giving a promise or accepting a view.
    var hardState: PrimaryBackupHardState {
        PrimaryBackupHardState(
            promised: leavesOut(.promiseNotPersisted) ? .zero : promised,
            view: leavesOut(.viewNotPersisted) ? .first(of: nodes.count) : accepted, isReplacement: isReplacement)
    }

    /// Whether this node may listen to the primary of an epoch.
    func mayFollow(_ epoch: ViewEpoch) -> Bool { epoch >= promised || leavesOut(.noViewCheck) }

    /// Whether a log makes its node a better candidate.
    func isBetter(_ end: LogEnd, than other: LogEnd) -> Bool {
        leavesOut(.shortestLogWins) ? end < other : end > other
    }

    /// Whether a node may become primary after a view.
    func mayStand(_ candidate: Int, in view: View) -> Bool {
        view.members.contains(candidate) || leavesOut(.staleCandidate)
    }

    /// Whether a node holds every acknowledged write.
    ///
    /// It must match through both the commit index and the start of the epoch, since earlier primaries may have
    /// acknowledged entries beyond the commit index.
    func isComplete(_ peer: Backup) -> Bool {
        peer.progress.match >= max(replica.commitIndex, replica.leadershipStart) || leavesOut(.admitUnsynchronised)
    }

    /// Whether a view is in force and everything that former primaries acknowledged is applied: before that a new
    /// primary must not serve reads.
    @inlinable
    var mayServeReads: Bool { view != nil && (replica.mayServeReads || leavesOut(.readBeforeCaughtUp)) }

    /// Overrides the start of the lease, for a planted fault.
    @inlinable
    func leaseStart(at now: Now) -> UInt64? { leavesOut(.leaseFromReply) ? now.monotonic : nil }

    /// Whether the backup's log is durable through an index.
    @inlinable
    func mayAcknowledge(_ match: LogIndex) -> Bool { match <= replica.durable.index || leavesOut(.skipSync) }
}
