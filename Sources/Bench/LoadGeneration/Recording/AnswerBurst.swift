/// Answers that came to one client in one read, for operations that it started together.
///
/// They have the same times, and a pipeline has many of them. The first is recorded in full. The others are only counted
/// here, and are recorded together when the burst ends.
struct AnswerBurst {
    /// The kinds that can be counted, from the first on.
    static var kinds: Int { SIMD8<UInt32>.scalarCount }

    /// -1 if there is no burst.
    var client = -1
    var intended: UInt64 = 0
    var sent: UInt64 = 0
    var received: UInt64 = 0
    /// The answers after the first, by kind.
    private(set) var counts = SIMD8<UInt32>.zero
    private(set) var isEmpty = true

    /// Counts an answer and returns true, if it belongs to the burst.
    @inline(__always)
    mutating func takes(kind: Int, client: Int, intended: UInt64, sent: UInt64, received: UInt64) -> Bool {
        guard (received, client, intended, sent) == (self.received, self.client, self.intended, self.sent),
            kind < Self.kinds
        else { return false }
        counts[kind] &+= 1
        isEmpty = false
        return true
    }
}
