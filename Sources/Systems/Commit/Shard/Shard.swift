import ProtocolKit

/// The accounts that a participant keeps, under strict two-phase locking, with the transactions that work on them and
/// the log that restores both.
///
/// A shard doesn't depend on the commit protocol. The protocol submits transactions with ``begin(_:_:)``, gets each
/// one's ``Answer`` from ``nextAnswer(_:)``, and then calls ``prepare(_:_:)``, ``end(_:committed:_:)`` or
/// ``execute(_:_:)`` as its paper says.
///
/// A transaction takes its locks on arrival, and keeps them until its outcome is known (a reader: until its vote). A
/// payment locks its accounts. A reading or opening transaction locks the shard. Under `no-wait` a conflict is a
/// refusal. Under `wait-die` a transaction waits if it is older than all conflicting ones, and dies otherwise
/// (Rosenkrantz, Stearns & Lewis 1978). So no deadlock can arise. A retry keeps the transaction's age, so it eventually
/// becomes the oldest.
struct Shard: Sendable {
    /// The state of a transaction that the protocol has to deal with.
    enum Answer: Sendable {
        /// The branch holds its locks and can do its work: the participant can vote yes.
        case ready(Int)
        /// The branch can't do its work, and is forgotten.
        case refused(TransactionID, deciders: NodeSet, AbortReason)
        /// The request is a duplicate of a transaction that is already decided.
        case decided(TransactionID, deciders: NodeSet, committed: Bool)
        /// A reading branch has its locks.
        case readable(Int)
        /// A reading branch was refused.
        case unreadable(TransactionID, AbortReason)
    }

    var accounts: Accounts
    let settings: BankOptions
    /// The branch that holds each account; -1 for none.
    var holders: [Int32] = []
    var branches: [Branch] = []
    var numbers: [UInt64: Int] = [:]
    var free: [Int] = []
    /// Waiting branches in order of arrival.
    var waiting: [Int] = []
    /// How many branches hold the shard or wait for it.
    var shardWide = 0
    /// How many branches hold accounts.
    var accountHolders = 0
    /// How many branches in doubt have an outcome that is overdue.
    private var blocked = 0
    var meter: LockMeter
    /// The outcomes of transfers whose payers are here.
    var transfers = TransferMemory()
    private var answers = Fifo<Answer>()
    /// Decisions about each coordinator's transactions.
    var decided: [DecidedTransactions]
    var log: LogWriter
    /// Acknowledgements waiting to be piggybacked on a vote, by coordinator.
    var acknowledgements: [[UInt64]]
    var isAcknowledging = false
    var isTicking = false
    var stamps = UInt64(0)
    /// The ticket of the last decision that this participant made by itself. A crash undoes the decision until its
    /// record is durable, so whatever a later transaction reports must wait for it: values, and refusals too.
    var executed = Ticket.none
    /// Decisions of this participant's own, whose records aren't durable yet.
    private var undurable = Fifo<(ticket: Ticket, decision: Decision)>()
    /// Yes votes and decisions of this step, for the invariants of a simulation.
    var promisedNow: [TransactionID] = []
    private(set) var decidedNow: [Decision] = []

    /// How a transaction ended here.
    struct Decision: Sendable {
        var id: TransactionID
        var participants: NodeSet
        var committed: Bool
    }

    /// The shard of a node; an empty one for a node that coordinates.
    init(node: NodeID, sharding: Sharding, settings: BankOptions) {
        accounts = Accounts(of: node, sharding)
        self.settings = settings
        log = LogWriter(interval: settings.checkpointInterval)
        meter = LockMeter(coordinators: sharding.coordinators)
        decided = Array(repeating: DecidedTransactions(), count: sharding.coordinators)
        acknowledgements = Array(repeating: [], count: sharding.coordinators)
    }

    /// The participant's number.
    var number: Int { accounts.participant }
    var sharding: Sharding { accounts.sharding }
    var branchCount: Int { numbers.count }

    mutating func beginStep(at now: UInt64) {
        meter.beginStep(at: now)
        promisedNow.removeAll(keepingCapacity: true)
        decidedNow.removeAll(keepingCapacity: true)
    }

    /// Records a decision. It counts only once its record is durable, because an earlier crash would undo it.
    mutating func note(_ decision: Decision, after ticket: Ticket) {
        if ticket == .none { decidedNow.append(decision) } else { undurable.append((ticket, decision)) }
    }

    mutating func persisted(through ticket: Ticket) {
        while let first = undurable.first, first.ticket <= ticket {
            undurable.popFirst()
            decidedNow.append(first.decision)
        }
    }

    // MARK: - Transactions

    /// Handles a new or duplicate assignment.
    mutating func begin(_ assignment: Assignment, _ now: UInt64) {
        let (id, coordinator) = (assignment.id, assignment.id.coordinator)
        guard decided.indices.contains(coordinator) else { return }
        decided[coordinator].forget(below: assignment.oldest)
        if let known = numbers[id.rawValue] { return answerAgain(known) }
        guard id >= decided[coordinator].oldest else { return }
        if let committed = decided[coordinator].outcome(of: id) {
            return answers.append(.decided(id, deciders: assignment.deciders, committed: committed))
        }
        let index = add(Branch(assignment, at: now))
        let isOwn = assignment.participants.contains(number) && assignment.participants.isSubset(of: sharding.all)
        guard isOwn else { return refuse(index, .noSuchAccount) }
        guard numbers.count <= settings.branchLimit else { return refuse(index, .unavailable) }
        lock(index)
    }

    /// Answers a duplicate: repeats the vote once the prepare record is durable, or the values read under the same
    /// locks.
    private mutating func answerAgain(_ index: Int) {
        if branches[index].isPrepared {
            answers.append(.ready(index))
        } else if branches[index].state == .reading {
            answers.append(.readable(index))
        }
    }

