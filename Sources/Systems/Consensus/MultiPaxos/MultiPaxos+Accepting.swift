import ByteCoding
import ProtocolKit
import Replication
import Workload

// Phase 2 at the acceptor.
extension MultiPaxos {
    /// Handles a leader's values or heartbeat.
    @inlinable
    mutating func handle(
        _ message: Message.Accept, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard position(of: from) != nil, message.ballot.node == from else { return }
        guard mayAccept(message.ballot) else { return preempt(from, effects: &effects) }
        if message.ballot != followed || replica.leader != from { follow(message.ballot, at: now, effects: &effects) }
        replica.leader = from
        heardFrom = from
        election.heard(at: now)
        if !message.values.isEmpty { store(message, effects: &effects) }
        acknowledgement.owe(.zero, round: message.round)
        let known = min(message.decided, acknowledgement.match)
        if known > replica.commitIndex { commit(through: known, effects: &effects) }
    }

    /// Starts following a ballot's leader.
    @usableFromInline
    mutating func follow(_ ballot: Ballot, at now: Now, effects: inout Effects<Self>) {
        if ballot > promised { promise(ballot, effects: &effects) }
        // Reset the timer: a preempted leader's short timeout could break the new leader's lease.
        if role == .leader {
            stepDown(at: now, effects: &effects)
        } else {
            election.restart(at: now, effects: &effects)
        }
        role = .follower
        guard ballot != followed else { return }
        followed = ballot
        acknowledgement = Acknowledgement()
        strays.removeAll()
        extendMatch()
    }

    /// Accepts values, in whatever order they come.
    @inlinable
    mutating func store(_ message: Message.Accept, effects: inout Effects<Self>) {
        let reach = max(replica.commitIndex, replica.log.baseIndex).rawValue &+ PaxosLimits.reach
        var last = LogIndex.zero
        for value in message.values where value.index.rawValue <= reach {
            last = value.index
            // A decided slot already has the right value, whatever its ballot.
            guard last > replica.commitIndex, replica.log.ballot(at: last) != message.ballot else { continue }
            replica.accept(value, in: message.ballot, effects: &effects)
        }
        extendMatch()
        if last > acknowledgement.match {
            strays.append(max(message.values[0].index, acknowledgement.match.next)...last)
        }
    }

    /// Extends the acknowledged prefix over consecutive accepted slots.
    @inlinable
    mutating func extendMatch() {
        var match = max(acknowledgement.match, replica.commitIndex)
        while match < replica.log.lastIndex, replica.log.ballot(at: match.next) == followed { match = match.next }
        acknowledgement.match = match
    }

    /// Acknowledges all Accepts of this pass in one message, sent once the values are durable.
    ///
    /// If that needs a sync and reads depend on rounds, a new round is confirmed immediately. Reporting that no higher
    /// ballot is known needs no disk write.
    @inlinable
    mutating func acknowledge(effects: inout Effects<Self>) {
        acknowledgement.isOwed = false
        guard let leader = replica.leader, role == .follower else { return }
        let (round, ticket) = (acknowledgement.round, acceptanceTicket)
        if options.reads != .log, round > acknowledgement.answeredRound, ticket > replica.durable.persistedThrough,
            !isLearner
        {
            effects.send(.confirmed(followed, round: round), to: leader, after: promiseTicket)
        }
        acknowledgement.answeredRound = round
        var answer = Message.Accepted(
            ballot: followed, through: acknowledgement.match, round: round, isVoter: !isLearner)
        effects.send(.accepted(answer), to: leader, after: ticket)
        guard !strays.isEmpty else { return }
        answer.round = 0
        for stray in strays where stray.upperBound > answer.through {
            (answer.strayFirst, answer.strayLast) = (stray.lowerBound, stray.upperBound)
            effects.send(.accepted(answer), to: leader, after: ticket)
        }
        strays.removeAll(keepingCapacity: true)
    }
}

// Garbage collection (van Renesse & Altinbuken 2015, section 4.5). A snapshot replaces the applied slots in memory and
// in the journal. A node that needs compacted slots fetches a peer's snapshot.
extension MultiPaxos {
    /// Starts a snapshot of the applied state.
    @usableFromInline
    mutating func beginSnapshot(at now: Now, effects: inout Effects<Self>) {
        let mark = SnapshotMark(index: lastSlotOfSnapshot, tag: 0)
        replica.snapshots.begin(replica.machine, at: mark, now: now, effects: &effects)
    }

    /// Installs a peer's snapshot once it is durable.
    @usableFromInline
    mutating func snapshotPersisted(through ticket: Ticket, at now: Now, effects: inout Effects<Self>) {
        guard let snapshot = replica.snapshotPersisted(through: ticket, effects: &effects) else { return }
        replica.install(snapshot, effects: &effects)
        tally.skip(through: snapshot.mark.index)
        extendMatch()
        switch role {
        case .follower: acknowledgement.isOwed = true
        // Restart phase 1 for the slots after the snapshot.
        case .candidate: campaign(at: now, effects: &effects)
        case .leader: break
        }
    }
}

/// An acceptor's durable state, apart from its journal.
struct MultiPaxosHardState: Hashable {
    /// The highest promised ballot.
    var promised: Ballot
    /// Whether the node lost its disk and therefore its earlier promises.
    var isLearner: Bool
}

extension MultiPaxosHardState: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(promised, isLearner) }

    init(from reader: inout ByteReader) throws(WireError) {
        promised = try reader.read()
        isLearner = try reader.readBool()
    }
}

extension MultiPaxos {
    /// Restores the state from disk.
    mutating func start(_ recovery: Recovery, at now: Now, effects: inout Effects<Self>) {
        election.random = SeededGenerator(seed: recovery.seed)
        do {
            if let bytes = recovery.hardState {
                let state = try MultiPaxosHardState(decoding: bytes)
                (promised, isLearner) = (state.promised, state.isLearner)
            }
            let replay = try replica.recover(recovery)
            if writesPromises { promised = max(promised, replay.highest) }
            highest = promised
            if recovery.isReplacement {
                // The node's earlier promises and acceptances are unknown, so it must not count towards a quorum.
                isLearner = true
                promise(promised, effects: &effects)
            }
            commit(through: replay.decided, effects: &effects)
        } catch {
            return replica.halt("can't decode the stored state: \(error)", effects: &effects)
        }
        if options.reads == .lease, recovery.incarnation > 1 { election.heardAt = now.monotonic }
        if recovery.hardState != nil { effects.count(.recovered) }
        election.restart(at: now, effects: &effects)
    }
}
