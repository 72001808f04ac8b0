import ByteCoding
import ProtocolKit
import Replication

/// What a server is at the moment (section 5.1 of the paper; pre-candidate: section 9.6 of the thesis).
public enum RaftRole: UInt8, Sendable {
    /// Follows a leader, or waits for one.
    case follower
    /// Asks whether it could win an election.
    case preCandidate
    /// Asks for votes.
    case candidate
    /// Leads its term.
    case leader
}

/// Raft (Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014; Ongaro's thesis
/// "Consensus: Bridging Theory and Practice", 2014): a server of figure 2, with the thesis's pre-vote (9.6),
/// check-quorum (6.2), read-index and lease reads (6.4), snapshots (5), batching, pipelining and the leader's write in
/// parallel with the followers' (10.2), membership change by joint consensus (section 6 of the paper) with learners
/// (thesis, 4.2.1), and leadership transfer (3.10).
///
/// How a write goes, with the functions that do it:
///
///     client       leader (Raft+Leading)                       follower (Raft+Following)
///       │ request     │                                                │
///       ├────────────▶│ accept: appends an entry                       │
///       │             ├── AppendEntries ── replicate ─────────────────▶│ merge: appends it, too
///       │        sync │                                                │ sync
///       │             │◀───────────── acknowledge ── AppendResponse ───┤
///       │             │ advanceCommitIndex: a quorum has it durably    │
///       │◀────────────┤ commit: applies it                             │
///       │       reply ├── the next AppendEntries, or a heartbeat ─────▶│ commit: applies it
///
/// It costs 4 message delays, 2(N−1) messages and 1 sync delay: leader and followers sync at the same time. Followers learn
/// the commit index from the next AppendEntries, so that telling them costs nothing. Elections are in Raft+Election, changes of
/// the cluster in Raft+Membership and Raft+Transfer. What replicated logs have in common is the ``Replica``'s.
public struct Raft<Machine: StateMachine>: ProtocolNode, Sendable {
    /// Between servers.
    public typealias Message = RaftMessage
    /// From clients.
    public typealias Request = RaftRequest<Machine.Request>
    /// To clients.
    public typealias Response = Machine.Response

    // Figure 2: persistent state. The log is the replica's.
    /// The latest term it has seen.
    @usableFromInline var currentTerm = Term.zero
    /// The candidate it voted for in that term.
    @usableFromInline var votedFor: NodeID?
    /// Which disk this server has.
    @usableFromInline var disk = DiskNumber.first
    /// The ticket of the last hard state written: what is said in a term waits until the term is durable.
    @usableFromInline var hardStateTicket = Ticket.none

    // Figure 2: volatile state.
    /// What it is at the moment.
    @usableFromInline var role = RaftRole.follower
    /// log[], commitIndex, lastApplied and the state machine; the leader, once known; clients and snapshots.
    @usableFromInline package var replica: Replica<Machine, EntryLog>
    /// The other servers, in the order of their numbers, with nextIndex[] and matchIndex[].
    @usableFromInline var peers: ContiguousArray<Peer>
    @usableFromInline let options: RaftOptions

    // Elections.
    @usableFromInline var election: ElectionTimer
    /// The votes received in this candidacy, a bit for each position in `peers`.
    @usableFromInline var votes = UInt64(0)
    /// Whether the own vote is durable, before which it doesn't count.
    @usableFromInline var hasDurableVote = false

    // Following.
    @usableFromInline var acknowledgement = Acknowledgement()

    // Membership.
    @usableFromInline var configurations: ConfigurationHistory
    /// How many make a majority of the configuration in force (of C_new), and of C_old while two overlap, else 0.
    @usableFromInline var incomingQuorum = Int.max
    @usableFromInline var outgoingQuorum = 0
    /// Where this server counts.
    @usableFromInline var ownVoice: Voice = []
    /// Whether this server alone is a quorum.
    @usableFromInline var isOwnQuorum = false
    /// Whether the configuration in force is known to be committed and doesn't overlap with another.
    @usableFromInline var isSettled = true
    /// This server leads a configuration that it is not in, and the configuration is committed.
    @usableFromInline var mustLeave = false
    /// The request for a change of the membership that is under way.
    @usableFromInline var changeToken: RequestToken?
    /// The leadership that is being handed over.
    @usableFromInline var handover: Handover?
    /// No leases in this term: a follower was asked to take over, and may heed that late.
    @usableFromInline var isLeaseForbidden = false

    /// A server as it is before its start.
    ///
    /// - Parameters:
    ///   - members: all nodes that may ever have a part, this one included; the first `options.voters` of them are the voters
    ///     to begin with.
    ///   - machine: the state before the first command.
    public init(
        id: NodeID, members: [NodeID], options: RaftOptions = RaftOptions(), machine: Machine = Machine()
    ) {
        precondition(members.contains(id), "server \(id) is not among the members")
        precondition(members.count <= RaftLimits.members, "votes are counted in 64 bits")
        self.options = options
        replica = Replica(id: id, options: options.replica, patience: options.electionTimeout / 2, hasHeader: true)
        replica.machine = machine
        election = ElectionTimer(shortest: options.electionTimeout)
        let voters = members.sorted().prefix(options.voters ?? members.count)
        configurations = ConfigurationHistory(RaftConfiguration(voters: voters.map { Voter($0) }))
        peers = ContiguousArray(
            members.filter { $0 != id }.sorted().map { Peer(id: $0, progress: Progress(window: options.window)) })
        configurationChanged()
    }

