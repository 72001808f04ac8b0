import ByteCoding
import ProtocolKit

/// An acceptor that also leads the transactions of its clients, and transactions whose leader seems to be dead.
struct PaxosCommitLeader: CoordinatorRole {
    /// A ballot above 0, in which a leader learns a transaction's outcome or aborts it.
    struct Election: Sendable {
        var ballot: UInt32
        var promises = NodeSet()
        /// The outcome accepted in the highest ballot that an acceptor has reported.
        var former: Acceptance?
        /// The proposal, once a majority has promised.
        var value: Acceptance?
        var acceptances = NodeSet()
    }

    var table: TransactionTable
    let settings: PaxosCommitOptions
    var acceptor = Acceptor()
    private var elections: [UInt64: Election] = [:]
    /// The other acceptors that can be reached.
    private var linked = NodeSet()
    /// This leader's transactions whose outcomes all participants know, and which the other acceptors may forget.
    private var ended: [UInt64] = []
    private static let endedBatch = 1_024

    init(table: TransactionTable, settings: PaxosCommitOptions) {
        (self.table, self.settings) = (table, settings)
    }

    private var own: Int { Int(table.node.rawValue) }

    // MARK: - Ballot 0

    mutating func prepare(_ place: Int, _ now: UInt64, _ effects: inout Effects<PaxosCommit>) {
        sendAgain(place, &effects)
        effects.reach("prepare-sent")
    }

    /// A majority of the acceptors that includes this one and prefers reachable ones.
    private var deciders: NodeSet {
        var chosen = NodeSet(own)
        for isPicky in [true, false] {
            for step in 1..<max(1, settings.acceptors) where chosen.count < settings.majority {
                let other = (own + step) % settings.acceptors
                if !isPicky || linked.contains(other) { chosen.insert(other) }
            }
        }
        return chosen
    }

    mutating func sendAgain(_ place: Int, _ participant: Int, _ effects: inout Effects<PaxosCommit>) {
        let (id, node) = (table.transactions[place].id.rawValue, table.sharding.node(of: participant))
        switch table.transactions[place].state {
        case .voting:
            guard table.transactions[place].participants.contains(participant),
                !table.transactions[place].heard.contains(participant)
            else { return }
            effects.send(.prepare(table.assignment(place, to: participant, deciders: deciders)), to: node)
        case .committed, .aborted:
            guard table.transactions[place].unacknowledged.contains(participant) else { return }
            let isCommitted = table.transactions[place].state == .committed
            effects.send(
                isCommitted ? .commit(id: id) : .abort(id: id), to: node, after: table.transactions[place].ticket)
        case .free, .resting, .reading, .votingRead, .confirming: break
        }
    }

    /// Records a vote as an acceptor. After the last vote, notifies the leader and, with `learn=direct`, the
    /// participants.
    private mutating func take(
        _ ballot: Ballot, _ participant: Int, _ participants: NodeSet, _ now: UInt64,
        _ effects: inout Effects<PaxosCommit>
    ) {
        let id = ballot.id.rawValue
        if let place = table.numbers[id], table.transactions[place].state == .voting {
            table.transactions[place].heard.insert(participant)
        }
        let written = acceptor.take(id, vote: participant, of: participants, &table.log, &effects)
        guard let ticket = written else { return }
        effects.reach("votes-in")
        if settings.learnsDirectly {
            table.sharding.send(.votesAccepted(id: id), to: participants, after: ticket, &effects)
        }
        guard ballot.id.coordinator == own else {
            return effects.send(.votesAccepted(id: id), to: NodeID(UInt32(ballot.id.coordinator)), after: ticket)
        }
        guard let place = table.numbers[id], table.transactions[place].state == .voting else { return }
        table.transactions[place].ticket = ticket
        confirm(place, own, now, &effects)
    }

    /// Records that an acceptor has accepted all votes. The transaction commits once a majority has done so.
    private mutating func confirm(
        _ place: Int, _ acceptor: Int, _ now: UInt64, _ effects: inout Effects<PaxosCommit>
    ) {
        table.transactions[place].confirmed.insert(acceptor)
        let confirmed = table.transactions[place].confirmed
        // This acceptor must be among them: after a crash, its log lists the transactions to be completed.
        if confirmed.contains(own), confirmed.count >= settings.majority { commit(place, now, &effects) }
    }

