import ProtocolKit
import Verification

/// A node of a protocol of long-lived transactions.
protocol LongLivedNode: ProtocolNode
where Message == LongLivedMessage, Request == LongLivedRequest, Response == BankResponse {}

/// Drives long-lived transactions to completion. Protocols differ in which participants they ask for which local
/// transactions, and in which order. Everything else is here.
///
/// Participants remember their answers, so they can be asked again. After a restart a node resumes from the last record
/// of a transaction, asks once more, and reaches the same outcome.
protocol LongLivedCoordinator: Sendable {
    associatedtype Node: LongLivedNode
    var table: LongLivedTable { get set }

    /// The kind of local transaction with which a payment starts.
    static var opening: LocalTransaction.Kind { get }
    /// The participants that must be up when work begins.
    func participants(in work: Work) -> NodeSet
    /// The participants that a transaction has to ask in its present state.
    func concerned(_ place: Int) -> NodeSet
    /// Continues after all participants that were asked have executed their local transactions.
    mutating func goOn(_ place: Int, _ now: UInt64, _ effects: inout Effects<Node>)
    /// Handles a participant's refusal.
    mutating func refuse(
        _ place: Int, _ participant: Int, _ reason: AbortReason, _ now: UInt64, _ effects: inout Effects<Node>)
    /// Handles an overdue answer.
    ///
    /// - Returns: whether the transaction is being rolled back. Otherwise participants are asked again.
    mutating func turnBack(_ place: Int, _ now: UInt64, _ effects: inout Effects<Node>) -> Bool
    /// The participants that an executed local transaction sends messages to.
    func receivers(of transaction: LocalTransaction) -> NodeSet
}

extension LongLivedCoordinator {
    func participants(in work: Work) -> NodeSet { table.sharding.participants(of: work) }
    func receivers(of transaction: LocalTransaction) -> NodeSet { [] }

    mutating func step(_ input: Input<Node>, at now: Now, effects: inout Effects<Node>) {
        table.ledger.beginStep()
        let now = now.monotonic
        switch input {
        case .start(let recovery): recover(recovery, now, &effects)
        case .message(.ask(let question), let node): execute(question, for: node, now, &effects)
        case .message(.answer(let answer), let node): take(answer, from: node, now, &effects)
        case .request(let request, let client): take(request, client, now, &effects)
        case .timer(.tick):
            table.tickHasCome()
            lookAfter(now, &effects)
        case .linkUp(let node): linkUp(node, now, &effects)
        case .linkDown(let node):
            if let participant = table.sharding.participant(at: node) {
                table.standings[participant].linkDown(at: now)
            }
        case .persisted(let ticket): table.persisted(through: ticket, now, &effects)
        case .timer, .clientGone, .snapshotRead, .passEnded: return
        }
        table.writeCheckpointIfDue(&effects)
        table.armTick(now, &effects)
    }

    // MARK: - Clients

    private mutating func take(
        _ request: LongLivedRequest, _ client: RequestToken, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        switch request {
        case .bank(let request):
            guard table.node == NodeID(0) else {
                effects.count(.redirected)
                return effects.reply(.refused(.redirect(NodeID(0))), to: client)
            }
            begin(request.operation, client, now, &effects)
        case .parked: effects.reply(.result(.values(table.parked)), to: client)
        case .retry(let number):
            guard let place = table.unpark(TransactionID(number), for: client, &effects) else {
                let reason = "no transaction \(Int64(bitPattern: number)) is parked here; PARKED lists those that are"
                return effects.reply(.refused(.rejected(reason)), to: client)
            }
            table.ask(place, for: table.transactions[place].kind, concerned(place), now, &effects)
        }
    }