    /// Handles one input. Inlined, so that the caller's input needn't be put together and taken apart.
    @inlinable
    @inline(__always)
    public mutating func step(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>) {
        guard !replica.isHalted else { return }
        switch input {
        case .request(.content(let request), let token): accept(request, token, at: now, effects: &effects)
        case .message(.appendEntries(let message), let from):
            handle(message, from: from, at: now, effects: &effects)
        case .message(.appendResponse(let message), let from):
            handle(message, from: from, at: now, effects: &effects)
        case .passEnded: endPass(at: now, effects: &effects)
        case .persisted(let ticket): persisted(through: ticket, at: now, effects: &effects)
        default: stepSeldom(input, at: now, effects: &effects)
        }
    }

    /// The inputs that aren't worth specialising for.
    @usableFromInline
    mutating func stepSeldom(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>) {
        switch input {
        case .start(let recovery): start(recovery, at: now, effects: &effects)
        case .request(.administration(let request), let token):
            administer(request, token, at: now, effects: &effects)
        case .message(let message, let from):
            guard let position = position(of: from) else { return }
            handleSeldom(message, from: position, at: now, effects: &effects)
        case .timer(RaftTimer.election): electionTimerFired(at: now, effects: &effects)
        case .timer(RaftTimer.heartbeat): heartbeat(at: now, effects: &effects)
        case .timer(RaftTimer.handover): handoverTimerFired(effects: &effects)
        case .linkDown(let peer):
            if role == .leader, let position = position(of: peer) { peers[position].progress.linkLost() }
        case .linkUp(let peer):
            if role == .leader, let position = position(of: peer) { peers[position].progress.isProbing = false }
        default: replica.step(input, at: now, effects: &effects)
        }
    }

    private mutating func handleSeldom(
        _ message: Message, from position: Int, at now: Now, effects: inout Effects<Self>
    ) {
        let peer = peers[position].id
        switch message {
        case .appendEntries, .appendResponse: break
        case .requestVote(let message): handle(message, from: position, at: now, effects: &effects)
        case .voteResponse(let message): handle(message, from: position, at: now, effects: &effects)
        case .timeoutNow(let message): handle(message, from: peer, at: now, effects: &effects)
        case .installSnapshot(let message): handle(message, from: peer, at: now, effects: &effects)
        case .snapshotRequest(let message): replica.snapshots.serve(message, to: peer, at: now, effects: &effects)
        case .snapshotPart(let part):
            replica.snapshots.take(
                part, from: peer, decided: replica.commitIndex, at: now, effects: &effects,
                isHeader: { (try? RaftConfiguration(decoding: $0)) != nil })
        }
    }

    /// Sends what the turn has collected.
    @inlinable
    mutating func endPass(at now: Now, effects: inout Effects<Self>) {
        let isMoreDurable = replica.noteWritten(through: effects.lastTicket)
        if role == .leader {
            if isMoreDurable { advanceCommitIndex(effects: &effects) }
            replicate(at: now, effects: &effects)
            if mustLeave { leave(at: now, effects: &effects) }
            if handover != nil { askToTakeOver(effects: &effects) }
        } else if acknowledgement.isOwed {
            acknowledge(effects: &effects)
        }
        // The configuration in force belongs to a snapshot: the entries that made it are given up (thesis, section 4.3).
        if replica.snapshots.isDue {
            replica.beginSnapshot(header: configurations.committed.encoded(), at: now, effects: &effects)
        }
        replica.endPass(at: now, effects: &effects)
    }

    @inlinable
    mutating func persisted(through ticket: Ticket, at now: Now, effects: inout Effects<Self>) {
        if replica.durable.persisted(through: ticket), role == .leader { advanceCommitIndex(effects: &effects) }
        if role == .candidate, !hasDurableVote, hardStateTicket <= ticket {
            ownVotePersisted(at: now, effects: &effects)
        }
        if replica.snapshots.isPending { snapshotPersisted(through: ticket, effects: &effects) }
    }

    /// The place of a server in `peers`; nil for a stranger.
    @inlinable
    func position(of peer: NodeID) -> Int? {
        for position in peers.indices where peers[position].id == peer { return position }
        return nil
    }

    /// Role, term and how far the log is.
    public var status: NodeStatus {
        let name =
            switch role {
            case .follower: "follower"
            case .preCandidate: "pre-candidate"
            case .candidate: "candidate"
            case .leader: "leader"
            }
        let configuration = configurations.latest
        func list(_ nodes: [NodeID]) -> String { nodes.map(\.description).joined(separator: ",") }
        return NodeStatus(
            role: name, isLeader: role == .leader, leader: replica.leader,
            facts: [("term", "\(currentTerm)")] + replica.facts + [
                ("voters", list(configuration.voters.map(\.node))),
                ("outgoing_voters", list(configuration.outgoing.map(\.node))),
                ("learners", list(configuration.learners)), ("configuration_index", "\(configurations.latestIndex)"),
                ("disk_number", "\(disk)"),
            ])
    }
}

/// The timers of a server, beside its replica's.
enum RaftTimer {
    /// No word from a leader for too long.
    static let election = ElectionTimer.name
    /// The leader shows that it lives.
    static let heartbeat = TimerID(2)
    /// The follower that was asked to take over has had time enough.
    static let handover = TimerID(4)
}
