import ProtocolKit

/// The long-lived transactions that a node must complete, independent of the protocol: their numbers, the participants
/// asked, and the log that restores them.
struct LongLivedTable: Sendable {
    let node: NodeID
    let sharding: Sharding
    let settings: LongLivedOptions
    /// The accounts that the node keeps, and its log.
    var ledger: Ledger
    var transactions: [LongLivedTransaction] = []
    /// Indices into ``transactions``, by transaction number.
    private(set) var places: [UInt64: Int] = [:]
    private var free: [Int] = []
    /// Transactions in progress, ordered by number. Finished ones are removed lazily.
    private var order = Fifo<TransactionID>()
    /// Readers that wait until all earlier transactions have ended.
    private var readers: [Int] = []
    private var parkedCount = 0
    var standings: ContiguousArray<ParticipantStanding>
    private var incarnation = UInt64(0)
    private var counter = UInt64(0)
    private var durable = Ticket.none
    private var isTicking = false

    init(node: NodeID, sharding: Sharding, settings: LongLivedOptions) {
        (self.node, self.sharding, self.settings) = (node, sharding, settings)
        ledger = Ledger(node: node, sharding: sharding, settings: settings)
        standings = ContiguousArray(repeating: ParticipantStanding(), count: sharding.participants)
    }

    /// Whether any transaction is in progress, not counting parked ones.
    var isBusy: Bool { places.count > parkedCount }

    // MARK: - Numbers and slots

    /// Starts a new incarnation, whose transaction numbers are larger than all earlier ones.
    mutating func begin(incarnation: UInt64, _ now: UInt64) {
        self.incarnation = incarnation
        for participant in standings.indices { standings[participant].linkDown(at: now) }
    }

    /// Reserves `count` transaction numbers and returns the first.
    mutating func takeNumbers(_ count: Int = 1) -> TransactionID {
        let first = counter + 4
        counter += 4 * UInt64(count)
        return TransactionID(coordinator: Int(node.rawValue), incarnation: incarnation, counter: first)
    }

    /// The smallest number in progress, or the next number if there is none. Parked transactions don't count: they get
    /// new numbers when they are retried, so participants can forget the old ones.
    private mutating func oldestUnderWay() -> TransactionID {
        while let first = order.first, isOff(first) { order.popFirst() }
        return order.first
            ?? TransactionID(coordinator: Int(node.rawValue), incarnation: incarnation, counter: counter + 4)
    }

    private func isOff(_ number: TransactionID) -> Bool {
        guard let place = places[number.rawValue] else { return true }
        return transactions[place].isParked && transactions[place].ticket <= durable
    }

    /// Whether another transaction may begin.
    mutating func hasRoom() -> Bool {
        if order.count >= settings.spanLimit { _ = oldestUnderWay() }
        return places.count < settings.transactionLimit && order.count < settings.spanLimit
    }

    mutating func add(_ transaction: LongLivedTransaction) -> Int {
        let place = free.popLast() ?? transactions.count
        if place < transactions.count { transactions[place] = transaction } else { transactions.append(transaction) }
        places[transaction.number.rawValue] = place
        if transaction.isParked { parkedCount += 1 } else { order.insert(transaction.number) }
        return place
    }

    // MARK: - Asking

    /// Asks participants for local transactions, once the transaction's record is durable.
    mutating func ask<Node: LongLivedNode>(
        _ place: Int, for kind: LocalTransaction.Kind, _ participants: NodeSet, _ now: UInt64,
        _ effects: inout Effects<Node>
    ) {
        transactions[place].kind = kind
        expect(place, participants, now)
        send(place, &effects)
    }

    /// Waits for participants. They are asked when their links are up.
    mutating func expect(_ place: Int, _ participants: NodeSet, _ now: UInt64) {
        transactions[place].awaited = participants
        transactions[place].since = now
        transactions[place].attempts = 0
        transactions[place].askedAgainAt = now + settings.firstDelay
    }

    /// Resends the request to participants that haven't answered, and backs off.
    mutating func askAgain<Node: LongLivedNode>(_ place: Int, _ now: UInt64, _ effects: inout Effects<Node>) {
        postpone(place, now)
        send(place, &effects)
    }

    /// Schedules the next resend, with exponential backoff.
    mutating func postpone(_ place: Int, _ now: UInt64) {
        transactions[place].attempts += 1
        transactions[place].askedAgainAt = now + settings.delay(after: transactions[place].attempts)
    }

    private mutating func send<Node: LongLivedNode>(_ place: Int, _ effects: inout Effects<Node>) {
        let question = LocalTransaction(
            number: transactions[place].number, kind: transactions[place].kind, oldest: oldestUnderWay(),
            work: transactions[place].work)
        let (awaited, ticket) = (transactions[place].awaited, transactions[place].ticket)
        sharding.send(.ask(question), to: awaited, after: settings.fault == .forgetBegin ? .none : ticket, &effects)
    }

