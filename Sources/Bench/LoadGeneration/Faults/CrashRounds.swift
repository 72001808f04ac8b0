import Records

/// Follows a ``CrashSeries``, and tells what comes after each round.
struct CrashRounds {
    enum Sequel {
        case round
        /// The next round comes at once if a node is at an untested step of its recovery. If not, the series ends.
        case recovery
        case end
    }

    private static let mostInRecoveries = 8

    private let series: CrashSeries
    private var rounds = 0
    private var inRecoveries = 0
    private var bestOfRound = CrashTarget.none
    /// What would stay untested if the series ended now.
    private(set) var omission: CrashSeries.Omission? = .steps

    init(_ series: CrashSeries) { self.series = series }

    var faultsPerRound: Int { series.faultsPerRound }

    mutating func note(_ target: CrashTarget) { bestOfRound = max(bestOfRound, target) }

    /// Notes that a recovery has had no untested step.
    mutating func noteTestedRecovery() { omission = nil }

    /// Nil within a round.
    ///
    /// - Parameter elapsed: the time since the series began.
    mutating func sequel(afterFaults count: Int, elapsed: UInt64) -> Sequel? {
        guard count == (rounds + 1) * series.faultsPerRound else { return nil }
        let best = bestOfRound
        rounds += 1
        bestOfRound = .none
        omission = best == .newStep ? .steps : series.focus == .requests ? nil : .recoveries
        guard elapsed <= CrashSeries.longestNanoseconds else { return .end }
        guard inRecoveries > 0 || (rounds >= series.leastRounds && best == .none) else { return .round }
        inRecoveries += 1
        return series.focus == .requests || inRecoveries > Self.mostInRecoveries ? .end : .recovery
    }
}
