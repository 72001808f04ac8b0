import ByteCoding
import ProtocolKit
import Replication

/// The state of one attempt to follow a leader.
@usableFromInline
struct Following: Sendable {
    /// The bond with the leader, whose epoch is 0 until NEWEPOCH is accepted. The session number combines the
    /// incarnation and a counter.
    @usableFromInline var bond: Bond
    /// When the leader was last heard, or the attempt began.
    @usableFromInline var quietSince: UInt64
    /// Whether the epoch was promised to this leader.
    @usableFromInline var isPromise = false
    /// Whether the history is known to be a prefix of the leader's, and up to where.
    @usableFromInline var isInLine = false
    @usableFromInline var inLine = LogIndex.zero
    /// The ticket that makes the synchronised history durable; none until NEWLEADER is accepted.
    @usableFromInline var newLeaderTicket = Ticket.none
    /// The leader's last reported commit index, or nil until it is established.
    @usableFromInline var committed: LogIndex?
    @usableFromInline var owesAcknowledgement = false
    @usableFromInline var hasGap = false
    /// The local number of the write before the first that is forwarded in this bond.
    @usableFromInline var forwardBase: UInt64
    /// Writes up to this local number are forwarded.
    @usableFromInline var forwarded: UInt64
    /// The last write forwarded and sync requested at the previous ping; both count as lost if still pending at the
    /// next.
    @usableFromInline var forwardedAtPing: UInt64
    @usableFromInline var askedAtPing = UInt64(0)

    /// Starts an attempt that forwards the writes numbered after `write`.
    init(session: UInt64 = 0, after write: UInt64 = 0, at now: UInt64 = 0) {
        bond = Bond(session: session, epoch: .zero)
        quietSince = now
        forwardBase = write
        forwarded = write
        forwardedAtPing = write
    }
}

// Phase 3 at a follower.
extension Zab {
    /// Handles PROPOSE, or a transaction that DIFF announced.
    @inlinable
    mutating func handle(_ message: Propose, from: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard hears(message.bond, from: from, at: now), following.isInLine else { return }
        let agreement = replica.merge(
            message.transactions, after: message.previous.index, of: message.previous.zxid.rawValue,
            replacing: replacedEntries, effects: &effects)
        guard let agreement else { return }
        following.owesAcknowledgement = true
        if case .matched(let match) = agreement {
            following.inLine = max(following.inLine, match)
            if !message.own.places.isEmpty { assign(message) }
        } else {
            following.hasGap = true
        }
        if let committed = message.committed { learn(committed: committed, effects: &effects) }
    }

    /// Records which proposals came from this node's clients.
    @usableFromInline
    mutating func assign(_ message: Propose) {
        for (offset, place) in message.own.places.enumerated() {
            let number = following.forwardBase + message.own.first + UInt64(offset)
            writes.assign(number, to: LogIndex(message.previous.index.rawValue + UInt64(place) + 1))
        }
    }

    /// Handles COMMIT by delivering the committed transactions in the log.
    ///
    /// The first COMMIT after NEWLEADER acts as UPTODATE.
    @inlinable
    mutating func learn(committed: LogIndex, effects: inout Effects<Self>) {
        let latest = max(committed, following.committed ?? .zero)
        following.committed = latest
        guard following.newLeaderTicket != .none else { return }
        phase = .broadcast
        let reachable = min(latest, following.inLine)
        guard reachable > replica.commitIndex else { return }
        replica.commitIndex = reachable
        applyCommitted(effects: &effects)
    }

    /// Sends this pass's acknowledgement, forwarded writes and sync request.
    @inlinable
    mutating func followerPassEnded(effects: inout Effects<Self>) {
        if following.owesAcknowledgement { acknowledge(effects: &effects) }
        guard phase == .broadcast else { return }
        if following.forwarded < writes.last { forward(effects: &effects) }
        if reads.isDue {
            reads.beginBatch()
            askForRound(effects: &effects)
        }
    }

    /// Sends an ACK for all received proposals once they are durable.
    @inlinable
    mutating func acknowledge(effects: inout Effects<Self>) {
        following.owesAcknowledgement = false
        guard let leader = replica.leader else { return }
        effects.send(
            .acknowledge(following.bond, following.inLine, isGap: following.hasGap), to: leader,
            after: mayAcknowledge ? .none : effects.lastTicket)
        following.hasGap = false
    }

    /// Forwards the local clients' writes to the leader.
    @inlinable
    mutating func forward(effects: inout Effects<Self>) {
        guard let leader = replica.leader else { return }
        // Writes presumed lost may have arrived as proposals in the same pass.
        following.forwarded = max(following.forwarded, writes.assigned)
        while following.forwarded < writes.last {
            let first = following.forwarded &- following.forwardBase &+ 1
            let requests = writes.payloads(
                after: following.forwarded, count: options.batchEntries, bytes: options.batchBytes)
            following.forwarded &+= UInt64(requests.count)
            effects.send(.forward(following.bond, first: first, requests), to: leader)
        }
    }

    /// Asks the leader for a round that confirms the reads with `sync`.
    @usableFromInline
    func askForRound(effects: inout Effects<Self>) {
        guard let leader = replica.leader else { return }
        effects.send(.sync(following.bond, reads.number), to: leader)
    }

    /// Answers a heartbeat, and resends requests that the leader has missed for a whole heartbeat interval.
    mutating func answerPing(
        _ bond: Bond, round: UInt64, committed: LogIndex?, forwarded: UInt64, from: NodeID, at now: Now,
        effects: inout Effects<Self>
    ) {
        guard hears(bond, from: from, at: now) else { return }
        if let committed { learn(committed: committed, effects: &effects) }
        let index = following.isInLine ? min(replica.durable.index, following.inLine) : nil
        effects.send(.pong(bond, round: round, index), to: from)
        if isReplacement {
            introduce(effects: &effects)
            return joinIfIntroduced(at: now, effects: &effects)
        }
        guard phase == .broadcast else { return }
        let taken = max(following.forwardBase + forwarded, writes.assigned)
        if taken < following.forwardedAtPing { following.forwarded = min(following.forwarded, taken) }
        following.forwardedAtPing = following.forwarded
        if following.askedAtPing > reads.confirmed { askForRound(effects: &effects) }
        following.askedAtPing = reads.number
    }
}
