import Glibc
import InputFiles
import LoadGeneration
import Measurement
import ProtocolKit
import Records

/// An observer of a paired comparison's progress.
package protocol PairedProgress {
    func began(_ design: PairedDesign)
    /// Called when a trial begins, with estimates of the number of blocks and the remaining time.
    func began(_ trial: PlannedTrial, ofBlocks blocks: Int, leftNanoseconds: UInt64)
    func ended(_ trial: PlannedTrial, _ record: TrialRecord)
    func ended()
}

/// Runs a paired design into a results folder, block by block; every record is saved as soon as its trial has ended.
package struct PairedRun {
    package var design: PairedDesign
    /// The catalogue in which system names are looked up.
    package var catalogue: SystemCatalogue
    /// Where the results go; an earlier run's files there are replaced once something was measured.
    package var folder: String
    /// The place that holds the folder, if the caller has made one. Otherwise the run makes it.
    package var place: RunPlace?
    /// The command and its arguments, for the record.
    package var commandLine: [String]
    package var allocations: AllocationCounter
    package var passwords = ServerPasswords()
    package var allowsEviction = false
    /// Whether the records so far decide a sequential design. It is asked after each block.
    package var isDecided: ([TrialRecord]) -> Bool = { _ in false }

    package init(
        design: PairedDesign, catalogue: SystemCatalogue, folder: String, commandLine: [String],
        allocations: AllocationCounter = .unavailable
    ) {
        self.design = design
        self.catalogue = catalogue
        self.folder = folder
        self.commandLine = commandLine
        self.allocations = allocations
    }

    /// Runs the trials on the calling thread.
    ///
    /// - Throws: `RecordError` if results can't be kept, `MeasurementError` if the machine can't be measured,
    ///   ``BuildError`` if a build can't be copied.
    package func run(interruption: Interruption, progress: some PairedProgress) throws -> BenchmarkRun.Outcome {
        let place = try place ?? RunPlace(at: folder)
        defer { if self.place == nil { place.leave() } }
        var run = RunRecord(
            programVersion: ProgramVersion.current, commandLine: commandLine, plannedTrials: design.estimatedTrials,
            started: .now())
        run.ranks = catalogue.job?.size
        var results = try ResultsFolder.reserve(place, run: run)
        let scheduler = try BlockScheduler(
            for: design.cells.flatMap { [$0.a, $0.b] }, in: folder, catalogue: catalogue,
            executable: design.a.executable, allocations: allocations, interruption)
        defer { scheduler.close() }
        scheduler.environment.passwords = passwords
        scheduler.environment.allowsEviction = allowsEviction
        results.setMachine(host: scheduler.environment.host, floor: scheduler.environment.floor)
        let executables = try ArmExecutables(design, under: scheduler.environment.dataFolder)
        defer { executables.remove() }
        func member(_ trial: PlannedTrial) throws -> BlockScheduler.Member {
            let arm = trial.pairing?.arm ?? .a
            var member = try scheduler.member(trial)
            member.environment.executable = executables.path(of: arm)
            member.environment.nodeArguments = design.side(of: arm).nodeArguments
            member.environment.server = design.side(of: arm).server
            return member
        }
        var records: [TrialRecord] = []
        let loop = BlockLoop<TrialRecord>(
            design: design, now: MonotonicClock.now,
            together: { trials in
                let turns = TurnTaking(turnNanoseconds: design.turnNanoseconds, seed: trials.first?.seed ?? 1)
                return try scheduler.records(of: trials.map(member), in: turns)
            },
            perform: { try scheduler.record(of: member($0)) },
            save: { trial, record in
                try results.append(record)
                if design.isSequential { records.append(record) }
                progress.ended(trial, record)
            }, isDecided: { design.isSequential && isDecided(records) })
        progress.began(design)
        defer { progress.ended() }
        let outcome = try loop.run(interruption) { progress.began($0, ofBlocks: $1, leftNanoseconds: $2) }
        try results.finish(
            at: .now(), isInterrupted: outcome.isInterrupted || outcome.failure != nil,
            plannedTrials: outcome.plannedTrials)
        return BenchmarkRun.Outcome(
            results: try results.loaded(), isInterrupted: outcome.isInterrupted,
            failure: outcome.failure)
    }
}

