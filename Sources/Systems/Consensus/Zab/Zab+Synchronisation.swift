import ProtocolKit
import Replication

// Phase 2 at the leader: DIFF, TRUNC or SNAP, then NEWLEADER.
extension Zab {
    /// Starts copying the leader's history to a quorum. It becomes the epoch's initial history (I_e' in the paper).
    mutating func beginSynchronisation(of epoch: Epoch, effects: inout Effects<Self>) {
        phase = .synchronisation
        currentEpoch = epoch
        writeHardState(effects: &effects)
        for position in learners.indices where learners[position].stage == .accepted {
            synchronise(position, effects: &effects)
        }
        if !isQuorumNeededToBroadcast { establish(effects: &effects) }
        establishIfAcknowledged(effects: &effects)
    }

    /// Finds where a follower's history diverges from the leader's.
    ///
    /// Histories that share a transaction agree up to it. The leader therefore looks up its latest transaction at or
    /// before the follower's last. If they are equal it sends DIFF, otherwise TRUNC to that point, or SNAP if the point
    /// is discarded.
    mutating func synchronise(_ position: Int, effects: inout Effects<Self>) {
        learners[position].newLeader = replica.log.last
        learners[position].isNewLeaderSent = false
        guard let point = replica.log.latest(notAfter: learners[position].last.zxid) else {
            return offerSnapshot(to: position, effects: &effects)
        }
        learners[position].common = point
        learners[position].stage = point == learners[position].last ? .streaming : .truncating
        learners[position].rewind()
        tellPoint(to: position, effects: &effects)
    }

    /// Sends SNAP to a follower whose next transaction is discarded.
    @usableFromInline
    mutating func offerSnapshot(to position: Int, effects: inout Effects<Self>) {
        guard let mark = replica.snapshots.stored else { return }
        learners[position].common = HistoryPoint(index: mark.index, zxid: Zxid(mark.tag))
        learners[position].stage = .fetching
        tellPoint(to: position, effects: &effects)
    }

    /// Sends DIFF, TRUNC or SNAP.
    private func tellPoint(to position: Int, effects: inout Effects<Self>) {
        let kind: Synchronisation =
            switch learners[position].stage {
            case .truncating: .truncate
            case .fetching: .snapshot
            default: .diff
            }
        effects.send(
            .synchronise(bond(position), kind, learners[position].common), to: learners[position].id,
            after: hardStateTicket)
    }

    /// Sends NEWLEADER after the history that it covers.
    @usableFromInline
    mutating func tellNewLeader(to position: Int, effects: inout Effects<Self>) {
        learners[position].isNewLeaderSent = true
        effects.send(
            .newLeader(bond(position), learners[position].newLeader), to: learners[position].id,
            after: hardStateTicket)
    }

    /// Resends the messages that a follower hasn't answered since the last heartbeat.
    mutating func repeatSynchronisation(_ position: Int, effects: inout Effects<Self>) {
        switch learners[position].stage {
        case .absent, .accepted: break
        case .discovering: proposeEpoch(to: position, effects: &effects)
        case .truncating, .fetching: tellPoint(to: position, effects: &effects)
        case .streaming:
            if !learners[position].isInLine { tellPoint(to: position, effects: &effects) }
            if learners[position].isStuck { learners[position].rewind() }
            if !learners[position].hasAcknowledgedNewLeader { learners[position].isNewLeaderSent = false }
        }
        learners[position].matchAtHeartbeat = learners[position].match
        learners[position].mended = .zero
    }

    /// Handles ACK-LD.
    mutating func accepted(
        newLeader bond: Bond, _ index: LogIndex, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard phase != .discovery, let position = bound(bond, from: from, at: now),
            learners[position].stage == .streaming
        else { return }
        learners[position].hasAcknowledgedNewLeader = true
        matched(position, through: index, effects: &effects)
        establishIfAcknowledged(effects: &effects)
    }

