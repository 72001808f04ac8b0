import ByteCoding
import ProtocolKit
import Replication

/// The state that a server keeps for another server.
@usableFromInline
struct Peer: Sendable {
    @usableFromInline let id: NodeID
    /// While this server leads: nextIndex, matchIndex, and how entries are sent.
    @usableFromInline var progress: Progress
    /// The peer's latest known disk. All other properties are about that disk.
    @usableFromInline private(set) var disk = DiskNumber.first
    /// The majorities of the current configuration that the peer counts towards.
    @usableFromInline var voice: Voice = []
    /// Whether the peer is in the current configuration.
    @usableFromInline var isMember = false
    /// Whether the peer was removed and may not know that yet.
    @usableFromInline var isDeparting = false
    var catchUp = CatchUp()

    /// Whether the leader replicates to the peer.
    @inlinable
    var isFollowing: Bool { isMember || isDeparting }

    /// Resets the peer's progress if `disk` is newer than the known disk.
    mutating func meet(_ disk: DiskNumber) {
        guard disk > self.disk else { return }
        self.disk = disk
        progress.match = .zero
        progress.acknowledgedRound = 0
        progress.probe(from: progress.next)
        catchUp = CatchUp()
    }
}

/// Tracks a non-voter's catch-up rounds (thesis, section 4.2.1).
///
/// Each round replicates the leader's log as of the round's start. The server has caught up once a round takes less
/// than an election timeout.
struct CatchUp: Sendable {
    private var target = LogIndex.zero
    private var since: UInt64?
    /// Whether the server can become a voter without a gap in availability.
    private(set) var isDone = false

    mutating func note(_ match: LogIndex, last: LogIndex, at now: UInt64, within timeout: UInt64) {
        if let since {
            guard match >= target else {
                isDone = isDone && now < since + timeout
                return
            }
            isDone = now < since + timeout
        }
        target = last
        since = now
    }
}

// Quorums, which need two majorities in a joint configuration (section 6).
extension Raft {
    /// Whether the peers selected by position, optionally with this server, form a quorum.
    @inlinable
    @inline(__always)
    func isQuorum(withSelf: Bool, _ isCounted: (Int) -> Bool) -> Bool {
        var incoming = withSelf && ownVoice.contains(.incoming) ? 1 : 0
        var outgoing = withSelf && ownVoice.contains(.outgoing) ? 1 : 0
        for position in peers.indices where isCounted(position) {
            let voice = peers[position].voice
            if voice.contains(.incoming) { incoming &+= 1 }
            if voice.contains(.outgoing) { outgoing &+= 1 }
        }
        return incoming >= incomingQuorum && outgoing >= outgoingQuorum
    }

    /// Updates the cached quorum sizes and voting rights from the latest configuration.
    @usableFromInline
    mutating func configurationChanged() {
        let configuration = configurations.latest
        incomingQuorum = configuration.voters.isEmpty ? .max : configuration.voters.count / 2 + 1
        outgoingQuorum = configuration.isJoint && needsBothMajorities ? configuration.outgoing.count / 2 + 1 : 0
        ownVoice = configuration.voice(of: replica.id, disk: disk)
        isSettled = false
        for position in peers.indices {
            let node = peers[position].id
            let isMember = configuration.contains(node)
            if peers[position].isMember != isMember { peers[position].isDeparting = !isMember }
            peers[position].isMember = isMember
            if let voter = configuration.voter(node) { peers[position].meet(voter.disk) }
            refreshVoice(of: position)
        }
        isOwnQuorum = isQuorum(withSelf: true) { _ in false }
    }

    /// Updates a peer's voting rights, given its latest known disk.
    private mutating func refreshVoice(of position: Int) {
        let (configuration, peer) = (configurations.latest, peers[position].id)
        let isCounted = countsLearners && configuration.learners.contains(peer)
        peers[position].voice =
            isCounted ? [.incoming, .outgoing] : configuration.voice(of: peer, disk: peers[position].disk)
    }

    /// Records the disk of a message's sender. False for a message from a disk that has been replaced since.
    @inlinable
    mutating func isCurrent(_ disk: DiskNumber, of position: Int) -> Bool {
        if disk == peers[position].disk { return true }
        guard disk > peers[position].disk else { return false }
        replaceDisk(position, disk)
        return true
    }

