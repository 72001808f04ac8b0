import ByteCoding
import ProtocolKit

/// Kinds of log records. A record's tag is the transaction's number.
enum RecordKind: UInt8 {
    /// A participant has promised to follow the outcome.
    case prepare = 1
    /// The decision to commit: at a coordinator the transaction's commit point, at a participant its execution.
    case commit
    /// The decision to abort, or a participant's promise never to vote yes.
    case abort
    /// The coordinator may forget the transaction, since every participant has acknowledged the outcome. A participant
    /// may forget that a decision by hand was wrong.
    case end
    /// A participant has committed by itself, without a vote.
    case execute
    /// The coordinator has begun a transaction with these participants.
    case begin
    /// The coordinator has delegated the decision to one participant, the agent.
    case delegate
    /// An acceptor has promised or accepted something (Paxos Commit).
    case accept
    /// An operator has committed a participant's part in a transaction.
    case commitByHand
    /// An operator has aborted a participant's part in a transaction.
    case abortByHand
    /// A transfer will never happen. The record's tag is the transfer's id.
    case giveUp
}

/// A participant's record of work that it has prepared, or committed in one phase. It restores the transaction and its
/// locks.
struct WorkRecord: Hashable, Sendable {
    var age: TransactionID
    var participants: NodeSet
    var work: Work
}

extension WorkRecord: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(age, participants.bits, work)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        (age, participants, work) = (try reader.read(), try reader.readNodes(), try reader.read())
        if work.isReading { throw .invalid(what: "record of a reader's work") }
    }
}

/// A coordinator's record: the participants that have to acknowledge the outcome, and the agent, if any.
struct DecisionRecord: Hashable, Sendable {
    var participants: NodeSet
    var agent = NodeSet()
}

extension DecisionRecord: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(participants.bits, agent.bits)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        (participants, agent) = (try reader.readNodes(), try reader.readNodes())
    }
}

extension Recovery {
    /// The records that the checkpoint doesn't contain. A crash can leave a checkpoint together with the records that
    /// it replaces. Replaying these would bring a finished transaction back.
    var logAfterCheckpoint: ArraySlice<LogRecord> {
        guard let mark = snapshot?.mark else { return log[...] }
        return log.drop { $0.index <= mark.index }
    }
}

/// Writes a node's log, and tracks when a checkpoint is due.
struct LogWriter: Sendable {
    private(set) var last = LogIndex.zero
    private var checkpoint = LogIndex.zero
    /// Records that needn't be forced. They are written before the next one that is. Otherwise each would cost a sync
    /// of its own, and a forced record might have to wait for it.
    private var lazy: [(kind: RecordKind, id: TransactionID)] = []
    private static let lazyLimit = 512
    let interval: UInt64

    init(interval: UInt64) { self.interval = interval }

    /// Continues a recovered log.
    mutating func resume(_ recovery: Recovery) {
        checkpoint = recovery.snapshot?.mark.index ?? .zero
        last = max(recovery.log.last?.index ?? .zero, checkpoint)
    }

    /// Appends a record.
    @discardableResult
    mutating func append<Node: ProtocolNode>(
        _ kind: RecordKind, _ id: TransactionID, payload: Bytes = Bytes(), _ effects: inout Effects<Node>
    ) -> Ticket {
        if !lazy.isEmpty { flush(&effects) }
        last = last.next
        return effects.append(LogRecord(index: last, tag: id.rawValue, kind: kind.rawValue, payload: payload))
    }

    /// Buffers a record until the next forced one. Losing it in a crash is harmless.
    mutating func appendLazily<Node: ProtocolNode>(
        _ kind: RecordKind, _ id: TransactionID, _ effects: inout Effects<Node>
    ) {
        lazy.append((kind, id))
        if lazy.count >= Self.lazyLimit { flush(&effects) }
    }

    /// Writes the buffered records.
    mutating func flush<Node: ProtocolNode>(_ effects: inout Effects<Node>) {
        for (kind, id) in lazy {
            last = last.next
            effects.append(LogRecord(index: last, tag: id.rawValue, kind: kind.rawValue, payload: Bytes()))
        }
        lazy.removeAll(keepingCapacity: true)
    }

    /// Whether no record is buffered.
    var isFlushed: Bool { lazy.isEmpty }

    /// Whether enough has been written since the last checkpoint.
    var isCheckpointDue: Bool { last.rawValue - checkpoint.rawValue >= interval }

    /// Writes `state` as a checkpoint and truncates the log.
    mutating func writeCheckpoint<Node: ProtocolNode>(
        _ state: borrowing ByteWriter, _ effects: inout Effects<Node>
    ) {
        // The checkpoint already covers the buffered records.
        lazy.removeAll(keepingCapacity: true)
        effects.beginSnapshot(SnapshotMark(index: last, tag: 0))
        let region = state.readable
        for start in stride(from: 0, to: region.count, by: 64 << 10) {
            let end = min(start + 64 << 10, region.count)
            effects.writeSnapshot(Bytes(copying: UnsafeRawBufferPointer(rebasing: region[start..<end])))
        }
        effects.commitSnapshot()
        effects.discardPrefix(through: last)
        effects.count(.snapshotTaken)
        checkpoint = last
    }
}

/// The decisions that a participant remembers.
///
/// The decisions keep the participant from preparing a duplicate or late assignment, and let it answer other
/// participants in doubt. A decision is forgotten once all transactions in progress at its coordinator are newer.
struct DecidedTransactions: Sendable {
    private var outcomes: [UInt64: Bool] = [:]
    private var order = Fifo<UInt64>()
    /// Transactions with smaller numbers can no longer be prepared.
    private(set) var oldest = TransactionID.zero

    /// Whether a transaction committed, or nil if it isn't remembered.
    func outcome(of id: TransactionID) -> Bool? { outcomes[id.rawValue] }

    /// Remembers a decision. The first one stands.
    mutating func record(_ id: TransactionID, committed: Bool) {
        guard id >= oldest, outcomes[id.rawValue] == nil else { return }
        outcomes[id.rawValue] = committed
        order.append(id.rawValue)
    }

    mutating func forget(below bound: TransactionID) {
        guard bound > oldest else { return }
        oldest = bound
        while let first = order.first, first < bound.rawValue {
            outcomes[first] = nil
            order.popFirst()
        }
    }

    func write(into writer: inout ByteWriter) {
        let remembered = order.all.compactMap { id in outcomes[id].map { (id, $0) } }
        writer.write(oldest, UInt32(remembered.count))
        for (id, committed) in remembered { writer.write(id, committed) }
    }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        forget(below: try reader.read())
        for _ in 0..<(try reader.readCount(limit: 1 << 28, of: "number of decisions")) {
            record(try reader.read(), committed: try reader.readBool())
        }
    }
}
