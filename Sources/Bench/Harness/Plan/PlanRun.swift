import LoadGeneration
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

    /// Runs interleaved trials in a number of blocks. It returns the results in order, without the last ones if those
    /// measured nothing.
    package typealias Together = (
        _ trials: [PlannedTrial], _ blocks: Int
    ) -> (results: [Result], failure: (trial: PlannedTrial, error: any Error)?)

    /// Runs the plan's interleavings; if nil, all trials run one after the other.
    package var together: Together?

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
        let interleavings = Dictionary(plan.interleavings.map { ($0.places.lowerBound, $0) }) { first, _ in first }
        var place = 0
        while place < plan.trials.count, !interruption.isRequested {
            if let together, let interleaving = interleavings[place] {
                guard try run(interleaving, of: plan, together, progress, &outcome) else { break }
                place = interleaving.places.upperBound
            } else {
                guard try run(plan.trials[place], of: plan, interruption, progress, &outcome) else { break }
                place += 1
            }
        }
        outcome.isInterrupted = interruption.isRequested
        return outcome
    }

    /// Runs a trial and those that follow from it, and returns whether the plan goes on.
    private func run(
        _ planned: PlannedTrial, of plan: Plan, _ interruption: Interruption, _ progress: some PlanProgress<Result>,
        _ outcome: inout Outcome
    ) throws -> Bool {
        var own: [Result] = []
        var upNext: PlannedTrial? = planned
        while var trial = upNext {
            if interruption.isRequested { return false }
            trial.number = outcome.results.count + 1
            progress.began(trial, of: plan)
            let result: Result
            do {
                guard let ended = try perform(trial) else { return false }
                result = ended
            } catch {
                outcome.failure = (trial, error)
                return false
            }
            outcome.results.append(result)
            own.append(result)
            try save(result)
            progress.ended(trial, result)
            upNext = follow(planned, own)
        }
        return true
    }

    /// Runs interleaved trials, and returns whether the plan goes on.
    private func run(
        _ interleaving: Interleaving, of plan: Plan, _ together: Together, _ progress: some PlanProgress<Result>,
        _ outcome: inout Outcome
    ) throws -> Bool {
        var trials = Array(plan.trials[interleaving.places])
        for place in trials.indices { trials[place].number = outcome.results.count + place + 1 }
        progress.began(together: trials, of: plan)
        let (results, failure) = together(trials, interleaving.blocks)
        for (trial, result) in zip(trials, results) {
            if trial.number != trials[0].number { progress.began(trial, of: plan) }
            outcome.results.append(result)
            try save(result)
            progress.ended(trial, result)
        }
        outcome.failure = failure
        return failure == nil && results.count == trials.count
    }
}

/// An observer of a plan's progress.
package protocol PlanProgress<Result> {
    associatedtype Result: Sendable
    func began(_ plan: Plan)
    func began(_ trial: PlannedTrial, of plan: Plan)
    /// Called in place of the first trial's beginning, when interleaved trials begin.
    func began(together trials: [PlannedTrial], of plan: Plan)
    func ended(_ trial: PlannedTrial, _ result: Result)
    func ended()
}

extension PlanProgress {
    package func began(together trials: [PlannedTrial], of plan: Plan) { began(trials[0], of: plan) }
}
