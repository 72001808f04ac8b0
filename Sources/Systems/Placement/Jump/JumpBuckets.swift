import ProtocolKit

/// Jump consistent hash (Lamping & Veach, arXiv:1406.2294, 2014): no memory beyond the list of nodes, exactly even
/// shares, and the least possible movement; but nodes are numbered buckets, so only the last can be removed, and
/// weights aren't supported.
public struct JumpBuckets: CountedBuckets {
    /// Removing a bucket other than the last would move the keys of all that follow.
    public static let facts = PlacementFacts(
        name: "jump", summary: "jump consistent hash: no memory, even shares, only the last node can leave",
        source: "Lamping & Veach 2014", removal: .lastNode, afterReturn: .inReverseOrder, lookup: .logarithmic,
        takesIntegers: true)

    /// The number of buckets.
    public var count: Int

    /// Begins with the buckets `0..<buckets`.
    public init(buckets: Int, configuration: NoOptions = NoOptions()) { count = buckets }

    /// The paper's figure 1: the bucket of `key` among `buckets`, which must be at least 1.
    ///
    /// A linear congruential generator seeded with `key` draws the jumps. The result is the last jump below the number
    /// of buckets.
    ///
    /// - Complexity: O(log buckets), expected.
    @inlinable @inline(__always)
    public static func bucket(of key: UInt64, among buckets: Int) -> Int {
        precondition(buckets >= 1, "there must be at least one bucket")
        var key = key
        var bucket: Int64 = -1
        var next: Int64 = 0
        while next < Int64(buckets) {
            bucket = next
            key = key &* 2_862_933_555_777_941_757 &+ 1
            // At most 2³¹ times the number of buckets so far, which a Double and an Int64 both hold.
            next = Int64(Double(bucket &+ 1) * (2_147_483_648 / Double((key >> 33) &+ 1)))
        }
        return Int(bucket)
    }
}
