import ProtocolKit

/// A commit whose votes are being collected.
struct Poll: Sendable {
    let token: RequestToken
    let isReadOnly: Bool
    let started: UInt64
    /// The shards that haven't voted.
    var missing: NodeSet
    /// The shards that await the outcome.
    var prepared = NodeSet()
    var reads: [Int64] = []
    var writes: [Int64] = []
}

/// Two-phase commit.
extension StoreNode {
    mutating func receive(
        _ message: StoreMessage, from sender: NodeID, at now: UInt64, _ effects: inout Effects<StoreNode>
    ) {
        switch message {
        case .prepare(let id, let isReadOnly): vote(on: id, isReadOnly: isReadOnly, to: sender, at: now, &effects)
        case .yes(let id, let awaitsOutcome, let reads, let writes):
            guard polls[id]?.missing.contains(Int(sender.rawValue)) == true, var poll = polls.removeValue(forKey: id)
            else { return }
            poll.missing.subtract(NodeSet(sender))
            if awaitsOutcome { poll.prepared.formUnion(NodeSet(sender)) }
            poll.reads += reads
            poll.writes += writes
            if poll.missing.isEmpty { conclude(poll, on: id, at: now, &effects) } else { polls[id] = poll }
        case .no(let id, let cause):
            guard polls[id]?.missing.contains(Int(sender.rawValue)) == true, let poll = polls.removeValue(forKey: id)
            else { return }
            refuse(poll, on: id, because: cause, &effects)
        case .commit(let id, let timestamp):
            if shard.branches[id]?.state == .prepared(decider: sender) { end(id, committingAt: timestamp) }
            acknowledgements[Int(sender.rawValue)].append(id)
        case .abort(let id): if shard.branches[id]?.state == .prepared(decider: sender) || isUnprepared(id) { end(id) }
        case .acknowledge(let ids): for id in ids { decisions.acknowledge(id, by: sender) }
        case .inquire(let id):
            if let decision = decisions[id] {
                send(.commit(id, timestamp: decision.timestamp), to: sender, after: effects.lastTicket, &effects)
            } else if polls[id] == nil, shard.branches[id] == nil {
                send(.abort(id), to: sender, &effects)
            }
        case .horizon(let timestamp): shard.collect(before: timestamp)
        }
    }

    func isUnprepared(_ id: UInt64) -> Bool {
        switch shard.branches[id]?.state {
        case .active, .aborted: true
        default: false
        }
    }

    // MARK: Coordinator

    mutating func openPoll(
        on id: UInt64, among shards: NodeSet, isReadOnly: Bool, for token: RequestToken, at now: UInt64,
        _ effects: inout Effects<StoreNode>
    ) -> StoreResponse? {
        guard oracle.keep(id) else { return .notOpen }
        polls[id] = Poll(token: token, isReadOnly: isReadOnly, started: now, missing: shards)
        shards.forEachNode { send(.prepare(id, isReadOnly: isReadOnly), to: $0, &effects) }
        return nil
    }

    private mutating func conclude(_ poll: Poll, on id: UInt64, at now: UInt64, _ effects: inout Effects<StoreNode>) {
        effects.reach("votes-in")
        guard decisions.count < Decisions.most else { return refuse(poll, on: id, because: .unavailable, &effects) }
        let timestamp = settings.fault == .reuseTimestamp ? oracle.last : oracle.next()
        guard
            !settings.certifies
                || certifier.admit(snapshot: id, timestamp: timestamp, reads: poll.reads, writes: poll.writes)
        else { return refuse(poll, on: id, because: .serialization, &effects) }
        oracle.close(id)
        guard !poll.prepared.isEmpty else { return effects.reply(.committed, to: poll.token) }
        let others = poll.prepared.subtracting(NodeSet(self.id))
        let ticket = decide(.init(id: id, timestamp: timestamp, shards: others), for: poll.token, at: now, &effects)
        others.forEachNode { effects.send(.commit(id, timestamp: timestamp), to: $0, after: ticket) }
    }

    mutating func refuse(_ poll: Poll, on id: UInt64, because cause: AbortCause, _ effects: inout Effects<StoreNode>) {
        oracle.close(id)
        poll.prepared.union(poll.missing).forEachNode { send(.abort(id), to: $0, &effects) }
        effects.reply(.aborted(cause), to: poll.token)
    }

    /// Logs the decision to commit, and answers the client once it is durable.
    @discardableResult
    mutating func decide(
        _ decision: Decisions.Decision, for token: RequestToken, at now: UInt64, _ effects: inout Effects<StoreNode>
    ) -> Ticket {
        let ticket = log.append(.decision, decision, &effects)
        effects.reach("decided")
        decisions.add(decision, resendingAt: now &+ settings.inquiryInterval)
        if shard.branches[decision.id]?.state == .prepared(decider: id) {
            shard.markCommitting(decision.id, at: decision.timestamp)
            committing.append((ticket, decision.id, decision.timestamp))
        }
        effects.reply(.committed, to: token, after: ticket)
        return ticket
    }

    // MARK: Shard

    private mutating func vote(
        on id: UInt64, isReadOnly: Bool, to coordinator: NodeID, at now: UInt64, _ effects: inout Effects<StoreNode>
    ) {
        let vote: StoreShard.Vote
        if isUnprepared(id) {
            vote = prepare(
                id, decider: coordinator, isReadOnly: isReadOnly, until: now &+ settings.inquiryInterval, &effects)
        } else if let branch = shard.branches[id], branch.connection != nil {
            vote = .yes(branch)
        } else {
            // A restart has lost the branch, or at least the keys that it had read.
            vote = .no(.unavailable)
        }
        switch vote {
        case .no(let cause): send(.no(id, cause), to: coordinator, &effects)
        case .yes(let branch):
            let (reads, writes) = settings.certifies ? (branch.reads.map(\.key), branch.writes.map(\.key)) : ([], [])
            let waits = branch.state != .active
            let ticket = waits && settings.fault != .voteBeforeSync ? effects.lastTicket : .none
            send(.yes(id, awaitsOutcome: waits, reads: reads, writes: writes), to: coordinator, after: ticket, &effects)
        }
    }

    /// Validates a branch, and logs it if it awaits an outcome.
    mutating func prepare(
        _ id: UInt64, decider: NodeID, isReadOnly: Bool, until deadline: UInt64, _ effects: inout Effects<StoreNode>
    ) -> StoreShard.Vote {
        let vote = shard.prepare(id, decider: decider, isReadOnly: isReadOnly, until: deadline)
        if case .yes(let branch) = vote, branch.state != .active {
            _ = log.append(.prepare, branch, &effects)
            effects.reach("prepared")
        }
        return vote
    }
}
