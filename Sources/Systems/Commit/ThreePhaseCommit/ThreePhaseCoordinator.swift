import ByteCoding
import ProtocolKit

/// The coordinator of three-phase commit.
///
/// It writes two records per transaction: one when it begins, which must be durable before PRE-COMMIT is sent, and one
/// when it commits, which must be durable before the outcome is announced. No others are needed:
/// - An unknown transaction has aborted, since no participant commits without a PRE-COMMIT.
/// - The participants may have ended a transaction while the coordinator was down. So after a restart it asks them
///   about those that it has begun and not ended. Once all say that they have been down too, or have forgotten the
///   transaction, none can have committed, and it aborts. Until then a transaction whose participants have all failed
///   is blocked.
struct ThreePhaseCoordinator: CoordinatorRole {
    var table: TransactionTable
    let settings: ThreePhaseOptions

    // MARK: - The first phase

    mutating func prepare(_ place: Int, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>) {
        table.record(.begin, place, &effects)
        sendAgain(place, &effects)
        effects.reach("prepare-sent")
    }

    mutating func sendAgain(_ place: Int, _ participant: Int, _ effects: inout Effects<ThreePhaseCommit>) {
        let (id, node) = (table.transactions[place].id.rawValue, table.sharding.node(of: participant))
        let ticket = table.transactions[place].ticket
        if table.transactions[place].isDecided {
            guard table.transactions[place].unacknowledged.contains(participant) else { return }
            let isCommitted = table.transactions[place].state == .committed
            return effects.send(isCommitted ? .commit(id: id) : .abort(id: id), to: node, after: ticket)
        }
        guard table.transactions[place].participants.contains(participant),
            !table.transactions[place].heard.contains(participant)
        else { return }
        switch table.transactions[place].state {
        case .voting:
            let assignment = table.assignment(place, to: participant, deciders: NodeSet(Int(table.node.rawValue)))
            effects.send(.prepare(assignment), to: node)
        case .confirming:
            let isRecovered = table.transactions[place].isRecovered
            effects.send(isRecovered ? .inquire(id: id) : .preCommit(id: id), to: node, after: ticket)
        case .free, .resting, .reading, .votingRead, .committed, .aborted: break
        }
    }

    // MARK: - From participants

    mutating func receive(
        _ message: ThreePhaseMessage, from node: NodeID, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>
    ) {
        guard let participant = table.sharding.participant(at: node) else { return }
        table.standings[participant].heard(at: now)
        switch message {
        case .vote(let ballot):
            for id in ballot.acknowledged { table.acknowledge(id, participant, &effects) }
            vote(ballot, participant, now, &effects)
        case .preCommitted(let id):
            guard let place = confirming(id, participant, isRecovered: false) else { break }
            table.transactions[place].heard.insert(participant)
            if table.transactions[place].heard == table.transactions[place].participants {
                effects.reach("pre-committed")
                commit(place, now, &effects)
            }
        case .commit(let id):
            if let place = confirming(id, participant, isRecovered: true) { commit(place, now, &effects) }
        case .abort(let id):
            if let place = confirming(id, participant, isRecovered: true) {
                abort(place, .unavailable, refuser: NodeSet(participant), now, &effects)
            }
        case .state(let id, let doubt): take(doubt, id, participant, now, &effects)
        case .acknowledge(let ids): for id in ids { table.acknowledge(id, participant, &effects) }
        case .inquire(let id): inform(id, participant, &effects)
        case .read(let message): table.receive(message, from: participant, now, &effects)
        case .prepare, .preCommit: break
        }
        table.writeCheckpointIfDue(&effects)
    }

