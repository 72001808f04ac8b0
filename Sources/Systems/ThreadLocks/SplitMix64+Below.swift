import Workload

// The generator has one word of state, so each thread can cheaply have its own. Back-off and think times need speed
// more than statistical quality.
extension SplitMix64 {
    /// A number in `0..<bound`, by multiplication (Lemire 2019) without the rejection: the bias is below bound / 2³².
    @inline(__always)
    mutating func below(_ bound: UInt32) -> UInt32 {
        UInt32(truncatingIfNeeded: ((next() >> 32) &* UInt64(bound)) >> 32)
    }
}