/// Chooses the blocks of a paired run, and when it ends. It knows no clusters and files.
struct BlockLoop<Result> {
    struct Outcome {
        /// The number of trials that would have run without an interruption.
        var plannedTrials: Int
        var isInterrupted = false
        var failure: (trial: PlannedTrial, error: any Error)?
    }

    let design: PairedDesign
    /// A monotonic clock in nanoseconds.
    let now: () -> UInt64
    /// Runs a cell's trials in turns; nil for those that were stopped before they had measured.
    let together: ([PlannedTrial]) throws -> [Result?]
    /// Runs a trial by itself; nil if it was stopped before it had measured.
    let perform: (PlannedTrial) throws -> Result?
    let save: (PlannedTrial, Result) throws -> Void
    var isDecided: () -> Bool = { false }

    /// Runs the blocks. `began` receives each trial with estimates of the number of blocks and the remaining time.
    func run(
        _ interruption: Interruption, began: (PlannedTrial, Int, UInt64) -> Void
    ) throws -> Outcome {
        let start = now()
        let first = design.hasWarmUpBlock ? 0 : 1
        var outcome = Outcome(plannedTrials: 0)
        var block = first
        while true {
            let spent = now() - start
            let ended = block - first
            let mean = ended == 0 ? design.estimatedBlockNanoseconds : spent / UInt64(ended)
            let last = lastBlock(spent: spent, next: block, blockNanoseconds: mean)
            guard block <= last else { break }
            let trials = design.trials(ofBlock: block, numberedFrom: outcome.plannedTrials + 1)
            outcome.plannedTrials += trials.count
            for step in steps(trials) {
                guard let trial = step.first else { continue }
                let done = UInt64(block) * UInt64(trials.count) + UInt64(trial.number - trials[0].number)
                let all = UInt64(last + 1) * UInt64(trials.count)
                began(trial, last, (all - done) * (mean / UInt64(trials.count)))
                guard !interruption.isRequested, try take(step, &outcome) else {
                    outcome.isInterrupted = interruption.isRequested
                    outcome.plannedTrials += (last - block) * trials.count
                    return outcome
                }
            }
            if isDecided() { break }
            block += 1
        }
        // A stop requested during the last trial has cut that trial short.
        outcome.isInterrupted = interruption.isRequested
        return outcome
    }

    /// The number of the last block, as far as is known before block `next`.
    private func lastBlock(spent: UInt64, next: Int, blockNanoseconds: UInt64) -> Int {
        switch design.length {
        case .blocks(let blocks): return blocks
        case .time(let nanoseconds):
            let left = nanoseconds - min(nanoseconds, spent)
            let more = Int(min(left / max(1, blockNanoseconds), UInt64(PairedDesign.mostBlocks)))
            return min(PairedDesign.mostBlocks, max(design.fewestBlocks, next + more - 1))
        }
    }

    /// Groups the trials into steps: a cell's trials run together if they can take turns, otherwise one by one.
    private func steps(_ trials: [PlannedTrial]) -> [[PlannedTrial]] {
        var steps: [[PlannedTrial]] = []
        for cell in 1...design.cells.count {
            let members = trials.filter { $0.pairing?.cell == cell }
            if members.allSatisfy(TurnTaking.canTake) { steps.append(members) } else { steps += members.map { [$0] } }
        }
        return steps
    }

    /// Runs the trials of one step and saves their results.
    ///
    /// - Returns: whether there is more to come.
    private func take(_ step: [PlannedTrial], _ outcome: inout Outcome) throws -> Bool {
        let results: [Result?]
        do {
            results = step.count > 1 ? try together(step) : [try perform(step[0])]
        } catch let failure as BlockScheduler.Failure {
            outcome.failure = (step[failure.place], failure.error)
            return false
        } catch {
            outcome.failure = (step[0], error)
            return false
        }
        for (trial, result) in zip(step, results) {
            guard let result else { return false }
            try save(trial, result)
        }
        return true
    }
}
