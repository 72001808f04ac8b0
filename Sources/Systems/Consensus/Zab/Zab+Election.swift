import ByteCoding
import ProtocolKit
import Replication

/// Fast Leader Election (Medeiros 2012, section 4.1): the votes of one round.
@usableFromInline
struct FastElection: Sendable {
    /// The election round, used only for comparison.
    var round = UInt64(0)
    /// The best vote seen in this round, which this process adopts.
    var vote = Vote(epoch: .zero, zxid: .zero, candidate: NodeID(0))
    /// The others' votes of the round, in numerical order.
    var votes: ContiguousArray<Vote?>
    /// The leaders that peers have reported since this process started looking.
    var settled: ContiguousArray<NodeID?>
    /// The delay before the vote is resent.
    var interval = UInt64(0)

    init(others: Int) {
        votes = ContiguousArray(repeating: nil, count: others)
        settled = ContiguousArray(repeating: nil, count: others)
    }

    /// The number of processes with the same vote, this process included.
    var supporters: Int { 1 + votes.count { $0 == vote } }

    /// Begins a round with a vote.
    mutating func begin(_ round: UInt64, with vote: Vote) {
        self.round = round
        self.vote = vote
        votes = ContiguousArray(repeating: nil, count: votes.count)
    }
}

// Phase 0: electing the process with the latest history.
extension Zab {
    /// Restores the state from disk.
    mutating func start(_ recovery: Recovery, at now: Now, effects: inout Effects<Self>) {
        following = Following(session: recovery.incarnation << 32)
        do {
            if let bytes = recovery.hardState {
                let state = try ZabHardState(decoding: bytes)
                (acceptedEpoch, acceptedFrom) = (state.acceptedEpoch, state.acceptedFrom)
                (currentEpoch, isReplacement) = (state.currentEpoch, state.isReplacement)
            }
            try replica.recover(recovery, effects: &effects)
        } catch {
            return replica.halt("can't decode the stored state: \(error)", effects: &effects)
        }
        guard !replica.isHalted else { return }
        if recovery.hardState != nil { effects.count(.recovered) }
        if recovery.isReplacement, !learners.isEmpty {
            isReplacement = true
            writeHardState(effects: &effects)
        }
        look(at: now, effects: &effects)
    }

    /// Whether a fetched snapshot is complete but not yet durable.
    ///
    /// It must be installed first, because a vote describes the history on disk.
    var isInstalling: Bool { replica.snapshots.fetch?.complete != nil }

    /// Begins to look for a leader.
    mutating func look(at now: Now, effects: inout Effects<Self>) {
        role = isReplacement ? .observing : .looking
        phase = .election
        replica.leader = nil
        guard !isInstalling else { return }
        effects.count(.electionStarted)
        election.begin(election.round + 1, with: ownVote)
        election.settled = ContiguousArray(repeating: nil, count: learners.count)
        election.interval = options.heartbeatInterval
        tellVote(effects: &effects)
        effects.setTimer(ZabTimer.attempt, at: now.monotonic + election.interval)
        countVotes(at: now, effects: &effects)
    }

    /// The vote for this process: the epoch and the end of its history.
    private var ownVote: Vote { Vote(epoch: historyEpoch, zxid: replica.log.last.zxid, candidate: replica.id) }

    private var notification: ZabMessage {
        .notification(round: election.round, role: role, vote: election.vote)
    }

    private func tellVote(effects: inout Effects<Self>) {
        for learner in learners { effects.send(notification, to: learner.id) }
    }

    /// Resends the vote with exponential backoff, since notifications can be lost.
    private mutating func tellVoteAgain(at now: Now, effects: inout Effects<Self>) {
        guard !isInstalling else { return }
        tellVote(effects: &effects)
        election.interval = min(2 * election.interval, options.electionTimeout)
        effects.setTimer(ZabTimer.attempt, at: now.monotonic + election.interval)
        if role == .observing { introduce(effects: &effects) }
    }

    /// Handles a notification of a peer's vote or current leader.
    mutating func receive(
        _ vote: Vote, from sender: NodeID, round: UInt64, role: ZabRole, at now: Now, effects: inout Effects<Self>
    ) {
        guard let position = position(of: sender) else { return }
        guard self.role.isSearching else {
            if role.isSearching { effects.send(notification, to: sender) }
            return
        }
        guard !isInstalling else { return }
        if !role.isSearching {
            election.settled[position] = vote.candidate
            joinIfSettled(vote, round: round, at: now, effects: &effects)
        } else if self.role == .looking, role == .looking {
            weigh(vote, of: position, round: round, at: now, effects: &effects)
        }
    }

