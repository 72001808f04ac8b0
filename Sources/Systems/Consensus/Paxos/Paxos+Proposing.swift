import ByteCoding
import ProtocolKit
import Replication

// The proposer (section 2.2).
extension Paxos {
    /// A client's command that waits for the next decree.
    struct Waiting: Sendable {
        let token: RequestToken
        let payload: Bytes
    }

    /// The decree that a node wants decided, and the clients that wait for it.
    struct OwnDecree: Sendable {
        /// The decree's identifier, packed like a ballot from a sequence number, incarnation and proposer.
        ///
        /// It lets the proposer recognise its decree even if another node gets it chosen.
        var name: Ballot
        var payload: Bytes
        var tokens: [RequestToken]
        /// The slot of its last phase-2 proposal, for which it may still be chosen.
        var proposedFor: LogIndex?
    }

    /// A ballot in progress.
    struct Proposal: Sendable {
        enum Phase: Sendable {
            /// Asking for promises.
            case prepare
            /// Asking for acceptances.
            case accept
        }

        let slot: LogIndex
        let ballot: Ballot
        var phase = Phase.prepare
        /// The acceptors that replied in this phase, by peer position, with the local acceptor last.
        var answers = NodeSet()
        /// The highest-ballot value found in phase 1, or the value proposed in phase 2.
        var value: PValue?
        /// The ticket after which the local acceptor's answer counts.
        var ownTicket = Ticket.none
        /// When a message was last sent for this ballot.
        var sentAt: UInt64
    }

    /// Queues a client's read or write for the next decree.
    mutating func accept(_ request: Request, _ token: RequestToken, effects: inout Effects<Self>) {
        guard waiting.count < options.maximumWaiting else {
            effects.count(.refused)
            return effects.reply(.refusal(.overloaded), to: token)
        }
        waiting.append(Waiting(token: token, payload: request.payload))
    }

    /// Proposes a decree for the first undecided slot if commands are waiting and no proposal is active.
    mutating func proposeNext(at now: Now, effects: inout Effects<Self>) {
        guard proposal == nil, pausedUntil == nil, decree != nil || !waiting.isEmpty else { return }
        // Another proposer is active, and preempting it now would waste both ballots.
        if let foreignAt, !hasDeferred, now.monotonic < foreignAt + options.backOff {
            hasDeferred = true
            return pause(for: options.backOff, at: now, effects: &effects)
        }
        hasDeferred = false
        if decree == nil { gather(at: now) }
        let slot = replica.commitIndex.next
        let round = max(promise(for: slot).round, roundToOutbid) + 1
        let ballot = Ballot(round: round, incarnation: ballotIncarnation, node: replica.id)
        proposal = Proposal(slot: slot, ballot: ballot, sentAt: now.monotonic)
        effects.count(.ballotStarted)
        sendPrepare(to: peers, effects: &effects)
        if !isLearner {
            promise(ballot, for: slot, effects: &effects)
            proposal!.value = accepted(at: slot)
            proposal!.ownTicket = promiseTicket
            countOwn(at: now, effects: &effects)
        }
    }

    /// Batches the waiting commands into a decree.
    private mutating func gather(at now: Now) {
        var commands: [Bytes] = []
        var tokens: [RequestToken] = []
        var bytes = 0
        while let next = waiting.first, commands.count < options.batchCommands {
            bytes += next.payload.count
            if bytes > options.batchBytes, !commands.isEmpty { break }
            commands.append(next.payload)
            tokens.append(next.token)
            waiting.removeFirst()
        }
        let time = replicatedTime.next(after: replica.machine.replicatedMilliseconds, at: now)
        let payload = Decree.encode(commands, replicatedMilliseconds: time)
        decree = OwnDecree(name: nextName(), payload: payload, tokens: tokens)
    }

    private mutating func nextName() -> Ballot {
        decreesNamed += 1
        return Ballot(round: decreesNamed, incarnation: incarnation, node: replica.id)
    }

    private func sendPrepare(to receivers: [NodeID], effects: inout Effects<Self>) {
        guard let proposal else { return }
        for peer in receivers { effects.send(.prepare(proposal.slot, proposal.ballot, notice), to: peer) }
    }

    private func sendAccept(to receivers: [NodeID], effects: inout Effects<Self>) {
        guard let proposal, let value = proposal.value else { return }
        let proposed = PValue(ballot: proposal.ballot, record: value.record)
        for peer in receivers { effects.send(.accept(proposed, notice), to: peer) }
    }

