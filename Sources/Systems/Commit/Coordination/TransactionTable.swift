import ProtocolKit

/// The transactions that a node coordinates, independent of the protocol.
///
/// The table starts transactions for clients, retries them after lock conflicts, and keeps them until every participant
/// has acknowledged the outcome.
///
/// The protocol starts the vote on the transactions that ``begin(_:_:_:_:)`` and ``retry(_:_:)`` return, and ends them
/// with ``commit(_:awaiting:after:_:_:)`` or ``abort(_:_:awaiting:after:_:_:)``. Read-only transactions are handled
/// here.
///
/// While a participant is down, transactions that need it are refused at once. All others proceed. The table and its
/// checkpoint keep only the outcomes of transactions that this participant voted on and is still in doubt about. See
/// ``ParticipantStanding``.
struct TransactionTable: Sendable {
    /// The coordinator's own node.
    let node: NodeID
    let sharding: Sharding
    let settings: BankOptions
    var transactions: [Transaction] = []
    var numbers: [UInt64: Int] = [:]
    private var free: [Int] = []
    var incarnation = UInt64(0)
    private var counter = UInt64(0)
    /// Undecided transactions, ordered by number. Decided ones are removed lazily.
    private var order = Fifo<TransactionID>()
    /// The transactions that wait for a retry, earliest first.
    private var resting = Fifo<(place: Int, id: TransactionID, until: UInt64)>()
    var log: LogWriter
    /// The log is durable up to here.
    var durable = Ticket.none
    private var isTicking = false
    var standings: ContiguousArray<ParticipantStanding>
    /// How many transactions are decided and not acknowledged by all.
    var unacknowledged = 0
    /// The index at which the next scan for outcomes to resend starts.
    var resendCursor = 0

    init(node: NodeID, sharding: Sharding, settings: BankOptions) {
        (self.node, self.sharding, self.settings) = (node, sharding, settings)
        standings = ContiguousArray(repeating: ParticipantStanding(), count: sharding.participants)
        log = LogWriter(interval: settings.checkpointInterval)
    }

    var count: Int { numbers.count }

    // MARK: - Beginning

    /// Handles a client's request.
    ///
    /// - Returns: the transaction that needs votes, if the request starts one.
    mutating func begin<Node: CommitNode>(
        _ operation: BankOperation, _ client: RequestToken, _ now: UInt64, _ effects: inout Effects<Node>
    ) -> Int? {
        let work = operation.work
        if case .pay(let payment) = work, payment.isToItself {
            effects.reply(.refused(.rejected("the accounts are the same")), to: client)
            return nil
        }
        return begin(operation, work, client, now, &effects)
    }

    /// Looks up the outcome of a transfer.
    mutating func find<Node: CommitNode>(
        _ transfer: UInt64, of payer: UInt32, _ client: RequestToken, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        _ = begin(.audit, .find(transfer: transfer, payer: payer), client, now, &effects)
    }

    private mutating func begin<Node: CommitNode>(
        _ operation: BankOperation, _ work: Work, _ client: RequestToken, _ now: UInt64, _ effects: inout Effects<Node>
    ) -> Int? {
        // Make room by dropping transactions that have ended.
        if order.count >= settings.spanLimit { _ = oldestUnderWay() }
        guard numbers.count - unacknowledged < settings.transactionLimit, order.count < settings.spanLimit else {
            effects.count(.refused)
            effects.reply(.refused(.overloaded), to: client)
            return nil
        }
        let participants = sharding.participants(of: work)
        guard canReach(participants, now) else {
            tellAborted(client, work, .unavailable, after: .none, &effects)
            return nil
        }
        var transaction = Transaction(.voting, nextID(), operation, client: client, participants: participants, at: now)
        transaction.work = work
        let place = add(transaction)
        armTick(now, &effects)
        return start(place, now, &effects) ? place : nil
    }

    private mutating func nextID() -> TransactionID {
        counter += 1
        return TransactionID(coordinator: Int(node.rawValue), incarnation: incarnation, counter: counter)
    }

    /// Whether this coordinator may still use the number for a transaction of its own.
    func isUnused(_ id: TransactionID) -> Bool {
        id.coordinator == Int(node.rawValue)
            && id > TransactionID(coordinator: id.coordinator, incarnation: incarnation, counter: counter)
    }

    /// - Returns: whether the transaction needs votes. A read-only transaction doesn't, and is started here.
    private mutating func start<Node: CommitNode>(_ place: Int, _ now: UInt64, _ effects: inout Effects<Node>) -> Bool {
        guard transactions[place].work.isReading else {
            transactions[place].enter(.voting, at: now)
            return true
        }
        startReading(place, now, &effects)
        return false
    }

    /// A participant's part in a transaction.
    mutating func assignment(_ place: Int, to participant: Int, deciders: NodeSet) -> Assignment {
        let oldest = oldest(for: participant)
        return Assignment(
            id: transactions[place].id, age: transactions[place].age, oldest: oldest,
            participants: transactions[place].participants, deciders: deciders,
            work: transactions[place].work)
    }

