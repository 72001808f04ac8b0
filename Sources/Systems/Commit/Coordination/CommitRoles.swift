import ByteCoding
import ProtocolKit
import Verification

/// The rules of a protocol's coordinator.
protocol CoordinatorRole: Sendable {
    associatedtype Node: CommitNode
    var table: TransactionTable { get set }

    /// Restores the transactions that haven't ended.
    mutating func recover(_ recovery: Recovery, _ now: UInt64, _ effects: inout Effects<Node>) throws(WireError)
    /// Asks the participants of a new transaction for their votes.
    mutating func prepare(_ place: Int, _ now: UInt64, _ effects: inout Effects<Node>)
    /// Resends the message that a participant hasn't answered. Participants handle duplicates idempotently.
    mutating func sendAgain(_ place: Int, _ participant: Int, _ effects: inout Effects<Node>)
    mutating func receive(
        _ message: Node.Message, from node: NodeID, _ now: UInt64, _ effects: inout Effects<Node>)
    /// Handles undecided transactions that are overdue.
    mutating func tick(_ now: UInt64, _ effects: inout Effects<Node>)
    mutating func linkUp(_ node: NodeID, _ effects: inout Effects<Node>)
    mutating func linkDown(_ node: NodeID, _ now: UInt64)
}

extension CoordinatorRole {
    /// Resends unanswered messages to all participants.
    mutating func sendAgain(_ place: Int, _ effects: inout Effects<Node>) {
        for participant in table.standings.indices { sendAgain(place, participant, &effects) }
    }

    /// Resends unanswered messages, which may have been lost while the link was down.
    mutating func linkUp(_ node: NodeID, _ effects: inout Effects<Node>) {
        guard let participant = table.sharding.participant(at: node) else { return }
        for place in table.linkUp(participant, &effects) { sendAgain(place, participant, &effects) }
    }

    mutating func linkDown(_ node: NodeID, _ now: UInt64) { table.linkDown(node, now) }
}

/// The rules of a protocol's participants.
protocol ParticipantRole: Sendable {
    associatedtype Node: CommitNode
    var shard: Shard { get set }

    mutating func receive(
        _ message: Node.Message, from node: NodeID, _ now: UInt64, _ effects: inout Effects<Node>)
    /// Votes on a transaction that has acquired its locks or can't proceed.
    mutating func vote(_ answer: Shard.Answer, _ effects: inout Effects<Node>)
    /// Asks for the outcome of a branch that has been in doubt for too long.
    mutating func inquire(_ index: Int, _ now: UInt64, _ effects: inout Effects<Node>)
}

/// The protocol-independent part of a node, which is either a coordinator or a participant.
///
/// Both parts exist in every node and one of them stays empty, so that a step changes them in place instead of taking
/// an enum's payload out and putting it back.
struct CommitRoles<Coordinator: CoordinatorRole, Participant: ParticipantRole>: Sendable
where Coordinator.Node == Participant.Node {
    typealias Node = Coordinator.Node

    let isCoordinator: Bool
    var coordinator: Coordinator
    var participant: Participant

    /// The roles of a node in a cluster whose first nodes coordinate.
    init(
        of node: NodeID, members: Int, coordinators: Int = 1, settings: BankOptions,
        coordinator: (TransactionTable) -> Coordinator, participant: (Shard) -> Participant
    ) {
        let sharding = Sharding(participants: members - coordinators, coordinators: coordinators)
        isCoordinator = Int(node.rawValue) < coordinators
        self.coordinator = coordinator(TransactionTable(node: node, sharding: sharding, settings: settings))
        self.participant = participant(Shard(node: node, sharding: sharding, settings: settings))
    }

    mutating func step(_ input: Input<Node>, at now: Now, effects: inout Effects<Node>) {
        if isCoordinator {
            coordinate(input, now.monotonic, &effects)
        } else {
            participant.shard.beginStep(at: now.monotonic)
            participate(input, now.monotonic, &effects)
        }
    }

    private mutating func coordinate(_ input: Input<Node>, _ now: UInt64, _ effects: inout Effects<Node>) {
        switch input {
        case .start(let recovery):
            do {
                try coordinator.recover(recovery, now, &effects)
            } catch {
                effects.halt("the log or checkpoint of node \(coordinator.table.node): \(error)")
            }
            if recovery.incarnation > 1 { effects.count(.recovered) }
        case .message(let message, let node): coordinator.receive(message, from: node, now, &effects)
        case .request(.bank(let request), let token):
            if let place = coordinator.table.begin(request.operation, token, now, &effects) {
                coordinator.prepare(place, now, &effects)
            }
        case .request(.outcome(let transfer, let payer), let token):
            coordinator.table.find(transfer, of: payer, token, now, &effects)
        case .request(_, let token):
            let reason = "this node is a coordinator; ask the participant that is in doubt"
            effects.reply(.refused(.rejected(reason)), to: token)
        case .timer(.tick):
            coordinator.tick(now, &effects)
            for (place, participant) in coordinator.table.outcomesToRepeat(now) {
                coordinator.sendAgain(place, participant, &effects)
            }
            coordinator.table.armTick(now, &effects)
        case .timer(.retry):
            for place in coordinator.table.retry(now, &effects) { coordinator.prepare(place, now, &effects) }
        case .linkUp(let node): coordinator.linkUp(node, &effects)
        case .linkDown(let node): coordinator.linkDown(node, now)
        case .persisted(let ticket):
            coordinator.table.durable = ticket
            if coordinator.table.unacknowledged > 0 { effects.reach("outcome-sent") }
        case .timer, .clientGone, .snapshotRead, .passEnded: break
        }
    }

    private mutating func participate(_ input: Input<Node>, _ now: UInt64, _ effects: inout Effects<Node>) {
        switch input {
        case .start(let recovery):
            do {
                try participant.shard.recover(recovery, now, &effects)
            } catch {
                effects.halt("the log or checkpoint of participant \(participant.shard.number): \(error)")
            }
            if recovery.incarnation > 1 { effects.count(.recovered) }
            return
        case .message(let message, let node): participant.receive(message, from: node, now, &effects)
        case .request(let request, let token): participant.shard.answer(request, token, now, &effects)
        case .timer(.tick):
            participant.shard.isTicking = false
            for index in participant.shard.patrol(now, &effects) { participant.inquire(index, now, &effects) }
        case .timer(.acknowledgement):
            participant.shard.isAcknowledging = false
            return participant.shard.sendAcknowledgements(&effects)
        case .linkUp(let node):
            participant.shard.meter.linkUp(node)
            // Branches in doubt ask their coordinator immediately.
            for index in participant.shard.preparedBranches(of: node) { participant.inquire(index, now, &effects) }
        case .linkDown(let node): return participant.shard.meter.linkDown(node)
        case .passEnded: return participant.shard.meter.report(&effects)
        case .persisted(let ticket):
            participant.shard.persisted(through: ticket)
            if participant.shard.branchCount > 0 { effects.reach("voted") }
            return
        case .timer, .clientGone, .snapshotRead: return
        }
        while let answer = participant.shard.nextAnswer(&effects) { participant.vote(answer, &effects) }
        participant.shard.writeCheckpointIfDue(&effects)
        participant.shard.armTick(now, &effects)
    }

    var status: NodeStatus { isCoordinator ? coordinator.table.status : participant.shard.status }

    /// Whether this node has undecided transactions or undelivered outcomes (see ``Shard/quietState``).
    var quietState: ReplicaState { isCoordinator ? coordinator.table.quietState : participant.shard.quietState }
}
