import ByteCoding
import ProtocolKit
import Replication

// The leader: requests, AppendEntries and the commit rule (sections 5.3 and 5.4.2; thesis, section 10.2).
extension Raft {
    /// Appends a command to the log, or serves a read according to the `reads` option.
    @inlinable
    mutating func accept(
        _ request: Machine.Request, _ token: RequestToken, at now: Now, effects: inout Effects<Self>
    ) {
        guard role == .leader else { return replica.redirect(token, effects: &effects) }
        if options.reads != .log, request.isRead { return read(request, token, at: now, effects: &effects) }
        // Stop appending so that the transfer target can catch up (thesis, section 3.10).
        guard handover == nil else { return effects.reply(.refusal(.noLeader), to: token) }
        replica.append(command: request, of: token, tag: currentTerm.rawValue, at: now, effects: &effects)
        if options.batchEntries == 1 { replicate(at: now, effects: &effects) }
    }

    /// Sends each follower as many missing entries as its window allows, and the current round if it is new.
    @inlinable
    mutating func replicate(at now: Now, effects: inout Effects<Self>) {
        if replica.reads.isRoundDue, replica.mayServeReads { beginRound(at: now) }
        let last = options.isParallel ? replica.log.lastIndex : replica.durable.index
        // Followers at the same position share one array of entries.
        var first = LogIndex.zero
        var entries = ContiguousArray<LogRecord>()
        for position in peers.indices where peers[position].isFollowing {
            while peers[position].progress.isReady, peers[position].progress.next <= last {
                let next = peers[position].progress.next
                if next != first {
                    guard next > replica.log.baseIndex else {
                        installSnapshot(at: position, effects: &effects)
                        break
                    }
                    entries = replica.log.entries(
                        from: next, through: last, count: options.batchEntries, bytes: options.batchBytes)
                    first = next
                }
                sendEntries(entries, to: position, effects: &effects)
            }
            if peers[position].progress.sentRound < replica.reads.round {
                sendEntries([], to: position, effects: &effects)
            }
        }
        if isOwnQuorum { confirmRounds(at: now, effects: &effects) }
    }

    @inlinable
    mutating func sendEntries(
        _ entries: ContiguousArray<LogRecord>, to position: Int, effects: inout Effects<Self>
    ) {
        let previous = peers[position].progress.previous
        // An empty message to a follower whose next entry is compacted away claims nothing about its log.
        let known = replica.log.term(at: previous)
        let message = AppendEntries(
            term: currentTerm, previousIndex: known == nil ? .zero : previous, previousTerm: known ?? .zero,
            commitIndex: replica.commitIndex, round: replica.reads.round, entries: entries)
        effects.send(.appendEntries(message), to: peers[position].id, after: hardStateTicket)
        peers[position].progress.sentRound = replica.reads.round
        if !entries.isEmpty {
            peers[position].progress.sent(through: LogIndex(previous.rawValue &+ UInt64(entries.count)))
        }
    }

    /// Offers the leader's snapshot to a follower whose next entry has been compacted (section 7).
    @usableFromInline
    mutating func installSnapshot(at position: Int, effects: inout Effects<Self>) {
        guard let mark = replica.snapshots.stored else { return }
        peers[position].progress.mode = .snapshot
        let message = InstallSnapshot(term: currentTerm, mark: mark)
        effects.send(.installSnapshot(message), to: peers[position].id, after: hardStateTicket)
    }

    /// Handles a follower's reply.
    @inlinable
    mutating func handle(
        _ message: AppendResponse, from: NodeID, at now: Now, effects: inout Effects<Self>
    ) {
        guard message.term <= currentTerm else { return follow(message.term, at: now, effects: &effects) }
        guard role == .leader, message.term == currentTerm, let position = position(of: from),
            isCurrent(message.disk, of: position)
        else { return }
        peers[position].progress.contact = now.monotonic
        switch message.outcome {
        case .matched(let match):
            // A reply for entries that were never sent must come from another cluster.
            guard match <= replica.log.lastIndex else { return }
            if peers[position].progress.matched(match, base: replica.log.baseIndex) {
                advanceCommitIndex(effects: &effects)
            }
            if peers[position].isDeparting { confirmRemoval(to: position, effects: &effects) }
        case .conflict(let previous, let term, let index):
            peers[position].progress.backtrack(previous, term, index, in: replica.log)
        }
        if message.round > peers[position].progress.acknowledgedRound {
            peers[position].progress.acknowledgedRound = min(message.round, replica.reads.round)
            confirmRounds(at: now, effects: &effects)
        }
    }