    private mutating func begin(
        _ operation: BankOperation, _ client: RequestToken, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        let work = operation.work
        if case .pay(let payment) = work, payment.isToItself {
            return effects.reply(.refused(.rejected("the accounts are the same")), to: client)
        }
        guard table.hasRoom() else {
            effects.count(.refused)
            return effects.reply(.refused(.overloaded), to: client)
        }
        let participants = participants(in: work)
        let isReachable = table.canReach(participants, now)
        let place = table.add(
            LongLivedTransaction(table.takeNumbers(), work, participants: participants, client: client, at: now))
        guard isReachable else { return table.end(place, .aborted(.unavailable), now, &effects) }
        switch work {
        // An audit reads the current balances immediately. `BALANCES` waits for earlier transactions to end.
        case .read(first: _, count: 1...): table.awaitRest(place, now, &effects)
        case .pay where participants.count > 1:
            table.transactions[place].kind = Self.opening
            table.record(place, &effects)
            effects.reach("begun")
            table.ask(place, for: Self.opening, concerned(place), now, &effects)
        // A single participant commits atomically by itself, and opening accounts is idempotent.
        case .pay, .open, .read, .find:
            table.ask(place, for: table.transactions[place].kind, participants, now, &effects)
        }
    }

    // MARK: - Answers

    private mutating func take(
        _ answer: LocalAnswer, from node: NodeID, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        guard let participant = table.sharding.participant(at: node) else { return }
        table.standings[participant].heard(at: now)
        guard let place = table.places[answer.number.rawValue], table.transactions[place].kind == answer.kind,
            table.transactions[place].awaited.contains(participant)
        else { return }
        switch answer.result {
        // The transaction had ended before this node restarted, and the client had its answer.
        case .forgotten: return table.end(place, .committed, now, &effects)
        case .refused(let reason):
            guard table.transactions[place].id != nil else {
                return table.end(place, .aborted(reason), now, &effects)
            }
            return refuse(place, participant, reason, now, &effects)
        case .values(let values):
            if table.transactions[place].values.isEmpty {
                table.transactions[place].values = Array(repeating: [], count: table.sharding.participants)
            }
            table.transactions[place].values[participant] = values
        case .done: break
        }
        table.transactions[place].awaited.remove(participant)
        guard table.transactions[place].awaited.isEmpty else { return }
        if table.transactions[place].id != nil {
            effects.reach("answered")
            goOn(place, now, &effects)
        } else if table.transactions[place].kind == .rest {
            table.ask(place, for: .read, table.transactions[place].participants, now, &effects)
        } else {
            table.end(place, table.result(of: place), now, &effects)
        }
    }

    // MARK: - Participants

    /// Executes a local transaction for another node, and answers once that is durable.
    private mutating func execute(
        _ question: LocalTransaction, for node: NodeID, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        guard table.ledger.accounts.participant >= 0, question.number.coordinator == Int(node.rawValue),
            table.ledger.heed(question)
        else { return }
        let receivers = receivers(of: question)
        let result: LocalAnswer.Result
        var execution: ExecutionRecord?
        switch (question.kind, question.work) {
        case (.rest, .read(let first, let count)):
            // Don't answer while outgoing messages are undelivered. The coordinator will ask again.
            guard !table.isBusy else { return }
            result = table.hasParked(first: first, count: count) ? .refused(.parked) : .done
        case (.read, .read(let first, let count)):
            result = table.ledger.accounts.read(first, count).map { .values($0) } ?? .refused(.noSuchAccount)
        default:
            let record = ExecutionRecord(transaction: question, message: table.takeNumbers(receivers.count))
            let canSend = receivers.isEmpty || table.hasRoom()
            let isNew: Bool
            (result, isNew) = table.ledger.execute(record, canSend: canSend, &effects)
            if isNew { execution = record }
        }
        let answer = LocalAnswer(number: question.number, kind: question.kind, result: result)
        effects.send(
            .answer(answer), to: node,
            after: table.settings.fault == .forgetStep ? .none : effects.lastTicket)
        if let execution { deliver(messages(of: execution), after: effects.lastTicket, now, &effects) }
    }

    /// One message per receiver, numbered consecutively.
    private func messages(of execution: ExecutionRecord) -> [StandingRecord] {
        let receivers = receivers(of: execution.transaction)
        guard !receivers.isEmpty else { return [] }
        return table.standings.indices.filter(receivers.contains).enumerated().map { offset, receiver in
            StandingRecord(
                number: TransactionID(execution.message.rawValue + 4 * UInt64(offset)), kind: .transaction,
                participants: NodeSet(receiver), work: execution.transaction.work)
        }
    }

