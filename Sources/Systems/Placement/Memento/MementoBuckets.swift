import ProtocolKit

/// MementoHash (Coluzzi, Brocco, Antonucci & Leidi, arXiv:2306.09783, 2023): jump consistent hash that remembers
/// removed buckets. Any bucket can be removed and there is no capacity limit; memory grows with the removed buckets
/// only. Movement is minimal and shares are exactly even.
///
/// A key that jumps to a removed bucket is rehashed among the buckets that remained at that removal, until it reaches
/// one in use.
public struct MementoBuckets: BucketFunction {
    /// Any node can be removed, and the capacity is unlimited.
    public static let facts = PlacementFacts(
        name: "memento", summary: "jump consistent hash that remembers removed nodes, so any node can leave",
        source: "Coluzzi et al. 2023", afterReturn: .inReverseOrder, lookup: .logarithmic)

    /// Buckets that are in use or remembered; the paper's n.
    @usableFromInline private(set) var size: Int
    @usableFromInline private(set) var removed = ReplacementTable()

    /// Begins with the buckets `0..<buckets`.
    public init(buckets: Int, configuration: NoOptions = NoOptions()) { size = buckets }

    /// The removed buckets with their replacements.
    public var memoryBytes: Int { removed.memoryBytes }

    /// The bucket of a key; the paper's algorithm 4.
    @inlinable
    public func bucket(of key: UInt64) -> Int {
        var bucket = JumpBuckets.bucket(of: key, among: size)
        if removed.isEmpty { return bucket }
        while let left = removed.replacement(of: bucket) {
            let draw = SplitMix.mix(key ^ (UInt64(bucket + 1) &* SplitMix.step))
            bucket = Int(truncatingIfNeeded: SplitMix.reduce(draw, below: UInt64(left)))
            // A bucket that was removed earlier had been replaced already when this list was made.
            while let earlier = removed.replacement(of: bucket), earlier >= left { bucket = earlier }
        }
        return bucket
    }

    /// Restores the most recently removed bucket, or appends a new one.
    public mutating func add() -> Int {
        if let bucket = removed.popLast() { return bucket }
        size += 1
        return size - 1
    }

    /// Remembers the bucket, unless it is the last one and all others are in use.
    public mutating func remove(_ bucket: Int) {
        if removed.isEmpty, bucket == size - 1 {
            size -= 1
        } else {
            removed.append(bucket, replacement: size - removed.count - 1)
        }
    }
}

/// Removed buckets, each with the bucket that replaces it, which is also the number of buckets that were left in use. A
/// hash table with linear probing, from which only the last entry can be taken away.
@usableFromInline
struct ReplacementTable: Sendable {
    @usableFromInline
    struct Entry: Sendable {
        @usableFromInline var bucket: Int32
        @usableFromInline var replacement: Int32
    }

    private static let empty = Entry(bucket: -1, replacement: 0)

    /// At most half full; empty cells have the bucket −1.
    @usableFromInline private(set) var cells: [Entry] = []
    /// The right shift that turns a hash into a cell index.
    @usableFromInline private(set) var shift: UInt64 = 0
    /// In the order of removal.
    private var entries: [Entry] = []

    var count: Int { entries.count }
    @usableFromInline var isEmpty: Bool { cells.isEmpty }
    var memoryBytes: Int { cells.capacity * MemoryLayout<Entry>.stride }

    @inlinable @inline(__always)
    func replacement(of bucket: Int) -> Int? {
        cells.withUnsafeBufferPointer { cells in
            var cell = place(of: Int32(truncatingIfNeeded: bucket))
            while cells[cell].bucket >= 0 {
                if cells[cell].bucket == Int32(truncatingIfNeeded: bucket) { return Int(cells[cell].replacement) }
                cell = (cell &+ 1) & (cells.count &- 1)
            }
            return nil
        }
    }

    @inlinable @inline(__always)
    func place(of bucket: Int32) -> Int {
        Int(truncatingIfNeeded: (UInt64(UInt32(bitPattern: bucket)) &* SplitMix.step) &>> shift)
    }

    mutating func append(_ bucket: Int, replacement: Int) {
        let entry = Entry(bucket: Int32(bucket), replacement: Int32(replacement))
        entries.append(entry)
        if 2 * entries.count > cells.count { grow() } else { insert(entry) }
    }

    /// Removes the newest entry. No tombstone is needed, because no other entry has probed past its cell.
    mutating func popLast() -> Int? {
        guard let last = entries.popLast() else { return nil }
        var cell = place(of: last.bucket)
        while cells[cell].bucket != last.bucket { cell = (cell + 1) & (cells.count - 1) }
        cells[cell] = Self.empty
        if entries.isEmpty { cells = [] }
        return Int(last.bucket)
    }

    private mutating func grow() {
        let size = max(4, 2 * cells.count)
        cells = [Entry](repeating: Self.empty, count: size)
        shift = UInt64(64 - size.trailingZeroBitCount)
        for entry in entries { insert(entry) }
    }

    private mutating func insert(_ entry: Entry) {
        var cell = place(of: entry.bucket)
        while cells[cell].bucket >= 0 { cell = (cell + 1) & (cells.count - 1) }
        cells[cell] = entry
    }
}
