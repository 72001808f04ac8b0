import ProtocolKit

/// AnchorHash (Mendelson, Vargaftik, Barabash, Lorenz, Keslassy & Orda, IEEE/ACM ToN 2021; arXiv:1812.09674), in the
/// form of algorithm 3: any bucket can be removed, movement is minimal and shares are exactly even. The capacity is
/// fixed at creation.
///
/// A removed bucket records how many buckets were still in use, and represents that working set. A key that maps to it
/// is rehashed into that set until it reaches a bucket in use. The sets aren't stored, but reconstructed from the
/// buckets' successors.
public struct AnchorBuckets: BucketFunction {
    /// Any node can be removed, and the capacity is fixed.
    public static let facts = PlacementFacts(
        name: "anchor", summary: "any node can leave; even shares, few steps, a fixed capacity",
        source: "Mendelson et al. 2021", hasFixedCapacity: true, afterReturn: .inReverseOrder)

    /// The part of a bucket that lookups read.
    @usableFromInline
    struct Cell: Sendable {
        /// The paper's A: the number of buckets in use after this one was removed; 0 while it is in use itself.
        @usableFromInline var left: UInt32
        /// The paper's K: the bucket that took its place.
        @usableFromInline var successor: UInt32
    }

    @usableFromInline private(set) var cells: [Cell]
    /// The paper's W: the buckets in use come first, in the order that removals gave them.
    private var order: [UInt32]
    /// The paper's L: where in `order` each bucket is, or was last.
    private var positions: [UInt32]
    /// Buckets in use; the paper's N.
    private var count: Int
    /// The stack of removed buckets, not including those that were never used.
    private var removed: [UInt32] = []

    /// Begins with the buckets `0..<buckets`, and room for more.
    public init(buckets: Int, configuration: FixedRoom = FixedRoom()) throws(PlacementError) {
        let capacity = try configuration.capacity(for: buckets)
        let all = (0..<UInt32(capacity))
        // Unused buckets count as removed, in descending order.
        cells = all.map { Cell(left: $0 < buckets ? 0 : $0, successor: $0) }
        order = Array(all)
        positions = Array(all)
        count = buckets
    }

    /// Two integers per bucket of capacity.
    public var memoryBytes: Int { cells.capacity * MemoryLayout<Cell>.stride }

    /// The bucket of a key.
    ///
    /// - Complexity: expected O((1 + ln(a/n))²), for a buckets of which n are in use.
    @inlinable
    public func bucket(of key: UInt64) -> Int {
        cells.withUnsafeBufferPointer { cells in
            var bucket = Int(truncatingIfNeeded: SplitMix.reduce(key, below: UInt64(cells.count)))
            while cells[bucket].left != 0 {
                let left = cells[bucket].left
                let draw = SplitMix.mix(key ^ (UInt64(bucket + 1) &* SplitMix.step))
                var next = Int(truncatingIfNeeded: SplitMix.reduce(draw, below: UInt64(left)))
                while cells[next].left >= left { next = Int(cells[next].successor) }
                bucket = next
            }
            return bucket
        }
    }

    /// Restores the most recently removed bucket.
    public mutating func add() throws(PlacementError) -> Int {
        guard count < cells.count else { throw .full(function: Self.facts.name, capacity: cells.count) }
        let bucket = removed.popLast() ?? UInt32(count)
        cells[Int(bucket)] = Cell(left: 0, successor: bucket)
        positions[Int(order[count])] = UInt32(count)
        order[Int(positions[Int(bucket)])] = bucket
        count += 1
        return Int(bucket)
    }

    /// Removes a bucket; the last in the order takes its place.
    public mutating func remove(_ bucket: Int) {
        count -= 1
        removed.append(UInt32(bucket))
        let successor = order[count]
        order[Int(positions[bucket])] = successor
        positions[Int(successor)] = positions[bucket]
        cells[bucket] = Cell(left: UInt32(count), successor: successor)
    }
}
