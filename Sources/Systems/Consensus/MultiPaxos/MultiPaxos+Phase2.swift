import ByteCoding
import ProtocolKit
import Replication

// Phase 2 at the leader: commanders for ranges of slots.
extension MultiPaxos {
    /// Proposes a command for the next slot, or serves a read according to the `reads` option.
    @inlinable
    mutating func accept(_ request: Request, _ token: RequestToken, at now: Now, effects: inout Effects<Self>) {
        guard role == .leader else { return replica.redirect(token, effects: &effects) }
        if options.reads != .log, request.isRead { return read(request, token, at: now, effects: &effects) }
        guard replica.hasRoom else { return replica.refuse(token, effects: &effects) }
        if Machine.hasDeadlines { tick(isBeforeCommand: true, at: now, effects: &effects) }
        append(.command, request.payload, effects: &effects)
        replica.noteAppended(command: request, of: token, tag: ballot.rawValue)
        if options.batchValues == 1 { propose(at: now, effects: &effects) }
    }

    /// Advances replicated time if a tick is due.
    @usableFromInline
    mutating func tick(isBeforeCommand: Bool = false, at now: Now, effects: inout Effects<Self>) {
        let time = replica.clock.next(for: replica.machine, isBeforeCommand: isBeforeCommand, at: now)
        if let time { append(.tick, Tick.payload(time), effects: &effects) }
    }

    /// Takes a value for the next slot; the leader's own acceptor accepts it at once.
    @inlinable
    mutating func append(_ kind: EntryKind, _ payload: Bytes, effects: inout Effects<Self>) {
        let slot = LogIndex(replica.log.lastIndex.rawValue &+ 1)
        let value = LogRecord(index: slot, tag: ballot.rawValue, kind: kind.rawValue, payload: payload)
        replica.accept(value, in: ballot, effects: &effects)
        tally.open()
    }

    /// Sends each acceptor as many new values as its window allows, and the current round if it is new.
    @inlinable
    mutating func propose(at now: Now, effects: inout Effects<Self>) {
        if replica.reads.isRoundDue, replica.mayServeReads { beginRound(at: now) }
        let ready = options.isParallel ? replica.log.lastIndex : max(replica.durable.index, replica.commitIndex)
        let last = min(ready, proposalLimit)
        // Acceptors at the same position share one array of values.
        var first = LogIndex.zero
        var values = ContiguousArray<LogRecord>()
        for position in peers.indices {
            while peers[position].next <= last, !peers[position].inFlight.isFull, !peers[position].needsSnapshot {
                let next = peers[position].next
                if next != first {
                    guard next > replica.log.baseIndex else {
                        offerSnapshot(to: position, effects: &effects)
                        break
                    }
                    values = replica.log.values.entries(
                        from: next, through: last, count: options.batchValues, bytes: options.batchBytes)
                    first = next
                }
                send(values, to: position, effects: &effects)
            }
            if peers[position].sentRound < replica.reads.round { send([], to: position, effects: &effects) }
        }
        if peers.isEmpty { confirmRounds(effects: &effects) }
    }

    @inlinable
    mutating func send(_ values: ContiguousArray<LogRecord>, to position: Int, effects: inout Effects<Self>) {
        let message = Message.Accept(
            ballot: ballot, decided: replica.commitIndex, round: replica.reads.round, values: values)
        effects.send(.accept(message), to: peers[position].id)
        peers[position].sent(round: replica.reads.round, through: values.last?.index)
    }

    /// Offers a snapshot to an acceptor whose next slot has been compacted.
    @usableFromInline
    mutating func offerSnapshot(to position: Int, effects: inout Effects<Self>) {
        peers[position].needsSnapshot = true
        effects.send(.snapshotOffer(ballot, through: replica.log.baseIndex), to: peers[position].id)
    }

    /// Handles an acceptor's reply.
    @inlinable
    mutating func handle(
        _ message: Message.Accepted, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard role == .leader, counts(message.ballot), let position = position(of: from) else { return }
        // A reply for slots that were never proposed must come from another cluster.
        let (through, last) = (message.through, replica.log.lastIndex)
        guard through <= last, message.strayLast <= last else { return }
        peers[position].contact = now.monotonic
        peers[position].isVoter = message.isVoter
        if through > peers[position].counted {
            if message.isVoter { tally.count(position, from: peers[position].counted.next, through: through) }
            peers[position].counted = through
        }
        // Do this even if nothing new was counted: an acceptor that lost its disk is behind `counted`.
        peers[position].inFlight.free(through: through)
        if peers[position].next <= through { peers[position].next = through.next }
        if message.strayFirst > .zero, message.isVoter {
            tally.count(position, from: message.strayFirst, through: message.strayLast)
        }
        if peers[position].needsSnapshot, through >= replica.log.baseIndex {
            peers[position].needsSnapshot = false
            peers[position].rewind(after: through)
        }
        decide(effects: &effects)
        if message.round > peers[position].acknowledgedRound {
            peers[position].acknowledged(round: min(message.round, replica.reads.round), through: through)
            confirmRounds(effects: &effects)
        }
    }

