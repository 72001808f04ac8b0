import KeyValue
import ProtocolKit
import Replication
import Verification

/// The catalogue entry for a key-value store replicated by Multi-Paxos.
public struct MultiPaxosSystem: ClusterSystem {
    public typealias Node = MultiPaxos<KeyValueStore>
    /// A client that follows redirects.
    public typealias Client = KeyValueClient<Node>
    public typealias ProvidedService = KeyValueService

    let options: MultiPaxosOptions

    public static let descriptor = SystemDescriptor(
        name: "multi-paxos", family: .consensus,
        summary: "replicated key-value store behind a stable leader chosen by ballot",
        source: "Lamport 2001, section 3; van Renesse & Altinbuken 2015; Howard, Malkhi & Spiegelman 2016",
        options: MultiPaxosOptions.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.multiPaxos)

    /// Multi-Paxos with the given options.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try MultiPaxosOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// Checks that the quorums fit the number of nodes and intersect.
    public func check(nodes: Int) throws(OptionError) { _ = try options.quorums.sizes(nodes: nodes) }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        MultiPaxos(id: id, members: members, options: options)
    }

    /// Whether the `sessions` option is on.
    public var hasSessions: Bool { options.hasSessions }

    /// The theoretical costs, or none if ``check(nodes:)`` rejects the number of nodes.
    ///
    /// A write or logged read takes request, 2a, 2b and reply, since phase 1 has already run for all slots (Lamport
    /// 2001, section 3). That is 2(N−1) messages for any quorum size. All acceptors sync in parallel, or the leader
    /// first with `parallel=off`. With a phase-2 quorum of one, the leader waits only for its own sync but still sends
    /// the messages.
    ///
    /// A `read-index` read costs the same without the sync. A lease read costs only the client's two messages.
    public func costs(nodes: Int) -> [OperationCost] {
        guard let sizes = try? options.quorums.sizes(nodes: nodes) else { return [] }
        let isAlone = sizes.phase2 == 1
        return options.reads.costs(
            nodes: nodes, messages: 2 * (nodes - 1), messageDelays: isAlone ? 2 : 4,
            syncDelays: options.isParallel || isAlone ? 1 : 2)
    }

    /// Tolerates failures as long as both phases keep a quorum.
    ///
    /// A node that lost its disk returns as a learner and counts as permanently failed, because its earlier promises
    /// and acceptances are unknown.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(
            tolerated: options.quorums.tolerated(nodes: nodes), clocks: options.reads == .lease ? .steady : .any,
            replacesNodes: true)
    }

    /// A node's applied index and state digest.
    public static func replicaState(of node: Node) -> ReplicaState? { node.replica.state }

    /// Snapshots after every few values, messages of few values, short pipelines.
    public static func rareOptions(seed: UInt64) -> VariantOptions { .rareForReplicatedLogs(seed: seed) }

    /// Lamport's safety properties and replica agreement.
    public static var invariants: [InvariantCheck<Node>] {
        [
            InvariantCheck(MultiPaxosPromises()), InvariantCheck(PaxosValidity(\Node.replica)),
            InvariantCheck(PaxosStability(\Node.replica)), InvariantCheck(StateMachineSafety(\Node.replica)),
        ]
    }
}

/// The options of a Multi-Paxos node.
public struct MultiPaxosOptions: SystemOptions {
    @usableFromInline var replica: ReplicaOptions
    @usableFromInline var batchValues: Int
    /// The approximate payload limit of an Accept; a larger value is sent alone.
    @usableFromInline var batchBytes = 1 << 20
    @usableFromInline var window: Int
    /// Whether the acceptors write in parallel with the leader.
    @usableFromInline var isParallel: Bool
    var quorums: QuorumOptions
    @usableFromInline var reads: LogReads
    /// The shortest election timeout in nanoseconds; actual timeouts are random, up to twice this.
    @usableFromInline var electionTimeout: UInt64
    var hasSessions: Bool
    @usableFromInline var mutation: MultiPaxosMutation?

    public init(_ options: inout OptionReader) {
        batchValues = options.integer(
            "batch", 1...65_536, default: 1_024, "maximum values per Accept; 1 sends each request at once")
        window = options.integer("pipeline", 1...256, default: 16, "maximum Accepts in flight per acceptor")
        isParallel = options.toggle("parallel", default: true, "the leader writes its journal while the others do")
        quorums = QuorumOptions(&options)
        reads = options.choice("reads", default: .log, "how reads are made linearizable")
        replica = ReplicaOptions(&options)
        electionTimeout = options.timeout(
            "election-ms", 10...60_000, default: 300,
            "shortest election timeout in milliseconds; heartbeats come six times as often")
        hasSessions = options.toggle(
            "sessions", default: false, "clients have sessions: a retried command is applied once")
        mutation = options.plantedFault()
        replica.readsOvertakeWrites = mutation == .readOvertakesWrite
    }

    /// Nanoseconds between heartbeats.
    var heartbeatInterval: UInt64 { electionTimeout / 6 }

    /// The lease duration: the shortest election timeout minus 10% for clock drift.
    @inlinable
    var leaseDuration: UInt64 { electionTimeout - electionTimeout / 10 }
}

