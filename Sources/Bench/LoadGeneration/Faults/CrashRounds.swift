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

    private let series: CrashSeries
    private var rounds = 0
    private var inRecoveries = 0
    /// Those of them since the latest crash in service.
    private var inLatestRecovery = 0
    /// Whether a recovery that has had crashes has then come to its end.
    private var hasFollowedRecovery = false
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
    /// Whether the users wait from each kill until the recovery is over.
    var hasIdleRecoveries: Bool { series.focus == .resumedWork }
    var nodesOfTakeovers: [Int]? { series.focus.nodesOfTakeovers }

    /// What would stay untested if the series ended now.
    var omission: CrashSeries.Omission? {
        if series.focus == .resumedWork {
            return hasFollowedRecovery || (inRecoveries == 0 && isRecoveryTested) ? nil : .recoveries
        }
        if latestBest == .newStep { return .steps }
        if nodesOfTakeovers != nil, vainRounds < series.leastRounds { return .steps }
        return !testsRecoveries || isRecoveryTested ? nil : .recoveries
    }

    var testsRecoveries: Bool { series.focus == .all || series.focus == .rareWork }

    mutating func note(_ target: CrashTarget) { bestOfRound = max(bestOfRound, target) }

    mutating func note(inRecovery target: CrashTarget) {
        isInRecovery = target != .none
        isRecoveryTested = target == .none
        if isRecoveryTested, inLatestRecovery > 0 { hasFollowedRecovery = true }
    }

    /// Nil within a round.
    ///
    /// - Parameter elapsed: the time since the series began.
    mutating func sequel(afterFaults count: Int, elapsed: UInt64) -> Sequel? {
        guard count == (rounds + 1) * series.faultsPerRound else { return nil }
        endRound()
        guard elapsed <= CrashSeries.longestNanoseconds else { return Sequel(aimsAtRecovery: false, goesOn: false) }
        // Only the death of some nodes causes a takeover.
        let counted = nodesOfTakeovers == nil ? rounds - inRecoveries : vainRounds
        if series.focus == .resumedWork {
            return Sequel(
                aimsAtRecovery: inLatestRecovery < Self.mostInOneRecovery,
                goesOn: counted < series.leastRounds || latestBest == .newStep)
        }
        let goesOn = counted < series.leastRounds || latestBest != .none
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
        if bestOfRound == .newStep { isRecoveryTested = false }
        bestOfRound = .none
        isInRecovery = false
    }
}