    private mutating func deliver(
        _ messages: [StandingRecord], after ticket: Ticket, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        for message in messages {
            let place = table.add(LongLivedTransaction(message.number, message, at: now))
            table.transactions[place].ticket = ticket
            table.ask(place, for: message.kind, message.participants, now, &effects)
        }
    }

    // MARK: - Time and recovery

    /// Resends unanswered requests, and rolls back transactions that have timed out.
    private mutating func lookAfter(_ now: UInt64, _ effects: inout Effects<Node>) {
        var left = table.settings.resendLimit
        for place in table.transactions.indices where left > 0 && table.isDue(place, now) {
            left -= 1
            if now - min(now, table.transactions[place].since) >= table.settings.patience {
                table.noteSilence(of: place)
                if table.transactions[place].work.isReading {
                    table.end(place, .aborted(.unavailable), now, &effects)
                    continue
                }
                // The client may have got its answer before a restart. Then the transaction can only be completed.
                let canTurnBack = table.transactions[place].id != nil && !table.transactions[place].isRecovered
                if canTurnBack, turnBack(place, now, &effects) { continue }
            }
            table.askAgain(place, now, &effects)
        }
    }

    /// Resends requests that may have been lost while the link was down, and restarts their timeouts.
    private mutating func linkUp(_ node: NodeID, _ now: UInt64, _ effects: inout Effects<Node>) {
        guard let participant = table.sharding.participant(at: node) else { return }
        table.standings[participant].linkUp()
        for place in table.transactions.indices where table.transactions[place].awaited.contains(participant) {
            table.expect(place, table.transactions[place].awaited, now)
            table.transactions[place].askedAgainAt = now
        }
        lookAfter(now, &effects)
    }

    private mutating func recover(_ recovery: Recovery, _ now: UInt64, _ effects: inout Effects<Node>) {
        do {
            try table.recover(recovery, now, messages: messages)
        } catch {
            effects.halt("the log or checkpoint of node \(table.node): \(error)")
        }
        for place in table.transactions.indices where !table.transactions[place].isParked {
            table.expect(place, concerned(place), now)
        }
        if recovery.incarnation > 1 { effects.count(.recovered) }
    }
}

// MARK: - Results and status

extension LongLivedTable {
    /// The result of a transaction whose participants have all executed their local transactions.
    func result(of place: Int) -> BankResult {
        let values = transactions[place].values
        guard case .read(let first, let count) = transactions[place].work else { return .committed }
        // An audit has a sum from each participant.
        guard count > 0 else { return .values(values.map { $0.first ?? 0 }) }
        var balances: [Int64] = []
        for account in first..<first + count {
            let participant = sharding.participant(of: account)
            let own = sharding.places(first: first, count: count, at: participant)
            let offset = sharding.place(of: account) - own.lowerBound
            guard values[participant].indices.contains(offset) else { return .aborted(.noSuchAccount) }
            balances.append(values[participant][offset])
        }
        return .values(balances)
    }

    var status: NodeStatus {
        let isCoordinator = node == NodeID(0)
        return NodeStatus(
            role: isCoordinator ? "coordinator" : "participant", isLeader: isCoordinator, leader: NodeID(0),
            facts: [
                ("transactions", "\(places.count)"), ("parked", "\(parked.count)"),
                ("accounts", "\(ledger.accounts.balances.count)"), ("log", "\(ledger.log.last)"),
            ])
    }

    /// Equal for all nodes without open transactions, and different for each node that has some: every long-lived
    /// transaction has to end once the faults have ended.
    var quietState: ReplicaState {
        let open = transactions.first { !$0.awaited.isEmpty }
        return ReplicaState(
            replica: open.map { "node \(node), which waits for \($0.kind) of \($0.number)" } ?? "node \(node)",
            applied: ledger.log.last.rawValue, digest: isBusy ? UInt64(node.rawValue) + 1 : 0)
    }
}
