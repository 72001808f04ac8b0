import ProtocolKit
import Replication

/// The options of a Raft node.
public struct RaftOptions: SystemOptions {
    @usableFromInline var replica: ReplicaOptions
    @usableFromInline var batchEntries: Int
    /// The approximate payload limit of an AppendEntries; a larger entry is sent alone.
    @usableFromInline var batchBytes = 1 << 20
    @usableFromInline var window: Int
    /// Whether followers write in parallel with the leader (thesis, section 10.2.1).
    @usableFromInline var isParallel: Bool
    /// Whether a candidate asks first whether it could win (thesis, section 9.6).
    @usableFromInline var hasPreVote: Bool
    /// Whether check-quorum and vote stickiness are on (thesis, sections 6.2 and 4.2.3).
    @usableFromInline var checksQuorum: Bool
    @usableFromInline var reads: LogReads
    /// The shortest election timeout in nanoseconds; actual timeouts are random, up to twice this.
    @usableFromInline var electionTimeout: UInt64
    var hasSessions: Bool
    /// The number of initial voters, or nil for all nodes.
    ///
    /// The others stay outside the cluster until they are added.
    var voters: Int?
    @usableFromInline var mutation: RaftMutation?

    public init(_ options: inout OptionReader) {
        batchEntries = options.integer(
            "batch", 1...65_536, default: 1_024, "maximum entries per AppendEntries; 1 sends each request at once")
        window = options.integer("pipeline", 1...256, default: 16, "maximum AppendEntries in flight per follower")
        isParallel = options.toggle("parallel", default: true, "the leader writes its log while the followers do")
        hasPreVote = options.toggle("pre-vote", default: true, "a candidate asks first whether it could win")
        checksQuorum = options.toggle(
            "check-quorum", default: true,
            "a leader that loses its quorum steps down, and a server in contact with a leader doesn't vote")
        reads = options.choice("reads", default: .readIndex, "how reads are made linearizable")
        replica = ReplicaOptions(&options)
        replica.maximumUncommittedEntries = options.integer(
            "backlog", 1...65_536, default: replica.maximumUncommittedEntries,
            "commands that a leader holds before it refuses more; keep it below the highest rate times the timeout")
        electionTimeout = options.timeout(
            "election-ms", 10...60_000, default: 300,
            "shortest election timeout in milliseconds; heartbeats come six times as often")
        hasSessions = options.toggle(
            "sessions", default: false, "clients have sessions: a retried command is applied once")
        let count = options.integer(
            "voters", 0...9, default: 0,
            "how many of the nodes vote to begin with, 0 for all; RAFT.ADD-LEARNER brings in the others")
        voters = count == 0 ? nil : count
        mutation = options.plantedFault()
        replica.readsOvertakeWrites = mutation == .readOvertakesWrite
    }

    /// Nanoseconds between heartbeats.
    var heartbeatInterval: UInt64 { electionTimeout / 6 }

    /// The lease duration: the shortest election timeout minus 10% for clock drift.
    @inlinable
    var leaseDuration: UInt64 { electionTimeout - electionTimeout / 10 }
}
