import ByteCoding
import ProtocolKit
import Replication

// Phase 3 at the leader: PROPOSE, ACK and COMMIT.
extension Zab {
    /// The identifier of the next transaction.
    @inlinable
    var nextZxid: Zxid { Zxid(max(replica.log.lastTag, Zxid(epoch: currentEpoch, counter: 0).rawValue) &+ 1) }

    /// Whether there is room for another proposal.
    @inlinable
    var hasRoom: Bool { replica.hasRoom && nextZxid.epoch == currentEpoch }

    /// Makes a client's command the next transaction.
    @inlinable
    mutating func propose(_ payload: Bytes, at now: Now, effects: inout Effects<Self>) {
        if Machine.hasDeadlines {
            replica.tick(tag: nextZxid.rawValue, isBeforeCommand: true, at: now, effects: &effects)
        }
        replica.append(.command, payload, tag: nextZxid.rawValue, effects: &effects)
        replica.uncommittedBytes &+= payload.count
    }

    /// Proposes a follower's forwarded requests in their original order.
    @inlinable
    mutating func proposeForwarded(
        _ requests: ContiguousArray<Bytes>, first: UInt64, _ bond: Bond, from: NodeID, at now: Now,
        effects: inout Effects<Self>
    ) {
        guard let position = bound(bond, from: from, at: now), phase == .broadcast,
            learners[position].hasAcknowledgedNewLeader
        else { return }
        var number = first
        for payload in requests {
            // Skip duplicates, and requests after a gap, which the follower will resend in order.
            if number == learners[position].forwarded &+ 1 {
                guard hasRoom else { return }
                propose(payload, at: now, effects: &effects)
                learners[position].forwarded = number
                learners[position].own.indices.append(replica.log.lastIndex)
                learners[position].lastOwn = replica.log.lastIndex
                if options.batchEntries == 1 { broadcast(effects: &effects) }
            }
            number &+= 1
        }
    }

    /// Sends each follower its missing proposals, and any commit that can't wait to be piggybacked.
    @inlinable
    mutating func broadcast(effects: inout Effects<Self>) {
        guard phase != .discovery else { return }
        if phase == .broadcast, reads.isDue { beginRound(effects: &effects) }
        let last = replica.log.lastIndex
        // Followers at the same position share one array of transactions.
        var first = LogIndex.zero
        var transactions = ContiguousArray<LogRecord>()
        for position in learners.indices where learners[position].stage == .streaming {
            while learners[position].next <= last, !learners[position].inFlight.isFull {
                let next = learners[position].next
                if next != first {
                    guard next > replica.log.baseIndex else {
                        offerSnapshot(to: position, effects: &effects)
                        break
                    }
                    transactions = replica.log.entries(
                        from: next, through: last, count: options.batchEntries, bytes: options.batchBytes)
                    first = next
                }
                sendProposals(transactions, to: position, effects: &effects)
            }
            guard learners[position].stage == .streaming else { continue }
            if !learners[position].isNewLeaderSent, learners[position].next > learners[position].newLeader.index {
                tellNewLeader(to: position, effects: &effects)
            }
            if isCommitDue(position) { tellCommit(to: position, effects: &effects) }
        }
        if learners.isEmpty, phase == .broadcast { confirmRounds(effects: &effects) }
    }

    @inlinable
    mutating func sendProposals(
        _ transactions: ContiguousArray<LogRecord>, to position: Int, effects: inout Effects<Self>
    ) {
        let index = learners[position].next.previous
        guard let tag = replica.log.tag(at: index) else { return }
        let message = Propose(
            bond: bond(position), previous: HistoryPoint(index: index, zxid: Zxid(tag)), committed: commitToTell,
            own: learners[position].own.take(after: index, count: transactions.count), transactions: transactions)
        effects.send(.propose(message), to: learners[position].id, after: hardStateTicket)
        if phase == .broadcast { learners[position].toldCommitted = replica.commitIndex }
        let last = LogIndex(index.rawValue &+ UInt64(transactions.count))
        learners[position].next = last.next
        learners[position].inFlight.append(last)
    }

    /// Whether to send COMMIT separately, because the follower's client is waiting or no proposal will carry it.
    @inlinable
    func isCommitDue(_ position: Int) -> Bool {
        guard phase == .broadcast, learners[position].hasAcknowledgedNewLeader else { return false }
        if !learners[position].isToldEstablished { return true }
        let told = learners[position].toldCommitted
        return told < replica.commitIndex
            && (replica.commitIndex == replica.log.lastIndex || learners[position].lastOwn > told)
    }

    @inlinable
    mutating func tellCommit(to position: Int, effects: inout Effects<Self>) {
        learners[position].toldCommitted = replica.commitIndex
        learners[position].isToldEstablished = true
        effects.send(.commit(bond(position), replica.commitIndex), to: learners[position].id)
    }

