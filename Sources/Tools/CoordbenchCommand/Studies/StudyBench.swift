import Analysis
import Harness
import InputFiles
import LoadGeneration
import Measurement
import Records
import Reporting

/// Runs the trials of a study one after the other, saves each at once, and writes the report.
final class StudyBench {
    private let flags: StudyFlags
    private let place: RunPlace
    private let scheduler: BlockScheduler
    private var results: ResultsFolder
    private let interruption = Interruption()
    private let watch: SignalWatch
    private let activity = Activity()
    /// The most trials that the study needs; nil if a search decides.
    var mostTrials: Int?
    private var records: [TrialRecord] = []
    /// The error of a trial that couldn't be run. No further one is tried.
    private var failure: (any Error)?

    /// - Parameter samples: trials like those to come, whose programs must be there.
    init(_ title: String, _ flags: StudyFlags, _ load: LoadFlags, samples: [PlannedTrial]) throws {
        let isSimulated = samples.allSatisfy(\.runsInSimulator)
        if !isSimulated { try DebugBuild.refuse(unless: flags.allowDebug) }
        try samples.forEach(SystemCatalogue.offered.checkPrograms)
        for note in try SystemCatalogue.offered.startNotes(of: samples) { Terminal.note("note: \(note)") }
        self.flags = flags
        place = try RunPlace.make(.run, title: "\(title) \(flags.system)", output: flags.output)
        results = try ResultsFolder.reserve(
            place,
            run: RunRecord(
                programVersion: ProgramVersion.current, commandLine: load.commandLine, plannedTrials: 0,
                started: .now()))
        scheduler = try BlockScheduler(
            for: samples, in: place.path, catalogue: .offered, executable: Terminal.executable,
            allocations: JemallocCounter.allocationCounter, interruption)
        if !isSimulated { results.setMachine(host: scheduler.environment.host, floor: scheduler.environment.floor) }
        scheduler.environment.passwords = load.passwords
        scheduler.environment.note = { Terminal.note("warning: \($0)") }
        watch = SignalWatch(interruption)
    }

    deinit {
        scheduler.close()
        Terminal.leave(place)
    }

    /// Runs a trial; nil if the study must end, after a request to stop or an error.
    ///
    /// - Parameter label: the trial in a few words, for the status line.
    func measure(_ planned: PlannedTrial, as label: String) -> TrialRecord? {
        guard failure == nil, !interruption.isRequested else { return nil }
        var trial = planned
        trial.number = records.count + 1
        activity.set("trial \(trial.number)\(mostTrials.map { " of at most \($0)" } ?? ""): \(label)")
        defer { activity.set(nil) }
        scheduler.environment.hasTestedLibrary = records.contains {
            $0.plan.variant == trial.variant && $0.plan.delaysReleases && $0.verdict.isCorrect && $0.untested == nil
        }
        do {
            guard let record = try scheduler.record(of: scheduler.member(trial)), !record.isInterrupted else {
                return nil
            }
            records.append(record)
            try results.append(record)
            return record
        } catch {
            Terminal.note("trial \(trial.number), \(label), could not be run; the rest was skipped")
            failure = error
            return nil
        }
    }

    /// Prints and writes the report, and ends the command with the status that follows from the study.
    ///
    /// - Parameters:
    ///   - figures: the answer for programs, under names that carry their units.
    ///   - hasAnswer: whether the study found what it looked for.
    ///   - decisive: the trials that the answer rests on.
    func finish(
        _ report: StudyReport, figures: [String: Double?], hasAnswer: Bool, violations: [TrialRecord],
        decisive: [TrialRecord]
    ) throws {
        results.setPlannedTrials(records.count)
        try results.finish(at: .now(), isInterrupted: interruption.isRequested || failure != nil)
        if records.isEmpty, let failure { throw failure }
        let form = Form(
            answer: report.answer, hasAnswer: hasAnswer, figures: figures.compactMapValues(\.self), folder: place.path,
            trials: records.map { ReproduceCommand.text(of: $0.plan) })
        try Terminal.write(
            flags.format == .json ? JSONText.of(form) : report.text(in: Terminal.style), isStyled: flags.format == .text
        )
        if !records.isEmpty { Terminal.note("report: \(try report.write(records, to: place.path))") }
        if !violations.isEmpty { throw EndedWith(status: .violated) }
        if let failure { throw failure }
        if interruption.isRequested { throw EndedWith(status: .interrupted) }
        let isDoubtful = decisive.contains { $0.verdict.isUnknown || (!$0.disturbances.isEmpty && !flags.allowInvalid) }
        if !hasAnswer || isDoubtful { throw EndedWith(status: .inconclusive) }
    }

    /// A study as JSON.
    private struct Form: Encodable {
        var answer: [String]
        var hasAnswer: Bool
        var figures: [String: Double]
        var folder: String
        /// The command of each trial.
        var trials: [String]
    }
}
