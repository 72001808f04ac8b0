import ProtocolKit
import Replication

/// A candidate's phase-1 state for all slots: the scout of van Renesse & Altinbuken 2015, section 4.3.
@usableFromInline
struct Scout: Sendable {
    /// The highest-ballot pvalue reported for each slot that isn't known to be decided.
    var adopted = AcceptedSlots()
    /// The highest commit index that an acceptor reported.
    var decided: LogIndex
    /// The slot at which the next part of each peer's promise begins; zero once the promise is complete.
    var expected: ContiguousArray<LogIndex>
    /// The commit index that each peer reported.
    var known: ContiguousArray<LogIndex>
    /// Whether the candidate has made its own promise, which it does last.
    @usableFromInline var isOwnPromiseAsked = false

    init(after decided: LogIndex, peers: Int) {
        self.decided = decided
        adopted.discard(through: decided)
        expected = ContiguousArray(repeating: decided.next, count: peers)
        known = ContiguousArray(repeating: decided, count: peers)
    }

    /// The number of peers whose promises are complete.
    var promises: Int { expected.count { $0 == .zero } }

    /// Keeps a reported pvalue if it has the highest ballot so far for its slot.
    mutating func adopt(_ value: PValue) {
        let slot = value.record.index
        // No acceptor leaves a larger gap, and every slot in a gap takes memory.
        guard slot.rawValue <= adopted.lastIndex.rawValue + PaxosLimits.reach else { return }
        guard slot > adopted.baseIndex, value.ballot > adopted.ballot(at: slot) else { return }
        adopted.set(value.record, in: value.ballot)
    }
}

// Phase 1 at the candidate.
extension MultiPaxos {
    mutating func electionTimerFired(at now: Now, effects: inout Effects<Self>) {
        guard role != .leader, !isLearner, election.isOver(at: now, effects: &effects) else { return }
        campaign(at: now, effects: &effects)
    }

    /// Begins phase 1 of a ballot of its own, for every slot that isn't known to be decided.
    ///
    /// The candidate promises last, when its own promise completes a quorum. A partitioned or rejected candidate
    /// therefore makes no promise that would lock out the current leader. Until that promise nothing is proposed, so
    /// the ballot can safely be reused, even after a crash. Afterwards the durable promise prevents reuse.
    mutating func campaign(at now: Now, effects: inout Effects<Self>) {
        role = .candidate
        replica.leader = nil
        ballot = nextBallot
        scout = Scout(after: replica.commitIndex, peers: peers.count)
        effects.count(.electionStarted)
        effects.count(.ballotStarted)
        election.restart(at: now, effects: &effects)
        for peer in peers { effects.send(.prepare(ballot, from: replica.commitIndex.next), to: peer.id) }
        promiseOwnIfEnough(at: now, effects: &effects)
    }

    /// Handles an acceptor's reply.
    mutating func handle(
        _ message: Message.Promise, from position: Int, at now: Now, effects: inout Effects<Self>
    ) {
        guard role == .candidate, message.ballot == ballot, scout.expected[position] > .zero,
            message.first == scout.expected[position]
        else { return }
        guard message.base < message.first else {
            // The acceptor has compacted these slots. Fetch its snapshot, then restart phase 1.
            return replica.snapshots.beginFetch(from: peers[position].id, at: now, effects: &effects)
        }
        if adoptsReportedValues {
            for value in message.values { scout.adopt(value) }
        }
        scout.known[position] = message.decided
        scout.expected[position] = message.next
        guard message.next == .zero else {
            // Extend the timeout, or a promise with many parts might never complete.
            election.quietSince = now.monotonic
            return effects.send(.prepare(ballot, from: message.next), to: peers[position].id)
        }
        scout.decided = max(scout.decided, message.decided)
        promiseOwnIfEnough(at: now, effects: &effects)
    }

    private mutating func promiseOwnIfEnough(at now: Now, effects: inout Effects<Self>) {
        guard scout.promises + 1 >= quorums.phase1, !scout.isOwnPromiseAsked else { return }
        scout.isOwnPromiseAsked = true
        promise(ballot, effects: &effects)
        if promiseTicket <= replica.durable.persistedThrough { lead(at: now, effects: &effects) }
    }