    /// The commit index to piggyback, or nil until the leader is established.
    @inlinable
    var commitToTell: LogIndex? { phase == .broadcast ? replica.commitIndex : nil }

    /// Handles ACK.
    @inlinable
    mutating func acknowledged(
        _ bond: Bond, _ index: LogIndex, isGap: Bool, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard let position = bound(bond, from: from, at: now) else { return }
        matched(position, through: index, effects: &effects)
        // Rewind only once per gap, although every message in flight reports it.
        if isGap, learners[position].stage == .streaming, learners[position].mended != index.next {
            learners[position].mended = index.next
            learners[position].rewind()
        }
    }

    /// Records that a follower's history is durable through an index.
    @inlinable
    mutating func matched(_ position: Int, through index: LogIndex, effects: inout Effects<Self>) {
        // A follower can't hold more than it was sent: such an answer is from another cluster.
        guard phase != .discovery, index <= replica.log.lastIndex else { return }
        learners[position].isInLine = true
        guard index > learners[position].match else { return }
        learners[position].match = index
        learners[position].inFlight.free(through: index)
        learners[position].own.removeAll(through: index)
        if learners[position].next <= index {
            learners[position].next = index.next
            learners[position].own.rewind(to: index.next)
        }
        advance(effects: &effects)
    }

    /// Commits what a quorum has acknowledged.
    @inlinable
    mutating func advance(effects: inout Effects<Self>) {
        guard phase == .broadcast else { return }
        let index = committable
        guard index > replica.commitIndex else { return }
        replica.commitIndex = index
        applyCommitted(effects: &effects)
    }

    /// The highest index that a quorum, counting the leader's own durable history, has acknowledged.
    @inlinable
    var quorumIndex: LogIndex {
        var best = isQuorum(at: replica.durable.index) ? replica.durable.index : .zero
        for learner in learners where learner.isFollowing && learner.match > best && isQuorum(at: learner.match) {
            best = learner.match
        }
        return best
    }

    @inlinable
    func isQuorum(at index: LogIndex) -> Bool {
        var count = replica.durable.index >= index ? 1 : 0
        for learner in learners where learner.isFollowing && learner.match >= index { count &+= 1 }
        return count >= quorum
    }
}

// The leader's heartbeats, which also confirm that it still leads.
extension Zab {
    /// Pings every follower and resends unanswered messages.
    mutating func heartbeat(at now: Now, effects: inout Effects<Self>) {
        guard role == .leading else { return }
        let followers = learners.count { $0.isCounted && $0.contact + options.electionTimeout > now.monotonic }
        // A leader also steps down when its epoch runs out of zxids.
        guard 1 + followers >= quorum, phase != .broadcast || nextZxid.epoch == currentEpoch else {
            return abandon(at: now, effects: &effects)
        }
        if phase == .broadcast, hasRoom { replica.tick(tag: nextZxid.rawValue, at: now, effects: &effects) }
        for position in learners.indices { repeatSynchronisation(position, effects: &effects) }
        if proposedEpoch != nil {
            reads.beginBatch()
            for position in learners.indices where learners[position].stage != .absent {
                ping(position, effects: &effects)
            }
        }
        effects.setTimer(ZabTimer.heartbeat, at: now.monotonic + options.heartbeatInterval)
    }

    /// Starts a ping round to confirm the leadership.
    ///
    /// A quorum of replies proves that no other leader was established before the round, so everything committed by
    /// then is committed here.
    @usableFromInline
    mutating func beginRound(effects: inout Effects<Self>) {
        reads.beginBatch()
        for position in learners.indices where learners[position].isFollowing { ping(position, effects: &effects) }
    }

    private mutating func ping(_ position: Int, effects: inout Effects<Self>) {
        effects.send(
            .ping(
                bond(position), round: reads.number, committed: commitToTell, forwarded: learners[position].forwarded),
            to: learners[position].id, after: hardStateTicket)
    }

    /// Handles a follower's reply to a ping.
    mutating func notePong(
        _ bond: Bond, round: UInt64, _ index: LogIndex?, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard let position = bound(bond, from: from, at: now) else { return }
        if let index, learners[position].stage == .streaming { matched(position, through: index, effects: &effects) }
        guard round > learners[position].acknowledgedRound else { return }
        learners[position].acknowledgedRound = min(round, reads.number)
        confirmRounds(effects: &effects)
    }

    /// Answers the reads of the rounds that a quorum, the leader included, has answered.
    @usableFromInline
    mutating func confirmRounds(effects: inout Effects<Self>) {
        guard phase == .broadcast else { return }
        let rounds = [reads.number] + learners.filter(\.isFollowing).map(\.acknowledgedRound).sorted(by: >)
        if rounds.count >= quorum { reads.confirmed = max(reads.confirmed, rounds[quorum - 1]) }
        answerConfirmed(effects: &effects)
    }
}

