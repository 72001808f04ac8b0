import ProtocolKit
import Replication

// Phase 1: a quorum promises an epoch to a prospective leader.
extension Zab {
    /// Tries to lead: waits until a quorum follows.
    mutating func lead(at now: Now, effects: inout Effects<Self>) {
        role = .leading
        phase = .discovery
        proposedEpoch = nil
        replica.beginLeading(from: replica.log.lastIndex, at: now)
        for position in learners.indices {
            learners[position] = Learner(id: learners[position].id, window: options.window)
            learners[position].contact = now.monotonic
        }
        effects.cancelTimer(ZabTimer.attempt)
        effects.setTimer(ZabTimer.heartbeat, at: now.monotonic + options.heartbeatInterval)
        proposeEpochIfQuorum(effects: &effects)
    }

    /// Tries to follow a process.
    mutating func follow(_ other: NodeID, at now: Now, effects: inout Effects<Self>) {
        role = .following
        phase = .discovery
        replica.leader = other
        following = Following(session: following.bond.session + 1, after: writes.last, at: now.monotonic)
        tellEpoch(effects: &effects)
        effects.setTimer(ZabTimer.attempt, at: now.monotonic + options.heartbeatInterval)
    }

    /// Starts over with the same leader.
    mutating func followAgain(at now: Now, effects: inout Effects<Self>) {
        guard let leader = replica.leader else { return }
        stopServing(effects: &effects)
        follow(leader, at: now, effects: &effects)
    }

    /// Sends CEPOCH to the leader.
    func tellEpoch(effects: inout Effects<Self>) {
        guard let leader = replica.leader else { return }
        effects.send(
            .followerEpoch(
                session: following.bond.session, accepted: acceptedEpoch, of: acceptedFrom,
                isReplacement: isReplacement),
            to: leader, after: hardStateTicket)
    }

    /// Handles CEPOCH at the leader.
    mutating func discover(
        _ follower: NodeID, session: UInt64, accepted: Epoch, of leader: NodeID?, isReplacement: Bool, at now: Now,
        effects: inout Effects<Self>
    ) {
        guard role == .leading, let position = position(of: follower), session >= learners[position].session,
            session >= introduction.firstSession[position]
        else { return }
        if session > learners[position].session {
            learners[position] = Learner(id: follower, window: options.window)
            learners[position].session = session
            learners[position].stage = .discovering
            learners[position].isCounted = !isReplacement
        }
        learners[position].contact = now.monotonic
        latestHeard = max(latestHeard, accepted)
        guard let epoch = proposedEpoch else { return proposeEpochIfQuorum(effects: &effects) }
        // The follower can't retract its promise to another leader, so it can only join a later epoch.
        let isPromisedElsewhere = accepted == epoch && leader != replica.id
        if accepted > epoch || isPromisedElsewhere && phase != .broadcast { return abandon(at: now, effects: &effects) }
        proposeEpoch(to: position, effects: &effects)
    }

    /// Proposes an epoch above all accepted epochs, once a quorum has reported them.
    private mutating func proposeEpochIfQuorum(effects: inout Effects<Self>) {
        guard 1 + learners.count(where: { $0.stage != .absent && $0.isCounted }) >= quorum else { return }
        let latest = max(acceptedEpoch, latestHeard)
        guard latest < Zxid.largestEpoch else { return replica.halt("all epochs are used up", effects: &effects) }
        acceptedEpoch = latest.next
        acceptedFrom = replica.id
        writeHardState(effects: &effects)
        proposedEpoch = acceptedEpoch
        for position in learners.indices { proposeEpoch(to: position, effects: &effects) }
    }

    /// Sends NEWEPOCH once the epoch is durable, so that this process never reuses it.
    func proposeEpoch(to position: Int, effects: inout Effects<Self>) {
        guard learners[position].stage == .discovering, proposedEpoch != nil else { return }
        effects.send(.newEpoch(bond(position)), to: learners[position].id, after: hardStateTicket)
    }

    /// Handles NEWEPOCH, unless the follower has already accepted a later epoch.
    mutating func accept(newEpoch bond: Bond, from: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard from == replica.leader, bond.session == following.bond.session else { return }
        if phase == .discovery {
            guard bond.epoch >= acceptedEpoch else { return }
            following.isPromise = bond.epoch > acceptedEpoch || acceptedFrom == from
            if bond.epoch > acceptedEpoch {
                acceptedEpoch = bond.epoch
                acceptedFrom = from
                writeHardState(effects: &effects)
            }
            following.bond = bond
            phase = .synchronisation
        }
        if hears(bond, from: from, at: now) { tellHistory(effects: &effects) }
    }

    /// Sends ACK-E to the leader.
    ///
    /// - Parameter end: overrides the reported end of the history, for a planted fault.
    func tellHistory(endingAt end: HistoryPoint? = nil, effects: inout Effects<Self>) {
        guard let leader = replica.leader else { return }
        effects.send(
            .epochAccepted(
                following.bond, current: historyEpoch, last: end ?? replica.log.last, isPromise: following.isPromise),
            to: leader, after: hardStateTicket)
    }

