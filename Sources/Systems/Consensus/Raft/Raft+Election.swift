import ByteCoding
import ProtocolKit
import Replication

// Leader election (section 5.2), pre-vote and vote stickiness (thesis, sections 9.6 and 4.2.3).
extension Raft {
    mutating func electionTimerFired(at now: Now, effects: inout Effects<Self>) {
        guard role != .leader, election.isOver(at: now, effects: &effects) else { return }
        // A removed voter keeps campaigning until it knows that its removal is committed. It may be the only server
        // with that entry, in which case no other can win (thesis, section 4.2.2).
        guard configurations.hasVoter(replica.id, disk: disk) else {
            // A non-voter never campaigns. It forgets its leader, because the leader may have been removed too. A
            // learner may have missed its own removal if the leader failed, so it sends a pre-vote to make the new
            // leader send the missing entries.
            replica.leader = nil
            election.restart(at: now, effects: &effects)
            guard configurations.latest.contains(replica.id) else { return }
            return sendVoteRequests(term: currentTerm.next, isPreVote: true, toAll: true, effects: &effects)
        }
        if options.hasPreVote, !isOwnQuorum {
            askForPreVotes(at: now, effects: &effects)
        } else {
            campaign(at: now, effects: &effects)
        }
    }

    private mutating func askForPreVotes(at now: Now, effects: inout Effects<Self>) {
        let isAgain = role == .preCandidate
        role = .preCandidate
        replica.leader = nil
        votes = 0
        election.restart(at: now, effects: &effects)
        sendVoteRequests(term: currentTerm.next, isPreVote: true, toAll: isAgain, effects: &effects)
    }

    /// Starts a term and requests votes; the candidate's own vote counts once it is durable.
    ///
    /// - Parameter isTakingOver: whether the leader requested this election, which overrides vote stickiness.
    mutating func campaign(at now: Now, isTakingOver: Bool = false, effects: inout Effects<Self>) {
        let isAgain = role == .candidate
        role = .candidate
        replica.leader = nil
        votes = 0
        hasDurableVote = false
        currentTerm = currentTerm.next
        votedFor = replica.id
        writeHardState(effects: &effects)
        effects.count(.electionStarted)
        election.restart(at: now, effects: &effects)
        sendVoteRequests(
            term: currentTerm, isPreVote: false, isTakingOver: isTakingOver, toAll: isAgain, effects: &effects)
    }

    /// Sends vote requests to the voters, or to all servers on a retry.
    ///
    /// The local configuration may be completely outdated, and the request must still reach the leader.
    private func sendVoteRequests(
        term: Term, isPreVote: Bool, isTakingOver: Bool = false, toAll: Bool, effects: inout Effects<Self>
    ) {
        let message = RequestVote(
            term: term, lastLogIndex: replica.log.lastIndex, lastLogTerm: replica.log.lastTerm, isPreVote: isPreVote,
            isTakingOver: isTakingOver)
        for peer in peers where toAll || !peer.voice.isEmpty {
            effects.send(.requestVote(message), to: peer.id, after: hardStateTicket)
        }
    }

    /// Handles a candidate's request.
    mutating func handle(_ message: RequestVote, from position: Int, at now: Now, effects: inout Effects<Self>) {
        let candidate = peers[position].id
        // The candidate doesn't know that it was removed. Replicate the log, so that it learns of its removal.
        if role == .leader, !peers[position].isMember { peers[position].isDeparting = true }
        // Ignore candidates for the shortest election timeout after hearing from a leader. Leases depend on this, and
        // it keeps a partitioned server from disrupting the others. A leader gives up its lease when it transfers
        // leadership.
        guard message.isTakingOver || !hasLiveLeader(at: now) else { return }
        let isUpToDate =
            (message.lastLogTerm, message.lastLogIndex) >= (replica.log.lastTerm, replica.log.lastIndex)
        if message.isPreVote {
            let isGranted = message.term > currentTerm && isUpToDate
            let response = VoteResponse(
                term: isGranted ? message.term : currentTerm, isGranted: isGranted, isPreVote: true, disk: disk)
            return effects.send(.voteResponse(response), to: candidate, after: hardStateTicket)
        }
        if message.term > currentTerm { follow(message.term, at: now, effects: &effects) }
        let isGranted =
            message.term == currentTerm && role != .leader && isUpToDate
            && (votedFor == nil || votedFor == candidate)
        if isGranted {
            if votedFor == nil {
                votedFor = candidate
                writeHardState(effects: &effects)
            }
            role = .follower
            election.restart(at: now, effects: &effects)
        }
        let response = VoteResponse(term: currentTerm, isGranted: isGranted, isPreVote: false, disk: disk)
        effects.send(.voteResponse(response), to: candidate, after: hardStateTicket)
    }

