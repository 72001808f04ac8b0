import Glibc
import InputFiles
import LoadGeneration
import Measurement
import ProtocolKit
import Records

/// Runs a plan into a results folder: the machine is measured first, then every trial's record is saved as soon as the
/// trial has ended.
package struct BenchmarkRun {
    package var plan: Plan
    /// The catalogue in which system names are looked up.
    package var catalogue: SystemCatalogue
    /// Where the results go; an earlier run's files there are replaced once something was measured.
    package var folder: String
    /// The place that holds the folder, if the caller has made one. Otherwise the run makes it.
    package var place: RunPlace?
    /// The command and its arguments, for the record.
    package var commandLine: [String]
    package var allocations: AllocationCounter
    /// The path of this program, for nodes in processes of their own.
    package var executable: String
    package var passwords = ServerPasswords()
    package var allowsEviction = false
    package var histories: HistoryExport?
    /// Whether the systems' costs and known failures are simulated after the trials.
    package var hasAudits = true
    /// Whether the other trials are measured after one whose own servers have failed.
    package var outlastsFailures = false
    /// The conditions of `--fail-if`. A disturbed window that passes them is measured again. If nil, none is.
    package var failConditions: [Threshold]?
    /// Publishes the progress of the running trial.
    package var live: LiveTrial?
    /// The results of an earlier, interrupted run of this plan. Its complete trials are reused.
    package var earlier: LoadedResults?
    /// Shows the user a warning that belongs to no record.
    package var note: @Sendable (String) -> Void = { _ in }
    /// Is told of work between trials, in a few words, and of its end with nil.
    package var activity: @Sendable (String?) -> Void = { _ in }

    package init(
        plan: Plan, catalogue: SystemCatalogue, folder: String, commandLine: [String],
        allocations: AllocationCounter = .unavailable, executable: String
    ) {
        self.plan = plan
        self.catalogue = catalogue
        self.folder = folder
        self.commandLine = commandLine
        self.allocations = allocations
        self.executable = executable
    }

    package struct Outcome {
        package var results: LoadedResults
        package var isInterrupted: Bool
        /// The first trial that couldn't be run, and why.
        package var failure: TrialFailures.Failure?
        /// Whether a failure, if there is one, has ended the run, so that no further trial was tried.
        package var isAbandoned = true
    }

    /// Runs the trials on the calling thread.
    ///
    /// - Throws: `RecordError` if results can't be kept, `MeasurementError` if the machine can't be measured.
    package func run(interruption: Interruption, progress: some PlanProgress<TrialRecord>) throws -> Outcome {
        let place = try place ?? RunPlace(at: folder)
        defer { if self.place == nil { place.leave() } }
        var results = try results(in: place)
        let done = earlier?.records.filter { !$0.isInterrupted } ?? []
        defer { activity(nil) }
        activity("measuring this machine")
        let scheduler = try BlockScheduler(
            for: plan.trials, in: folder, catalogue: catalogue, executable: executable, allocations: allocations,
            interruption)
        defer { scheduler.close() }
        results.setMachine(host: scheduler.environment.host, floor: scheduler.environment.floor)
        activity(nil)
        scheduler.environment.note = note
        scheduler.environment.passwords = passwords
        scheduler.environment.allowsEviction = allowsEviction
        scheduler.environment.live = live
        scheduler.environment.histories = histories
        // The steps of a search share their servers.
        let searched = KeptServers(ifSlowerThan: 0)
        var variant: String?
        var remeasuring = Remeasuring()
        remeasuring.meetsBounds = { record in
            failConditions?.allSatisfy { $0.judge(record, as: .failIf).hasPassed } ?? false
        }
        defer { searched.release() }
        var trials = PlanRun<TrialRecord>(
            perform: { trial in
                if trial.search == nil || trial.variant != variant { searched.release() }
                variant = trial.variant
                var own = try scheduler.member(trial)
                own.environment.kept = trial.search == nil ? nil : searched
                if let record = done.first(where: { $0.plan == trial }) { return record }
                // An exported history must be that of the record.
                guard histories == nil else { return try scheduler.record(of: own) }
                return try remeasuring.record(of: trial) { plan in
                    own.plan = plan
                    return try scheduler.observe(own)
                }
            },
            save: { record in
                if !done.contains(where: { $0.plan == record.plan }) { try results.append(record) }
            },
            follow: { trial, records in trial.search?.next(after: records, of: trial) })
        // A search that fails has fewer trials than when it is resumed, which would renumber all after it.
        let goesOn = outlastsFailures && plan.trials.allSatisfy { $0.search == nil }
        trials.outlastsFailures = goesOn
        trials.together = { all, interleaving in
            searched.release()
            let rest = all.filter { trial in !done.contains { $0.plan == trial } }
            var interleaved = InterleavedTrials(rest, blocks: interleaving.blocks, on: scheduler)
            interleaved.goal = interleaving.goal
            interleaved.hasThresholds = failConditions?.isEmpty != true
            interleaved.outlastsFailures = goesOn
            let outcome = interleaved.run()
            return (all.map { trial in (done + outcome.records).first { $0.plan == trial } }, outcome.failures)
        }
        let outcome = try trials.run(plan, interruption: interruption, progress: progress)
        let isCut = outcome.isInterrupted || outcome.failure != nil
        results.setMissingTrials(
            outcome.failures.all.map { MissingTrial(number: $0.number, variant: $0.variant, reason: "\($1)") })
        if plan.trials.contains(where: { $0.search != nil }) {
            // The number of trials in a search is known only now. An interrupted search lacks at least one.
            results.setPlannedTrials(max(plan.trials.count, outcome.results.count + (isCut ? 1 : 0)))
        }
        let isStopped = outcome.isInterrupted || outcome.isAbandoned || outcome.results.isEmpty
        let variants = isStopped || !hasAudits ? [] : try clusterVariants
        activity("simulating the costs and known failures of each system")
        #if DEBUG
            // In a debug build, all of these would take longer than a short trial.
            let audits = try variants.flatMap { try catalogue.audit($0, mostSizes: 1) }
            let lockFailures = try variants.flatMap { try catalogue.lockFailures($0, seeds: 1...1) }
        #else
            let audits = try variants.flatMap { try catalogue.audit($0) }
            let lockFailures = try variants.flatMap { try catalogue.lockFailures($0) }
        #endif
        try results.finish(at: .now(), isInterrupted: isCut, audits: audits, lockFailures: lockFailures)
        return Outcome(
            results: try results.loaded(), isInterrupted: outcome.isInterrupted,
            failure: outcome.failure, isAbandoned: outcome.isAbandoned)
    }
}