    /// Once a quorum has the history, the leader included, everything in it is committed.
    mutating func establishIfAcknowledged(effects: inout Effects<Self>) {
        guard phase == .synchronisation, hardStateTicket <= replica.durable.persistedThrough,
            1 + learners.count(where: \.isFollowing) >= quorum
        else { return }
        establish(effects: &effects)
    }

    private mutating func establish(effects: inout Effects<Self>) {
        phase = .broadcast
        effects.count(.leaderElected)
        replica.commitIndex = max(replica.commitIndex, replica.leadershipStart)
        applyCommitted(effects: &effects)
    }
}

// Phase 2 at a follower.
extension Zab {
    /// Handles DIFF, TRUNC or SNAP.
    mutating func synchronise(
        _ kind: Synchronisation, at point: HistoryPoint, _ bond: Bond, from: NodeID, at now: Now,
        effects: inout Effects<Self>
    ) {
        guard hears(bond, from: from, at: now), !isInstalling else { return }
        switch kind {
        case .diff where following.isInLine: break
        case .diff where point == replica.log.last: alignHistory(at: point)
        case .snapshot where point.index > max(replica.commitIndex, following.inLine):
            following.isInLine = false
            replica.snapshots.beginFetch(from: from, at: now, effects: &effects)
        case .truncate where !following.isInLine:
            truncate(after: point, effects: &effects)
        case .diff, .truncate, .snapshot:
            // A delayed message made the leader restart synchronisation, so report the current end of the history.
            tellHistory(effects: &effects)
        }
    }

    /// Records that the follower's history ends at `point` and is a prefix of the leader's history.
    private mutating func alignHistory(at point: HistoryPoint) {
        replica.snapshots.abandonFetch()
        following.isInLine = true
        following.inLine = point.index
        following.owesAcknowledgement = true
    }

    /// Removes the transactions after `bound`, which can't be committed because the leader lacks them.
    private mutating func truncate(after bound: HistoryPoint, effects: inout Effects<Self>) {
        guard replacedEntries != .none else {
            alignHistory(at: bound)
            return tellHistory(endingAt: bound, effects: &effects)
        }
        if bound.zxid < replica.log.last.zxid {
            guard let point = replica.log.latest(notAfter: bound.zxid), point.index >= replica.commitIndex else {
                return replica.halt(
                    "the leader's history lacks a committed transaction after \(bound.zxid)", effects: &effects)
            }
            replica.truncate(from: point.index.next, effects: &effects)
        }
        tellHistory(effects: &effects)
    }

    /// Installs the leader's snapshot once it is durable.
    ///
    /// The follower then starts a new attempt, because the outcomes of its clients' writes are unknown.
    @usableFromInline
    mutating func snapshotPersisted(through ticket: Ticket, at now: Now, effects: inout Effects<Self>) {
        let wasInstalling = isInstalling
        if let snapshot = replica.snapshotPersisted(through: ticket, effects: &effects) {
            _ = replica.install(snapshot, effects: &effects)
        }
        guard wasInstalling, !isInstalling else { return }
        if role == .following {
            followAgain(at: now, effects: &effects)
        } else {
            look(at: now, effects: &effects)
        }
    }

    /// Handles NEWLEADER by adopting the leader's epoch, and acknowledges once the epoch and history are durable.
    mutating func accept(
        newLeader bond: Bond, _ end: HistoryPoint, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard hears(bond, from: from, at: now), following.isInLine, following.inLine >= end.index else { return }
        if following.newLeaderTicket == .none {
            currentEpoch = bond.epoch
            writeHardState(effects: &effects)
            effects.count(.followerSynchronised)
        }
        // The leader synchronises a lagging follower again, and that NEWLEADER covers more than the first one did.
        following.newLeaderTicket = effects.lastTicket
        effects.send(.newLeaderAccepted(bond, end.index), to: from, after: newLeaderAcknowledgedAfter)
        if let committed = following.committed { learn(committed: committed, effects: &effects) }
    }
}
