import Measurement

/// The times between the stakes that follow a fault's start or end. They grow, since most happens at once.
struct StakePace {
    /// How long stakes follow the end of a fault, while its node starts and catches up.
    static let recoveryNanoseconds = UInt64.seconds(30)
    private static let briskNanoseconds = UInt64.seconds(10)

    /// The gaps within the first ten seconds.
    let gaps: ClosedRange<UInt64>

    func gap(after elapsed: UInt64) -> UInt64 {
        let grown = max(gaps.lowerBound, elapsed / 12)
        return elapsed < Self.briskNanoseconds ? min(grown, gaps.upperBound) : grown
    }
}
