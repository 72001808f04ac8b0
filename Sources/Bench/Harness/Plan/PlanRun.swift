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
        var failures = TrialFailures()
        /// Whether a failure has ended the plan, so that no further trial was tried.
        var isAbandoned = false
        /// The results of trials that are among the failures too.
        var partialResults = 0

        /// The first trial that couldn't be run, and why.
        package var failure: TrialFailures.Failure? { failures.all.first }

        /// The number of the next trial. One that has failed keeps its own.
        fileprivate var nextNumber: Int { results.count - partialResults + failures.all.count + 1 }
    }

    /// Runs interleaved trials in a number of blocks. It returns a result for each, or nil if it has
    /// measured nothing.
    package typealias Together = (
        _ trials: [PlannedTrial], _ interleaving: Interleaving
    ) -> (results: [Result?], failures: [TrialFailures.Failure])

    /// Runs the plan's interleavings; if nil, all trials run one after the other.
    package var together: Together?
    /// Whether the plan goes on after a trial whose own servers have failed.
    package var outlastsFailures = false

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
        var outcome = Outcome(results: [], isInterrupted: false)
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
            trial.number = outcome.nextNumber
            if let error = outcome.failures.obstacle(to: trial) { return note((trial, error), in: &outcome) }
            progress.began(trial, of: plan)
            let result: Result
            do {
                guard let ended = try perform(trial) else { return false }
                result = ended
            } catch {
                return note((trial, error), in: &outcome)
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
        var trials: [PlannedTrial] = []
        for (number, var trial) in zip(outcome.nextNumber..., plan.trials[interleaving.places]) {
            trial.number = number
            if let error = outcome.failures.obstacle(to: trial) {
                outcome.failures.add((trial, error))
            } else {
                trials.append(trial)
            }
        }
        guard !trials.isEmpty else { return true }
        if trials.count > 1 { progress.began(together: trials, of: plan) } else { progress.began(trials[0], of: plan) }
        let (results, failures) = together(trials, interleaving)
        for failure in failures { _ = note(failure, in: &outcome) }
        var isWhole = true
        for (trial, result) in zip(trials, results) {
            guard let result else {
                if !failures.contains(where: { $0.trial.number == trial.number }) { isWhole = false }
                continue
            }
            if trial.number != trials[0].number { progress.began(trial, of: plan) }
            outcome.results.append(result)
            // A trial that has failed in a later block may still have a result.
            if failures.contains(where: { $0.trial.number == trial.number }) { outcome.partialResults += 1 }
            try save(result)
            progress.ended(trial, result)
        }
        return isWhole && !outcome.isAbandoned
    }

    /// Notes a failure, and returns whether the plan goes on.
    private func note(_ failure: TrialFailures.Failure, in outcome: inout Outcome) -> Bool {
        outcome.failures.add(failure)
        if !outlastsFailures || !TrialFailures.isOwn(failure) { outcome.isAbandoned = true }
        return !outcome.isAbandoned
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