    /// A peer has a new, empty disk: its former entries and votes no longer count.
    @usableFromInline
    mutating func replaceDisk(_ position: Int, _ disk: DiskNumber) {
        peers[position].meet(disk)
        refreshVoice(of: position)
        votes &= ~(1 << UInt64(position))
    }
}

// Membership changes by joint consensus (section 6).
extension Raft {
    /// Updates the configuration after merging entries.
    ///
    /// A new configuration takes effect immediately, committed or not. A truncated one reverts to its predecessor.
    @inlinable
    mutating func adoptConfigurations(_ entries: ContiguousArray<LogRecord>) {
        var isConcerned = configurations.hasUncommitted
        for place in entries.indices where entries[place].kind == EntryKind.configuration.rawValue {
            isConcerned = true
        }
        if isConcerned { adoptSeldom(entries) }
    }

    @usableFromInline
    mutating func adoptSeldom(_ entries: ContiguousArray<LogRecord>) {
        var isChanged = configurations.truncate(to: replica.log)
        for record in entries
        where record.kind == EntryKind.configuration.rawValue && record.index > configurations.latestIndex {
            // Configurations were validated when the message was decoded.
            guard let configuration = try? RaftConfiguration(decoding: record.payload) else { continue }
            configurations.append(configuration, at: record.index, of: record.tag)
            isChanged = true
        }
        if isChanged { configurationChanged() }
    }

    private mutating func append(_ configuration: RaftConfiguration, effects: inout Effects<Self>) {
        let term = currentTerm.rawValue
        replica.append(.configuration, configuration.encoded(), tag: term, effects: &effects)
        configurations.append(configuration, at: replica.log.lastIndex, of: term)
        configurationChanged()
    }

    /// Advances a membership change: appends C_new once C_old,new is committed, and finishes once C_new is.
    @usableFromInline
    mutating func settleMembership(effects: inout Effects<Self>) {
        guard replica.commitIndex >= configurations.latestIndex else { return }
        guard !configurations.latest.isJoint else {
            return append(configurations.latest.settled, effects: &effects)
        }
        isSettled = true
        if replica.log.term(at: configurations.latestIndex) == currentTerm { effects.count(.membershipChanged) }
        if let token = changeToken {
            changeToken = nil
            effects.reply(Self.done, to: token)
        }
        mustLeave = ownVoice.isEmpty
    }

    /// Steps down after committing a C_new that excludes this leader (section 6).
    ///
    /// The most up-to-date voter takes over without waiting for an election timeout.
    @usableFromInline
    mutating func leave(at now: Now, effects: inout Effects<Self>) {
        mustLeave = false
        let successors = peers.indices.filter { peers[$0].voice.contains(.incoming) }
        if let successor = successors.max(by: { peers[$0].progress.match < peers[$1].progress.match }) {
            effects.send(.timeoutNow(TimeoutNow(term: currentTerm)), to: peers[successor].id, after: hardStateTicket)
        }
        stepDown(at: now, effects: &effects)
        // This server no longer receives the log, so it won't learn the outcome of the entries after C_new.
        for connection in replica.pending.removeAll() { effects.disconnect(connection) }
    }

    /// Sends a removed server a final heartbeat, so that it learns that its removal is committed.
    @usableFromInline
    mutating func confirmRemoval(to position: Int, effects: inout Effects<Self>) {
        let last = configurations.latestIndex
        guard peers[position].progress.match >= last, replica.commitIndex >= last else { return }
        sendEntries([], to: position, effects: &effects)
        peers[position].isDeparting = false
    }

    /// Tracks the non-voters' progress on every heartbeat, and readmits a wiped voter once it has caught up.
    mutating func reviewMembership(at now: Now, effects: inout Effects<Self>) {
        for position in peers.indices where peers[position].isMember && peers[position].voice.isEmpty {
            peers[position].catchUp.note(
                peers[position].progress.match, last: replica.log.lastIndex, at: now.monotonic,
                within: options.electionTimeout)
        }
        guard isSettled, handover == nil, replica.mayServeReads else { return }
        let configuration = configurations.latest
        let returned = peers.indices.first { position in
            configuration.voter(peers[position].id).map { $0.disk < peers[position].disk } ?? false
                && hasCaughtUp(position, at: now)
        }
        guard let returned else { return }
        var target = configuration
        target.voters = configuration.voters.map {
            $0.node == peers[returned].id ? Voter($0.node, peers[returned].disk) : $0
        }
        append(configuration.leading(to: target), effects: &effects)
    }

