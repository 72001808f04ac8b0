import Statistics

/// The result of a saturation search: its trials, in order, and the answer; a pure function of the records.
public struct SaturationOutcome: Sendable {
    /// One trial of a search.
    public struct Step: Sendable {
        /// The trial.
        public var record: TrialRecord
        /// The trial's measurement of its rate; nil if it was interrupted.
        public var measured: SaturationStep?
        /// Whether another trial at its rate passed.
        package var hasPassedAgain: Bool
    }

    /// The search's objective and limits.
    public let request: SaturationRequest
    /// The trials, in the order in which they were run.
    public let steps: [Step]
    /// The answer, which is provisional if the search was interrupted.
    public let answer: SaturationAnswer
    /// The rate that each finished search found, in operations per second.
    package let rates: [Double]
    /// The range in which another answer falls nine times out of ten; nil unless several searches have each found one.
    package let bounds: ClosedRange<Double>?
    /// Whether the search was interrupted before it finished.
    public let isBrokenOff: Bool
    private let search: SaturationSearch

    /// The searches that some records belong to, in order.
    public static func all(in records: [TrialRecord]) -> [SaturationOutcome] {
        let searched = records.filter { $0.plan.search != nil }
        return searched.orderedGroups { Self.key(of: $0.plan) }.compactMap { SaturationOutcome($0.members) }
    }

    /// The settings that all trials of one search share.
    private static func key(of plan: PlannedTrial) -> PlannedTrial {
        var key = plan.offering(perSecond: 0)
        (key.number, key.seed, key.workload.seed) = (0, 0, 0)
        return key
    }

    private init?(_ records: [TrialRecord]) {
        guard let first = records.first, let request = first.plan.search else { return nil }
        let search = request.search(of: first.plan)
        let measured = records.map { SaturationStep($0, request.objective) }
        let history = measured.compactMap { $0 }
        steps = zip(records, measured).map { record, measured in
            Step(
                record: record, measured: measured,
                hasPassedAgain: measured.map { step in
                    history.contains { $0.offeredPerSecond == step.offeredPerSecond && search.passes($0) }
                } ?? false)
        }
        let repeated = RepeatedSearch(search, times: request.searches ?? 1, after: history)
        self.request = request
        self.search = search
        (answer, rates, bounds) = (repeated.answer, repeated.rates, repeated.bounds)
        isBrokenOff = repeated.nextRate != nil
    }

    /// Whether a trial by itself met the objective.
    public func passed(_ step: Step) -> Bool { step.measured.map(search.passes) ?? false }

    /// The last passing trial at the answer's rate.
    public var best: TrialRecord? {
        guard let rate = answer.rate else { return nil }
        return steps.last { $0.measured?.offeredPerSecond == rate && passed($0) }?.record
    }

    /// Whether no rate met the objective.
    public var neverMet: Bool { if case .never = answer { true } else { false } }

    /// Whether the search found the maximum, rather than only a lower bound.
    public var foundMaximum: Bool { if case .maximum = answer { true } else { false } }
}
