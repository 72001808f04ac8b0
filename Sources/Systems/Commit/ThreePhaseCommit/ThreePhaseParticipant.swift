import ProtocolKit

/// A participant of three-phase commit, with the termination protocol.
///
/// A participant that has voted yes and hears nothing presumes the coordinator dead. It ends the transaction together
/// with the other participants that are up (Bernstein, Hadzilacos & Goodman 1987, section 7.5):
/// 1. It asks all for their state. A participant that knows the outcome sends it. One that hasn't voted aborts.
/// 2. If one of them is committable, all have voted yes. Then it sends PRE-COMMIT, waits for the answers, and commits.
///    If all are uncertain, none can have committed, and it aborts.
///
/// The participant with the lowest number begins. Each subsequent one waits longer, in case those before it have
/// crashed.
///
/// A participant that has been down since its vote takes no part: it may have lost the last messages, and the others
/// may have ended the transaction without it. It asks until one of them knows the outcome.
struct ThreePhaseParticipant: ParticipantRole {
    private static let coordinator = NodeID(0)

    var shard: Shard
    let settings: ThreePhaseOptions

    mutating func receive(
        _ message: ThreePhaseMessage, from node: NodeID, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>
    ) {
        switch message {
        case .prepare(let assignment): if node == Self.coordinator { shard.begin(assignment, now) }
        case .read(let message): if node == Self.coordinator { shard.receive(message, now, &effects) }
        case .preCommit(let id): preCommit(TransactionID(id), node, now, &effects)
        case .preCommitted(let id):
            guard let index = shard.numbers[id], let participant = shard.sharding.participant(at: node) else { break }
            shard.branches[index].heard.insert(participant)
        case .commit(let id): take(TransactionID(id), committed: true, now, &effects)
        case .abort(let id): take(TransactionID(id), committed: false, now, &effects)
        case .inquire(let id): answer(TransactionID(id), node, &effects)
        case .state(let id, let doubt):
            // A committable participant knows that all have voted yes. Now this one does, too.
            guard doubt == .committable, let index = shard.numbers[id], takesPart(index) else { break }
            shard.branches[index].state = .committable
        case .vote, .acknowledge: break
        }
    }

    mutating func vote(_ answer: Shard.Answer, _ effects: inout Effects<ThreePhaseCommit>) {
        switch answer {
        case .ready(let index):
            let id = shard.branches[index].id
            let ticket = shard.prepare(index, &effects)
            let carried = shard.takeAcknowledgements(for: id, after: ticket, last: effects.lastTicket)
            effects.send(
                .vote(Ballot(id: id, vote: .yes, acknowledged: carried)), to: Self.coordinator,
                after: settings.forcesPrepares ? ticket : .none)
            effects.reach("prepared")
        case .refused(let id, _, let reason):
            effects.send(.vote(Ballot(id: id, vote: .no(reason))), to: Self.coordinator, after: shard.executed)
        case .decided(let id, _, false):
            effects.send(
                .vote(Ballot(id: id, vote: .no(.unavailable))), to: Self.coordinator, after: effects.lastTicket)
        case .decided, .readable, .unreadable: break
        }
    }

    // MARK: - Outcomes

    private func takesPart(_ index: Int) -> Bool {
        shard.branches[index].isPrepared && !shard.branches[index].isRecovered
    }

    private mutating func preCommit(
        _ id: TransactionID, _ node: NodeID, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>
    ) {
        guard let index = shard.numbers[id.rawValue] else {
            if shard.outcome(of: id) == true { effects.send(.preCommitted(id: id.rawValue), to: node) }
            return
        }
        guard takesPart(index) else { return }
        shard.branches[index].state = .committable
        shard.branches[index].since = now
        shard.branches[index].inquiries = 0
        effects.send(.preCommitted(id: id.rawValue), to: node)
        effects.reach("committable")
    }

    private mutating func take(
        _ id: TransactionID, committed: Bool, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>
    ) {
        shard.follow(id, committed: committed, renounces: false, &effects)
        if committed { shard.acknowledge(id, now, &effects) }
    }

    // MARK: - Termination

    /// Tells another node the state of a transaction. If this participant hasn't voted yet, it aborts the transaction.
    private mutating func answer(
        _ id: TransactionID, _ node: NodeID, _ effects: inout Effects<ThreePhaseCommit>
    ) {
        if let committed = shard.outcome(of: id) {
            let message = committed ? ThreePhaseMessage.commit(id: id.rawValue) : .abort(id: id.rawValue)
            return effects.send(message, to: node, after: effects.lastTicket)
        }
        if shard.canRenounce(id) {
            return effects.send(.abort(id: id.rawValue), to: node, after: shard.renounce(id, &effects))
        }
        guard let index = shard.numbers[id.rawValue] else {
            return effects.send(.state(id: id.rawValue, .forgotten), to: node)
        }
        guard shard.branches[index].isPrepared || shard.branches[index].isDecidedByHand else { return }
        guard takesPart(index) else { return effects.send(.state(id: id.rawValue, .recovered), to: node) }
        let isCommittable = shard.branches[index].state == .committable
        effects.send(.state(id: id.rawValue, isCommittable ? .committable : .uncertain), to: node)
    }

    mutating func inquire(_ index: Int, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>) {
        if takesPart(index) { terminate(index, now, &effects) } else { ask(index, now, &effects) }
    }

    /// Sends a message to all other participants and to the coordinator.
    private func tell(_ index: Int, _ message: ThreePhaseMessage, _ effects: inout Effects<ThreePhaseCommit>) {
        effects.send(message, to: Self.coordinator)
        shard.sharding.send(message, to: shard.others(in: index), &effects)
    }

    private mutating func ask(_ index: Int, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>) {
        shard.noteInquiry(index, now, &effects)
        tell(index, .inquire(id: shard.branches[index].id.rawValue), &effects)
    }

    /// Runs the next step of the termination protocol: asks for states, sends PRE-COMMIT if a participant is
    /// committable, then decides. Each step waits long enough for all live participants to answer.
    private mutating func terminate(_ index: Int, _ now: UInt64, _ effects: inout Effects<ThreePhaseCommit>) {
        let waited = now - min(now, shard.branches[index].since)
        let id = shard.branches[index].id.rawValue
        switch shard.branches[index].inquiries {
        case 0:
            let before = shard.branches[index].participants.rawValue & (1 << UInt64(shard.number) - 1)
            if waited >= settings.patience(rank: before.nonzeroBitCount) { ask(index, now, &effects) }
        case 1:
            guard waited >= settings.answerTime else { return }
            guard shard.branches[index].state == .committable else { return decide(index, committed: false, &effects) }
            shard.noteInquiry(index, now, &effects)
            shard.branches[index].heard = []
            tell(index, .preCommit(id: id), &effects)
        default:
            guard waited >= settings.answerTime || shard.branches[index].heard == shard.others(in: index) else {
                return
            }
            decide(index, committed: true, &effects)
        }
    }

    /// Ends a transaction in the coordinator's place. The record is durable before the others are notified, and
    /// before any transaction reports what it has seen of the outcome.
    private mutating func decide(_ index: Int, committed: Bool, _ effects: inout Effects<ThreePhaseCommit>) {
        let (id, others) = (shard.branches[index].id.rawValue, shard.others(in: index))
        let ticket = shard.decide(index, committed: committed, &effects)
        shard.sharding.send(committed ? .commit(id: id) : .abort(id: id), to: others, after: ticket, &effects)
    }
}