    /// Becomes leader, re-proposes the values found in phase 1, and fills gaps with no-ops.
    @usableFromInline
    mutating func lead(at now: Now, effects: inout Effects<Self>) {
        let decided = replica.commitIndex
        let inherited = max(scout.adopted.lastIndex, replica.log.lastIndex, decided)
        role = .leader
        followed = ballot
        effects.count(.leaderElected)
        replica.beginLeading(from: inherited, at: now)
        proposeAgain(through: inherited, effects: &effects)
        replica.durable.reset(to: decided)
        tally.reset(after: decided, through: inherited)
        for position in peers.indices {
            // Assume that an acceptor that hasn't promised is up to date until it reports otherwise.
            let known = scout.expected[position] == .zero ? scout.known[position] : decided
            peers[position] = AcceptorProgress(
                id: peers[position].id, isVoter: peers[position].isVoter, window: options.window,
                after: min(known, decided), at: now.monotonic)
        }
        // Slots that an acceptor reported as decided need no phase 2: the highest-ballot value is the decided one
        // (P2c).
        let known = knownDecided(through: inherited)
        if known > decided {
            tally.skip(through: known)
            commit(through: known, effects: &effects)
        }
        heartbeat(at: now, effects: &effects)
    }

    private mutating func proposeAgain(through inherited: LogIndex, effects: inout Effects<Self>) {
        proposalLimit = LogIndex(.max)
        var slot = replica.commitIndex.next
        while slot <= inherited {
            let (own, found) = (replica.log.ballot(at: slot), scout.adopted.ballot(at: slot))
            var value = AcceptedSlots.noOperation(slot, proposedIn: ballot)
            if max(own, found) > .zero {
                value = own >= found ? replica.log[slot] : scout.adopted[slot]
            } else if leavesGaps, proposalLimit > slot {
                proposalLimit = slot.previous
            }
            replica.accept(value, in: ballot, effects: &effects)
            slot = slot.next
        }
        scout.adopted = AcceptedSlots()
    }

    /// Handles an acceptor's report of a higher ballot.
    ///
    /// A preempted leader soon retries with an even higher one. This displaces a failed candidate but not a working
    /// leader, because nodes that hear from a leader make no promises to others.
    mutating func preempted(by promised: Ballot, at now: Now, effects: inout Effects<Self>) {
        highest = max(highest, promised)
        guard promised > ballot else { return }
        effects.count(.ballotPreempted)
        guard role == .leader else { return }
        stepDown(at: now, effects: &effects)
        let pause = 1 + election.random.below(options.heartbeatInterval)
        election.wait(pause, at: now, effects: &effects)
    }

    mutating func stepDown(at now: Now, effects: inout Effects<Self>) {
        role = .follower
        effects.count(.leaderSteppedDown)
        effects.cancelTimer(MultiPaxosTimer.heartbeat)
        replica.endLeading(effects: &effects)
        election.restart(at: now, effects: &effects)
    }
}

// Phase 1 at the acceptor.
extension MultiPaxos {
    /// Promises a ballot; messages that depend on the promise wait until it is durable.
    @usableFromInline
    mutating func promise(_ ballot: Ballot, effects: inout Effects<Self>) {
        promised = ballot
        highest = max(highest, ballot)
        guard writesPromises else { return }
        promiseTicket = effects.writeHardState(
            MultiPaxosHardState(promised: promised, isLearner: isLearner).encoded())
    }

    /// Handles 1a: promises the ballot unless a higher one is promised, and reports the accepted values.
    ///
    /// After hearing from a leader, the acceptor ignores other candidates for the shortest election timeout. Leases
    /// depend on this, and it keeps a partitioned node from disrupting the others.
    mutating func prepare(
        _ ballot: Ballot, from first: LogIndex, by candidate: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard ballot.node == candidate, !isLearner, role != .leader,
            heardFrom == candidate || !election.hasHeardLately(at: now)
        else { return }
        guard ballot >= promised else { return preempt(candidate, effects: &effects) }
        if ballot > promised {
            promise(ballot, effects: &effects)
            replica.leader = nil
            role = .follower
            election.restart(at: now, effects: &effects)
        }
        election.quietSince = now.monotonic
        var promise = Message.Promise(
            ballot: ballot, first: first, base: replica.log.baseIndex, decided: replica.commitIndex, values: [],
            next: .zero)
        if promise.base < first {
            (promise.values, promise.next) = replica.log.pvalues(
                from: firstReported(of: first), count: max(options.batchValues, PaxosLimits.promiseValues),
                bytes: options.batchBytes)
        }
        effects.send(.promise(promise), to: candidate, after: promiseTicket)
    }

    /// Rejects a proposer whose ballot is too low.
    @usableFromInline
    func preempt(_ proposer: NodeID, effects: inout Effects<Self>) {
        effects.send(.preempted(promised), to: proposer, after: promiseTicket)
    }
}
