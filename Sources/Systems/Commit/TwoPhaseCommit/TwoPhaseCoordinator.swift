import ByteCoding
import ProtocolKit

/// The coordinator: collects votes, decides, and notifies the participants.
///
/// A participant in doubt may ask about a transaction that the coordinator has forgotten. The presumed answer decides
/// which records are needed (Mohan, Lindsay & Obermarck 1986, section 3):
/// - **presumed abort**: only a commit is recorded. An abort is sent to participants that may have prepared, and
///   forgotten.
/// - **presumed commit**: the participants are recorded before they are asked. A commit is recorded and forgotten. An
///   abort is kept until all have acknowledged it, but needs no record: after a crash, a transaction with a begin
///   record and no commit record has aborted.
/// - **nothing presumed**: both outcomes are recorded, and kept until acknowledged.
///
/// A single participant decides alone, which needs one round and one record. With `last-agent` the last participant
/// decides once the others are prepared (Samaras, Britton, Citron & Mohan 1993, section 4). The coordinator records
/// which participant decides, since the others will ask the coordinator.
struct TwoPhaseCoordinator: CoordinatorRole {
    var table: TransactionTable
    let settings: TwoPhaseOptions

    // MARK: - The first phase

    /// Sends PREPARE to every participant, or to all but the last agent.
    mutating func prepare(_ place: Int, _ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>) {
        if table.transactions[place].participants.count == 1 { return delegate(place, now, &effects) }
        if settings.presumption == .commit { table.record(.begin, place, &effects) }
        if settings.hasLastAgent { table.transactions[place].agent = lastAgent(place) }
        sendAgain(place, &effects)
        effects.reach("prepare-sent")
    }

    /// The last participant other than the payer's, since that is the one that may have to vote no.
    private func lastAgent(_ place: Int) -> Int? {
        var candidates = table.transactions[place].participants
        if case .transfer(_, let from, _, _, _) = table.transactions[place].operation {
            candidates.remove(table.sharding.participant(of: from))
        }
        return table.standings.indices.last { candidates.contains($0) }
    }

    /// Delegates the decision to the only participant, or to the last agent.
    private mutating func delegate(_ place: Int, _ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>) {
        let participants = table.transactions[place].participants
        guard let agent = table.transactions[place].agent ?? table.standings.indices.first(where: participants.contains)
        else { return }
        table.leave(place, to: agent, now)
        if participants.count > 1 { table.record(.delegate, place, &effects) }
        sendAgain(place, agent, &effects)
        effects.reach("delegated")
    }

    mutating func sendAgain(_ place: Int, _ participant: Int, _ effects: inout Effects<TwoPhaseCommit>) {
        let (node, ticket) = (table.sharding.node(of: participant), table.transactions[place].ticket)
        let (id, agent) = (table.transactions[place].id.rawValue, table.transactions[place].agent)
        switch table.transactions[place].state {
        case .voting:
            guard table.transactions[place].participants.contains(participant), participant != agent,
                !table.transactions[place].heard.contains(participant)
            else { return }
            let assignment = table.assignment(place, to: participant, deciders: NodeSet(Int(table.node.rawValue)))
            effects.send(.prepare(assignment), to: node, after: ticket)
        case .confirming:
            guard participant == agent else { return }
            guard !table.transactions[place].isRecovered else { return effects.send(.inquire(id: id), to: node) }
            effects.send(
                .prepare(table.assignment(place, to: participant, deciders: [])), to: node, after: ticket)
        case .committed, .aborted:
            guard table.transactions[place].unacknowledged.contains(participant) else { return }
            let isCommitted = table.transactions[place].state == .committed
            effects.send(isCommitted ? .commit(id: id) : .abort(id: id), to: node, after: ticket)
        case .free, .resting, .reading, .votingRead: break
        }
    }

    // MARK: - From participants

    mutating func receive(
        _ message: TwoPhaseMessage, from node: NodeID, _ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>
    ) {
        guard let participant = table.sharding.participant(at: node) else { return }
        table.standings[participant].heard(at: now)
        switch message {
        case .vote(let ballot):
            for id in ballot.acknowledged { table.acknowledge(id, participant, &effects) }
            vote(ballot.vote, ballot.id.rawValue, participant, now, &effects)
        case .acknowledge(let ids): for id in ids { table.acknowledge(id, participant, &effects) }
        case .inquire(let id): inform(id, participant, &effects)
        case .read(let message): table.receive(message, from: participant, now, &effects)
        case .prepare, .commit, .abort: break
        }
        table.writeCheckpointIfDue(&effects)
    }

