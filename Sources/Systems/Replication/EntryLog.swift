import ByteCoding
import ProtocolKit
import Verification

/// An in-memory log that stores the entries after `baseIndex` in one contiguous array.
///
/// An entry's tag identifies the leader that appended it: Raft's term or Zab's zxid. Tags never decrease within a log,
/// and two logs with the same tag at an index agree up to that index.
public struct EntryLog: ReplicaLog {
    @usableFromInline package var records: ContiguousArray<LogRecord> = []
    /// Slots before this one are discarded and hold nothing.
    @usableFromInline package var head = 0
    /// The last discarded index; zero when nothing is.
    public var baseIndex = LogIndex.zero
    /// The tag of the entry at `baseIndex`.
    @usableFromInline package var baseTag = UInt64(0)
    /// The number of truncations, after which an index may refer to a different entry.
    @usableFromInline package var truncations = UInt64(0)

    /// An empty log.
    @inlinable
    public init() {}

    /// The index of the last entry, or of the last discarded one.
    @inlinable
    public var lastIndex: LogIndex { LogIndex(baseIndex.rawValue &+ UInt64(records.count &- head)) }

    /// The tag of the last entry, or of the last discarded one.
    @inlinable
    public var lastTag: UInt64 { records.count == head ? baseTag : records[records.count &- 1].tag }

    /// The tag of the entry at an index, or nil if the entry is discarded or not yet appended.
    @inlinable
    public func tag(at index: LogIndex) -> UInt64? {
        if index.rawValue > baseIndex.rawValue {
            let slot = head &+ Int(truncatingIfNeeded: index.rawValue &- baseIndex.rawValue &- 1)
            return slot < records.count ? records[slot].tag : nil
        }
        return index == baseIndex ? baseTag : nil
    }

    /// The entry at an index after `baseIndex` and up to `lastIndex`.
    @inlinable
    public subscript(index: LogIndex) -> LogRecord {
        assert(index > baseIndex && index <= lastIndex, "entry \(index) is not in the log")
        return records[head &+ Int(truncatingIfNeeded: index.rawValue &- baseIndex.rawValue &- 1)]
    }

    /// Appends the entry at `lastIndex` + 1.
    @inlinable
    package mutating func append(_ record: LogRecord) {
        assert(record.index.rawValue == lastIndex.rawValue &+ 1, "entry \(record.index) leaves a gap")
        records.append(record)
    }

    /// A copy of entries from `first` on: at most `count`, and no more than about `bytes` of payload (at least one).
    @inlinable
    public func entries(from first: LogIndex, through last: LogIndex, count: Int, bytes: Int) -> ContiguousArray<
        LogRecord
    > {
        let start = head &+ Int(truncatingIfNeeded: first.rawValue &- baseIndex.rawValue &- 1)
        let available = Int(truncatingIfNeeded: last.rawValue &- first.rawValue &+ 1)
        let limit = start &+ min(count, available)
        var end = start
        var size = 0
        while end < limit {
            size &+= records[end].payload.count &+ 16
            if size > bytes, end > start { break }
            end &+= 1
        }
        return ContiguousArray(records[start..<end])
    }

    /// Copies up to `count` entries after an index, limited to about `bytes` of payload but at least one entry.
    ///
    /// The result is empty if there are no such entries or they were discarded.
    public func entries(after previous: LogIndex, count: Int, bytes: Int) -> ContiguousArray<LogRecord> {
        guard previous >= baseIndex, previous < lastIndex else { return [] }
        return entries(from: previous.next, through: lastIndex, count: count, bytes: bytes)
    }

    /// Removes the entries from an index on.
    package mutating func truncate(from index: LogIndex) {
        assert(index > baseIndex, "entry \(index) is discarded already")
        records.removeLast(Int(lastIndex.rawValue - index.rawValue) + 1)
        truncations += 1
    }

    /// Discards the entries through an index.
    public mutating func discard(through index: LogIndex) {
        guard index > baseIndex, let tag = tag(at: index) else { return }
        let count = Int(index.rawValue - baseIndex.rawValue)
        let nothing = LogRecord(index: .zero, tag: 0, kind: 0, payload: Bytes())
        for slot in head..<head + count { records[slot] = nothing }
        head += count
        baseIndex = index
        baseTag = tag
        if head == records.count {
            records.removeAll(keepingCapacity: records.capacity <= 1 << 16)
            head = 0
        } else if head >= 4_096, head * 2 >= records.count {
            records.removeSubrange(0..<head)
            head = 0
        }
    }

    /// Begins again after a snapshot that replaces everything.
    package mutating func reset(to mark: SnapshotMark) {
        records.removeAll()
        head = 0
        baseIndex = mark.index
        baseTag = mark.tag
        truncations += 1
    }

    /// The first index whose tag is at least `tag`; `lastIndex` + 1 if there is none.
    package func firstIndex(withTagAtLeast tag: UInt64) -> LogIndex {
        let slot = records[head...].partitioningIndex { $0.tag >= tag }
        return LogIndex(baseIndex.rawValue + UInt64(slot - head) + 1)
    }
}

// For logs whose tags are terms.
extension EntryLog {
    /// The term of the last entry, or of the last discarded one.
    @inlinable
    package var lastTerm: Term { Term(lastTag) }

    /// The term of the entry at an index, or nil if it is unknown.
    @inlinable
    package func term(at index: LogIndex) -> Term? {
        guard let tag = tag(at: index) else { return nil }
        return Term(tag)
    }

    /// The last index of a term, or nil if the log has no entry of it.
    package func lastIndex(ofTerm term: Term) -> LogIndex? {
        let index = firstIndex(withTagAtLeast: term.next.rawValue).previous
        return self.term(at: index) == term ? index : nil
    }
}