    /// Commits through the highest index that is durable on a quorum, if that entry is from the current term.
    @inlinable
    mutating func advanceCommitIndex(effects: inout Effects<Self>) {
        let match = committableMatch
        guard match > replica.commitIndex, isCommittable(match) else { return }
        commit(through: match, effects: &effects)
        if !isSettled { settleMembership(effects: &effects) }
    }

    /// The highest index that a quorum holds durably.
    @inlinable
    var quorumMatch: LogIndex {
        var best = isHeldByQuorum(replica.durable.index) ? replica.durable.index : .zero
        for position in peers.indices {
            let match = peers[position].progress.match
            if match > best && isHeldByQuorum(match) { best = match }
        }
        return best
    }

    @inlinable
    func isHeldByQuorum(_ index: LogIndex) -> Bool {
        isQuorum(withSelf: replica.durable.index >= index) { peers[$0].progress.match >= index }
    }

    /// Applies everything through an index, which is committed.
    @inlinable
    mutating func commit(through index: LogIndex, effects: inout Effects<Self>) {
        replica.commitIndex = index
        replica.apply(through: index, effects: &effects)
        if configurations.hasUncommitted { configurations.commit(through: index) }
    }

    /// Sends a heartbeat round, which also renews the lease.
    mutating func heartbeat(at now: Now, effects: inout Effects<Self>) {
        guard role == .leader else { return }
        if options.checksQuorum, !hasQuorumContact(at: now) { return stepDown(at: now, effects: &effects) }
        replica.tick(tag: currentTerm.rawValue, at: now, effects: &effects)
        beginRound(at: now)
        for position in peers.indices {
            peers[position].progress.isProbing = false
            // Messages in flight may be lost, and no reply can reveal that once the preceding entry is compacted.
            if peers[position].isFollowing, peers[position].progress.mode != .probe,
                peers[position].progress.next <= replica.log.baseIndex
            {
                installSnapshot(at: position, effects: &effects)
            }
        }
        reviewMembership(at: now, effects: &effects)
        handover?.isAsked = false
        replicate(at: now, effects: &effects)
        effects.setTimer(RaftTimer.heartbeat, at: now.monotonic + options.heartbeatInterval)
    }

    /// Whether a quorum has been heard from within an election timeout (thesis, section 6.2).
    private func hasQuorumContact(at now: Now) -> Bool {
        isQuorum(withSelf: true) { peers[$0].progress.contact + options.electionTimeout > now.monotonic }
    }
}

// Read-index and lease reads (thesis, section 6.4).
extension Raft {
    @inlinable
    mutating func read(
        _ request: Machine.Request, _ token: RequestToken, at now: Now, effects: inout Effects<Self>
    ) {
        if leavesOut(.readWithoutLeaseCheck) {
            return effects.reply(replica.machine.query(request.payload), to: token)
        }
        replica.read(request, token, isLeased: options.reads == .lease && holdsLease(at: now), effects: &effects)
    }

    /// Whether the leader holds a valid lease from a quorum.
    ///
    /// Each follower refuses votes for the shortest election timeout after *receiving* the round, hence at least that
    /// long after it was *sent*. The lease is 10% shorter to allow for clock drift.
    @inlinable
    func holdsLease(at now: Now) -> Bool {
        replica.mayServeReads && !isLeaseForbidden && replica.reads.isLeased(for: options.leaseDuration, at: now)
    }

    /// Starts a heartbeat round to confirm the waiting reads.
    ///
    /// No read index is stored, because the leader applies entries as it commits them.
    @inlinable
    mutating func beginRound(at now: Now) {
        replica.reads.beginRound(at: now.monotonic, mayServe: replica.mayServeReads)
    }

    /// Answers the reads of the rounds that a quorum has acknowledged, and renews the lease.
    @inlinable
    mutating func confirmRounds(at now: Now, effects: inout Effects<Self>) {
        replica.confirmReads(through: quorumRound, leaseStart: leaseStart(at: now), effects: &effects)
    }

    /// The latest round that a quorum has acknowledged; the leader has acknowledged every one.
    @inlinable
    var quorumRound: UInt64 {
        if isOwnQuorum { return replica.reads.round }
        var best = UInt64(0)
        for candidate in peers.indices {
            let round = peers[candidate].progress.acknowledgedRound
            if round > best, isQuorum(withSelf: true, { peers[$0].progress.acknowledgedRound >= round }) {
                best = round
            }
        }
        return best
    }
}
