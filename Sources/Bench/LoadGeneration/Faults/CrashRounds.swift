import Records

/// Follows a ``CrashSeries``, and tells after which round it ends.
struct CrashRounds {
    private let series: CrashSeries
    private var rounds = 0
    private var bestOfRound = CrashTarget.none
    /// Whether the latest whole round has still found a new step, so that there may be more.
    private(set) var mayHaveMissedSteps = false

    init(_ series: CrashSeries) { self.series = series }

    mutating func note(_ target: CrashTarget) { bestOfRound = max(bestOfRound, target) }

    /// Returns whether the series ends after so many faults.
    ///
    /// - Parameter elapsed: the time since it began.
    mutating func ends(afterFaults count: Int, elapsed: UInt64) -> Bool {
        guard count == (rounds + 1) * series.faultsPerRound else { return false }
        let best = bestOfRound
        rounds += 1
        bestOfRound = .none
        mayHaveMissedSteps = best == .newStep
        return rounds >= series.leastRounds && (best == .none || elapsed > CrashSeries.longestNanoseconds)
    }
}