    private mutating func weigh(
        _ vote: Vote, of position: Int, round: UInt64, at now: Now, effects: inout Effects<Self>
    ) {
        guard round >= election.round else { return effects.send(notification, to: learners[position].id) }
        let isNewRound = round > election.round
        if isNewRound { election.begin(round, with: ownVote) }
        let isBetter = isBetter(vote, than: election.vote)
        if isBetter { election.vote = vote }
        if isNewRound || isBetter { tellVote(effects: &effects) }
        // Votes only improve within a round, so a worse one is stale.
        if election.votes[position].map({ self.isBetter(vote, than: $0) }) ?? true { election.votes[position] = vote }
        countVotes(at: now, effects: &effects)
    }

    /// Joins a leader that a quorum, including the leader itself, has settled on.
    ///
    /// They needn't have done so in the same round.
    private mutating func joinIfSettled(_ vote: Vote, round: UInt64, at now: Now, effects: inout Effects<Self>) {
        let leader = vote.candidate
        guard let place = position(of: leader), election.settled[place] == leader,
            election.settled.count(where: { $0 == leader }) >= quorum
        else { return }
        election.round = round
        election.vote = vote
        follow(leader, at: now, effects: &effects)
    }

    /// Decides immediately if all agree; with only a quorum, waits briefly for a better vote.
    private mutating func countVotes(at now: Now, effects: inout Effects<Self>) {
        guard role == .looking else { return }
        let supporters = election.supporters
        if supporters == learners.count + 1 { return settle(at: now, effects: &effects) }
        if supporters >= quorum {
            effects.setTimer(ZabTimer.decision, at: now.monotonic + options.heartbeatInterval)
        } else {
            effects.cancelTimer(ZabTimer.decision)
        }
    }

    /// Ends the election after no better vote has arrived.
    mutating func decide(at now: Now, effects: inout Effects<Self>) {
        guard role == .looking, !isInstalling, election.supporters >= quorum else { return }
        settle(at: now, effects: &effects)
    }

    private mutating func settle(at now: Now, effects: inout Effects<Self>) {
        effects.cancelTimer(ZabTimer.decision)
        if election.vote.candidate == replica.id {
            lead(at: now, effects: &effects)
        } else {
            follow(election.vote.candidate, at: now, effects: &effects)
        }
    }

    /// Gives up following or leading and looks for a leader again.
    mutating func abandon(at now: Now, effects: inout Effects<Self>) {
        stopServing(effects: &effects)
        if role == .leading {
            if phase == .broadcast { effects.count(.leaderSteppedDown) }
            effects.cancelTimer(ZabTimer.heartbeat)
            replica.endLeading(effects: &effects)
        }
        replica.snapshots.abandonFetch()
        look(at: now, effects: &effects)
    }

    /// Handles a non-leader's timeout by retrying or abandoning its attempt.
    mutating func attemptAgain(at now: Now, effects: inout Effects<Self>) {
        guard role == .following else {
            if role.isSearching { tellVoteAgain(at: now, effects: &effects) }
            return
        }
        let due = following.quietSince + options.electionTimeout
        if now.monotonic >= due { return abandon(at: now, effects: &effects) }
        if phase == .discovery {
            tellEpoch(effects: &effects)
            effects.setTimer(ZabTimer.attempt, at: min(due, now.monotonic + options.heartbeatInterval))
        } else {
            effects.setTimer(ZabTimer.attempt, at: due)
        }
    }

    /// Gives a disconnected leader two heartbeat intervals to reconnect.
    mutating func leaderDisconnected(at now: Now, effects: inout Effects<Self>) {
        let due = now.monotonic + 2 * options.heartbeatInterval
        guard due < following.quietSince + options.electionTimeout else { return }
        following.quietSince = due - min(due, options.electionTimeout)
        effects.setTimer(ZabTimer.attempt, at: due)
    }

    /// Persists f.p and f.a; dependent messages wait for the write.
    mutating func writeHardState(effects: inout Effects<Self>) {
        let state = ZabHardState(
            acceptedEpoch: promise.epoch, acceptedFrom: promise.leader, currentEpoch: currentEpoch,
            isReplacement: isReplacement)
        hardStateTicket = effects.writeHardState(state.encoded())
    }
}

/// A process's durable state apart from its history: f.p and f.a (section 4 of the paper).
struct ZabHardState: Hashable, Sendable {
    var acceptedEpoch: Epoch
    var acceptedFrom: NodeID?
    var currentEpoch: Epoch
    var isReplacement: Bool
}

extension ZabHardState: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(acceptedEpoch, acceptedFrom, currentEpoch, isReplacement)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        self.init(
            acceptedEpoch: try reader.read(), acceptedFrom: try reader.readOptional(), currentEpoch: try reader.read(),
            isReplacement: try reader.read())
    }
}
