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
        var stakedLocks: Set<UInt32> = []
        // A counter for each lock begins low, so its first token exceeds no earlier one.
        var grownLocks = 0
        var highest: LockHoldRecord?
        // A clock gives equal tokens at any time. A counter does so only after it has been set back.
        var tokens: Set<UInt64> = []
        var hasRepeat = false
        for hold in holds.sorted(by: { $0.requested < $1.requested }) {
            while let earlier = coming.first, earlier.granted < hold.requested {
                coming.removeFirst()
                if !tokens.insert(earlier.token).inserted { hasRepeat = true }
                guard highest.map({ earlier.token > $0.token }) ?? true else { continue }
                guard !hasRepeat else { return .correct }
                highest = earlier
            }
            let isNew = isStaked(hold.lock) && stakedLocks.insert(hold.lock).inserted
            guard let highest else { continue }
            guard hold.token <= highest.token else {
                if isNew { grownLocks += 1 }
                continue
            }
            guard grownLocks >= leastStakedLocks, isStaked(highest.lock) else { break }
            return .unknown(
                reason:
                    "all locks seem to share one counter of tokens, and it gave out \(hold.token) after \(highest.token)"
            )
        }
        return .correct
    }
}
