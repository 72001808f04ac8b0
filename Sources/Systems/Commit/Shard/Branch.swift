import ByteCoding
import ProtocolKit

/// The part of a transaction that runs at one participant.
struct Branch: Sendable {
    enum State: Hashable, Sendable {
        /// The slot can be reused.
        case free
        /// The branch is about to take its locks, or holds them and is about to vote.
        case starting
        /// The branch waits for locks, all of which are held by younger transactions.
        case waiting
        /// The branch has read under locks that it keeps until its vote.
        case reading
        /// The participant has voted yes and can't decide unilaterally.
        case prepared
        /// The participant has voted yes and knows that all others have (three-phase commit).
        case committable
        /// An operator has decided the branch. The outcome isn't known yet.
        case decidedByHand(committed: Bool)
        /// An operator has decided the branch, and the actual outcome was the opposite.
        case contradicted(committedByHand: Bool)
    }

    var state = State.starting
    let id: TransactionID
    let age: TransactionID
    let participants: NodeSet
    /// The nodes that the vote goes to.
    let deciders: NodeSet
    let work: Work
    /// Whether the branch holds its locks.
    var holdsLocks = false
    /// When the branch acquired its locks.
    var lockedAt = UInt64(0)
    /// Whether the node has been down since it voted.
    var isRecovered = false
    /// The ticket of the prepare record.
    var ticket = Ticket.none
    /// Identifies the lock acquisition of a read-only branch.
    var stamp = UInt64(0)
    /// When the branch began, or when other nodes were last asked about it.
    var since: UInt64
    /// Whether the outcome is overdue.
    var isBlocked = false
    /// The start of the waiting time that hasn't been counted yet; initially the time of the yes vote.
    var waitsSince = UInt64(0)
    /// How often other nodes were asked about the branch.
    var inquiries = 0
    /// The nodes that have replied about this branch, for protocols that count replies.
    var heard = NodeSet()

    init(_ assignment: Assignment, at now: UInt64) {
        (id, age, work) = (assignment.id, assignment.age, assignment.work)
        (participants, deciders) = (assignment.participants, assignment.deciders)
        since = now
    }

    /// A branch from the log.
    init(_ id: TransactionID, _ record: WorkRecord) {
        (self.id, age, work, participants) = (id, record.age, record.work, record.participants)
        (deciders, since, state, isRecovered) = ([], 0, .prepared, true)
    }

    /// The record from which the branch and its locks can be restored.
    var record: WorkRecord { WorkRecord(age: age, participants: participants, work: work) }

    /// Whether the participant has promised to follow the outcome.
    var isPrepared: Bool { state == .prepared || state == .committable }

    /// Whether an operator has decided the branch.
    var isDecidedByHand: Bool {
        switch state {
        case .decidedByHand, .contradicted: true
        default: false
        }
    }
}

extension Branch.State {
    /// The state's encoding in a checkpoint.
    var code: UInt8 {
        switch self {
        case .decidedByHand(let committed): committed ? 2 : 1
        case .contradicted(let committed): committed ? 4 : 3
        default: 0
        }
    }

    /// Decodes the state from a checkpoint.
    init(code: UInt8) throws(WireError) {
        switch code {
        case 0: self = .prepared
        case 1, 2: self = .decidedByHand(committed: code == 2)
        case 3, 4: self = .contradicted(committedByHand: code == 4)
        default: throw .unknownTag(what: "state of a branch", value: UInt64(code))
        }
    }
}