    /// Handles ACK-E at the leader. In phase 2 the message reports the follower's synchronisation progress.
    mutating func epochAccepted(
        _ bond: Bond, current: Epoch, last: HistoryPoint, isPromise: Bool, from: NodeID, at now: Now,
        effects: inout Effects<Self>
    ) {
        guard let position = bound(bond, from: from, at: now) else { return }
        learners[position].last = last
        guard phase == .discovery else {
            if learners[position].stage != .streaming || !learners[position].isInLine {
                synchronise(position, effects: &effects)
            }
            return
        }
        if learners[position].stage == .discovering { learners[position].stage = .accepted }
        guard isPromise, learners[position].isCounted else { return }
        // The election missed a more recent history. Start again so that its owner can lead.
        if isLater(current, last.zxid) { return abandon(at: now, effects: &effects) }
        learners[position].hasPromised = true
        synchroniseIfPromised(effects: &effects)
    }

    /// Once a quorum, the leader included, has promised the epoch, the leader's history is chosen.
    private mutating func synchroniseIfPromised(effects: inout Effects<Self>) {
        guard phase == .discovery, let epoch = proposedEpoch, hardStateTicket <= replica.durable.persistedThrough,
            1 + learners.count(where: { $0.hasPromised && $0.isCounted }) >= quorum
        else { return }
        beginSynchronisation(of: epoch, effects: &effects)
    }

    /// Continues phases 1 and 2 once the leader's hard state is durable.
    @usableFromInline
    mutating func leaderPersisted(effects: inout Effects<Self>) {
        synchroniseIfPromised(effects: &effects)
        establishIfAcknowledged(effects: &effects)
    }

    /// The bond with a follower: the follower's session and this leader's epoch.
    @inlinable
    func bond(_ position: Int) -> Bond {
        Bond(session: learners[position].session, epoch: proposedEpoch ?? .zero)
    }

    /// Returns the follower's position if the bond is current, and records the contact.
    @inlinable
    mutating func bound(_ bond: Bond, from: NodeID, at now: Now) -> Int? {
        guard role == .leading, bond.epoch == proposedEpoch, let position = position(of: from),
            learners[position].session == bond.session, learners[position].stage != .absent
        else { return nil }
        learners[position].contact = now.monotonic
        return position
    }

    /// Returns whether a message is from the leader of the current attempt, and if so records the contact.
    @inlinable
    mutating func hears(_ bond: Bond, from: NodeID, at now: Now) -> Bool {
        guard role == .following, from == replica.leader, bond == following.bond, bond.epoch != .zero else {
            return false
        }
        following.quietSince = now.monotonic
        return true
    }
}

/// The state for readmitting a process whose disk was replaced.
///
/// The process has forgotten its acceptances and promises, so counting it could give two leaders a quorum. First, every
/// other process discards the old incarnation's messages and reports its own accepted epoch. These reports include any
/// epoch that the old incarnation helped to establish. The old incarnation can't help to establish another. Meanwhile
/// the process receives the history. It counts towards quorums only once it follows an established leader whose epoch
/// is at least the highest reported epoch.
@usableFromInline
struct Introduction: Sendable {
    /// The accepted epoch of each other process, ordered by node number.
    var accepted: ContiguousArray<Epoch?>
    /// The first valid session of each peer; sessions of earlier incarnations are ignored.
    var firstSession: ContiguousArray<UInt64>

    init(others: Int) {
        accepted = ContiguousArray(repeating: nil, count: others)
        firstSession = ContiguousArray(repeating: 0, count: others)
    }
}

extension Zab {
    /// The first session of this incarnation.
    private var firstSession: UInt64 { (following.bond.session >> 32) << 32 }

    /// Tells the processes that haven't answered yet that this one has a new disk.
    func introduce(effects: inout Effects<Self>) {
        guard isReplacement else { return }
        for position in learners.indices where introduction.accepted[position] == nil {
            effects.send(.introduce(firstSession), to: learners[position].id, after: hardStateTicket)
        }
    }

    /// Discards the state of a peer's old incarnation because its disk was replaced.
    mutating func introduced(_ first: UInt64, from: NodeID, effects: inout Effects<Self>) {
        guard let position = position(of: from) else { return }
        introduction.firstSession[position] = max(introduction.firstSession[position], first)
        if learners[position].session < first { learners[position] = Learner(id: from, window: options.window) }
        effects.send(.introduced(first, acceptedEpoch), to: from, after: hardStateTicket)
    }

    /// Handles a peer's confirmation that it has discarded this process's old incarnation.
    mutating func noteIntroduction(
        _ first: UInt64, _ epoch: Epoch, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard isReplacement, first == firstSession, let position = position(of: from) else { return }
        introduction.accepted[position] = max(introduction.accepted[position] ?? .zero, epoch)
        joinIfIntroduced(at: now, effects: &effects)
    }

    /// Rejoins the leader as a voting follower once all conditions for readmission hold.
    mutating func joinIfIntroduced(at now: Now, effects: inout Effects<Self>) {
        guard isReplacement, role == .following, phase == .broadcast,
            following.newLeaderTicket <= replica.durable.persistedThrough,
            introduction.accepted.allSatisfy({ $0.map { $0 <= following.bond.epoch } ?? false })
        else { return }
        isReplacement = false
        writeHardState(effects: &effects)
        followAgain(at: now, effects: &effects)
    }
}