    private mutating func vote(
        _ ballot: Ballot, _ participant: Int, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>
    ) {
        guard let place = table.numbers[ballot.id.rawValue] else {
            // The participant was already sent the outcome, unless this node has restarted since. In that case, send it
            // without waiting for an inquiry.
            if ballot.vote == .yes, ballot.id.incarnation != table.incarnation {
                inform(ballot.id.rawValue, participant, &effects)
            }
            return
        }
        guard table.transactions[place].participants.contains(participant),
            table.transactions[place].state == .voting
        else { return }
        switch ballot.vote {
        case .yes:
            table.transactions[place].heard.insert(participant)
            if table.transactions[place].heard == table.transactions[place].participants {
                preCommit(place, now, &effects)
            }
        case .no(let reason): abort(place, reason, refuser: NodeSet(participant), now, &effects)
        case .committed: break
        }
    }

    /// The transaction's index, if it is in the `confirming` state and expects this answer.
    private func confirming(_ id: UInt64, _ participant: Int, isRecovered: Bool) -> Int? {
        guard let place = table.numbers[id], table.transactions[place].state == .confirming,
            table.transactions[place].isRecovered == isRecovered,
            table.transactions[place].participants.contains(participant)
        else { return nil }
        return place
    }

    // MARK: - The second and third phase

    private mutating func preCommit(_ place: Int, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>) {
        effects.reach("votes-in")
        table.transactions[place].enter(.confirming, at: now)
        sendAgain(place, &effects)
    }

    private mutating func commit(_ place: Int, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>) {
        let ticket = table.record(.commit, place, &effects)
        effects.reach("decided")
        table.commit(place, awaiting: table.transactions[place].participants, after: ticket, now, &effects)
        sendAgain(place, &effects)
    }

    /// Sends ABORT to the participants that may have prepared, and forgets the transaction (presumed abort).
    private mutating func abort(
        _ place: Int, _ reason: AbortReason, refuser: NodeSet = [], _ now: UInt64,
        _ effects: inout Effects<ThreePhaseCommit>
    ) {
        let told = table.transactions[place].participants.subtracting(refuser)
        table.sharding.send(.abort(id: table.transactions[place].id.rawValue), to: told, &effects)
        table.abort(place, reason, awaiting: [], after: .none, now, &effects)
    }

    // MARK: - Doubt

    /// Answers a participant in doubt. If the transaction is undecided, nothing is sent and the participant asks again.
    private mutating func inform(_ id: UInt64, _ participant: Int, _ effects: inout Effects<ThreePhaseCommit>) {
        guard let place = table.numbers[id] else {
            return effects.send(.abort(id: id), to: table.sharding.node(of: participant))
        }
        if table.transactions[place].isDecided { sendAgain(place, participant, &effects) }
    }

    /// Handles a participant's answer about a transaction that was begun before this node went down. Participants that
    /// were up all the time end it by themselves.
    private mutating func take(
        _ doubt: Doubt, _ id: UInt64, _ participant: Int, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>
    ) {
        guard doubt == .recovered || doubt == .forgotten,
            let place = confirming(id, participant, isRecovered: true)
        else { return }
        table.transactions[place].heard.insert(participant)
        guard table.transactions[place].heard == table.transactions[place].participants else { return }
        abort(place, .unavailable, now, &effects)
    }

    // MARK: - Time and recovery

    /// Gives up on votes that are overdue. A participant that doesn't answer PRE-COMMIT in time has crashed, and learns
    /// of the commit when it recovers.
    mutating func tick(_ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>) {
        for (place, delay) in table.tick(now, &effects) {
            if delay == .unanswered || table.transactions[place].isRecovered {
                sendAgain(place, &effects)
            } else if table.transactions[place].state == .confirming {
                commit(place, now, &effects)
            } else if settings.needsAllVotes {
                abort(place, .unavailable, now, &effects)
            } else {
                preCommit(place, now, &effects)
            }
        }
    }

    /// Restores the unacknowledged commits, and the transactions that participants may have ended.
    mutating func recover(
        _ recovery: Recovery, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>
    ) throws(WireError) {
        try table.recover(recovery, now)
        for place in table.transactions.indices where table.transactions[place].state == .voting {
            table.transactions[place].enter(.confirming, at: now)
        }
        table.armTick(now, &effects)
    }
}
