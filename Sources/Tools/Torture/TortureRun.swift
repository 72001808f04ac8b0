import Analysis
import Harness
import LoadGeneration
import Measurement
import Records
import Reporting
import UserText

/// Searches systems for defects with drawn loads and faults. Each round is an ordinary trial.
package struct TortureRun {
    private let options: TortureOptions
    private let subjects: [TortureSubject]

    /// Checks the systems and the flags.
    package init(_ options: TortureOptions) throws {
        self.options = options
        let usual = {
            options.catalogue.entries.filter { $0.cluster?.system.usesDisk == true && $0.cluster?.hasPlayers == true }
        }
        let names = options.systems.isEmpty ? usual().map(\.descriptor.name) : options.systems
        subjects = try names.enumerated().map { try TortureSubject($1, at: $0, options) }
    }

    /// Runs rounds until the time is over, each system has a finding, or a stop is requested.
    ///
    /// - Parameter progress: is told the state in a few words.
    package func run(_ interruption: Interruption, progress: @escaping (String) -> Void) throws -> TortureResult {
        progress("starting")
        let scheduler = try BlockScheduler(
            for: subjects.prefix(1).map(\.plain), in: options.folder, catalogue: options.catalogue,
            executable: options.executable,
            allocations: .unavailable, interruption)
        defer { scheduler.close() }
        try options.catalogue.files?.build(for: subjects.map(\.plain), interruption)
        scheduler.environment.hidesNodeOutput = true
        scheduler.environment.isSearch = true
        // Small segments change often.
        scheduler.environment.nodeArguments = ["--segment-bytes", "\(256 << 10)"] + options.plantedArguments
        scheduler.environment.evidence = EvidenceShelf(
            in: scheduler.environment.dataFolder, capacity: 64, roomForDoubts: 8)
        let pool = RoundPool(scheduler, options)
        defer { pool.drain() }
        progress("running the first round")
        let summaries = try search(in: pool, interruption, progress).map { search in
            let shrinker = Shrinker(
                pool: pool, mostDown: search.subject.tolerance.mostDown, runsAlone: search.runsAlone,
                interruption: interruption, progress: progress)
            return try conclude(search, shrinker)
        }
        return TortureResult(summaries, isSurvey: options.systems.isEmpty, isInterrupted: interruption.isRequested)
    }

    private func search(in pool: RoundPool, _ interruption: Interruption, _ progress: (String) -> Void) throws
        -> [SystemSearch]
    {
        var searches = subjects.map { SystemSearch($0, options) }
        var turn = 0
        while true {
            for _ in searches.indices where pool.hasRoom && !interruption.isRequested {
                let place = turn % searches.count
                turn += 1
                guard !(searches[place].runsAlone && pool.isRunning(place)), let round = try searches[place].nextRound()
                else { continue }
                try pool.start(round, tag: place)
            }
            guard !pool.isEmpty else { return searches }
            guard let (place, outcome) = pool.poll() else { continue }
            options.onRound(outcome.line)
            try searches[place].note(outcome)
            if searches[place].suspicions.finding != nil { pool.cancel(place) }
            progress(TortureResult(searches.map(\.summary), isSurvey: false, isInterrupted: false).totals)
        }
    }

    private func conclude(_ search: SystemSearch, _ shrinker: Shrinker) throws -> TortureSummary {
        var summary = search.summary
        guard let found = search.suspicions.finding else {
            guard var doubt = search.suspicions.doubt else { return summary }
            // Its page must not announce a finding.
            doubt.outcome.record?.evidence?.defect = Defect(.doubt, doubt.reason)
            summary.round = try keep(doubt.outcome)
            return summary
        }
        // A second Ctrl-C ends the process, so the finding is saved first.
        summary.round = try keep(found)
        summary.defect = found.defect
        summary.firstStrikes = found.round.strikes
        var shown = found
        if let defect = found.defect, options.shrinkNanoseconds > 0 {
            shrinker.interruption.report("found: \(defect.summary)")
        }
        if found.record != nil, options.shrinkNanoseconds > 0, !shrinker.interruption.isRequested {
            let result = try shrinker.shrink(found, within: options.shrinkNanoseconds)
            shown = result.outcome
            if result.shown > 0 { summary.round = try keep(shown, in: summary.round?.folder) }
            summary.defect = shown.defect
            if result.runs > 0 { summary.repeats = (result.shown, result.runs) }
        }
        let kinds = shown.faults.compactMap { $0.form.flatMap(FaultKind.init) }
        summary.notes = []
        if let kind = [FaultKind.powerOff, .kill].first(where: kinds.contains),
            search.subject.tolerance.presumed.contains(kind)
        {
            summary.notes = [
                "If it needn't survive '\(kind.rawValue)', list the faults that it must survive under tolerates: in its file."
            ]
        }
        return summary
    }

    /// Saves a round as the results of a run; nil if it has none.
    private func keep(_ outcome: RoundOutcome, in earlier: String? = nil) throws -> TortureSummary.KeptRound? {
        let strikes = outcome.round.strikes
        let words = outcome.round.words
        guard var record = outcome.record else {
            return outcome.folder.map { .init(folder: $0, record: nil, strikes: strikes, commandLine: words) }
        }
        record.plan.number = 1
        let path = try earlier ?? options.newFolder(for: record.plan)

        let run = RunRecord(
            programVersion: record.programVersion, commandLine: words, plannedTrials: 1, started: record.started)
        var results = try ResultsFolder.create(at: path, run: run, replacing: true)
        try results.append(record)
        try results.finish(at: .now(), isInterrupted: false)
        try Report.write(try results.loaded(), to: path)
        let events = record.faults.compactMap { fault in
            fault.happenedAfterNanoseconds.map { "\($0 / 1_000_000) ms: \(fault.fault)\n" }
        }
        try AtomicFile.write(events.joined(), to: "\(path)/events.txt")
        return .init(folder: path, record: record, strikes: strikes, commandLine: words)
    }
}

extension RoundOutcome {
    /// The outcome, and the command that repeats the round.
    fileprivate var line: String {
        let trouble = defect?.summary ?? error.map { "\($0)" } ?? record?.verdict.reason
        let result =
            (wasStarved ? "starved, " : "") + (isCancelled ? "stopped" : trouble ?? (isProved ? "correct" : "unknown"))
        guard round.commandFaults == nil else { return "\(result): the client port of \(round.system)" }
        guard let record else { return "\(result): \(ShellText.text(of: round.words))" }
        let time = Quantity.describe(nanoseconds: record.windowNanoseconds)
        let misses = faults.count { $0.missedCue == true }
        return
            "\(result); \(time), \(record.arrivals.completed) operations, \(misses) waits in vain: \(ShellText.text(of: round.words))"
    }
}
