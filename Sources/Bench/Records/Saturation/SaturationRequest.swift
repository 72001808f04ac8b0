import Statistics
import Workload

/// The parameters of a search for the highest rate that meets an objective, stored in each trial of the search.
public struct SaturationRequest: Sendable, Hashable, Codable {
    /// The default starting rate, in operations per second.
    public static let usualStart = 1_000.0
    /// The default window, which is short because a search runs many trials and repeats rates.
    package static let usualWindowNanoseconds: UInt64 = 1_000_000_000
    package static let usualWarmUpNanoseconds: UInt64 = 300_000_000
    /// The default number of searches: the fewest whose spread gives a usable interval.
    package static let usualSearches = 3

    /// The conditions that a rate must meet.
    public var objective: SaturationObjective
    /// The first rate, in operations per second.
    public var startPerSecond: Double
    /// How far apart the bounds of the answer may be, as a share of the rate.
    public var tolerance = 0.1
    /// The most trials of one search.
    public var mostSteps = 30
    /// How often the search is made; once if nil.
    package var searches: Int?

    /// Creates a request.
    public init(objective: SaturationObjective, startPerSecond: Double) {
        self.objective = objective
        self.startPerSecond = startPerSecond
    }

    /// Creates the search, limited to rates that a schedule can hold.
    ///
    /// Each window has at least 100 operations, unless the starting rate is lower.
    func search(of trial: PlannedTrial) -> SaturationSearch {
        let seconds = Double(trial.windowNanoseconds) / 1e9
        let whole = Double(trial.windowNanoseconds + trial.warmUpNanoseconds) / 1e9
        let highest = min(10_000_000, 0.99 * Double(ArrivalSchedule.largestCount) / whole)
        let lowest = min(startPerSecond, max(1, 100 / seconds), highest)
        return SaturationSearch(
            start: startPerSecond, tolerance: tolerance, mostSteps: mostSteps, rates: lowest...highest)
    }

    /// Returns the search's next trial, or nil if the search has finished.
    ///
    /// - Parameters:
    ///   - records: its trials so far.
    ///   - trial: the trial that it began with.
    package func next(after records: [TrialRecord], of trial: PlannedTrial) -> PlannedTrial? {
        let steps = records.compactMap { SaturationStep($0, objective) }
        guard let rate = RepeatedSearch(search(of: trial), times: searches ?? 1, after: steps).nextRate else {
            return nil
        }
        var next = trial.offering(perSecond: rate)
        // Vary the seed, so that a retry is an independent sample.
        next.seed = trial.seed &+ UInt64(records.count)
        next.workload.seed = next.seed
        return next
    }
}

extension SaturationStep {
    /// A trial's measurement of its rate; nil for one that was interrupted or had no rate.
    ///
    /// Achieved operations are counted inside the window, as a share of those that the schedule really offered in it.
    public init?(_ record: TrialRecord, _ objective: SaturationObjective) {
        guard let rate = record.plan.offeredPerSecond, !record.isInterrupted, record.windowNanoseconds > 0 else {
            return nil
        }
        let share = record.achievedShare
        self.init(
            offeredPerSecond: rate, achievedPerSecond: rate * share,
            meetsObjective: objective.judge(record).allSatisfy(\.hasPassed),
            isGeneratorLimited: TrialValidity.isGeneratorAtFault(record),
            isHostBusy: TrialValidity.hostNoise(record) != nil)
    }
}