    private mutating func vote(
        _ vote: Vote, _ id: UInt64, _ participant: Int, _ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>
    ) {
        guard let place = table.numbers[id] else {
            // The participant was already sent the outcome, unless this node has restarted since. In that case, send it
            // without waiting for an inquiry.
            if vote == .yes, TransactionID(id).incarnation != table.incarnation { inform(id, participant, &effects) }
            return
        }
        guard table.transactions[place].participants.contains(participant) else { return }
        let agent = table.transactions[place].agent
        switch (table.transactions[place].state, vote) {
        case (.voting, .yes):
            table.transactions[place].heard.insert(participant)
            var voters = table.transactions[place].participants
            if let agent { voters.remove(agent) }
            guard table.transactions[place].heard == voters else { return }
            effects.reach("votes-in")
            if agent == nil { commit(place, now, &effects) } else { delegate(place, now, &effects) }
        case (.confirming, .committed) where participant == agent: commit(place, now, &effects)
        case (.voting, .no(let reason)): abort(place, reason, refuser: NodeSet(participant), now, &effects)
        case (.confirming, .no(let reason)) where participant == agent:
            abort(place, reason, refuser: NodeSet(participant), now, &effects)
        default: break
        }
    }

    // MARK: - The second phase

    /// The commit point: the record is forced, then the client and the participants are told. An agent has forced its
    /// own record already.
    private mutating func commit(_ place: Int, _ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>) {
        var told = table.transactions[place].participants
        let agent = table.transactions[place].agent
        if let agent { told.remove(agent) }
        if !told.isEmpty { table.record(.commit, place, &effects) }
        effects.reach("decided")
        let forced = agent == nil ? table.transactions[place].ticket : .none
        let id = table.transactions[place].id.rawValue
        table.commit(
            place, awaiting: settings.presumption == .commit ? [] : told,
            after: settings.forcesDecisions ? forced : .none, now, &effects)
        table.sharding.send(.commit(id: id), to: told, after: forced, &effects)
    }

    /// Sends ABORT to the participants that may have prepared.
    private mutating func abort(
        _ place: Int, _ reason: AbortReason, refuser: NodeSet = [], _ now: UInt64,
        _ effects: inout Effects<TwoPhaseCommit>
    ) {
        var told = table.transactions[place].participants.subtracting(refuser)
        if table.transactions[place].state == .voting, let agent = table.transactions[place].agent {
            told.remove(agent)
        }
        var ticket = Ticket.none
        if settings.recordsAborts, !told.isEmpty { ticket = table.record(.abort, place, &effects) }
        let id = table.transactions[place].id.rawValue
        table.sharding.send(.abort(id: id), to: told, after: ticket, &effects)
        table.abort(
            place, reason, awaiting: settings.acknowledgesAborts ? told : [], after: ticket, now, &effects)
    }

    /// Answers a participant in doubt. If the transaction is undecided, nothing is sent and the participant asks again.
    private mutating func inform(_ id: UInt64, _ participant: Int, _ effects: inout Effects<TwoPhaseCommit>) {
        guard let place = table.numbers[id] else {
            // The record that ended the transaction may not be durable yet.
            return effects.send(
                settings.presumesCommit ? .commit(id: id) : .abort(id: id), to: table.sharding.node(of: participant),
                after: settings.presumption == .commit ? effects.lastTicket : .none)
        }
        if table.transactions[place].isDecided { sendAgain(place, participant, &effects) }
    }

    // MARK: - Time and recovery

    /// Aborts transactions whose votes are overdue, and resends unanswered messages. An agent's decision never times
    /// out.
    mutating func tick(_ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>) {
        for (place, delay) in table.tick(now, &effects) {
            guard delay == .expired, table.transactions[place].state == .voting else {
                sendAgain(place, &effects)
                continue
            }
            if settings.needsAllVotes {
                abort(place, .unavailable, now, &effects)
            } else {
                commit(place, now, &effects)
            }
        }
    }

    /// Restores unacknowledged outcomes and delegated transactions.
    mutating func recover(
        _ recovery: Recovery, _ now: UInt64, _ effects: inout Effects<TwoPhaseCommit>
    ) throws(WireError) {
        try table.recover(recovery, now)
        for place in table.transactions.indices {
            switch table.transactions[place].state {
            case .committed where settings.presumption == .commit: table.drop(place)
            case .voting: abort(place, .unavailable, now, &effects)
            default: break
            }
        }
        table.armTick(now, &effects)
    }
}
