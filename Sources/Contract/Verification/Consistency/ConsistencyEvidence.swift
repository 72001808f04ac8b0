/// The consistency observed in a run, regardless of the system's promise: the models satisfied and read staleness.
public struct ConsistencyEvidence: Sendable, Hashable, Codable {
    /// A model and its verdict.
    public struct Level: Sendable, Hashable, Codable {
        /// The model.
        public var model: ConsistencyModel
        /// Whether the history satisfies the model.
        public var verdict: Verdict

        /// Creates a level.
        public init(model: ConsistencyModel, verdict: Verdict) {
            self.model = model
            self.verdict = verdict
        }
    }

    /// Every model, from the strongest to the weakest.
    public var levels: [Level]
    /// How old the reads were.
    public var staleness: StalenessReport

    /// Creates evidence from existing results.
    public init(levels: [Level], staleness: StalenessReport) {
        self.levels = levels
        self.staleness = staleness
    }

    /// Judges a history by every model.
    ///
    /// - Parameters:
    ///   - known: verdicts that are already available, possibly from other checkers.
    ///   - budget: the total budget for checking the other models.
    public init(
        history: [KeyValueOperation], known: [ConsistencyModel: Verdict] = [:],
        budget: ConsistencyChecker.Budget = .init()
    ) {
        levels = Self.levels(of: history, known: known, budget: budget)
        staleness = Staleness.measure(history)
    }

    /// Checks every model, strongest first, each within a share of `budget`. Skips models that are `known` or implied
    /// by a stronger model that holds.
    private static func levels(
        of history: [KeyValueOperation], known: [ConsistencyModel: Verdict], budget: ConsistencyChecker.Budget
    ) -> [Level] {
        var levels: [Level] = []
        let deadline = ContinuousClock.now + budget.time
        for (place, model) in ConsistencyModel.allCases.enumerated() {
            let verdict: Verdict
            if levels.contains(where: { $0.verdict == .correct && $0.model.implies(model) }) {
                verdict = .correct
            } else if let judged = known[model], !judged.isUnknown {
                verdict = judged
            } else {
                var share = budget
                share.time = max(.zero, deadline - .now) / (ConsistencyModel.allCases.count - place)
                verdict = ConsistencyChecker.check(history: history, model: model, budget: share)
            }
            levels.append(Level(model: model, verdict: verdict))
        }
        return levels
    }

    /// The strongest model that the history is proved to satisfy; `nil` when none is.
    public var earned: ConsistencyModel? { levels.first { $0.verdict.isCorrect }?.model }

    /// Whether every model stronger than ``earned`` is proved to be violated.
    public var isSettled: Bool { !levels.prefix { !$0.verdict.isCorrect }.contains { $0.verdict.isUnknown } }
}
