import ByteCoding
import ProtocolKit

/// A long-lived transaction at the node that coordinates it.
struct LongLivedTransaction: Sendable {
    /// The transaction's number in the log and for operators; nil if the log has no record of it.
    var id: TransactionID?
    /// The transaction's number in messages. It differs from ``id`` once an operator has tried the transaction again.
    var number: TransactionID
    let work: Work
    var participants: NodeSet
    /// The client to answer; nil once answered, or after a restart.
    var client: RequestToken?
    /// The kind of local transaction currently requested from participants.
    var kind: LocalTransaction.Kind
    /// The step of a saga, from 0.
    var position = 0
    /// The participants that haven't answered.
    var awaited = NodeSet()
    /// Why the transaction aborts, once that is known.
    var reason = AbortReason.unavailable
    /// Whether the transaction waits for an operator.
    var isParked = false
    /// Whether the transaction was recovered from the log. The client may have got an answer already, so the
    /// transaction can't be rolled back any more.
    var isRecovered = false
    /// The ticket of its last log record.
    var ticket = Ticket.none
    /// When the transaction began, or was found in the log.
    let begun: UInt64
    /// When participants were first asked.
    var since: UInt64
    /// The number of times that the request was resent.
    var attempts = 0
    /// How often a compensation was refused.
    var refusals = 0
    /// When participants that haven't answered are asked again.
    var askedAgainAt = UInt64(0)
    /// The balances read, by participant.
    var values: [[Int64]] = []

    init(_ number: TransactionID, _ work: Work, participants: NodeSet, client: RequestToken?, at now: UInt64) {
        (self.number, self.work, self.participants, self.client) = (number, work, participants, client)
        (kind, begun, since) = (work.isReading ? .read : .transaction, now, now)
    }

    /// A transaction from the log.
    init(_ id: TransactionID, _ record: StandingRecord, at now: UInt64) {
        (self.id, number, work, participants) = (id, record.number, record.work, record.participants)
        (kind, position, isParked, begun, since) = (record.kind, record.position, record.isParked, now, now)
    }

    /// Whether the transaction pays from or to an account of a range.
    func touches(first: UInt32, count: UInt32) -> Bool {
        guard case .pay(let payment) = work else { return false }
        let range = first..<first + count
        return range.contains(payment.from) || range.overlaps(payment.to..<payment.to + UInt32(payment.count))
    }
}

/// A log record of a long-lived transaction's state. Recovery uses the latest record of each unfinished transaction.
///
/// The first is forced before participants are asked. Progress needs no records, since participants repeat their
/// answers. A further record is written only for a decision that participants can't repeat, such as rolling back a saga
/// because an answer is overdue.
struct StandingRecord: Hashable, Sendable {
    var number: TransactionID
    var kind: LocalTransaction.Kind
    var position = 0
    var isParked = false
    var participants: NodeSet
    var work: Work
}

extension StandingRecord {
    init(_ transaction: LongLivedTransaction) {
        (number, kind, position) = (transaction.number, transaction.kind, transaction.position)
        (isParked, participants, work) = (transaction.isParked, transaction.participants, transaction.work)
    }
}

extension StandingRecord: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(number, kind, UInt8(position), isParked, participants.bits, work)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        (number, kind, position) = (try reader.read(), try reader.read(), Int(try reader.read(UInt8.self)))
        (isParked, participants, work) = (try reader.readBool(), try reader.readNodes(), try reader.read())
        guard position < participants.count, kind != .rest, kind != .read, case .pay = work else {
            throw .invalid(what: "record of a long-lived transaction")
        }
    }
}
