import ByteCoding
import ProtocolKit
import Replication
import Workload

// The backup: the receiver's side of updates and snapshots.
extension PrimaryBackup {
    /// Handles a primary's entries or heartbeat.
    @inlinable
    mutating func handle(_ message: Update, from: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard heeds(message.epoch, of: from, at: now, effects: &effects) else { return }
        let agreement = replica.merge(
            message.entries, after: message.previousIndex, of: message.previousEpoch.rawValue, effects: &effects)
        guard case .matched(let match)? = agreement else {
            if let agreement { answer(agreement, round: message.round, to: from, after: hardStateTicket, &effects) }
            return
        }
        if hasLostApplied { rollBack(effects: &effects) }
        if message.wantsAnswer { acknowledgement.owe(match, round: message.round) }
        let committed = min(message.commitIndex, match)
        if committed > replica.commitIndex {
            replica.commitIndex = committed
            apply(effects: &effects)
        }
    }

    /// Returns whether the sender is the primary of the promised or a later epoch, and follows it if so.
    ///
    /// The primary of an earlier epoch is told that its epoch is over.
    @usableFromInline
    mutating func heeds(
        _ epoch: ViewEpoch, of primary: NodeID, at now: Now, effects: inout Effects<Self>
    ) -> Bool {
        guard owner(of: epoch) == primary, primary != replica.id else { return false }
        guard mayFollow(epoch) else {
            effects.send(.outbid(promised), to: primary, after: hardStateTicket)
            return false
        }
        if epoch > promised {
            follow(epoch, at: now, effects: &effects)
        } else {
            // An epoch has only one primary, so ignore a second one.
            guard role != .primary else { return false }
            role = .backup
        }
        replica.leader = primary
        election.heard(at: now)
        return true
    }

    /// Acknowledges all updates of this pass in one message, sent once the entries are durable.
    ///
    /// If the entries aren't durable yet, a new heartbeat round gets an extra answer at once. The primary's reads wait
    /// for that answer, and confirming the primary needs no disk write.
    @inlinable
    mutating func acknowledge(effects: inout Effects<Self>) {
        acknowledgement.isOwed = false
        guard let primary = replica.leader, role == .backup else { return }
        let (match, round) = (acknowledgement.match, acknowledgement.round)
        var ticket = hardStateTicket
        if !mayAcknowledge(match) {
            if round > acknowledgement.answeredRound {
                answer(.matched(replica.durable.index), round: round, to: primary, after: ticket, &effects)
            }
            ticket = effects.lastTicket
        }
        answer(.matched(match), round: round, to: primary, after: ticket, &effects)
        acknowledgement.answeredRound = round
    }

    @inlinable
    func answer(
        _ outcome: LogAgreement, round: UInt64, to primary: NodeID, after ticket: Ticket,
        _ effects: inout Effects<Self>
    ) {
        let answer = UpdateAnswer(
            epoch: promised, round: isReplacement ? 0 : round, isEligible: !isReplacement, outcome: outcome)
        effects.send(.updateAnswer(answer), to: primary, after: ticket)
    }

    /// Fetches the primary's snapshot because the entries that this node needs have been compacted.
    mutating func offered(
        _ mark: SnapshotMark, _ epoch: ViewEpoch, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard heeds(epoch, of: from, at: now, effects: &effects) else { return }
        if mark.index > replica.commitIndex {
            replica.snapshots.beginFetch(from: from, at: now, effects: &effects)
        } else {
            // The snapshot covers only entries that this node has already committed.
            acknowledgement.owe(mark.index)
        }
    }

    /// Installs the primary's snapshot once it is durable.
    @usableFromInline
    mutating func snapshotPersisted(through ticket: Ticket, effects: inout Effects<Self>) {
        if let snapshot = replica.snapshotPersisted(through: ticket, effects: &effects) {
            (frozen, rebuilding) = (nil, nil)
            _ = replica.install(snapshot, effects: &effects)
            if role == .backup { acknowledgement.owe(snapshot.mark.index) }
        } else if let rebuilding, rebuilding.mark != replica.snapshots.stored {
            // The snapshot that was being read back is replaced.
            rollBack(effects: &effects)
        }
    }

    /// Restores the state from disk.
    mutating func start(_ recovery: Recovery, at now: Now, effects: inout Effects<Self>) {
        election.random = SeededGenerator(seed: recovery.seed)
        do {
            if let bytes = recovery.hardState {
                let state = try PrimaryBackupHardState(decoding: bytes)
                (promised, accepted, isReplacement) = (state.promised, state.view, state.isReplacement)
            }
            try replica.recover(recovery, effects: &effects)
        } catch {
            return replica.halt("can't decode the stored state: \(error)", effects: &effects)
        }
        guard !replica.isHalted else { return }
        if recovery.isReplacement, !isReplacement {
            isReplacement = true
            writeHardState(effects: &effects)
        }
        if recovery.incarnation > 1 { election.heardAt = now.monotonic }
        if recovery.hardState != nil { effects.count(.recovered) }
        election.restart(at: now, effects: &effects)
    }
}