    /// The smallest transaction number that a participant must remember. Delegated transactions are remembered longer.
    private mutating func oldest(for participant: Int) -> TransactionID {
        while let first = standings[participant].left.first, isSettled(first) { standings[participant].left.popFirst() }
        let oldest = oldestUnderWay()
        return min(oldest, standings[participant].left.first ?? oldest)
    }

    /// Delegates the decision to a participant. The participant remembers the decision until this node has persisted it
    /// or no longer needs it.
    mutating func leave(_ place: Int, to agent: Int, _ now: UInt64) {
        transactions[place].agent = agent
        transactions[place].enter(.confirming, at: now)
        standings[agent].left.insert(transactions[place].id)
    }

    /// Whether a transaction is decided and the decision is durable at this node.
    private func isSettled(_ id: TransactionID) -> Bool {
        guard let place = numbers[id.rawValue] else { return true }
        return transactions[place].isDecided && transactions[place].ticket <= durable
    }

    // MARK: - Ending

    /// Records a transaction's state.
    @discardableResult
    mutating func record<Node: ProtocolNode>(
        _ kind: RecordKind, _ place: Int, _ effects: inout Effects<Node>
    ) -> Ticket {
        let transaction = transactions[place]
        let record = DecisionRecord(
            participants: transaction.participants, agent: transaction.agent.map { NodeSet($0) } ?? [])
        let ticket = log.append(kind, transaction.id, payload: record.encoded(), &effects)
        transactions[place].record = kind
        transactions[place].ticket = ticket
        return ticket
    }

    /// Tells the client that its transaction has committed, once `ticket` is durable.
    ///
    /// - Parameter awaited: the participants that have to acknowledge the outcome; without any the transaction is
    ///   forgotten.
    mutating func commit<Node: CommitNode>(
        _ place: Int, awaiting awaited: NodeSet, after ticket: Ticket, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        effects.count(.transactionCommitted)
        if let client = transactions[place].client { effects.reply(.result(.committed), to: client, after: ticket) }
        transactions[place].client = nil
        conclude(place, .committed, awaiting: awaited, now, &effects)
    }

    /// Tells the client that its transaction has aborted, once `ticket` is durable, or retries it after a lock
    /// conflict.
    mutating func abort<Node: CommitNode>(
        _ place: Int, _ reason: AbortReason, awaiting awaited: NodeSet, after ticket: Ticket, _ now: UInt64,
        _ effects: inout Effects<Node>
    ) {
        var again: Transaction?
        if let client = transactions[place].client {
            if reason == .lockConflict || reason == .locksLost, transactions[place].retries < settings.retries {
                again = transactions[place]
            } else {
                tellAborted(client, transactions[place].work, reason, after: ticket, &effects)
            }
            transactions[place].client = nil
        }
        conclude(place, .aborted, awaiting: awaited, now, &effects)
        if let again { rest(again, now, &effects) }
    }

    /// Tells a client that its transaction has aborted. An aborted `OUTCOME` query is answered with `PENDING` instead.
    private func tellAborted<Node: CommitNode>(
        _ client: RequestToken, _ work: Work, _ reason: AbortReason, after ticket: Ticket,
        _ effects: inout Effects<Node>
    ) {
        if case .find = work { return effects.reply(.pending, to: client, after: ticket) }
        effects.count(.transactionAborted)
        if let event = reason.event { effects.count(event) }
        effects.reply(.result(.aborted(reason)), to: client, after: ticket)
    }

    private mutating func conclude<Node: ProtocolNode>(
        _ place: Int, _ outcome: Transaction.State, awaiting awaited: NodeSet, _ now: UInt64,
        _ effects: inout Effects<Node>
    ) {
        transactions[place].enter(outcome, at: now)
        transactions[place].unacknowledged = awaited
        transactions[place].reads = []
        guard !awaited.isEmpty else { return forget(place, &effects) }
        note(awaited, 1)
    }

    /// Forgets a transaction that no participant will ask about.
    private mutating func forget<Node: ProtocolNode>(_ place: Int, _ effects: inout Effects<Node>) {
        // A commit without acknowledgements ends the transaction at once.
        if let record = transactions[place].record, record != .commit {
            log.appendLazily(.end, transactions[place].id, &effects)
        }
        remove(place)
    }

    /// Records that a participant knows an outcome.
    ///
    /// - Returns: whether this was the last acknowledgement, in which case the transaction is forgotten.
    @discardableResult
    mutating func acknowledge<Node: ProtocolNode>(
        _ id: UInt64, _ participant: Int, _ effects: inout Effects<Node>
    ) -> Bool {
        guard let place = numbers[id], transactions[place].isDecided,
            transactions[place].unacknowledged.contains(participant)
        else { return false }
        standings[participant].unacknowledged -= 1
        transactions[place].unacknowledged.remove(participant)
        guard transactions[place].unacknowledged.isEmpty else { return false }
        unacknowledged -= 1
        log.appendLazily(.end, transactions[place].id, &effects)
        remove(place)
        return true
    }