    /// Whether this server is the leader or has heard from it within the shortest election timeout.
    ///
    /// A restart counts as contact, because the server may have granted a lease before it crashed.
    ///
    /// Without check-quorum, stickiness is off, as in the paper, unless leases need it. Otherwise a leader that can
    /// send but not receive would never step down or be replaced.
    private func hasLiveLeader(at now: Now) -> Bool {
        guard options.checksQuorum || options.reads == .lease else { return false }
        return role == .leader || election.hasHeardLately(at: now) && !leavesOut(.voteWithoutStickiness)
    }

    /// Handles a reply to a vote request.
    mutating func handle(_ message: VoteResponse, from position: Int, at now: Now, effects: inout Effects<Self>) {
        guard isCurrent(message.disk, of: position) else { return }
        if message.isPreVote, message.isGranted {
            guard role == .preCandidate, message.term == currentTerm.next else { return }
            votes |= 1 << UInt64(position)
            if hasVotes { campaign(at: now, effects: &effects) }
            return
        }
        if message.term > currentTerm { return follow(message.term, at: now, effects: &effects) }
        guard role == .candidate, message.term == currentTerm, message.isGranted, !message.isPreVote else { return }
        votes |= 1 << UInt64(position)
        if hasVotes { lead(at: now, effects: &effects) }
    }

    /// Whether a quorum has voted for this server, its own vote counted once it is durable.
    private var hasVotes: Bool {
        isQuorum(withSelf: hasDurableVote || role == .preCandidate) { votes & 1 << UInt64($0) != 0 }
    }

    @usableFromInline
    mutating func ownVotePersisted(at now: Now, effects: inout Effects<Self>) {
        hasDurableVote = true
        if hasVotes { lead(at: now, effects: &effects) }
    }

    /// Becomes leader and appends a no-op to commit earlier entries (thesis, 6.4).
    private mutating func lead(at now: Now, effects: inout Effects<Self>) {
        let last = replica.log.lastIndex
        role = .leader
        effects.count(.leaderElected)
        replica.beginLeading(from: beginsWithNoOperation ? last.next : .zero, at: now)
        acknowledgement.isOwed = false
        isLeaseForbidden = false
        mustLeave = false
        settleHandover(effects: &effects)
        for position in peers.indices {
            peers[position].progress = Progress(window: options.window, after: last, at: now.monotonic)
            peers[position].catchUp = CatchUp()
            peers[position].isDeparting = false
        }
        if beginsWithNoOperation {
            replica.append(.noOperation, .init(), tag: currentTerm.rawValue, effects: &effects)
        }
        heartbeat(at: now, effects: &effects)
    }

    /// Becomes a follower, of a new term if it is higher. The new term's leader isn't known yet.
    @usableFromInline
    mutating func follow(_ term: Term, at now: Now, effects: inout Effects<Self>) {
        if term > currentTerm {
            currentTerm = term
            votedFor = nil
            writeHardState(effects: &effects)
        }
        acknowledgement = Acknowledgement()
        replica.snapshots.abandonFetch()
        if role == .leader { return stepDown(at: now, effects: &effects) }
        role = .follower
        replica.leader = nil
    }

    mutating func stepDown(at now: Now, effects: inout Effects<Self>) {
        role = .follower
        effects.count(.leaderSteppedDown)
        effects.cancelTimer(RaftTimer.heartbeat)
        replica.endLeading(effects: &effects)
        abandonChange(effects: &effects)
        election.restart(at: now, effects: &effects)
    }

    /// Persists the term and vote; dependent messages wait for the write.
    mutating func writeHardState(effects: inout Effects<Self>) {
        let vote = leavesOut(.voteTwice) ? nil : votedFor
        hardStateTicket = effects.writeHardState(RaftHardState(term: currentTerm, vote: vote, disk: disk).encoded())
    }
}

/// A server's durable state apart from its log: term and vote (figure 2), and its disk number.
struct RaftHardState: Hashable, Sendable {
    var term: Term
    var vote: NodeID?
    var disk = DiskNumber.first
}

extension RaftHardState: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(term, vote != nil, vote ?? NodeID(0), disk) }

    init(from reader: inout ByteReader) throws(WireError) {
        term = try reader.read()
        let hasVote = try reader.readBool()
        let voter: NodeID = try reader.read()
        vote = hasVote ? voter : nil
        disk = try reader.read()
    }
}
