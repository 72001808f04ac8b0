import Verification

/// Finds a counter of tokens that all locks share, and that a fault has set back.
///
/// Tokens are promised to grow only for each lock. The load may raise such a counter again before the lock with the
/// lost token is granted anew, and then no history shows the defect.
enum TokenCounter {
    /// New locks whose tokens have grown with all others. Fewer may do so by chance.
    private static let leastStakedLocks = 3

    /// Unknown if tokens grew across all locks, and then fell below that of a staked lock.
    static func verdict(of holds: some Collection<LockHoldRecord>, isStaked: (UInt32) -> Bool) -> Verdict {
        guard holds.count(where: { isStaked($0.lock) }) >= leastStakedLocks else { return .correct }
        var coming = holds.sorted { $0.granted < $1.granted }[...]
        var staked: Set<UInt32> = []
        // Concurrent grants may have equal tokens, which no shared counter gives.
        var tokens: Set<UInt64> = []
        var highest: LockHoldRecord?
        for hold in holds.sorted(by: { $0.requested < $1.requested }) {
            while let earlier = coming.first, earlier.granted < hold.requested {
                coming.removeFirst()
                guard tokens.insert(earlier.token).inserted else { return .correct }
                if isStaked(earlier.lock) { staked.insert(earlier.lock) }
                if earlier.token >= highest?.token ?? 0 { highest = earlier }
            }
            guard let highest, hold.token <= highest.token else { continue }
            guard staked.count >= leastStakedLocks, isStaked(highest.lock) else { break }
            return .unknown(
                reason:
                    "all locks seem to share one counter of tokens, and it gave out \(hold.token) after \(highest.token)"
            )
        }
        return .correct
    }
}