/// The leader's synchronisation and replication state for another process.
@usableFromInline
struct Learner: Sendable {
    /// The follower's progress through phases 1 and 2.
    @usableFromInline
    enum Stage: UInt8, Sendable {
        /// The process isn't following this leader.
        case absent
        /// CEPOCH has arrived, and the follower is asked to accept an epoch.
        case discovering
        /// The follower has accepted the epoch; the synchronisation hasn't begun.
        case accepted
        /// The follower was told to remove the end of its history.
        case truncating
        /// The follower was told to fetch a snapshot.
        case fetching
        /// The follower is being sent its missing transactions in order.
        case streaming
    }

    @usableFromInline let id: NodeID
    @usableFromInline var stage = Stage.absent
    /// Identifies its current attempt to follow.
    @usableFromInline var session = UInt64(0)
    /// Whether the follower counts towards quorums; initially false after a disk replacement.
    @usableFromInline var isCounted = true
    /// Whether the follower has promised this leader's epoch.
    @usableFromInline var hasPromised = false
    /// The end of the follower's history, as last reported.
    @usableFromInline var last = HistoryPoint.start
    /// The point after which its history diverges from the leader's.
    @usableFromInline var common = HistoryPoint.start
    /// Whether the follower has confirmed that its history is a prefix of the leader's.
    @usableFromInline var isInLine = false
    /// The end of the history that NEWLEADER covers, and whether NEWLEADER was sent.
    @usableFromInline var newLeader = HistoryPoint.start
    @usableFromInline var isNewLeaderSent = false
    @usableFromInline var hasAcknowledgedNewLeader = false

    @usableFromInline var next = LogIndex(1)
    @usableFromInline var match = LogIndex.zero
    @usableFromInline var matchAtHeartbeat = LogIndex.zero
    /// The last gap that caused a rewind, so that messages in flight don't cause more.
    @usableFromInline var mended = LogIndex.zero
    @usableFromInline var inFlight: InFlight
    /// The last commit index sent to the follower.
    @usableFromInline var toldCommitted = LogIndex.zero
    /// Whether the follower was told that the leader is established (UPTODATE).
    @usableFromInline var isToldEstablished = false

    /// When the follower was last heard from.
    @usableFromInline var contact = UInt64(0)
    @usableFromInline var acknowledgedRound = UInt64(0)
    /// The follower's requests up to this number are proposed.
    @usableFromInline var forwarded = UInt64(0)
    @usableFromInline var own = OwnQueue()
    /// The index of its last forwarded request.
    @usableFromInline var lastOwn = LogIndex.zero

    @inlinable
    init(id: NodeID, window: Int) {
        self.id = id
        inFlight = InFlight(window: window)
    }

    /// Whether its acknowledgements count: it has acknowledged NEWLEADER and isn't awaiting readmission.
    @inlinable
    var isFollowing: Bool { hasAcknowledgedNewLeader && isCounted }

    /// The first transaction that the follower isn't known to have.
    @inlinable
    var firstMissing: LogIndex { max(match, common.index).next }

    /// Whether the follower has outstanding proposals and has made no progress since the last heartbeat.
    var isStuck: Bool { match == matchAtHeartbeat && next > firstMissing }

    /// Sends again from the first transaction that the follower isn't known to have.
    @usableFromInline
    mutating func rewind() {
        next = firstMissing
        inFlight.removeAll()
        own.rewind(to: next)
    }
}

/// The unacknowledged proposals that a follower forwarded, which are marked in its PROPOSE messages.
@usableFromInline
struct OwnQueue: Sendable {
    @usableFromInline var indices = Fifo<LogIndex>()
    /// The number of these proposals that precede the next transaction to send.
    @usableFromInline var passed = 0
    /// The request number of the first proposal.
    @usableFromInline var first = UInt64(1)

    @inlinable
    init() {}

    /// Returns the follower's own proposals among the next `count` transactions after `previous`.
    @inlinable
    mutating func take(after previous: LogIndex, count: Int) -> OwnProposals {
        let last = previous.rawValue &+ UInt64(count)
        guard passed < indices.count, indices[passed].rawValue <= last else { return .none }
        var own = OwnProposals(first: first &+ UInt64(passed), places: [])
        while passed < indices.count, indices[passed].rawValue <= last {
            own.places.append(UInt32(truncatingIfNeeded: indices[passed].rawValue &- previous.rawValue &- 1))
            passed &+= 1
        }
        return own
    }

    /// Drops the proposals that the follower has acknowledged.
    @inlinable
    mutating func removeAll(through match: LogIndex) {
        while !indices.isEmpty, indices[0] <= match {
            indices.removeFirst()
            first &+= 1
            if passed > 0 { passed &-= 1 }
        }
    }

    @usableFromInline
    mutating func rewind(to next: LogIndex) {
        passed = 0
        while passed < indices.count, indices[passed] < next { passed += 1 }
    }
}
