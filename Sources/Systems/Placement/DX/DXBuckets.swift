import ProtocolKit

/// DxHash (Dong & Wang, arXiv:2107.07930, 2021): a key draws buckets from a pseudo-random sequence of its own until one
/// is in use. Any bucket can be removed, movement is minimal and shares are exactly even. The capacity is a power of
/// two and fixed at creation.
public struct DXBuckets: BucketFunction {
    /// Any node can be removed, and the capacity is fixed.
    public static let facts = PlacementFacts(
        name: "dx", summary: "any node can leave; a key draws buckets until one is in use; one bit per bucket",
        source: "Dong & Wang 2021", hasFixedCapacity: true, afterReturn: .inReverseOrder)

    /// A bit for each bucket: whether it is in use.
    @usableFromInline private(set) var inUse: [UInt64]
    /// The right shift that turns a random value into a bucket number.
    @usableFromInline let shift: UInt64
    /// The stack of unused buckets.
    private var free: [UInt32]

    /// Begins with the buckets `0..<buckets`, and room for more.
    public init(buckets: Int, configuration: FixedRoom = FixedRoom()) throws(PlacementError) {
        let wanted = max(2, try configuration.capacity(for: buckets))
        let bits = UInt64.bitWidth - (UInt64(wanted) - 1).leadingZeroBitCount
        shift = UInt64(64 - bits)
        inUse = [UInt64](repeating: 0, count: max(1, (1 << bits) / 64))
        for bucket in 0..<buckets { inUse[bucket / 64] |= 1 << UInt64(bucket % 64) }
        free = (UInt32(buckets)..<(UInt32(1) << UInt32(bits))).reversed()
    }

    /// One bit per bucket of capacity.
    public var memoryBytes: Int { inUse.capacity * MemoryLayout<UInt64>.stride }

    /// The bucket of a key.
    ///
    /// - Complexity: expected O(a/n), for a buckets of which n are in use.
    @inlinable
    public func bucket(of key: UInt64) -> Int {
        inUse.withUnsafeBufferPointer { inUse in
            var state = key
            while true {
                state &+= SplitMix.step
                let bucket = SplitMix.mix(state) &>> shift
                if (inUse[Int(truncatingIfNeeded: bucket >> 6)] &>> (bucket & 63)) & 1 != 0 {
                    return Int(truncatingIfNeeded: bucket)
                }
            }
        }
    }

    /// Restores the most recently removed bucket.
    public mutating func add() throws(PlacementError) -> Int {
        guard let bucket = free.popLast() else {
            throw .full(function: Self.facts.name, capacity: 1 << (64 - Int(shift)))
        }
        inUse[Int(bucket) / 64] |= 1 << UInt64(bucket % 64)
        return Int(bucket)
    }

    /// Clears the bucket's bit.
    public mutating func remove(_ bucket: Int) {
        inUse[bucket / 64] &= ~(1 << UInt64(bucket % 64))
        free.append(UInt32(bucket))
    }
}