    // MARK: - Slots

    /// The smallest transaction number without a durable decision, or the next number if there is none. The coordinator
    /// sends no assignments below it, so participants can forget older transactions, even if some outcomes aren't
    /// acknowledged yet.
    mutating func oldestUnderWay() -> TransactionID {
        while let first = order.first, isOff(first) { order.popFirst() }
        return order.first
            ?? TransactionID(coordinator: Int(node.rawValue), incarnation: incarnation, counter: counter + 1)
    }

    /// The smallest number of this incarnation that is still in the table, or the next number if there is none.
    ///
    /// A recovered transaction is no bound for those before it, because a crash may have lost them before their end.
    var oldestKept: TransactionID {
        var oldest = TransactionID(coordinator: Int(node.rawValue), incarnation: incarnation, counter: counter + 1)
        for transaction in transactions where transaction.state != .free {
            guard transaction.id.coordinator == oldest.coordinator, transaction.id.incarnation == oldest.incarnation
            else { continue }
            oldest = min(oldest, transaction.id)
        }
        return oldest
    }

    /// Whether no participant needs to remember a transaction, except for an agent (see ``oldest(for:)``).
    private func isOff(_ id: TransactionID) -> Bool {
        guard let place = numbers[id.rawValue] else { return true }
        return isSettled(id) || transactions[place].state == .confirming && transactions[place].agent != nil
    }

    mutating func add(_ transaction: Transaction) -> Int {
        let place = free.popLast() ?? transactions.count
        if place < transactions.count { transactions[place] = transaction } else { transactions.append(transaction) }
        numbers[transaction.id.rawValue] = place
        if !transaction.isDecided, transaction.id.coordinator == Int(node.rawValue) { order.insert(transaction.id) }
        return place
    }

    mutating func remove(_ place: Int) {
        numbers[transactions[place].id.rawValue] = nil
        transactions[place].enter(.free, at: 0)
        transactions[place].reads = []
        free.append(place)
    }

    // MARK: - Retries

    /// Schedules a retry after a short delay. The transaction gets a new number but keeps its age.
    private mutating func rest<Node: ProtocolNode>(
        _ former: Transaction, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        var transaction = Transaction(
            .resting, nextID(), former.operation, client: former.client, participants: former.participants, at: now)
        (transaction.work, transaction.age) = (former.work, former.age)
        transaction.retries = former.retries + 1
        let until = now + settings.retryDelay
        if resting.isEmpty { effects.setTimer(.retry, at: until) }
        resting.append((add(transaction), transaction.id, until))
    }

    /// Restarts the transactions whose retry delay has passed.
    ///
    /// - Returns: the transactions that need votes.
    mutating func retry<Node: CommitNode>(_ now: UInt64, _ effects: inout Effects<Node>) -> [Int] {
        var started: [Int] = []
        while let next = resting.first, next.until <= now {
            resting.popFirst()
            assert(numbers[next.id.rawValue] == next.place, "nothing else ends a resting transaction")
            if !canReach(transactions[next.place].participants, now) {
                abort(next.place, .unavailable, awaiting: [], after: .none, now, &effects)
            } else if start(next.place, now, &effects) {
                started.append(next.place)
            }
        }
        if let next = resting.first { effects.setTimer(.retry, at: next.until) }
        return started
    }

    // MARK: - Overdue answers

    /// Why an undecided transaction needs attention.
    enum Delay: Sendable {
        /// The phase has timed out.
        case expired
        /// Unanswered messages have to be sent again.
        case unanswered
    }

    /// Returns the undecided transactions that are overdue. Read-only ones are handled here.
    mutating func tick<Node: CommitNode>(
        _ now: UInt64, _ effects: inout Effects<Node>
    ) -> [(place: Int, delay: Delay)] {
        isTicking = false
        var delayed: [(place: Int, delay: Delay)] = []
        for place in transactions.indices {
            let state = transactions[place].state
            guard state != .free, state != .resting, !transactions[place].isDecided else { continue }
            let delay: Delay
            if now - min(now, transactions[place].since) >= settings.voteTimeout {
                noteSilence(of: place)
                delay = .expired
            } else if now - min(now, transactions[place].sent) >= settings.inquiryInterval {
                delay = .unanswered
            } else {
                continue
            }
            transactions[place].sent = now
            guard state == .reading || state == .votingRead else {
                delayed.append((place, delay))
                continue
            }
            switch delay {
            case .expired: abortReading(place, .unavailable, now, &effects)
            case .unanswered: for participant in standings.indices { readAgain(place, participant, &effects) }
            }
        }
        return delayed
    }

    mutating func armTick<Node: ProtocolNode>(_ now: UInt64, _ effects: inout Effects<Node>) {
        guard !isTicking, !numbers.isEmpty else { return }
        isTicking = true
        effects.setTimer(.tick, at: now + settings.inquiryInterval)
    }
}