    /// Handles 1b from another acceptor.
    mutating func promised(
        _ slot: LogIndex, _ ballot: Ballot, _ accepted: PValue?, by place: Int, at now: Now,
        effects: inout Effects<Self>
    ) {
        guard proposal?.phase == .prepare, slot == proposal?.slot, ballot == proposal?.ballot else { return }
        if let accepted, accepted.ballot > proposal!.value?.ballot ?? .zero { proposal!.value = accepted }
        proposal!.answers.insert(place)
        beginPhase2IfPromised(at: now, effects: &effects)
    }

    /// Counts the local acceptor's answer once it is durable.
    mutating func countOwn(at now: Now, effects: inout Effects<Self>) {
        let own = peers.count
        guard !isLearner, let current = proposal, !current.answers.contains(own),
            current.ownTicket <= replica.durable.persistedThrough
        else { return }
        // Another proposer may have outbid this one meanwhile at the local acceptor.
        if current.phase == .accept, replica.log.ballot(at: current.slot) != current.ballot { return }
        proposal!.answers.insert(own)
        switch current.phase {
        case .prepare: beginPhase2IfPromised(at: now, effects: &effects)
        case .accept: decideIfAccepted(effects: &effects)
        }
    }

    private mutating func beginPhase2IfPromised(at now: Now, effects: inout Effects<Self>) {
        guard let current = proposal, current.answers.count >= quorums.phase1 else { return }
        proposal!.phase = .accept
        proposal!.answers = []
        proposal!.sentAt = now.monotonic
        if mayProposeOwn(current), let own = decree {
            let record = LogRecord(
                index: current.slot, tag: own.name.rawValue, kind: EntryKind.command.rawValue, payload: own.payload)
            proposal!.value = PValue(ballot: current.ballot, record: record)
            decree!.proposedFor = current.slot
        }
        sendAccept(to: peers, effects: &effects)
        guard let value = proposal!.value, !isLearner, mayAccept(current.ballot, for: current.slot) else {
            return proposal!.ownTicket = Ticket(.max)
        }
        replica.accept(value.record, in: current.ballot, effects: &effects)
        proposal!.ownTicket = replica.log.journal.ticket
        countOwn(at: now, effects: &effects)
    }

    /// Handles 2b from another acceptor.
    mutating func accepted(_ slot: LogIndex, _ ballot: Ballot, by place: Int, effects: inout Effects<Self>) {
        guard proposal?.phase == .accept, slot == proposal?.slot, counts(ballot) else { return }
        proposal!.answers.insert(place)
        decideIfAccepted(effects: &effects)
    }

    private mutating func decideIfAccepted(effects: inout Effects<Self>) {
        guard let current = proposal, let value = current.value, current.answers.count >= quorums.phase2 else { return }
        decide(value.record, in: current.ballot, effects: &effects)
        // Notify proposers that competed for this slot, so that they can move on sooner.
        for place in peers.indices where contenders.contains(place) { effects.send(.notice(notice), to: peers[place]) }
        contenders = []
    }

    /// Backs off for a random time because an acceptor has promised a higher ballot.
    mutating func preempted(_ slot: LogIndex, by promised: Ballot, at now: Now, effects: inout Effects<Self>) {
        guard slot == replica.commitIndex.next else { return }
        roundToOutbid = max(roundToOutbid, promised.round)
        guard let current = proposal, slot == current.slot, promised > current.ballot else { return }
        effects.count(.ballotPreempted)
        proposal = nil
        if !keepsNames, decree != nil { decree!.name = nextName() }
        preemptions += 1
        pause(for: meanBackOff, at: now, effects: &effects)
    }

    /// The mean backoff, which doubles with each preemption up to a limit.
    ///
    /// Pauses eventually outlast a ballot, even with slow disks and links, so one proposer succeeds.
    private var meanBackOff: UInt64 {
        max(options.backOff, min(options.backOff << UInt64(min(preemptions - 1, 20)), options.longestBackOff))
    }

    /// Backs off for a random time with the given mean.
    private mutating func pause(for mean: UInt64, at now: Now, effects: inout Effects<Self>) {
        let end = now.monotonic + 1 + random.below(2 * mean)
        pausedUntil = end
        effects.setTimer(PaxosTimer.pause, at: end)
    }

    /// Resends unanswered messages and announces the last decided slot.
    mutating func tick(at now: Now, effects: inout Effects<Self>) {
        for peer in peers { effects.send(.notice(notice), to: peer) }
        if let current = proposal, now.monotonic >= current.sentAt + options.resendInterval {
            proposal!.sentAt = now.monotonic
            let silent = peers.indices.filter { !current.answers.contains($0) }.map { peers[$0] }
            switch current.phase {
            case .prepare: sendPrepare(to: silent, effects: &effects)
            case .accept: sendAccept(to: silent, effects: &effects)
            }
        }
        effects.setTimer(PaxosTimer.tick, at: now.monotonic + options.resendInterval)
    }
}
