import ByteCoding
import ProtocolKit
import Replication

/// An acceptor's on-disk log, with values in the order of acceptance.
///
/// A record's position is unrelated to its slot. A marker gives the slot and ballot of the next record, and later
/// records continue with consecutive slots in that ballot. A marker is written when that sequence breaks and at the
/// start of every segment, so replay can start at any segment. With a stable leader and no loss, one record in 256 is a
/// marker.
@usableFromInline
struct AcceptanceJournal: Sendable {
    /// The record kind of a marker; values use ``EntryKind``.
    @inlinable static var markerKind: UInt8 { 16 }
    /// The kind of a promise for one slot.
    static var promiseKind: UInt8 { 17 }

    @usableFromInline var segments = JournalSegments()
    /// The slot and ballot implied for the next record unless a marker precedes it.
    @usableFromInline var next = LogIndex.zero
    @usableFromInline var ballot = Ballot.zero
    /// The ticket of the last record.
    @usableFromInline var ticket = Ticket.none

    @inlinable
    init() {}

    /// Appends a value that is accepted in a ballot.
    ///
    /// - Parameter decided: every slot through this one is known to be decided; markers keep it.
    @inlinable
    mutating func append<Node: ProtocolNode>(
        _ record: LogRecord, in ballot: Ballot, decided: LogIndex, effects: inout Effects<Node>
    ) {
        if record.index != next || ballot != self.ballot || segments.isFull {
            self.ballot = ballot
            mark(Self.markerKind, record.index, ballot, decided, effects: &effects)
        }
        let position = segments.append(record.index, mayBegin: false)
        ticket = effects.append(
            LogRecord(index: position, tag: record.tag, kind: record.kind, payload: record.payload))
        next = LogIndex(record.index.rawValue &+ 1)
    }

    @usableFromInline
    @discardableResult
    mutating func mark<Node: ProtocolNode>(
        _ kind: UInt8, _ slot: LogIndex, _ ballot: Ballot, _ decided: LogIndex, effects: inout Effects<Node>
    ) -> Ticket {
        let position = segments.append(slot, mayBegin: true)
        let payload = JournalMarker(slot: slot, decided: decided).encoded()
        return effects.append(LogRecord(index: position, tag: ballot.rawValue, kind: kind, payload: payload))
    }

    /// Appends a promise for one slot.
    mutating func promise<Node: ProtocolNode>(
        _ ballot: Ballot, for slot: LogIndex, decided: LogIndex, effects: inout Effects<Node>
    ) -> Ticket {
        // If the promise starts a segment, the next value needs a marker.
        if segments.isFull { next = .zero }
        return mark(Self.promiseKind, slot, ballot, decided, effects: &effects)
    }

    /// Discards the leading segments that contain no slot after `slot`.
    mutating func discard<Node: ProtocolNode>(through slot: LogIndex, effects: inout Effects<Node>) {
        if let position = segments.discard(through: slot) { effects.discardPrefix(through: position) }
    }
}

/// A marker's payload; the ballot is in the record's tag.
struct JournalMarker: Hashable {
    /// The slot of the record that follows.
    var slot: LogIndex
    /// Every slot through this one was known to be decided: its value is the last one before the marker.
    var decided: LogIndex
}

extension JournalMarker: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(slot, decided) }

    init(from reader: inout ByteReader) throws(WireError) {
        slot = try reader.read()
        decided = try reader.read()
    }
}

/// The state recovered by replaying a journal.
struct JournalReplay {
    var slots = AcceptedSlots()
    /// The highest ballot in which something was accepted.
    var highest = Ballot.zero
    /// Every slot through this one was known to be decided, and its value is there.
    var decided = LogIndex.zero
    /// The promises for individual slots.
    var promises: [(slot: LogIndex, ballot: Ballot)] = []

    /// Reads records; those for slots through `base` are in a snapshot already.
    init(_ records: [LogRecord], after base: LogIndex) throws(WireError) {
        slots.discard(through: base)
        var (next, ballot, known) = (LogIndex.zero, Ballot.zero, LogIndex.zero)
        for record in records {
            let isMarker = record.kind == AcceptanceJournal.markerKind
            if isMarker || record.kind == AcceptanceJournal.promiseKind {
                let marker = try JournalMarker(decoding: record.payload)
                known = max(known, marker.decided)
                slots.journal.segments.recover(record.index, slot: marker.slot, mayBegin: true)
                if isMarker {
                    (next, ballot) = (marker.slot, Ballot(record.tag))
                    highest = max(highest, ballot)
                } else {
                    promises.append((marker.slot, Ballot(record.tag)))
                }
                continue
            }
            guard next > .zero, record.kind <= EntryKind.tick.rawValue else {
                throw .unknownTag(what: "journal record", value: UInt64(record.kind))
            }
            let slot = next
            next = slot.next
            slots.journal.segments.recover(record.index, slot: slot, mayBegin: false)
            guard slot > base else { continue }
            try Self.check(slot, after: slots.lastIndex)
            slots.set(
                LogRecord(index: slot, tag: record.tag, kind: record.kind, payload: record.payload), in: ballot)
        }
        decided = base
        while decided < known, slots.ballot(at: decided.next) > .zero { decided = decided.next }
    }

    /// Rejects a slot beyond an acceptor's reach, because every slot in the gap would take memory.
    static func check(_ slot: LogIndex, after last: LogIndex) throws(WireError) {
        guard slot.rawValue <= last.rawValue + PaxosLimits.reach else {
            throw .tooLarge(what: "slot", value: slot.rawValue, limit: last.rawValue + PaxosLimits.reach)
        }
    }
}
