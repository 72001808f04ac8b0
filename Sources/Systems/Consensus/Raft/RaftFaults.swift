import ProtocolKit
import Replication

/// Planted faults that each disable one rule, to test the checkers.
public enum RaftMutation: String, PlantedFault {
    /// The vote isn't written to the hard state.
    case voteTwice = "vote-twice: a vote is durable before it is given (section 5.2)"
    /// A follower acknowledges entries before they are durable.
    case skipSync = "skip-sync-before-ack: entries are durable before they are acknowledged (section 5.3)"
    /// An entry of an old term is committed by counting replicas (figure 8 of the paper).
    case commitOldTerm = "commit-old-term: only current-term entries are committed by counting (section 5.4.2)"
    /// The leader counts its own copy as a quorum.
    case acknowledgeBeforeQuorum = "ack-before-quorum: an entry is committed once a majority holds it (section 5.3)"
    /// A server that believes it is the leader answers reads immediately.
    case readWithoutLeaseCheck =
        "read-without-lease-check: leadership is confirmed before a read is answered (section 8)"
    /// A lease runs from the receipt of the acknowledgement.
    case leaseFromReply =
        "lease-from-reply: a lease runs from the sending of the heartbeat (thesis, section 6.4.1)"
    /// A follower keeps a conflicting suffix.
    case noTruncate =
        "no-truncate-on-conflict: a conflicting entry and all that follow it are deleted (section 5.3)"
    /// Reads don't wait for an entry of the leader's own term to be committed.
    case forgetNoOperation =
        "forget-noop: a leader commits an entry of its own term before it serves reads (section 8)"
    /// A follower deletes what follows an old message's entries though they don't conflict.
    case truncateAlways =
        "truncate-always: only a conflicting entry is deleted, with all that follow it (section 5.3)"
    /// Servers vote although they have just heard from a leader.
    case voteWithoutStickiness =
        "vote-without-stickiness: no vote within an election timeout of leader contact (thesis, section 6.4.1)"
    /// A leader goes on serving leases after it has asked another to take over.
    case transferKeepsLease = "transfer-keeps-lease: a leadership transfer ends the lease (thesis, section 6.4.1)"
    /// In a joint configuration, a majority of C_new is enough.
    case jointOneMajority =
        "joint-one-majority: agreement needs a majority of both configurations while they overlap (section 6)"
    /// A learner's acknowledgement counts towards the majority of voters.
    case learnerCountsAsVoter =
        "learner-counts-as-voter: a learner doesn't count towards majorities (thesis, section 4.2.1)"
    /// A membership change starts before the previous change and an entry of the current term are committed.
    case changeBeforeCommit =
        "change-before-commit: a change waits until the last one and an entry of the current term are committed"
    /// A snapshot's configuration is ignored.
    case forgetConfiguration =
        "config-left-out-of-snapshot: a snapshot includes the latest configuration in it (section 7)"
    /// A voter that has lost its disk goes on as if it hadn't.
    case wipedVoterVotes = "wiped-voter-votes: a server that has forgotten its promises is a new server (section 5.2)"
    /// A read doesn't wait for the write that its connection sent before it.
    case readOvertakesWrite = "read-overtakes-write: a read sees the writes that its connection sent before it"
}

// The rules that planted faults disable.
extension Raft {
    @inlinable
    func leavesOut(_ rule: RaftMutation) -> Bool { options.mutation == rule }

    /// Whether the follower's log is durable through an index.
    @inlinable
    func mayAcknowledge(_ match: LogIndex) -> Bool { match <= replica.durable.index || leavesOut(.skipSync) }

    /// The highest index that is replicated enough to be committed.
    @inlinable
    var committableMatch: LogIndex { leavesOut(.acknowledgeBeforeQuorum) ? replica.durable.index : quorumMatch }

    /// Whether the entry is from the current term and so may be committed by counting replicas.
    @inlinable
    func isCommittable(_ match: LogIndex) -> Bool {
        replica.log.term(at: match) == currentTerm || leavesOut(.commitOldTerm)
    }

    /// Overrides the start of the lease, for a planted fault.
    @inlinable
    func leaseStart(at now: Now) -> UInt64? { leavesOut(.leaseFromReply) ? now.monotonic : nil }

    /// Which existing entries a follower overwrites.
    @inlinable
    var replacedEntries: ReplacedEntries {
        if leavesOut(.noTruncate) { return .none }
        return leavesOut(.truncateAlways) ? .all : .conflicting
    }

    var beginsWithNoOperation: Bool { !leavesOut(.forgetNoOperation) }

    /// Whether overlapping configurations both have to agree.
    var needsBothMajorities: Bool { !leavesOut(.jointOneMajority) }

    /// Whether learners count towards majorities.
    var countsLearners: Bool { leavesOut(.learnerCountsAsVoter) }

    /// Whether the configuration comes with a snapshot.
    var keepsConfigurationOfSnapshots: Bool { !leavesOut(.forgetConfiguration) }

    /// Whether a server has lost its disk, and with it its promises.
    func isNewServer(_ recovery: Recovery) -> Bool { recovery.isReplacement && !leavesOut(.wipedVoterVotes) }
}