    /// Whether a server without a vote has kept up lately.
    func hasCaughtUp(_ position: Int, at now: Now) -> Bool {
        peers[position].catchUp.isDone && peers[position].progress.contact + options.electionTimeout > now.monotonic
    }

    /// Disconnects the operator that waits for a change: a later leader may still complete it.
    mutating func abandonChange(effects: inout Effects<Self>) {
        guard let token = changeToken else { return }
        changeToken = nil
        effects.disconnect(token.connection)
    }

    /// The answer to an administrative request that was carried out.
    static var done: Response { Response(.ok) ?? .refusal(.rejected("done")) }
}

/// Why an administrative request isn't carried out.
struct AdministrationError: Error {
    let reason: String
}

// Administrative requests.
extension Raft {
    /// Handles an administrative request.
    @usableFromInline
    mutating func administer(
        _ request: RaftAdministration, _ token: RequestToken, at now: Now, effects: inout Effects<Self>
    ) {
        guard role == .leader else { return replica.redirect(token, effects: &effects) }
        do {
            if case .transfer(let node) = request {
                try handOver(to: node, token, at: now, effects: &effects)
            } else {
                try change(request, at: now, effects: &effects)
                changeToken = token
            }
        } catch {
            effects.reply(.refusal(.rejected(error.reason)), to: token)
        }
    }

    /// Begins a change of the membership.
    mutating func change(
        _ request: RaftAdministration, at now: Now, effects: inout Effects<Self>
    ) throws(AdministrationError) {
        let target = try self.target(of: request, at: now)
        guard handover == nil else { throw AdministrationError(reason: "the leadership is being handed over") }
        // A leader doesn't know which inherited entries are committed until it commits one of its own term.
        guard replica.mayServeReads && isSettled || leavesOut(.changeBeforeCommit) else {
            throw AdministrationError(reason: "another change of the membership is under way, try again")
        }
        append(configurations.latest.leading(to: target), effects: &effects)
    }

    /// The configuration that a request leads to.
    private func target(of request: RaftAdministration, at now: Now) throws(AdministrationError) -> RaftConfiguration {
        var target = configurations.latest.settled
        switch request {
        case .addLearner(let node):
            guard node == replica.id || position(of: node) != nil else {
                throw AdministrationError(reason: "there is no node \(node)")
            }
            guard !target.contains(node) else {
                throw AdministrationError(reason: "node \(node) is in the cluster already")
            }
            target.learners = (target.learners + [node]).sorted()
        case .promote(let node):
            guard target.learners.contains(node) else {
                throw AdministrationError(reason: "node \(node) is not a learner")
            }
            try setVoters(target.voters.map(\.node) + [node], in: &target, at: now)
        case .remove(let node):
            guard target.contains(node) else {
                throw AdministrationError(reason: "node \(node) is not in the cluster")
            }
            target.learners.removeAll { $0 == node }
            target.voters.removeAll { $0.node == node }
        case .setVoters(let nodes): try setVoters(nodes, in: &target, at: now)
        case .transfer: break
        }
        guard !target.voters.isEmpty else { throw AdministrationError(reason: "the last voter can't leave") }
        return target
    }

    private func setVoters(
        _ nodes: [NodeID], in target: inout RaftConfiguration, at now: Now
    ) throws(AdministrationError) {
        var voters: [Voter] = []
        for node in Set(nodes).sorted() {
            if let voter = target.voter(node) {
                voters.append(voter)
                continue
            }
            guard target.learners.contains(node) else {
                throw AdministrationError(reason: "node \(node) is neither a voter nor a learner")
            }
            guard let position = position(of: node), hasCaughtUp(position, at: now) else {
                throw AdministrationError(reason: "node \(node) has not caught up, try again")
            }
            voters.append(Voter(node, peers[position].disk))
        }
        target.voters = voters
        target.learners.removeAll { learner in voters.contains { $0.node == learner } }
    }
}