extension BenchmarkRun {
    /// The results folder: a new one, or that of the resumed run.
    private func results(in place: RunPlace) throws(RecordError) -> ResultsFolder {
        guard var run = earlier?.run else {
            var run = RunRecord(
                programVersion: ProgramVersion.current, commandLine: commandLine, plannedTrials: plan.trials.count,
                started: .now())
            run.ranks = catalogue.job?.size
            return try ResultsFolder.reserve(place, run: run)
        }
        (run.ended, run.isInterrupted, run.plannedTrials) = (nil, false, plan.trials.count)
        return try ResultsFolder.resume(place, run: run)
    }

    /// The plan's distinct cluster variants, whose operation costs and lock failure cases are simulated.
    private var clusterVariants: [Variant] {
        get throws {
            try plan.trials.filter { $0.subject.startsNodes && $0.systemFile == nil }.compactMap(\.system).uniqued()
                .filter { try catalogue.entry(named: $0.system).cluster != nil }
        }
    }
}

/// The result of a run, which decides the exit code. The worst case is listed first.
package enum RunJudgement: Sendable, Hashable {
    /// A checker found a violation, or an operation doesn't cost what its paper says.
    case violated
    /// A stop was requested; what was measured is saved.
    case interrupted
    case thresholdFailed
    /// A verdict is unknown or a trial is not valid.
    case inconclusive
    case passed

    /// - Parameter allowsInvalid: whether trials that aren't valid can pass.
    package init(
        _ records: [TrialRecord], audits: [CostAuditRecord] = [], thresholds: [ThresholdResult], isInterrupted: Bool,
        allowsInvalid: Bool = false
    ) {
        let searches = SaturationOutcome.all(in: records)
        // A search deliberately overloads the system, so only the trial behind its result must be valid.
        let relied = records.filter { $0.plan.search == nil } + searches.compactMap(\.best)
        if records.contains(where: { $0.verdict.isViolated }) || audits.contains(where: { !$0.isEqual }) {
            self = .violated
        } else if isInterrupted {
            self = .interrupted
        } else if thresholds.contains(where: { !$0.hasPassed }) || searches.contains(where: \.neverMet) {
            self = .thresholdFailed
        } else if records.isEmpty || searches.contains(where: { !$0.foundMaximum })
            || !relied.unproved.isEmpty || relied.contains(where: { !($0.validity.isValid || allowsInvalid) })
        {
            self = .inconclusive
        } else {
            self = .passed
        }
    }
}
