import ProtocolKit

/// A participant: votes, asks for the outcome when it is in doubt, and carries the outcome out.
struct TwoPhaseParticipant: ParticipantRole {
    private static let coordinator = NodeID(0)

    var shard: Shard
    let settings: TwoPhaseOptions

    mutating func receive(
        _ message: TwoPhaseMessage, from node: NodeID, _ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>
    ) {
        let isCoordinator = node == Self.coordinator
        switch message {
        case .prepare(let assignment) where isCoordinator: shard.begin(assignment, now)
        case .read(let message) where isCoordinator: shard.receive(message, now, &effects)
        case .commit(let id): take(TransactionID(id), committed: true, now, &effects)
        case .abort(let id): take(TransactionID(id), committed: false, now, &effects)
        case .inquire(let id) where isCoordinator: reportAsAgent(TransactionID(id), &effects)
        case .inquire(let id): inform(node, of: TransactionID(id), &effects)
        case .prepare, .read, .vote, .acknowledge: break
        }
    }

    // MARK: - Votes

    mutating func vote(_ answer: Shard.Answer, _ effects: inout Effects<TwoPhaseCommit>) {
        switch answer {
        case .ready(let index):
            let id = shard.branches[index].id
            if !shard.branches[index].isPrepared, shard.branches[index].deciders.isEmpty {
                send(.committed, id, after: shard.execute(index, &effects), &effects)
            } else {
                let ticket = shard.prepare(index, &effects)
                send(.yes, id, after: settings.forcesPrepares ? ticket : .none, &effects)
                effects.reach("prepared")
            }
        case .refused(let id, let deciders, let reason):
            // The refusal must be durable if this participant decides alone, or if a forgotten transaction counts as
            // committed: the answer to a late copy of PREPARE must not be a yes.
            let mustLast = deciders.isEmpty || settings.acknowledgesAborts
            send(.no(reason), id, after: mustLast ? shard.renounce(id, &effects) : shard.executed, &effects)
        case .decided(let id, let deciders, let committed):
            if deciders.isEmpty || !committed {
                send(committed ? .committed : .no(.unavailable), id, after: effects.lastTicket, &effects)
            }
        case .readable, .unreadable: break
        }
    }

    private mutating func send(
        _ vote: Vote, _ id: TransactionID, after ticket: Ticket, _ effects: inout Effects<TwoPhaseCommit>
    ) {
        var ballot = Ballot(id: id, vote: vote)
        if vote == .yes || vote == .committed {
            ballot.acknowledged = shard.takeAcknowledgements(for: id, after: ticket, last: effects.lastTicket)
        }
        effects.send(.vote(ballot), to: Self.coordinator, after: ticket)
    }

    // MARK: - Outcomes

    private mutating func take(
        _ id: TransactionID, committed: Bool, _ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>
    ) {
        shard.follow(id, committed: committed, renounces: settings.acknowledgesAborts, &effects)
        if committed ? settings.presumption != .commit : settings.acknowledgesAborts {
            shard.acknowledge(id, now, &effects)
        }
    }

    // MARK: - Doubt

    /// Asks the coordinator, and the other participants too if it doesn't answer: one that knows the outcome, or hasn't
    /// voted, ends the doubt (Bernstein, Hadzilacos & Goodman 1987, section 7.4, "cooperative termination").
    mutating func inquire(_ index: Int, _ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>) {
        let id = shard.branches[index].id.rawValue
        shard.noteInquiry(index, now, &effects)
        effects.send(.inquire(id: id), to: Self.coordinator)
        guard shard.branches[index].inquiries > 2 else { return }
        shard.sharding.send(.inquire(id: id), to: shard.others(in: index), &effects)
    }

    /// Tells another participant the outcome, if this one knows it. If it hasn't voted yet, it aborts the transaction.
    private mutating func inform(
        _ node: NodeID, of id: TransactionID, _ effects: inout Effects<TwoPhaseCommit>
    ) {
        if let committed = shard.outcome(of: id) {
            let message = committed ? TwoPhaseMessage.commit(id: id.rawValue) : .abort(id: id.rawValue)
            effects.send(message, to: node, after: effects.lastTicket)
        } else if shard.canRenounce(id) {
            effects.send(.abort(id: id.rawValue), to: node, after: shard.renounce(id, &effects))
        }
    }

    /// Reports the outcome of a delegated transaction to a restarted coordinator.
    private mutating func reportAsAgent(_ id: TransactionID, _ effects: inout Effects<TwoPhaseCommit>) {
        guard shard.numbers[id.rawValue] == nil else { return }
        if shard.outcome(of: id) == true { return send(.committed, id, after: effects.lastTicket, &effects) }
        // The transaction can't have committed: a commit is remembered until the coordinator has it on disk.
        let ticket = shard.canRenounce(id) ? shard.renounce(id, &effects) : effects.lastTicket
        send(.no(.unavailable), id, after: ticket, &effects)
    }
}