    // MARK: - Messages

    mutating func receive(
        _ message: PaxosCommitMessage, from node: NodeID, _ now: UInt64, _ effects: inout Effects<PaxosCommit>
    ) {
        if let participant = table.sharding.participant(at: node) {
            table.standings[participant].heard(at: now)
            receive(message, fromParticipant: participant, now, &effects)
        } else if Int(node.rawValue) < settings.acceptors {
            receive(message, fromAcceptor: Int(node.rawValue), now, &effects)
        }
        writeCheckpointIfDue(&effects)
    }

    private mutating func receive(
        _ message: PaxosCommitMessage, fromParticipant participant: Int, _ now: UInt64,
        _ effects: inout Effects<PaxosCommit>
    ) {
        switch message {
        case .vote(let ballot, let participants):
            acknowledge(ballot.acknowledged, participant, &effects)
            guard case .no(let reason) = ballot.vote else {
                return take(ballot, participant, participants, now, &effects)
            }
            guard let place = table.numbers[ballot.id.rawValue], table.transactions[place].state == .voting else {
                return
            }
            let id = ballot.id.rawValue
            abort(place, reason, refuser: NodeSet(participant), awaiting: [], now, &effects)
            // Without this participant's yes no acceptor can ever have all votes, so the transaction can be forgotten.
            end(id, &effects)
        case .acknowledge(let ids): acknowledge(ids, participant, &effects)
        case .inquire(let id, let participants):
            guard let place = table.numbers[id] else { return lead(id, participants, now, &effects) }
            sendAgain(place, participant, &effects)
        case .read(let message): table.receive(message, from: participant, now, &effects)
        default: break
        }
    }

    private mutating func receive(
        _ message: PaxosCommitMessage, fromAcceptor sender: Int, _ now: UInt64, _ effects: inout Effects<PaxosCommit>
    ) {
        let node = NodeID(UInt32(sender))
        switch message {
        case .votesAccepted(let id):
            guard let place = table.numbers[id], table.transactions[place].state == .voting else { return }
            confirm(place, sender, now, &effects)
        case .promise(let id, let ballot, let participants):
            guard let answer = acceptor.promise(id, ballot, participants, &table.log, &effects) else { return }
            effects.send(.promised(id: id, ballot: ballot, answer.former), to: node, after: answer.ticket)
        case .promised(let id, let ballot, let former): take(id, ballot, former, from: sender, now, &effects)
        case .accept(let id, let value, let participants):
            guard let ticket = acceptor.accept(id, value, participants, &table.log, &effects) else { return }
            effects.send(.accepted(id: id, ballot: value.ballot), to: node, after: ticket)
        case .accepted(let id, let ballot): takeAcceptance(id, ballot, from: sender, after: .none, now, &effects)
        case .forget(let ids, let below):
            guard TransactionID(below).coordinator == sender else { return }
            for id in ids where TransactionID(id).coordinator == sender && acceptor[id] != nil {
                acceptor.forget(id)
                table.log.appendLazily(.end, TransactionID(id), &effects)
            }
            acceptor.forget(below: TransactionID(below))
        default: break
        }
    }

    // MARK: - Later ballots

    /// Leads an unknown transaction, whose leader has restarted or seems to be dead.
    private mutating func lead(
        _ id: UInt64, _ participants: NodeSet, _ now: UInt64, _ effects: inout Effects<PaxosCommit>
    ) {
        guard TransactionID(id).coordinator < settings.acceptors, !table.isUnused(TransactionID(id)),
            !participants.isEmpty, participants.isSubset(of: table.sharding.all)
        else { return }
        var transaction = Transaction(
            .confirming, TransactionID(id), .audit, client: nil, participants: participants, at: now)
        transaction.isRecovered = true
        let place = table.add(transaction)
        table.armTick(now, &effects)
        startBallot(place, now, &effects)
    }

