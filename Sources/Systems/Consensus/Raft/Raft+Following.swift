import ByteCoding
import ProtocolKit
import Replication
import Workload

// The follower: the receiver's side of AppendEntries (figure 2) and InstallSnapshot (section 7).
extension Raft {
    /// Handles a leader's entries or heartbeat.
    @inlinable
    mutating func handle(
        _ message: AppendEntries, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard position(of: from) != nil, heeds(message.term, of: from, at: now, effects: &effects) else { return }
        let agreement = replica.merge(
            message.entries, after: message.previousIndex, of: message.previousTerm.rawValue,
            replacing: replacedEntries, effects: &effects)
        guard case .matched(let match)? = agreement else {
            if let agreement { answer(agreement, round: message.round, to: from, after: hardStateTicket, &effects) }
            return
        }
        adoptConfigurations(message.entries)
        acknowledgement.owe(match, round: message.round)
        let committed = min(message.commitIndex, match)
        if committed > replica.commitIndex { commit(through: committed, effects: &effects) }
    }

    /// Returns whether the sender leads the current or a later term, and follows it if so.
    ///
    /// The leader of an earlier term is told that it is deposed.
    @inlinable
    mutating func heeds(_ term: Term, of leader: NodeID, at now: Now, effects: inout Effects<Self>) -> Bool {
        guard term >= currentTerm else {
            answer(.matched(.zero), round: 0, to: leader, after: hardStateTicket, &effects)
            return false
        }
        if term > currentTerm || role != .follower {
            // A term has only one leader (section 5.2), so ignore a second one.
            guard role != .leader || term > currentTerm else { return false }
            follow(term, at: now, effects: &effects)
        }
        if replica.leader != leader {
            replica.leader = leader
            settleHandover(effects: &effects)
        }
        election.heard(at: now)
        return true
    }

    @inlinable
    func answer(
        _ outcome: LogAgreement, round: UInt64, to leader: NodeID, after ticket: Ticket, _ effects: inout Effects<Self>
    ) {
        let response = AppendResponse(term: currentTerm, round: round, outcome: outcome, disk: disk)
        effects.send(.appendResponse(response), to: leader, after: ticket)
    }

    /// Acknowledges all AppendEntries of this pass in one message, sent once the entries are durable.
    ///
    /// If the entries aren't durable yet, a new heartbeat round gets an extra answer at once. The leader's reads wait
    /// for that answer, and confirming the leader needs no disk write.
    @inlinable
    mutating func acknowledge(effects: inout Effects<Self>) {
        acknowledgement.isOwed = false
        guard let leader = replica.leader, role == .follower else { return }
        let (match, round) = (acknowledgement.match, acknowledgement.round)
        var ticket = hardStateTicket
        if !mayAcknowledge(match) {
            if round > acknowledgement.answeredRound {
                answer(.matched(replica.durable.index), round: round, to: leader, after: ticket, &effects)
            }
            ticket = effects.lastTicket
        }
        answer(.matched(match), round: round, to: leader, after: ticket, &effects)
        acknowledgement.answeredRound = round
    }

    /// Fetches the leader's snapshot because the entries that this server needs have been compacted.
    ///
    /// Unlike in figure 13, the follower pulls the parts, so the leader keeps no transfer state.
    mutating func handle(_ message: InstallSnapshot, from: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard heeds(message.term, of: from, at: now, effects: &effects) else { return }
        if message.mark.index > replica.commitIndex {
            replica.snapshots.beginFetch(from: from, at: now, effects: &effects)
        } else {
            // The snapshot covers only entries that this server has already committed.
            acknowledgement.owe(message.mark.index)
        }
    }

    /// Installs the leader's snapshot once it is durable.
    @usableFromInline
    mutating func snapshotPersisted(through ticket: Ticket, effects: inout Effects<Self>) {
        guard let snapshot = replica.snapshotPersisted(through: ticket, effects: &effects) else { return }
        guard let header = replica.snapshots.header, let configuration = try? RaftConfiguration(decoding: header) else {
            return replica.halt("the leader's snapshot has no configuration", effects: &effects)
        }
        if replica.install(snapshot, effects: &effects) {
            if keepsConfigurationOfSnapshots {
                configurations = ConfigurationHistory(configuration, at: snapshot.mark.index)
            }
            configurationChanged()
        } else {
            configurations.commit(through: snapshot.mark.index)
        }
        if role == .follower { acknowledgement.owe(snapshot.mark.index) }
    }

    /// Restores the state from disk.
    mutating func start(_ recovery: Recovery, at now: Now, effects: inout Effects<Self>) {
        election.random = SeededGenerator(seed: recovery.seed)
        if isNewServer(recovery) {
            // The server has forgotten its promises and the voters. A leader will bring it up to date and then admit
            // the new disk.
            disk = DiskNumber(UInt32(truncatingIfNeeded: recovery.incarnation))
            writeHardState(effects: &effects)
        }
        do {
            if let bytes = recovery.hardState {
                let state = try RaftHardState(decoding: bytes)
                (currentTerm, votedFor, disk) = (state.term, state.vote, state.disk)
            }
            if disk != .first { configurations = ConfigurationHistory(.unknown) }
            try replica.recover(recovery, effects: &effects)
            try recoverConfigurations()
        } catch {
            return replica.halt("can't decode the stored state: \(error)", effects: &effects)
        }
        guard !replica.isHalted else { return }
        configurationChanged()
        if recovery.incarnation > 1 { election.heardAt = now.monotonic }
        if recovery.hardState != nil { effects.count(.recovered) }
        election.restart(at: now, effects: &effects)
    }

    /// The configurations of the snapshot and of the log after it.
    private mutating func recoverConfigurations() throws(WireError) {
        if let header = replica.snapshots.header {
            let configuration = try RaftConfiguration(decoding: header)
            if keepsConfigurationOfSnapshots {
                configurations = ConfigurationHistory(configuration, at: replica.lastApplied)
            }
        }
        for record in replica.log.records
        where record.kind == EntryKind.configuration.rawValue && record.index > configurations.latestIndex {
            configurations.append(try RaftConfiguration(decoding: record.payload), at: record.index, of: record.tag)
        }
    }
}