/// Planted faults that each disable one rule, to test the checkers.
public enum MultiPaxosMutation: String, PlantedFault {
    /// An acceptor accepts in any ballot.
    case acceptBelowPromise =
        "accept-below-promise: an acceptor accepts only in the highest ballot it has promised (P1a, section 2.2)"
    /// The promised ballot isn't written to the hard state.
    case forgetPromise = "forget-promise: a promise is durable before it is given (section 2.5)"
    /// An acceptor sends 2b before the accepted value is durable.
    case skipSync = "skip-sync-before-accepted: an acceptance is durable before it is sent (section 2.5)"
    /// A new leader ignores the values reported in phase 1.
    case proposeOwnValue =
        "propose-own-value: a leader proposes the value of the highest ballot found in phase 1 (P2c, section 2.2)"
    /// A restarted leader reuses its previous ballot.
    case reuseBallot = "reuse-ballot: a proposer never uses a ballot twice, across restarts (section 2.5)"
    /// The phase-1 quorum is one acceptor too small to intersect every phase-2 quorum.
    case smallPhase1Quorum =
        "small-phase1-quorum: every phase-1 quorum intersects every phase-2 quorum (Howard et al. 2016, section 3)"
    /// Acceptances of any ballot are counted.
    case countOtherBallot =
        "count-other-ballot: a value is chosen when a quorum has accepted it in one ballot (section 2.2)"
    /// The leader counts its own acceptance as a quorum.
    case acknowledgeBeforeQuorum =
        "ack-before-quorum: a value is chosen once a phase-2 quorum has accepted it (section 2.2)"
    /// Values found in phase 1 are treated as decided without phase 2.
    case adoptAsDecided =
        "adopt-as-decided: values found in phase 1 may not be chosen and must go through phase 2 (section 3)"
    /// A new leader leaves the slots open in which phase 1 has found nothing.
    case leaveGaps = "leave-gaps: a new leader fills gaps with no-ops (section 3)"
    /// An acceptor omits decided values from its promise.
    case promiseWithoutDecided =
        "promise-without-decided: a promise reports every accepted value, decided ones too (section 2.2)"
    /// A snapshot claims to cover slots that are accepted but not yet applied.
    case snapshotAhead = "snapshot-ahead: a snapshot covers only applied slots"
    /// A node that believes it is the leader answers reads immediately.
    case readWithoutQuorum =
        "read-without-quorum: leadership is confirmed before a read is answered outside the log"
    /// A read doesn't wait for the write that its connection sent before it.
    case readOvertakesWrite = "read-overtakes-write: a read sees the writes that its connection sent before it"
}

extension MultiPaxosOptions {
    /// The quorums that a leader waits for.
    func awaited(_ sizes: QuorumSizes) -> QuorumSizes {
        switch mutation {
        case .smallPhase1Quorum: QuorumSizes(unchecked: sizes.phase1 - 1, sizes.phase2)
        case .acknowledgeBeforeQuorum: QuorumSizes(unchecked: sizes.phase1, 1)
        default: sizes
        }
    }
}

// The rules that planted faults disable.
extension MultiPaxos {
    @inlinable
    func leavesOut(_ rule: MultiPaxosMutation) -> Bool { options.mutation == rule }

    /// The ballot for a new candidacy: higher than all that were heard of, and never used before.
    var nextBallot: Ballot {
        let isReused = leavesOut(.reuseBallot) && promised == highest && promised.node == replica.id
        if isReused, promised > .zero { return promised }
        return Ballot(round: max(promised, highest).round + 1, node: replica.id)
    }

    /// Whether promises are written to the disk.
    var writesPromises: Bool { !leavesOut(.forgetPromise) }

    /// The first slot reported in a promise, given the first slot requested.
    func firstReported(of first: LogIndex) -> LogIndex {
        leavesOut(.promiseWithoutDecided) ? max(first, replica.commitIndex.next) : first
    }

    /// Whether a new leader proposes again what the acceptors report (P2c).
    var adoptsReportedValues: Bool { !leavesOut(.proposeOwnValue) }

    /// Whether slots stay open in which phase 1 has found nothing.
    var leavesGaps: Bool { leavesOut(.leaveGaps) }

    /// The last inherited slot that an acceptor of the phase-1 quorum knows to be decided.
    func knownDecided(through inherited: LogIndex) -> LogIndex {
        leavesOut(.adoptAsDecided) ? inherited : min(scout.decided, inherited)
    }

    /// Whether the acceptor has promised no higher ballot (P1a).
    @inlinable
    func mayAccept(_ ballot: Ballot) -> Bool { ballot >= promised || leavesOut(.acceptBelowPromise) }

    /// The ticket that must be durable before an acceptance is sent.
    @inlinable
    var acceptanceTicket: Ticket {
        leavesOut(.skipSync) ? promiseTicket : max(promiseTicket, replica.log.journal.ticket)
    }

    /// Whether an acceptance is of the ballot that this node leads.
    @inlinable
    func counts(_ ballot: Ballot) -> Bool { ballot == self.ballot || leavesOut(.countOtherBallot) }

    /// The last slot that a snapshot covers.
    var lastSlotOfSnapshot: LogIndex { leavesOut(.snapshotAhead) ? replica.log.lastIndex : replica.lastApplied }
}