    /// Phase 1a of a ballot that is higher than any this node has taken part in.
    private mutating func startBallot(_ place: Int, _ now: UInt64, _ effects: inout Effects<PaxosCommit>) {
        let (id, participants) = (table.transactions[place].id.rawValue, table.transactions[place].participants)
        let highest = max(acceptor[id]?.promised ?? 0, elections[id]?.ballot ?? 0)
        let count = UInt32(settings.acceptors)
        let ballot = (highest / count + 1) * count + UInt32(own)
        effects.count(.ballotStarted)
        table.transactions[place].enter(.confirming, at: now)
        elections[id] = Election(ballot: ballot)
        for other in 0..<settings.acceptors where other != own {
            effects.send(.promise(id: id, ballot: ballot, participants: participants), to: NodeID(UInt32(other)))
        }
        guard let answer = acceptor.promise(id, ballot, participants, &table.log, &effects) else { return }
        take(id, ballot, answer.former, from: own, now, &effects)
    }

    /// Phase 1b. With a majority's promises the leader proposes the outcome that may have been chosen already, or
    /// ABORT.
    private mutating func take(
        _ id: UInt64, _ ballot: UInt32, _ former: Acceptance?, from sender: Int, _ now: UInt64,
        _ effects: inout Effects<PaxosCommit>
    ) {
        guard let place = table.numbers[id], var election = elections[id], election.ballot == ballot,
            election.value == nil
        else { return }
        election.promises.insert(sender)
        if let former, former.ballot >= election.former?.ballot ?? 0 { election.former = former }
        guard election.promises.count >= settings.majority else {
            elections[id] = election
            return
        }
        let commits = settings.respectsAccepted && election.former?.commits ?? false
        let value = Acceptance(ballot: ballot, commits: commits)
        election.value = value
        elections[id] = election
        let participants = table.transactions[place].participants
        for other in 0..<settings.acceptors where other != own {
            // A crash must not break this node's own promise.
            effects.send(
                .accept(id: id, value, participants: participants), to: NodeID(UInt32(other)), after: effects.lastTicket
            )
        }
        guard let ticket = acceptor.accept(id, value, participants, &table.log, &effects) else { return }
        takeAcceptance(id, ballot, from: own, after: ticket, now, &effects)
    }

    /// Phase 2b. An outcome that a majority has accepted is chosen.
    private mutating func takeAcceptance(
        _ id: UInt64, _ ballot: UInt32, from sender: Int, after ticket: Ticket, _ now: UInt64,
        _ effects: inout Effects<PaxosCommit>
    ) {
        guard let place = table.numbers[id], elections[id]?.ballot == ballot, let value = elections[id]?.value else {
            return
        }
        elections[id]?.acceptances.insert(sender)
        if ticket != .none { table.transactions[place].ticket = ticket }
        guard elections[id]?.acceptances.count ?? 0 >= settings.majority else { return }
        elections[id] = nil
        if value.commits {
            commit(place, now, &effects)
        } else {
            let isOwn = TransactionID(id).coordinator == own
            let participants = table.transactions[place].participants
            abort(place, .unavailable, awaiting: isOwn ? participants : [], now, &effects)
        }
    }

    // MARK: - Outcomes

    /// Notifies the client and the participants. Another leader's transaction is then forgotten, since participants
    /// acknowledge to their own leader. A participant that misses the message asks again.
    private mutating func commit(_ place: Int, _ now: UInt64, _ effects: inout Effects<PaxosCommit>) {
        effects.reach("decided")
        let (id, participants) = (table.transactions[place].id, table.transactions[place].participants)
        let ticket = table.transactions[place].ticket
        let wasVoting = table.transactions[place].state == .voting
        table.commit(
            place, awaiting: id.coordinator == own ? participants : [], after: ticket, now, &effects)
        guard !(wasVoting && settings.learnsDirectly) else { return }
        table.sharding.send(.commit(id: id.rawValue), to: participants, after: ticket, &effects)
    }

