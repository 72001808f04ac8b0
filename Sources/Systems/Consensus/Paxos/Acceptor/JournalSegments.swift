import ProtocolKit
import Replication

/// Tracks the highest slot in each segment of an acceptor's journal.
///
/// Paxos accepts slots out of order and repeatedly, so journal positions are unrelated to slots. A leading segment can
/// be discarded once a snapshot covers all its slots. The newest segment is always kept, so that recovery can find the
/// journal's position.
@usableFromInline
struct JournalSegments: Sendable {
    @usableFromInline
    struct Segment: Sendable {
        /// Position of its first record.
        @usableFromInline let first: UInt64
        @usableFromInline var highestSlot: LogIndex

        @inlinable
        init(first: UInt64, highestSlot: LogIndex) {
            self.first = first
            self.highestSlot = highestSlot
        }
    }

    /// The number of records per segment.
    @inlinable
    static var length: UInt64 { 256 }

    /// The position of the last record.
    @usableFromInline var last = UInt64(0)
    @usableFromInline var segments = Fifo<Segment>()

    @inlinable
    init() {}

    /// Whether the next record starts a segment.
    @inlinable
    var isFull: Bool {
        segments.isEmpty || last &- segments[segments.count &- 1].first &+ 1 >= Self.length
    }

    /// Records that the next record is for a slot; returns the record's position.
    ///
    /// - Parameter mayBegin: whether the record may start a segment.
    @inlinable
    mutating func append(_ slot: LogIndex, mayBegin: Bool) -> LogIndex {
        let begins = mayBegin && isFull
        last &+= 1
        if begins {
            segments.append(Segment(first: last, highestSlot: slot))
        } else if segments[segments.count &- 1].highestSlot < slot {
            segments[segments.count &- 1].highestSlot = slot
        }
        return LogIndex(last)
    }

    /// Discards the leading segments that contain no slot after `slot`.
    ///
    /// - Returns: the position of the last discarded record, or nil.
    mutating func discard(through slot: LogIndex) -> LogIndex? {
        var count = 0
        while count + 1 < segments.count, segments[count].highestSlot <= slot { count += 1 }
        guard count > 0 else { return nil }
        segments.removeFirst(count)
        return LogIndex(segments[0].first).previous
    }

    /// Records a recovered record.
    mutating func recover(_ position: LogIndex, slot: LogIndex, mayBegin: Bool) {
        if segments.isEmpty { last = position.rawValue - 1 }
        _ = append(slot, mayBegin: mayBegin || segments.isEmpty)
    }
}