    /// Takes the branch's locks and goes on, or waits for them, or dies.
    private mutating func lock(_ index: Int) {
        let conflict = conflict(of: index)
        if conflict != .none, blocked > 0, meetsBlocked(index) { meter.meetBlockedLock() }
        switch conflict {
        case .none:
            takeLocks(index)
            work(index)
            wake()
        case .wait:
            branches[index].state = .waiting
            waiting.append(index)
            if branches[index].work.isShardWide { shardWide += 1 }
        case .die: refuse(index, .lockConflict)
        }
    }

    /// Checks whether the work can be done, under the branch's locks.
    mutating func work(_ index: Int) {
        switch branches[index].work {
        case .read, .find:
            stamps += 1
            branches[index].state = .reading
            branches[index].stamp = stamps
            answers.append(.readable(index))
        case .pay(let payment):
            if let reason = obstacle(to: payment) { refuse(index, reason) } else { answers.append(.ready(index)) }
        case .open: answers.append(.ready(index))
        }
    }

    /// Why a payment can't be made, or nil if it can.
    private func obstacle(to payment: Payment) -> AbortReason? {
        let objection = accounts.payer(of: payment) == nil ? nil : transfers.objection(to: payment.id)
        return objection ?? accounts.obstacle(to: payment)
    }

    mutating func refuse(_ index: Int, _ reason: AbortReason) {
        let (id, deciders) = (branches[index].id, branches[index].deciders)
        let isReading = branches[index].work.isReading
        answers.append(isReading ? .unreadable(id, reason) : .refused(id, deciders: deciders, reason))
        remove(index)
    }

    /// The next transaction that the protocol has to deal with, or nil. Readers are answered here.
    mutating func nextAnswer<Node: CommitNode>(_ effects: inout Effects<Node>) -> Answer? {
        while let answer = answers.popFirst() {
            switch answer {
            case .ready, .refused, .decided: return answer
            case .readable(let index): sendValues(index, &effects)
            case .unreadable(let id, let reason):
                effects.send(.read(.refuse(id: id.rawValue, reason)), to: NodeID(UInt32(id.coordinator)))
            }
        }
        return nil
    }

    // MARK: - Branches

    mutating func add(_ branch: Branch) -> Int {
        let index = free.popLast() ?? branches.count
        if index < branches.count { branches[index] = branch } else { branches.append(branch) }
        numbers[branch.id.rawValue] = index
        return index
    }

    /// Removes a branch, releases its locks and takes it off the wait queue.
    mutating func remove(_ index: Int) {
        releaseLocks(index)
        endWaiting(index)
        if branches[index].state == .waiting {
            waiting.removeAll { $0 == index }
            if branches[index].work.isShardWide { shardWide -= 1 }
        }
        numbers[branches[index].id.rawValue] = nil
        branches[index].state = .free
        free.append(index)
    }

    /// The other participants of a branch's transaction.
    func others(in index: Int) -> NodeSet { branches[index].participants.subtracting(NodeSet(number)) }

    /// The branches that a coordinator has to decide.
    func preparedBranches(of coordinator: NodeID) -> [Int] {
        branches.indices.filter { branches[$0].isPrepared && branches[$0].id.coordinator == Int(coordinator.rawValue) }
    }

    // MARK: - Overdue outcomes

    /// Drops unprepared branches whose coordinator has gone silent.
    ///
    /// - Returns: the branches that have been in doubt for too long. Other nodes should be asked about them.
    mutating func patrol<Node: ProtocolNode>(_ now: UInt64, _ effects: inout Effects<Node>) -> [Int] {
        var doubtful: [Int] = []
        var hasRemoved = false
        for index in branches.indices where now - min(now, branches[index].since) >= settings.inquiryInterval {
            switch branches[index].state {
            case .prepared, .committable:
                if !branches[index].isBlocked { block(index, &effects) }
                countWaiting(index)
                doubtful.append(index)
            case .waiting, .reading:
                guard now - branches[index].since >= 2 * settings.voteTimeout else { continue }
                remove(index)
                hasRemoved = true
            case .decidedByHand: doubtful.append(index)
            case .free, .starting, .contradicted: break
            }
        }
        if hasRemoved { wake() }
        return doubtful
    }

    /// Marks a branch whose outcome is overdue as blocked.
    private mutating func block<Node: ProtocolNode>(_ index: Int, _ effects: inout Effects<Node>) {
        branches[index].isBlocked = true
        blocked += 1
        effects.count(.participantBlocked)
        effects.count(.accountBlocked, times: UInt64(lockedAccounts(index)))
    }

    /// Stops counting a branch as blocked.
    mutating func endWaiting(_ index: Int) {
        guard branches[index].isBlocked else { return }
        countWaiting(index)
        branches[index].isBlocked = false
        blocked -= 1
    }

    private mutating func countWaiting(_ index: Int) {
        meter.wait(since: branches[index].waitsSince, for: branches[index].id.coordinator)
        branches[index].waitsSince = meter.now
    }

    /// Records that others are asked about a branch in doubt.
    mutating func noteInquiry<Node: ProtocolNode>(_ index: Int, _ now: UInt64, _ effects: inout Effects<Node>) {
        branches[index].since = now
        branches[index].inquiries += 1
        effects.count(.outcomeInquired)
    }

    mutating func armTick<Node: ProtocolNode>(_ now: UInt64, _ effects: inout Effects<Node>) {
        guard !isTicking, !numbers.isEmpty else { return }
        isTicking = true
        effects.setTimer(.tick, at: now + settings.inquiryInterval)
    }
}