    private mutating func abort(
        _ place: Int, _ reason: AbortReason, refuser: NodeSet = [], awaiting awaited: NodeSet, _ now: UInt64,
        _ effects: inout Effects<PaxosCommit>
    ) {
        let ticket = table.transactions[place].ticket
        let told = table.transactions[place].participants.subtracting(refuser)
        table.sharding.send(.abort(id: table.transactions[place].id.rawValue), to: told, after: ticket, &effects)
        table.abort(place, reason, awaiting: awaited, after: ticket, now, &effects)
    }

    private mutating func acknowledge(
        _ ids: [UInt64], _ participant: Int, _ effects: inout Effects<PaxosCommit>
    ) {
        for id in ids where table.acknowledge(id, participant, &effects) { end(id, &effects) }
    }

    /// Forgets a transaction of this leader that no participant will ask about.
    private mutating func end(_ id: UInt64, _ effects: inout Effects<PaxosCommit>) {
        acceptor.forget(id)
        guard settings.faults > 0 else { return }
        ended.append(id)
        if ended.count >= Self.endedBatch { tellEnded(&effects) }
    }

    private mutating func tellEnded(_ effects: inout Effects<PaxosCommit>) {
        let below = table.oldestKept.rawValue
        for other in 0..<settings.acceptors where other != own {
            effects.send(.forget(ended, below: below), to: NodeID(UInt32(other)))
        }
        ended.removeAll(keepingCapacity: true)
    }

    // MARK: - Time and links

    /// Sends PREPARE again, or begins a later ballot: when votes are overdue, when acceptors don't answer, and after a
    /// ballot of another leader.
    mutating func tick(_ now: UInt64, _ effects: inout Effects<PaxosCommit>) {
        for (place, delay) in table.tick(now, &effects) {
            let hasAllVotes = table.transactions[place].heard == table.transactions[place].participants
            if delay == .unanswered, table.transactions[place].state == .voting, !hasAllVotes {
                sendAgain(place, &effects)
            } else {
                startBallot(place, now, &effects)
            }
        }
        // Votes may arrive after a refusal has ended their transaction.
        acceptor.forget(below: table.oldestKept)
        if !ended.isEmpty { tellEnded(&effects) }
    }

    mutating func linkUp(_ node: NodeID, _ effects: inout Effects<PaxosCommit>) {
        guard let participant = table.sharding.participant(at: node) else { return linked.insert(Int(node.rawValue)) }
        for place in table.linkUp(participant, &effects) { sendAgain(place, participant, &effects) }
    }

    mutating func linkDown(_ node: NodeID, _ now: UInt64) {
        linked.remove(Int(node.rawValue))
        table.linkDown(node, now)
    }

    // MARK: - Checkpoint and recovery

    private mutating func writeCheckpointIfDue(_ effects: inout Effects<PaxosCommit>) {
        guard table.log.isCheckpointDue else { return }
        var writer = ByteWriter(capacity: 1024)
        acceptor.write(into: &writer)
        table.log.writeCheckpoint(writer, &effects)
    }

    /// Restores promises and accepted outcomes. This leader's transactions without an end record are completed.
    mutating func recover(
        _ recovery: Recovery, _ now: UInt64, _ effects: inout Effects<PaxosCommit>
    ) throws(WireError) {
        table.begin(recovery, now)
        if let snapshot = recovery.snapshot {
            try snapshot.data.withUnsafeBytes { (region) throws(WireError) in
                var reader = ByteReader(region)
                try acceptor.restore(from: &reader)
                try reader.expectEnd()
            }
        }
        for record in recovery.logAfterCheckpoint {
            switch RecordKind(rawValue: record.kind) {
            case .accept: acceptor.redo(record.tag, try Acceptor.Entry(decoding: record.payload))
            case .end: acceptor.forget(record.tag)
            default: throw .unknownTag(what: "acceptor's log record", value: UInt64(record.kind))
            }
        }
        for id in acceptor.transactions(of: own) {
            guard let participants = acceptor[id]?.participants else { continue }
            try table.sharding.check(participants)
            lead(id, participants, now, &effects)
        }
    }
}
