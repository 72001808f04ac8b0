import ByteCoding
import ProtocolKit
import Replication

/// A value accepted in a ballot for a slot (van Renesse & Altinbuken 2015, section 4.1).
public struct PValue: Hashable, Sendable {
    /// The ballot.
    public var ballot: Ballot
    /// The value; its index is the slot, its tag the value's name.
    public var record: LogRecord
}

extension PValue: WireCodable {
    /// Appends ballot, slot, name and value.
    public func encode(into writer: inout ByteWriter) {
        writer.write(ballot, record.index, record.tag, record.kind, record.payload)
    }

    /// Reads ballot, slot, name and value.
    public init(from reader: inout ByteReader) throws(WireError) {
        ballot = try reader.read()
        let slot = try reader.read(LogIndex.self)
        guard ballot > .zero, slot > .zero else { throw .invalid(what: "ballot or slot of a value") }
        let name = try reader.read(Ballot.self)
        let kind = try reader.read(UInt8.self)
        guard kind <= EntryKind.tick.rawValue else { throw .unknownTag(what: "kind of value", value: UInt64(kind)) }
        let payload = try reader.readBytes(limit: WireLimits.entryBytes)
        record = LogRecord(index: slot, tag: name.rawValue, kind: kind, payload: payload)
    }
}

/// An acceptor's highest-ballot pvalue, if any, for each slot after `baseIndex` (van Renesse & Altinbuken 2015, section
/// 4.5).
///
/// A record's index is the slot. Its tag is the value's name, which stays the same across ballots. In Multi-Paxos that
/// is the ballot that first proposed the value; in Paxos the proposer assigns it.
@usableFromInline
struct AcceptedSlots: ReplicaLog {
    /// The values; no-ops where nothing was accepted.
    @usableFromInline var values = EntryLog()
    /// The ballot in which each was accepted last; zero if nothing was.
    @usableFromInline var ballots = Fifo<Ballot>()
    /// Counts writes to existing slots, so that observers can detect changes before the end.
    @usableFromInline var rewrites = UInt64(0)
    /// The durable copy.
    @usableFromInline var journal = AcceptanceJournal()

    @inlinable
    init() {}

    /// The last discarded slot; zero when nothing is.
    @inlinable
    var baseIndex: LogIndex { values.baseIndex }

    /// The last allocated slot.
    @inlinable
    var lastIndex: LogIndex { values.lastIndex }

    /// The value at a slot after `baseIndex` and up to `lastIndex`.
    @inlinable
    subscript(slot: LogIndex) -> LogRecord { values[slot] }

    /// The ballot in which a slot's value was accepted; zero if there is none or it is discarded.
    @inlinable
    func ballot(at slot: LogIndex) -> Ballot {
        guard slot > baseIndex, slot <= lastIndex else { return .zero }
        return ballots[place(slot)]
    }

    @inlinable
    func place(_ slot: LogIndex) -> Int { Int(truncatingIfNeeded: slot.rawValue &- baseIndex.rawValue &- 1) }

    /// A no-op that fills an empty slot, named after the ballot that first proposes it.
    static func noOperation(_ slot: LogIndex, proposedIn ballot: Ballot = .zero) -> LogRecord {
        LogRecord(index: slot, tag: ballot.rawValue, kind: EntryKind.noOperation.rawValue, payload: Bytes())
    }

    /// Keeps a value as accepted in any slot after `baseIndex`, making room up to there.
    @inlinable
    mutating func set(_ record: LogRecord, in ballot: Ballot) {
        guard record.index.rawValue == lastIndex.rawValue &+ 1 else { return setScattered(record, in: ballot) }
        values.append(record)
        ballots.append(ballot)
    }

    @usableFromInline
    mutating func setScattered(_ record: LogRecord, in ballot: Ballot) {
        assert(record.index > baseIndex, "slot \(record.index) is discarded")
        while lastIndex < record.index.previous { set(Self.noOperation(lastIndex.next), in: .zero) }
        guard record.index <= lastIndex else { return set(record, in: ballot) }
        rewrites += 1
        values.records[values.head + place(record.index)] = record
        ballots[place(record.index)] = ballot
    }

    /// The pvalues from `first` on, at most `count` and about `bytes`, and the slot at which the next part begins; zero
    /// when there is none.
    func pvalues(from first: LogIndex, count: Int, bytes: Int) -> (values: ContiguousArray<PValue>, next: LogIndex) {
        var values = ContiguousArray<PValue>()
        var size = 0
        var slot = max(first, baseIndex.next)
        while slot <= lastIndex {
            if ballot(at: slot) > .zero {
                size += self[slot].payload.count + 32
                if values.count == count || size > bytes && !values.isEmpty { return (values, slot) }
                values.append(PValue(ballot: ballot(at: slot), record: self[slot]))
            }
            slot = slot.next
        }
        return (values, .zero)
    }

    /// Discards the slots through `slot`, which may be beyond `lastIndex`.
    @usableFromInline
    mutating func discard(through slot: LogIndex) {
        guard slot > baseIndex else { return }
        ballots.removeFirst(min(ballots.count, place(slot) + 1))
        if slot <= lastIndex {
            values.discard(through: slot)
        } else {
            values.reset(to: SnapshotMark(index: slot, tag: 0))
        }
    }
}
