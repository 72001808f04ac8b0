import Records

/// Follows a ``CrashSeries``, and tells what comes after each round.
///
/// Any restart may get a crash within its recovery, since only some crashes leave half-done work to recover.
struct CrashRounds {
    struct Sequel: Equatable {
        /// Whether the next round comes at once if a node is at an untested step of its recovery.
        var aimsAtRecovery: Bool
        /// Whether another round follows otherwise.
        var goesOn: Bool
    }

    private static let mostInRecoveries = 14
    /// A node that writes all the time would never get back to its load.
    private static let mostInOneRecovery = 10
    /// Resumed work gets no further crashes when so many recoveries have outlasted theirs.
    private static let mostUnfollowedRecoveries = 3

    private let series: CrashSeries
    private var rounds = 0
    private var inRecoveries = 0
    /// Those of them since the latest crash in service.
    private var inLatestRecovery = 0
    /// The recoveries that have gone on after the most crashes that one may get.
    private var unfollowedRecoveries = 0
    /// The latest rounds that have met no step.
    private var vainRounds = 0
    private var isInRecovery = false
    private var bestOfRound = CrashTarget.none
    /// The same for the latest round outside a recovery.
    private var latestBest = CrashTarget.newStep
    /// Whether a recovery has had no untested step since the latest crash at a new one.
    private var isRecoveryTested = false

    init(_ series: CrashSeries) { self.series = series }

    var faultsPerRound: Int { series.faultsPerRound }
    var hasIdleRecoveries: Bool { series.hasIdleRecoveries }
    var nodesOfTakeovers: [Int]? { series.focus.nodesOfTakeovers }

    /// What would stay untested if the series ended now.
    var omission: CrashSeries.Omission? {
        if hasIdleRecoveries { return unfollowedRecoveries == 0 && latestBest == .none ? nil : .recoveries }
        if latestBest == .newStep { return .steps }
        if nodesOfTakeovers != nil, vainRounds < series.leastRounds { return .steps }
        return !testsRecoveries || isRecoveryTested ? nil : .recoveries
    }

    var testsRecoveries: Bool { series.focus == .all || series.focus == .rareWork }

    mutating func note(_ target: CrashTarget) { bestOfRound = max(bestOfRound, target) }

    mutating func note(inRecovery target: CrashTarget) {
        isInRecovery = target != .none
        isRecoveryTested = target == .none
    }

    /// Nil within a round.
    ///
    /// - Parameter elapsed: the time since the series began.
    mutating func sequel(afterFaults count: Int, elapsed: UInt64) -> Sequel? {
        guard count == (rounds + 1) * series.faultsPerRound else { return nil }
        endRound()
        guard elapsed <= series.focus.longestNanoseconds else { return Sequel(aimsAtRecovery: false, goesOn: false) }
        // Only the death of some nodes causes a takeover.
        let counted = nodesOfTakeovers == nil ? rounds - inRecoveries : vainRounds
        let goesOn = counted < series.leastRounds || latestBest != .none
        if hasIdleRecoveries {
            return Sequel(
                aimsAtRecovery: inLatestRecovery < Self.mostInOneRecovery,
                goesOn: goesOn && unfollowedRecoveries < Self.mostUnfollowedRecoveries)
        }
        // The load of that series mostly reads, so it seldom writes over what a recovery has damaged.
        let hasSpareRounds = series.focus == .requests && !goesOn
        return Sequel(
            aimsAtRecovery: (testsRecoveries || hasSpareRounds) && inRecoveries < Self.mostInRecoveries, goesOn: goesOn)
    }

    private mutating func endRound() {
        rounds += 1
        vainRounds = bestOfRound == .none ? vainRounds + 1 : 0
        if isInRecovery { inRecoveries += 1 } else { latestBest = bestOfRound }
        inLatestRecovery = isInRecovery ? inLatestRecovery + 1 : 0
        if inLatestRecovery == Self.mostInOneRecovery { unfollowedRecoveries += 1 }
        if bestOfRound == .newStep { isRecoveryTested = false }
        bestOfRound = .none
        isInRecovery = false
    }
}