    // MARK: - Ending

    /// Answers the client, once `ticket` is durable. A client is answered once.
    mutating func answer<Node: LongLivedNode>(
        _ place: Int, _ result: BankResult, after ticket: Ticket = .none, _ effects: inout Effects<Node>
    ) {
        guard let client = transactions[place].client.take() else { return }
        if case .aborted(let reason) = result {
            effects.count(.transactionAborted)
            if let event = reason.event { effects.count(event) }
        } else {
            effects.count(.transactionCommitted)
        }
        effects.reply(.result(result), to: client, after: ticket)
    }

    /// Answers the client, if it has no answer yet, and forgets the transaction. The end record isn't forced: if it is
    /// lost, the node asks the participants again, and they repeat their answers.
    mutating func end<Node: LongLivedNode>(
        _ place: Int, _ result: BankResult, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        close(place, result, &effects)
        startReaders(now, &effects)
    }

    private mutating func close<Node: LongLivedNode>(
        _ place: Int, _ result: BankResult, _ effects: inout Effects<Node>
    ) {
        answer(place, result, &effects)
        if let id = transactions[place].id.take() { ledger.log.appendLazily(.end, id, &effects) }
        places[transactions[place].number.rawValue] = nil
        transactions[place].awaited = []
        transactions[place].values = []
        free.append(place)
    }

    // MARK: - Parking

    /// Parks a transaction until an operator retries it, and notifies its client.
    mutating func park<Node: LongLivedNode>(_ place: Int, _ now: UInt64, _ effects: inout Effects<Node>) {
        transactions[place].awaited = []
        transactions[place].isParked = true
        parkedCount += 1
        record(place, &effects)
        effects.count(.transactionParked)
        answer(place, .aborted(.parked), after: transactions[place].ticket, &effects)
    }

    /// Resumes a parked transaction, under a new number.
    ///
    /// - Returns: its index, or nil if no such transaction is parked here.
    mutating func unpark<Node: LongLivedNode>(
        _ id: TransactionID, for client: RequestToken, _ effects: inout Effects<Node>
    ) -> Int? {
        guard let place = transactions.indices.first(where: { transactions[$0].isParked && transactions[$0].id == id })
        else { return nil }
        places[transactions[place].number.rawValue] = nil
        let number = takeNumbers()
        places[number.rawValue] = place
        order.insert(number)
        parkedCount -= 1
        transactions[place].number = number
        transactions[place].isParked = false
        transactions[place].client = client
        record(place, &effects)
        return place
    }

    /// The numbers of the parked transactions.
    var parked: [Int64] {
        transactions.filter(\.isParked).compactMap { $0.id.map { Int64(bitPattern: $0.rawValue) } }.sorted()
    }

    /// Whether a parked transaction concerns accounts of a range.
    func hasParked(first: UInt32, count: UInt32) -> Bool {
        parkedCount > 0 && transactions.contains { $0.isParked && $0.touches(first: first, count: count) }
    }

    // MARK: - Quiescent reads

    /// Lets a reader wait until all earlier transactions have ended.
    mutating func awaitRest<Node: LongLivedNode>(_ place: Int, _ now: UInt64, _ effects: inout Effects<Node>) {
        readers.append(place)
        startReaders(now, &effects)
    }

    private mutating func startReaders<Node: LongLivedNode>(_ now: UInt64, _ effects: inout Effects<Node>) {
        while let place = readers.first, transactions[place].number == oldestUnderWay() {
            readers.removeFirst()
            guard case .read(let first, let count) = transactions[place].work else { continue }
            if hasParked(first: first, count: count) {
                close(place, .aborted(.parked), &effects)
            } else {
                ask(place, for: .rest, transactions[place].participants, now, &effects)
            }
        }
    }

    // MARK: - Time

    /// Whether participants have to be asked again.
    func isDue(_ place: Int, _ now: UInt64) -> Bool {
        !transactions[place].awaited.isEmpty && transactions[place].askedAgainAt <= now
    }

    /// Notes how far the log is durable, which may let readers begin.
    mutating func persisted<Node: LongLivedNode>(
        through ticket: Ticket, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        durable = ticket
        if !readers.isEmpty { startReaders(now, &effects) }
    }

    mutating func armTick<Node: LongLivedNode>(_ now: UInt64, _ effects: inout Effects<Node>) {
        guard !isTicking, isBusy else { return }
        isTicking = true
        effects.setTimer(.tick, at: now + settings.firstDelay)
    }

    mutating func tickHasCome() { isTicking = false }
}
