import ProtocolKit

/// Tracks the durable prefix of a node's log from completed tickets.
///
/// Tickets complete in order, so it is enough to record one pair of ticket and log index per event loop pass.
public struct DurableIndex: Sendable {
    /// The last index that is durable.
    public var index = LogIndex.zero
    @usableFromInline package var notedIndex = LogIndex.zero
    @usableFromInline package var persistedThrough = Ticket.none
    @usableFromInline package var notes = Fifo<Note>()

    @usableFromInline
    package struct Note: Sendable {
        @usableFromInline package let ticket: Ticket
        @usableFromInline package var index: LogIndex

        @inlinable
        package init(ticket: Ticket, index: LogIndex) {
            self.ticket = ticket
            self.index = index
        }
    }

    @inlinable
    package init() {}

    /// Everything through `last` is durable: a recovered log, or a snapshot in place of one.
    @inlinable
    package mutating func reset(to last: LogIndex) {
        index = last
        notedIndex = last
        notes.removeAll()
    }

    /// Records that `ticket` covers the log through `last`, and returns true if it is already durable.
    @inlinable
    package mutating func note(_ last: LogIndex, after ticket: Ticket) -> Bool {
        guard last > notedIndex else { return false }
        notedIndex = last
        if ticket <= persistedThrough {
            notes.removeAll()
            index = last
            return true
        }
        notes.append(Note(ticket: ticket, index: last))
        return false
    }

    /// Records a durable ticket and returns whether the durable index advanced.
    @inlinable
    public mutating func persisted(through ticket: Ticket) -> Bool {
        if ticket > persistedThrough { persistedThrough = ticket }
        var advanced = false
        while let note = notes.first, note.ticket <= ticket {
            if note.index > index {
                index = note.index
                advanced = true
            }
            notes.removeFirst()
        }
        return advanced
    }

    /// Records that the log was truncated from an index on.
    @inlinable
    package mutating func truncate(from first: LogIndex) {
        let last = first.previous
        if index > last { index = last }
        if notedIndex > last { notedIndex = last }
        for offset in 0..<notes.count where notes[offset].index > last { notes[offset].index = last }
    }
}
