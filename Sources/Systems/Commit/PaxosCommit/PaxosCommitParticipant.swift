import ProtocolKit

/// A participant of Paxos Commit, which sends its vote to the acceptors and queries them in turn when in doubt.
struct PaxosCommitParticipant: ParticipantRole {
    var shard: Shard
    let settings: PaxosCommitOptions

    mutating func receive(
        _ message: PaxosCommitMessage, from node: NodeID, _ now: UInt64, _ effects: inout Effects<PaxosCommit>
    ) {
        guard Int(node.rawValue) < settings.acceptors else { return }
        switch message {
        case .prepare(let assignment): shard.begin(assignment, now)
        case .read(let message): shard.receive(message, now, &effects)
        case .commit(let id): take(TransactionID(id), committed: true, now, &effects)
        case .abort(let id): take(TransactionID(id), committed: false, now, &effects)
        case .votesAccepted(let id):
            guard let index = shard.numbers[id], shard.branches[index].isPrepared else { break }
            shard.branches[index].heard.insert(Int(node.rawValue))
            guard shard.branches[index].heard.count >= settings.majority else { break }
            take(TransactionID(id), committed: true, now, &effects)
        default: break
        }
    }

    mutating func vote(_ answer: Shard.Answer, _ effects: inout Effects<PaxosCommit>) {
        switch answer {
        case .ready(let index): voteYes(index, &effects)
        // A refusal must be durable: the answer to a late copy of PREPARE must not be a yes, which could still be
        // accepted.
        case .refused(let id, _, let reason): voteNo(id, reason, after: shard.renounce(id, &effects), &effects)
        case .decided(let id, _, false): voteNo(id, .unavailable, after: effects.lastTicket, &effects)
        case .decided, .readable, .unreadable: break
        }
    }

    private mutating func voteYes(_ index: Int, _ effects: inout Effects<PaxosCommit>) {
        let ticket = shard.prepare(index, &effects)
        let branch = shard.branches[index]
        var ballot = Ballot(id: branch.id, vote: .yes)
        let carried = shard.takeAcknowledgements(for: branch.id, after: ticket, last: effects.lastTicket)
        // The log doesn't say which acceptors got the vote. A leader determines the outcome in a later ballot.
        let deciders = branch.deciders.isEmpty ? NodeSet(branch.id.coordinator) : branch.deciders
        for acceptor in 0..<settings.acceptors where deciders.contains(acceptor) {
            ballot.acknowledged = acceptor == branch.id.coordinator ? carried : []
            effects.send(
                .vote(ballot, participants: branch.participants), to: NodeID(UInt32(acceptor)),
                after: settings.forcesPrepares ? ticket : .none)
        }
        effects.reach("prepared")
    }

    private func voteNo(
        _ id: TransactionID, _ reason: AbortReason, after ticket: Ticket, _ effects: inout Effects<PaxosCommit>
    ) {
        effects.send(
            .vote(Ballot(id: id, vote: .no(reason)), participants: []), to: NodeID(UInt32(id.coordinator)),
            after: ticket)
    }

    private mutating func take(
        _ id: TransactionID, committed: Bool, _ now: UInt64, _ effects: inout Effects<PaxosCommit>
    ) {
        shard.follow(id, committed: committed, renounces: true, &effects)
        shard.acknowledge(id, now, &effects)
    }

    /// Asks the leader. If the leader stays silent for longer than a decision takes, asks one acceptor after the other.
    mutating func inquire(_ index: Int, _ now: UInt64, _ effects: inout Effects<PaxosCommit>) {
        let (id, participants) = (shard.branches[index].id, shard.branches[index].participants)
        let acceptor = (id.coordinator + max(0, shard.branches[index].inquiries - 4)) % settings.acceptors
        shard.noteInquiry(index, now, &effects)
        effects.send(.inquire(id: id.rawValue, participants: participants), to: NodeID(UInt32(acceptor)))
    }
}
