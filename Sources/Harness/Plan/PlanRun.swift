import Records

/// Runs a plan, trial by trial, and saves each result immediately.
///
/// Generic over the result, so that the sequencing (save before the next trial starts, stop when asked, lose nothing
/// that was measured) is tested without a cluster.
package struct PlanRun<Result: Sendable> {
    package struct Outcome {
        package var results: [Result]
        /// Whether a stop was requested: trials are missing, or the last one was cut short.
        package var isInterrupted: Bool
        /// The first trial that couldn't be run, and why; no further one was tried.
        package var failure: (trial: PlannedTrial, error: any Error)?
    }

    private let perform: (PlannedTrial) throws -> Result?
    private let save: (Result) throws -> Void
    private let follow: (PlannedTrial, [Result]) -> PlannedTrial?

    /// A run made of two steps.
    ///
    /// - Parameters:
    ///   - perform: runs one trial, to its end or until interrupted; nil if it was stopped before it had measured.
    ///   - save: keeps a result; called before the next trial starts.
    ///   - follow: derives a further trial from a planned trial's results, such as a search's next step; nil continues
    ///     with the plan.
    package init(
        perform: @escaping (PlannedTrial) throws -> Result?, save: @escaping (Result) throws -> Void,
        follow: @escaping (PlannedTrial, [Result]) -> PlannedTrial? = { _, _ in nil }
    ) {
        self.perform = perform
        self.save = save
        self.follow = follow
    }

    /// Runs the plan.
    ///
    /// - Throws: what `save` throws: a result that can't be kept ends the run at once.
    package func run(
        _ plan: Plan, interruption: Interruption, progress: some PlanProgress<Result>
    ) throws -> Outcome {
        var outcome = Outcome(results: [], isInterrupted: false, failure: nil)
        progress.began(plan)
        defer { progress.ended() }
        plan: for planned in plan.trials {
            var own: [Result] = []
            var upNext: PlannedTrial? = planned
            while var trial = upNext {
                if interruption.isRequested { break plan }
                trial.number = outcome.results.count + 1
                progress.began(trial, of: plan)
                let result: Result
                do {
                    guard let ended = try perform(trial) else { break plan }
                    result = ended
                } catch {
                    outcome.failure = (trial, error)
                    break plan
                }
                outcome.results.append(result)
                own.append(result)
                try save(result)
                progress.ended(trial, result)
                upNext = follow(planned, own)
            }
        }
        outcome.isInterrupted = interruption.isRequested
        return outcome
    }
}

/// An observer of a plan's progress.
package protocol PlanProgress<Result> {
    associatedtype Result: Sendable
    func began(_ plan: Plan)
    func began(_ trial: PlannedTrial, of plan: Plan)
    func ended(_ trial: PlannedTrial, _ result: Result)
    func ended()
}
