import ProtocolKit
import Replication

/// Whether a read writes its value back before it returns.
enum RegisterReads: Sendable {
    /// Always writes the value back to a write quorum (Attiya, Bar-Noy & Dolev 1995, section 3).
    case alwaysWriteBack
    /// Writes the value back unless the query's replies show that it is already durable on a write quorum.
    case writeBackUnlessAgreed
    /// Answers at once: a later read may return an older value than an earlier one while a write is in progress.
    case neverWriteBack
}

/// The settings of a replica, for ``ABDSystem`` and ``VotingSystem``.
struct RegisterOptions: SystemOptions {
    var reads = RegisterReads.alwaysWriteBack
    var batchOperations: Int
    /// The approximate payload limit of a message; a larger operation is sent alone.
    var batchBytes = 1 << 20
    /// The maximum number of rounds in flight per phase; further operations share the next round.
    var window: Int
    /// Nanoseconds after which an unanswered message is sent again; doubled every time, up to twenty times as long.
    var resendInterval: UInt64
    var snapshotBytes: Int
    /// The chunk size for writing snapshots.
    var snapshotChunkBytes = 64 << 10
    /// The limits on pending operations, by count and payload bytes, at which a node refuses requests.
    var maximumOperations = 1 << 16
    var maximumBytes = 64 << 20
    var fault: RegisterFault?

    init(_ options: inout OptionReader) {
        resendInterval = options.pace().timeout(.milliseconds(100))
        batchOperations = options.integer(
            "batch", 1...65_536, default: 1_024, "maximum operations per message; 1 sends each by itself")
        window = options.integer("pipeline", 1...256, default: 16, "maximum rounds in flight per phase and node")
        snapshotBytes = options.integer(
            "snapshot-bytes", 4_096...1 << 32, default: 8 << 20,
            "bytes of stored values after which a snapshot is taken")
    }
}

/// Planted faults that each disable one rule, to test the checkers.
enum RegisterFault: String, PlantedFault {
    case skipWriteBack =
        "skip-write-back: a read stores what it returns at a quorum before it returns it (ABD, section 3)"
    case skipSync = "skip-sync: a value is durable before it is acknowledged"
    case smallQuorum = "quorum-too-small: any two quorums have a replica in common (ABD, section 3)"
    case overwriteNewer = "overwrite-newer: a replica keeps the value with the highest tag (ABD, section 3)"
    case forgetIncarnation = "forget-incarnation: tags are unique across restarts"
    case forgetCounter = "forget-counter: tags are unique across the clients of one node"
    case forgetWriter = "forget-writer: two writers' tags differ (Lynch & Shvartsman, section 3)"
    case countTwice = "count-twice: a quorum is a set: each replica counts once"
    case staleAnswers = "stale-answers: an answer counts for the round that it answers"
    case assumeDurable = "assume-durable: a read skips its second phase only if a quorum holds the value durably"
    case trustReplacement =
        "trust-replacement: a replica that lost its disk recovers from a quorum before it answers (Michael et al. 2017)"
    case forgetReplacement =
        "forget-replacement: a replica's acknowledgements no longer count after it loses its disk"
    case countRepresentatives = "count-representatives: quorums are counted in votes (Gifford, section 2)"
    case narrowRead = "narrow-read: r + w exceeds the number of votes (Gifford, section 2)"
    case narrowWrite = "narrow-write: 2w exceeds the number of votes"
    case ownVersion = "own-version: a write learns the last version from a quorum (Gifford, section 3)"
    case acknowledgeBeforeQuorum = "ack-before-quorum: a write is answered once w votes hold it (Gifford, section 3)"
    case staleWriteBack = "stale-write-back: a read writes back the newest value that it found"
    case readOvertakesWrite =
        "read-overtakes-write: a read sees the writes of its register that its connection sent before it"
}

// The rules that planted faults disable.
extension RegisterReplica {
    /// The votes that a phase waits for.
    func quorum(ofWrites isWrite: Bool) -> Int {
        switch options.fault {
        case .ownVersion where isWrite: 0
        case .countRepresentatives: assignment.voters.count / 2 + 1
        default: isWrite ? assignment.write : assignment.read
        }
    }
    var storeQuorum: Int {
        options.fault == .acknowledgeBeforeQuorum ? min(1, assignment.votes[place]) : assignment.write
    }
    /// The votes that a replica's answer counts for.
    func queryVotes(of place: Int) -> Int {
        let votes = assignment.votes[place]
        return options.fault == .countRepresentatives ? min(votes, 1) : votes
    }
    /// Whether writes' first phase has a quorum of its own.
    var separatesWrites: Bool { assignment.read != assignment.write || options.fault == .ownVersion }
    /// Whether a replica's answer to a round is its first.
    func counts(_ place: Int, in number: UInt64) -> Bool {
        !rounds[number].answered.contains(place) || options.fault == .countTwice
    }
    /// A round's number as peers know it.
    func roundID(_ number: UInt64) -> UInt64 {
        options.fault == .staleAnswers ? number : incarnation << RegisterLimits.roundBits | number
    }
    /// The number of a round of this incarnation, or nil for a round of another incarnation.
    func roundNumber(_ id: UInt64) -> UInt64? {
        if options.fault == .staleAnswers { return id }
        return id >> RegisterLimits.roundBits == incarnation ? id & (1 << RegisterLimits.roundBits - 1) : nil
    }
    /// A tag that no other write gets, whatever its sequence.
    func uniqueTag(_ sequence: UInt64) -> RegisterTag {
        RegisterTag(
            sequence: sequence, node: options.fault == .forgetWriter ? NodeID(0) : id,
            incarnation: options.fault == .forgetIncarnation || options.fault == .forgetWriter ? 0 : incarnation,
            counter: options.fault == .forgetCounter || options.fault == .forgetWriter ? 0 : tagCounter)
    }
    /// Whether the write with this ticket is durable.
    func isDurable(_ ticket: Ticket) -> Bool {
        ticket <= disk.persistedThrough || options.fault == .assumeDurable
    }
    /// Whether the replica's own copy can be counted at once.
    func isStored(_ ticket: Ticket) -> Bool { ticket <= disk.persistedThrough || options.fault == .skipSync }
    /// The ticket that must be durable before an acknowledgement is sent.
    func acknowledgedAfter(_ ticket: Ticket) -> Ticket {
        options.fault == .skipSync ? .none : max(ticket, hardStateTicket)
    }
    /// Whether an entry replaces the stored one.
    func supersedes(_ entry: RegisterTag, _ held: RegisterTag) -> Bool {
        held < entry || options.fault == .overwriteNewer && held > entry
    }
    var mustRecover: Bool { options.fault != .trustReplacement }
    var heedsReplacements: Bool { options.fault != .forgetReplacement }
    var keepsOrder: Bool { options.fault != .readOvertakesWrite }
    func mustWriteBack(_ operation: RegisterOperation) -> Bool {
        if options.fault == .skipWriteBack { return false }
        switch options.reads {
        case .alwaysWriteBack: return true
        case .writeBackUnlessAgreed: return operation.agreeingVotes < assignment.write
        case .neverWriteBack: return false
        }
    }
    /// Whether a read writes back its coordinator's value instead of the newest, for a planted fault.
    func writesOwnBack(_ operation: RegisterOperation) -> Bool {
        options.fault == .staleWriteBack && operation.isRead
    }
}