    /// Counts the leader's own acceptances that are durable.
    @inlinable
    mutating func countOwn(effects: inout Effects<Self>) {
        tally.count(peers.count, from: LogIndex(tally.base.rawValue &+ 1), through: replica.durable.index)
        decide(effects: &effects)
    }

    /// Decides the consecutive slots that a phase-2 quorum has accepted.
    @inlinable
    mutating func decide(effects: inout Effects<Self>) {
        let count = tally.decidable(quorum: quorums.phase2)
        guard count > 0 else { return }
        tally.removeFirst(count)
        commit(through: tally.base, effects: &effects)
    }

    /// Sends heartbeats, which also detect lost messages.
    mutating func heartbeat(at now: Now, effects: inout Effects<Self>) {
        guard role == .leader else { return }
        // Without a phase-2 quorum nothing is decided, and clients are better served elsewhere.
        let heard = peers.count { $0.isVoter && $0.contact + options.electionTimeout > now.monotonic }
        guard heard + 1 >= quorums.phase2 else { return stepDown(at: now, effects: &effects) }
        tick(at: now, effects: &effects)
        beginRound(at: now)
        for position in peers.indices where peers[position].needsSnapshot {
            offerSnapshot(to: position, effects: &effects)
        }
        propose(at: now, effects: &effects)
        effects.setTimer(MultiPaxosTimer.heartbeat, at: now.monotonic + options.heartbeatInterval)
    }
}

// Reads that bypass the log and confirm leadership with heartbeat rounds.
extension MultiPaxos {
    /// Serves a read that bypasses the log.
    @inlinable
    mutating func read(_ request: Request, _ token: RequestToken, at now: Now, effects: inout Effects<Self>) {
        if leavesOut(.readWithoutQuorum) {
            return effects.reply(replica.machine.query(request.payload), to: token)
        }
        replica.read(request, token, isLeased: options.reads == .lease && holdsLease(at: now), effects: &effects)
    }

    /// Whether the leader holds a valid lease from a phase-2 quorum.
    ///
    /// Each acceptor ignores other candidates for the shortest election timeout after *receiving* the round, hence at
    /// least that long after it was *sent*. The lease is 10% shorter to allow for clock drift. A later leader needs a
    /// promise from one of these acceptors, since phase-1 and phase-2 quorums intersect.
    @inlinable
    func holdsLease(at now: Now) -> Bool {
        replica.mayServeReads && replica.reads.isLeased(for: options.leaseDuration, at: now)
    }

    /// Starts a heartbeat round to confirm the waiting reads.
    @inlinable
    mutating func beginRound(at now: Now) {
        replica.reads.beginRound(at: now.monotonic, mayServe: replica.mayServeReads)
    }

    /// Answers the reads of the rounds that a quorum has answered, and renews the lease.
    @inlinable
    mutating func confirmRounds(effects: inout Effects<Self>) {
        replica.confirmReads(through: quorumRound, effects: &effects)
    }

    /// The latest round that a phase-2 quorum, the leader included, has answered.
    @inlinable
    var quorumRound: UInt64 {
        guard quorums.phase2 > 1 else { return replica.reads.round }
        var best = UInt64(0)
        for candidate in peers where candidate.isVoter && candidate.confirmedRound > best {
            var count = 1
            for peer in peers where peer.isVoter && peer.confirmedRound >= candidate.confirmedRound { count &+= 1 }
            if count >= quorums.phase2 { best = candidate.confirmedRound }
        }
        return best
    }

    /// Handles a round confirmation that an acceptor sent ahead of its sync.
    mutating func confirmed(
        _ ballot: Ballot, round: UInt64, by position: Int, at now: Now, effects: inout Effects<Self>
    ) {
        guard role == .leader, ballot == self.ballot else { return }
        peers[position].contact = now.monotonic
        guard round > peers[position].confirmedRound else { return }
        peers[position].confirmedRound = min(round, replica.reads.round)
        confirmRounds(effects: &effects)
    }
}
