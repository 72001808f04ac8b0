import ByteCoding
import ProtocolKit
import Replication

// The replica of an acceptor. Slots are accepted in any order, and some more than once, so its log on disk is a
// journal.
extension Replica where Log == AcceptedSlots {
    /// Accepts a value in a ballot.
    @inlinable
    mutating func accept(_ value: LogRecord, in ballot: Ballot, effects: inout Effects<some ProtocolNode>) {
        log.set(value, in: ballot)
        log.journal.append(value, in: ballot, decided: commitIndex, effects: &effects)
    }

    /// Restores the state from disk.
    ///
    /// The caller must apply the decided slots after the snapshot.
    mutating func recover(_ recovery: Recovery) throws(WireError) -> JournalReplay {
        if let (mark, data) = recovery.snapshot { stand(at: mark, try snapshots.recover(mark, data)) }
        let replay = try JournalReplay(recovery.log, after: lastApplied)
        log = replay.slots
        discardTarget = log.baseIndex
        return replay
    }

    /// Handles a newly durable ticket while snapshots are in progress (``ReplicaSnapshots/isPending``).
    ///
    /// - Returns: a peer's snapshot that is durable now and newer than the state, to be installed.
    mutating func snapshotPersisted(
        through ticket: Ticket, effects: inout Effects<some ProtocolNode>
    ) -> FetchedSnapshot<Machine>? {
        switch snapshots.persisted(through: ticket) {
        case .none: return nil
        case .taken(let mark):
            effects.count(.snapshotTaken)
            log.journal.discard(through: mark.index, effects: &effects)
            discardTarget = max(discardTarget, snapshots.keptTail(log, through: min(mark.index, lastApplied)))
            return nil
        case .fetched(let mark, let machine):
            return mark.index > commitIndex ? FetchedSnapshot(mark: mark, machine: machine) : nil
        }
    }

    /// Replaces the state with a peer's snapshot, keeping the values accepted for later slots.
    mutating func install(_ snapshot: FetchedSnapshot<Machine>, effects: inout Effects<some ProtocolNode>) {
        let mark = snapshot.mark
        disconnectClients(skippedBy: mark, effects: &effects)
        // The snapshot skips the states that waiting reads need.
        for read in reads.removeAll() { redirect(read.token, effects: &effects) }
        stand(at: mark, snapshot.machine)
        log.discard(through: mark.index)
        log.journal.discard(through: mark.index, effects: &effects)
        effects.count(.snapshotInstalled)
    }

    private mutating func stand(at mark: SnapshotMark, _ restored: Machine) {
        machine = restored
        commitIndex = mark.index
        lastApplied = mark.index
        appliedTag = mark.tag
    }
}
