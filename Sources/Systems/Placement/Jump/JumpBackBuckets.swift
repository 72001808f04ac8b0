import ProtocolKit

/// JumpBackHash (Ertl, arXiv:2403.18682, 2024): jump consistent hash in constant expected time and without
/// floating-point numbers. Bit for bit as in hash4j.
///
/// As the number of buckets grows, a key's bucket changes at random points. The algorithm walks back through these
/// points, an interval [2ⁱ, 2ⁱ⁺¹) at a time, and stops at the first change below the number of buckets.
public struct JumpBackBuckets: CountedBuckets {
    /// Like jump consistent hash, it can remove only the last node.
    public static let facts = PlacementFacts(
        name: "jumpback", summary: "jump consistent hash in constant time: no memory, even shares, last in, first out",
        source: "Ertl 2024", removal: .lastNode, afterReturn: .inReverseOrder, takesIntegers: true)

    /// The number of buckets.
    public var count: Int

    /// Begins with the buckets `0..<buckets`.
    public init(buckets: Int, configuration: NoOptions = NoOptions()) { count = buckets }

    /// The bucket of `key` among `buckets`, which must be in 1..<2³¹. `key` must be a hash of good quality.
    ///
    /// - Complexity: O(1), expected.
    @inlinable @inline(__always)
    public static func bucket(of key: UInt64, among buckets: Int) -> Int {
        precondition(buckets >= 1 && buckets <= Int(Int32.max), "the number of buckets must be in 1..<2³¹")
        if buckets == 1 { return 0 }
        let count = UInt32(truncatingIfNeeded: buckets)
        var state = key &+ SplitMix.step
        let first = SplitMix.mix(state)
        // Each set bit marks an interval in which the bucket changes.
        var changes =
            UInt32(truncatingIfNeeded: first ^ (first >> 32)) & (.max &>> UInt32((count - 1).leadingZeroBitCount))
        while changes != 0 {
            let start: UInt32 = 1 &<< (31 &- UInt32(changes.leadingZeroBitCount))
            // Intervals alternate between the two halves of the first random value.
            let half = UInt32(truncatingIfNeeded: first &>> (UInt64(changes.nonzeroBitCount & 1) &* 32))
            let last = start &+ (half & (start &- 1))
            if last < count { return Int(last) }
            // The highest change was at or above the number of buckets: look for the ones below it, until one lies
            // below the interval.
            let mask = (start &<< 1) &- 1
            while true {
                state &+= SplitMix.step
                let draw = SplitMix.mix(state)
                let low = UInt32(truncatingIfNeeded: draw) & mask
                if low < start { break }
                if low < count { return Int(low) }
                let high = UInt32(truncatingIfNeeded: draw >> 32) & mask
                if high < start { break }
                if high < count { return Int(high) }
            }
            changes ^= start
        }
        return 0
    }
}
