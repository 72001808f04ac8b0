import ByteCoding
import ProtocolKit
import Replication
import Workload

// The learner (section 2.3), and the replica that applies what it learns.
extension Paxos {
    /// The last slot that this node knows to be decided, with its ballot.
    var notice: Message.Notice { Message.Notice(decided: replica.commitIndex, ballot: decidedBallot) }

    /// Records the decision for the first undecided slot and applies it.
    mutating func decide(_ record: LogRecord, in ballot: Ballot, effects: inout Effects<Self>) {
        let slot = record.index
        assert(slot == replica.commitIndex.next, "decisions are learned in the order of the slots")
        if replica.log.ballot(at: slot) < ballot {
            // Store it as accepted in at least the promised ballot, since nothing may be accepted below a promise. This
            // is safe because all ballots from the choosing one onwards have this value (P2c).
            replica.accept(record, in: max(ballot, promise(for: slot)), effects: &effects)
        }
        replica.commitIndex = slot
        decidedBallot = ballot
        if !promises.isEmpty { promises.removeFirst() }
        if proposal != nil, proposal!.slot <= slot { proposal = nil }
        roundToOutbid = 0
        hasDeferred = false
        apply(slot, effects: &effects)
    }

    private mutating func apply(_ slot: LogIndex, effects: inout Effects<Self>) {
        let record = replica.log[slot]
        guard let content = try? Decree(decoding: record.payload) else {
            // Decrees were validated when they were received or recovered.
            return replica.halt("the decree of slot \(slot) can't be read", effects: &effects)
        }
        replica.machine.advance(toReplicatedMilliseconds: content.milliseconds)
        let isOwn = decree.map { $0.name.rawValue == record.tag } ?? false
        for (position, command) in content.commands.enumerated() {
            replica.appliedTag += 1
            let response = replica.machine.apply(command, at: LogIndex(replica.appliedTag))
            if isOwn, let tokens = decree?.tokens, position < tokens.count {
                effects.reply(response, to: tokens[position])
            }
        }
        replica.lastApplied = slot
        replica.snapshots.appliedBytes += record.payload.count + 32
        if isOwn {
            decree = nil
            preemptions = 0
        } else if decree?.proposedFor == slot {
            decree!.proposedFor = nil
        }
    }

    /// Handles a peer's notice of decided slots.
    mutating func learn(_ notice: Message.Notice, from peer: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard notice.decided > replica.commitIndex else { return }
        if notice.decided == replica.commitIndex.next, isChosen(notice) {
            return decide(replica.log[notice.decided], in: notice.ballot, effects: &effects)
        }
        // Wait for the reply to a recent request before repeating it.
        if let askedAt, now.monotonic < askedAt + options.resendInterval / 5 { return }
        askedAt = now.monotonic
        effects.send(.learn(first: replica.commitIndex.next), to: peer)
    }

    /// Sends a peer one batch of decisions, starting at `first`.
    func sendDecisions(from first: LogIndex, to peer: NodeID, effects: inout Effects<Self>) {
        guard first <= replica.commitIndex else { return }
        var values: ContiguousArray<PValue> = []
        var bytes = 0
        var slot = first
        while slot > replica.log.baseIndex, slot <= replica.commitIndex, values.count < 1_024 {
            bytes += replica.log[slot].payload.count + 32
            if bytes > options.batchBytes, !values.isEmpty { break }
            values.append(PValue(ballot: replica.log.ballot(at: slot), record: replica.log[slot]))
            slot = slot.next
        }
        effects.send(.decisions(after: replica.log.baseIndex, notice, values), to: peer)
    }

    /// Handles a peer's decisions.
    mutating func learn(
        _ values: ContiguousArray<PValue>, after base: LogIndex, _ notice: Message.Notice, from peer: NodeID,
        at now: Now, effects: inout Effects<Self>
    ) {
        askedAt = nil
        for value in values where value.record.index == replica.commitIndex.next {
            decide(value.record, in: value.ballot, effects: &effects)
        }
        guard notice.decided > replica.commitIndex else { return }
        if base > replica.commitIndex {
            replica.snapshots.beginFetch(from: peer, at: now, effects: &effects)
        } else {
            learn(notice, from: peer, at: now, effects: &effects)
        }
    }

    /// Replaces the state with a durable snapshot, keeping the values accepted for later slots.
    mutating func install(_ snapshot: FetchedSnapshot<Machine>, effects: inout Effects<Self>) {
        let passed = Int(snapshot.mark.index.rawValue - replica.commitIndex.rawValue)
        promises.removeFirst(min(passed, promises.count))
        replica.install(snapshot, effects: &effects)
        decidedBallot = Self.unknownBallot
        if proposal != nil, proposal!.slot <= replica.commitIndex { proposal = nil }
        roundToOutbid = 0
        // The outcome of a decree proposed for one of these slots is unknown, so disconnect its clients.
        guard let slot = decree?.proposedFor, slot <= replica.commitIndex, let tokens = decree?.tokens else { return }
        decree = nil
        var connections: [ConnectionID] = []
        for token in tokens where !connections.contains(token.connection) { connections.append(token.connection) }
        for connection in connections { effects.disconnect(connection) }
    }

    /// A placeholder for the ballot that chose a snapshot's last value.
    ///
    /// It exceeds all real ballots, so no peer mistakes its own accepted value for the decision.
    private static var unknownBallot: Ballot { Ballot(Ballot.wireBound) }
}

// Recovery.
extension Paxos {
    /// Restores the state from disk.
    mutating func start(_ recovery: Recovery, at now: Now, effects: inout Effects<Self>) {
        incarnation = recovery.incarnation
        random = SeededGenerator(seed: recovery.seed)
        do {
            try recover(recovery)
        } catch {
            return replica.halt("can't decode the stored state: \(error)", effects: &effects)
        }
        if recovery.isReplacement {
            // The node's earlier promises and acceptances are unknown, so it must never be an acceptor again, even
            // after a restart. The hard state records only this flag.
            isLearner = true
            effects.writeHardState(Bytes([1]))
        }
        if !recovery.log.isEmpty || recovery.snapshot != nil { effects.count(.recovered) }
        effects.setTimer(PaxosTimer.tick, at: now.monotonic + options.resendInterval)
    }

    private mutating func recover(_ recovery: Recovery) throws(WireError) {
        isLearner = recovery.hardState != nil
        if recovery.snapshot != nil { decidedBallot = Self.unknownBallot }
        let replay = try replica.recover(recovery)
        var slot = replica.log.baseIndex.next
        while slot <= replica.log.lastIndex {
            if replica.log.ballot(at: slot) > .zero { try Decree.check(replica.log[slot].payload) }
            slot = slot.next
        }
        var discarded = Effects<Self>()
        while replica.commitIndex < replay.decided {
            let slot = replica.commitIndex.next
            decide(replica.log[slot], in: replica.log.ballot(at: slot), effects: &discarded)
        }
        for promise in replay.promises where promise.slot > replica.commitIndex {
            try JournalReplay.check(promise.slot, after: replica.commitIndex)
            recall(promise.ballot, for: promise.slot)
        }
    }
}
