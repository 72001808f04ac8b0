/// The connections to a pooler that wait for the answer to a statement which has timed out.
///
/// If one of them closed, the pooler would open another session while the old one goes on waiting. A stall would so
/// fill the server. But the old session may hang on a dead primary, so now and then the oldest connection leaves.
struct PoolWaits: Sendable {
    private static let firstGap = UInt64.seconds(2)

    /// The oldest first.
    private var numbers: [Int] = []
    private var gap = firstGap
    private var nextLeave: UInt64 = 0

    mutating func add(_ number: Int, at now: UInt64) {
        if numbers.isEmpty {
            gap = Self.firstGap
            nextLeave = now + gap
        }
        numbers.append(number)
    }

    mutating func remove(_ number: Int) { numbers.removeAll { $0 == number } }

    /// Each connection that leaves doubles the wait of the next.
    mutating func takeLeave(of number: Int, at now: UInt64) -> Bool {
        guard numbers.first == number, now >= nextLeave else { return false }
        gap *= 2
        nextLeave = now + gap
        return true
    }
}
