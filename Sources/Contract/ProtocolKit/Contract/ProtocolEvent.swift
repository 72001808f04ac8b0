/// An event that a system declares for itself. Runs count it, and simulations report it as covered.
public struct SystemEvent: Sendable, Hashable {
    /// The name in records, such as `entryResent`.
    public let name: String

    /// An event whose name has only letters and digits.
    public init(_ name: String) {
        precondition(name.allSatisfy { $0.isLetter || $0.isNumber }, "an event's name has only letters and digits")
        self.name = name
    }
}

/// The events of the built-in systems. A new event is a ``SystemEvent``.
public enum ProtocolEvent: UInt8, CaseIterable, Sendable {
    /// A node started an election.
    case electionStarted
    /// A node became leader.
    case leaderElected
    /// A leader stepped down.
    case leaderSteppedDown
    /// A suffix of a log was removed because it conflicted.
    case conflictTruncated
    /// A node stored a snapshot of its own state.
    case snapshotTaken
    /// A snapshot from a peer was stored and installed.
    case snapshotInstalled
    /// A request was sent elsewhere.
    case redirected
    /// A request was refused because of overload.
    case refused
    /// A lock was granted.
    case lockGranted
    /// A lock's lease expired before its holder released it.
    case leaseExpired
    /// A transaction committed.
    case transactionCommitted
    /// A transaction aborted.
    case transactionAborted
    /// A participant asked for the outcome of a transaction in doubt.
    case outcomeInquired
    /// A node recovered state from its disk.
    case recovered
    /// A ballot was begun: the first phase of Paxos.
    case ballotStarted
    /// A proposer was preempted by a higher ballot.
    case ballotPreempted
    /// A follower's history was brought into line with its leader's.
    case followerSynchronised
    /// A reader wrote back what it had read.
    case writtenBack
    /// A replica that a read found stale was brought up to date.
    case readRepaired
    /// A hint was stored for an unreachable node.
    case hintStored
    /// A hinted write was delivered to its intended node.
    case hintDelivered
    /// Two replicas compared what they hold.
    case replicasCompared
    /// A key acquired concurrent values (siblings).
    case siblingsKept
    /// A backup took over from a primary.
    case failedOver
    /// A change of the membership was committed.
    case membershipChanged
    /// A leader transferred leadership to another node.
    case leadershipTransferred
    /// A participant that has voted waits for the outcome for longer than it should: it is blocked, with its locks.
    case participantBlocked
    /// Milliseconds that blocked participants have waited since their votes.
    case blockedMilliseconds
    /// The part of the blocked milliseconds during which the transaction's coordinator was reachable again.
    case blockedAfterReturnMilliseconds
    /// An account that a blocked participant keeps locked.
    case accountBlocked
    /// A transaction conflicted with the locks of a blocked participant, and waited or aborted.
    case blockedLockMet
    /// A transaction released its locks at one participant.
    case locksReleased
    /// Microseconds for which the released locks were held.
    case lockMicroseconds
    /// An operator decided a transaction in doubt.
    case decidedByHand
    /// A transaction's outcome contradicted an operator's decision.
    case contradictedByHand
    /// A transaction aborted because others held its locks.
    case abortedForConflict
    /// A transaction aborted because a participant was unavailable.
    case abortedForAbsence
    /// A participant compensated a saga step or cancelled a reservation.
    case stepCompensated
    /// A long-lived transaction needs manual intervention.
    case transactionParked
    /// A participant ignored a duplicate of a request that it had already executed or refused.
    case duplicateIgnored
    /// The receiver has processed an outbox message.
    case messageDelivered
    /// The delivery latency of outbox messages in microseconds, from the local transaction or the sender's last start.
    case deliveryMicroseconds
}
