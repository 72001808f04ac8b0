import ByteCoding
import ProtocolKit

/// The accounts that a participant of long-lived transactions keeps, and its node's log.
///
/// A local transaction is executed on arrival, and its record is forced before the answer is sent. No lock is held
/// afterwards, so other transactions never wait for a long-lived one, but they see its intermediate states.
///
/// Participants remember their answers until a long-lived transaction has ended everywhere. Every protocol of this kind
/// needs three rules for that, which are easily forgotten:
/// - A local transaction that arrives twice is executed once (idempotence).
/// - A compensation whose step never arrived succeeds and changes nothing ("empty cancel").
/// - A step that arrives after its compensation is refused ("suspension": its effect would stay for ever).
struct Ledger: Sendable {
    private(set) var accounts: Accounts
    private let fault: LongLivedFault?
    /// The answers given to each node, keyed by local transaction. A refusal is recorded as `committed: false`.
    private var answers: [DecidedTransactions]
    var log: LogWriter
    /// The local transactions executed for the node's current input, including empty compensations. A simulation's
    /// invariants read them.
    private(set) var executedNow: [LocalTransaction] = []
    /// The latest one that was refused for that input.
    private(set) var refusedNow: LocalTransaction?

    init(node: NodeID, sharding: Sharding, settings: LongLivedOptions) {
        accounts = Accounts(of: node, sharding)
        fault = settings.fault
        answers = Array(repeating: DecidedTransactions(), count: sharding.coordinators + sharding.participants)
        log = LogWriter(interval: settings.checkpointInterval)
    }

    mutating func beginStep() {
        executedNow.removeAll(keepingCapacity: true)
        refusedNow = nil
    }

    // MARK: - Local transactions

    /// Forgets the answers that another node won't ask for again. From now on older local transactions aren't executed,
    /// however late they arrive.
    ///
    /// - Returns: whether the request comes from a node of this cluster.
    mutating func heed(_ question: LocalTransaction) -> Bool {
        guard answers.indices.contains(question.number.coordinator) else { return false }
        answers[question.number.coordinator].forget(below: question.oldest)
        return true
    }

    /// Executes a local transaction, unless that has been done or refused before.
    ///
    /// - Parameters:
    ///   - execution: the local transaction, and the messages that it sends. They share one record, so they become
    ///     durable atomically.
    ///   - canSend: whether there is room for these messages.
    /// - Returns: the answer, which may be sent once the last record is durable, and whether it was executed just now.
    mutating func execute<Node: ProtocolNode>(
        _ execution: ExecutionRecord, canSend: Bool = true, _ effects: inout Effects<Node>
    ) -> (result: LocalAnswer.Result, isNew: Bool) {
        let transaction = execution.transaction
        let asker = transaction.number.coordinator
        guard transaction.number >= answers[asker].oldest else { return (.forgotten, false) }
        if let wasDone = answers[asker].outcome(of: transaction.key), !isRepeated(transaction) {
            effects.count(.duplicateIgnored)
            // The reason for a refusal isn't stored.
            return (wasDone ? .done : .refused(.unavailable), false)
        }
        if transaction.kind.isUndoing, answers[asker].outcome(of: transaction.number) != true {
            return (undoNothing(transaction, &effects), false)
        }
        if let reason = canSend ? obstacle(to: transaction) : .unavailable {
            // The coordinator asks for a compensation until it succeeds.
            guard !transaction.kind.isUndoing, transaction.kind != .correction else { return (.refused(reason), false) }
            answers[asker].record(transaction.key, committed: false)
            log.append(.abort, transaction.key, &effects)
            refusedNow = transaction
            return (.refused(reason), false)
        }
        log.append(.execute, transaction.key, payload: execution.encoded(), &effects)
        answers[asker].record(transaction.key, committed: true)
        accounts.apply(transaction.work, transaction.kind.signs)
        executedNow.append(transaction)
        if transaction.kind.isUndoing { effects.count(.stepCompensated) }
        effects.reach("executed")
        return (.done, true)
    }

    /// Compensates a step that this participant has refused or never seen. From now on it refuses that step.
    private mutating func undoNothing<Node: ProtocolNode>(
        _ transaction: LocalTransaction, _ effects: inout Effects<Node>
    ) -> LocalAnswer.Result {
        let asker = transaction.number.coordinator
        guard answers[asker].outcome(of: transaction.number) == nil else { return .done }
        if fault == .refuseEmptyCancel { return .refused(.noSuchAccount) }
        if fault == .acceptLateTry { return .done }
        answers[asker].record(transaction.number, committed: false)
        log.append(.abort, transaction.number, &effects)
        executedNow.append(transaction)
        return .done
    }

    /// Whether a planted fault executes duplicates of this local transaction.
    private func isRepeated(_ transaction: LocalTransaction) -> Bool {
        switch fault {
        case .repeatCompensation: transaction.kind.isUndoing
        case .consumeTwice: transaction.number.coordinator > 0
        default: false
        }
    }

    /// Why a local transaction can't be executed, or nil if it can.
    private func obstacle(to transaction: LocalTransaction) -> AbortReason? {
        guard case .pay(let payment) = transaction.work else { return nil }
        return accounts.obstacle(to: payment, transaction.kind.signs)
    }
}

/// A participant's record of a local transaction.
struct ExecutionRecord: Hashable, Sendable {
    var transaction: LocalTransaction
    /// The number of the first message that it sends to others, if it sends any.
    var message: TransactionID
}

extension ExecutionRecord: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(transaction, message)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        (transaction, message) = (try reader.read(), try reader.read())
    }
}

// MARK: - Checkpoint and recovery

extension Ledger {
    func write(into writer: inout ByteWriter) {
        accounts.write(into: &writer)
        for memory in answers { memory.write(into: &writer) }
    }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        try accounts.restore(from: &reader)
        for asker in answers.indices { try answers[asker].restore(from: &reader) }
    }

    /// Replays a record of this participant.
    ///
    /// - Returns: the local transaction that was executed; nil for a refusal.
    mutating func redo(_ record: LogRecord) throws(WireError) -> ExecutionRecord? {
        let key = TransactionID(record.tag)
        guard answers.indices.contains(key.coordinator) else {
            throw .tooLarge(what: "node", value: UInt64(key.coordinator), limit: UInt64(answers.count))
        }
        guard record.kind == RecordKind.execute.rawValue else {
            answers[key.coordinator].record(key, committed: false)
            return nil
        }
        let execution = try ExecutionRecord(decoding: record.payload)
        answers[key.coordinator].record(key, committed: true)
        accounts.apply(execution.transaction.work, execution.transaction.kind.signs)
        return execution
    }
}
