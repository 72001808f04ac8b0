import ArgumentParser
import Harness
import LoadGeneration
import Records
import Reporting

/// `coordbench run`
struct RunCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Runs trials, judges them and writes a report.",
        discussion: """
            Name systems or system files, with options in brackets, or scenarios: files (.yaml) or the built-in ones of 'coordbench \
            list scenarios'. A flag with several values, separated by commas or repeated, runs one trial per value. \
            Flags override scenarios. A workload file of YCSB may be named beside the systems.

              coordbench run default
              coordbench run raft --nodes 3 --durability synced --clients 16 --in-flight 16 --duration 10s
              coordbench run raft unreplicated --rate 5000 --arrival poisson
              coordbench run 'raft[batch=64]' raft --clients 1,16,64 --repetitions 3
              coordbench run raft zab --clients 1..64
              coordbench run 'ring[vnodes=16,64,256]'
              coordbench run mcs pthread --answer fairness
              coordbench run consensus --dry-run
              coordbench run raft --fail-if 'p99 > 5ms' --fail-if 'throughput < 20k/s'
              coordbench run raft --find-max 'p99 < 5ms' --in-flight 16
              coordbench run raft --rtt 20ms --sync-latency 5ms --runtime sockets,simulator
              coordbench run etcd zookeeper raft --nodes 3 --durability synced
              coordbench run './mine.yaml[election-ms=900]' raft
              coordbench run --node ./raft.py --workload lin-kv
              coordbench run --connect 127.0.0.1:6379 --clients 50
              coordbench run --connect etcd://127.0.0.1:2379
              mpirun -n 5 coordbench run raft --nodes 3
              coordbench run --resume results/latest

            Without --rate the load is a closed loop, which measures capacity but not the latency that users would \
            see. With --rate it is an open loop, and latency is measured from each operation's scheduled start.

            Several systems under one closed loop are measured in turns, in up to 8 blocks with new processes each \
            (servers that start slowly stay up), unless --fail-if is given. \
            Only then does the report name a winner, and only if its 99 % interval shows a lead of more than 2 %.

            Ctrl-C ends the current trial and saves the results so far; --resume continues from there. \
            COORDBENCH_QUICK=1 shortens every trial to 0.3 s, which is a smoke test and not a measurement.
            """)

    @Argument(
        help: "Systems, as 'coordbench list' names them, system files or scenarios.",
        completion: .file(extensions: ["yaml"]))
    var systems: [String] = []

    @OptionGroup var load: LoadFlags

    @OptionGroup(title: "Maelstrom nodes")
    var maelstrom: MaelstromFlags

    @OptionGroup var answer: AnswerFlag

    @Option(help: "Exit with 3 if this holds for any trial: 'p99 > 5ms', 'put.p999 >= 10ms', 'verdict != correct'.")
    var failIf: [String] = []

    @Option(help: "Print the results to standard output: markdown, html, csv or json. The default is a text summary.")
    var format: ReportFormat?

    @Option(
        name: [.short, .long],
        help: ArgumentHelp(
            "The folder for records and reports. An earlier run there is replaced, other files stay. By default, each "
                + "run gets a folder of its own in results/runs, and results/latest is a link to the last one.",
            valueName: "folder"),
        completion: .directory)
    var output: String?

    @OptionGroup(title: "Progress")
    var live: LiveFlags

    @Option(
        help: ArgumentHelp(
            "Resume the interrupted run in this folder with its original options, skipping finished trials.",
            valueName: "folder"),
        completion: .directory)
    var resume: String?

    @Option(
        help: ArgumentHelp(
            "Write each trial's history into this folder, as Jepsen's EDN. Implies --no-turns.", valueName: "folder"),
        completion: .directory)
    var histories: String?

    @Option(
        help: ArgumentHelp(
            "Start the systems again and again until their throughput is this precise, such as 2%. "
                + "It measures a closed loop without faults, for up to 40 times --duration.", valueName: "share"))
    var precision: String?

    @Flag(help: "Print all findings and tables below the summary.")
    var details = false

    @Flag(help: "Print the plan and its estimated duration without running it. Supports --format json.")
    var dryRun = false

    @Flag(help: "Measure each trial in one piece, one after the other. The report then names no winner.")
    var noTurns = false

    @Flag(help: "Allow a debug build. Every row is marked as not valid.")
    var allowDebug = false

    @Flag(help: "Don't exit with 5 for rows that are correct but not valid. The report still marks them.")
    var allowInvalid = false

    @Flag(help: "Leave out real systems whose servers aren't installed, with a warning for each.")
    var skipMissing = false

    @OptionGroup var eviction: EvictionFlag

    @OptionGroup(title: "Under MPI")
    var ranks: RankFlags

    mutating func validate() throws {
        systems += try maelstrom.takeSystems()
        load.takePasswords(for: systems)
        if precision != nil, noTurns || histories != nil {
            throw ValidationError("--precision doesn't go with --no-turns or --histories.")
        }
        if resume != nil {
            guard systems.allSatisfy(RunRequest.isSystemFile), load.isEmpty, output == nil, precision == nil else {
                throw ValidationError(
                    "--resume takes systems, load and folder from the interrupted run; leave them out.")
            }
            return
        }
        guard systems.isEmpty, load.values(of: .connect).isEmpty else { return }
        throw ValidationError(
            "Name a system or a scenario; 'coordbench list' shows the systems, 'coordbench run raft' runs one, and "
                + "'coordbench run default' a few of each family.")
    }

    func run() throws {
        if dryRun, let format, format != .json {
            throw ValidationError("--dry-run prints a plan as text or json, not as \(format.rawValue).")
        }
        if let resume { return try InterruptedRun(folder: resume).resume(by: self) }
        try run(in: output, after: nil)
    }

    /// - Parameters:
    ///   - output: the folder that the user named, or nil to create a new one.
    ///   - earlier: the results of the interrupted run to resume.
    func run(in output: String?, after earlier: LoadedResults?) throws {
        let thresholds = try failIf.map { text throws(ThresholdError) in try Threshold(parsing: text) }
        try ranks.prepare()
        var request = try RunRequest(arguments: systems, flags: load.fields)
        let quick = Terminal.wantsQuickLook ? QuickLimits() : nil
        // Validate the request before contacting any server.
        func planned(on servers: KnownServers) throws -> Plan {
            var plan = try request.plan(catalogue: .offered, quick: quick, servers: servers)
            if noTurns || quick != nil || histories != nil {
                plan.interleavings = []
            } else {
                // A run of an earlier version is resumed with its own windows.
                if earlier?.records.contains(where: { !$0.plan.subject.hasUsers && plan.trials.contains($0.plan) })
                    != true
                {
                    plan.shortenRings()
                }
                if !thresholds.isEmpty { plan.keepWindowsWhole() }
                if let precision { try plan.measure(toWithin: precision) }
            }
            for place in plan.trials.indices { try answer.apply(to: &plan.trials[place]) }
            return plan
        }
        var plan = try planned(on: .none)
        if skipMissing {
            Terminal.warn(try request.leaveOutMissingPrograms(of: plan, catalogue: .offered))
            plan = try planned(on: .none)
        }
        Terminal.warn(plan.notes)
        for limit in try plan.judgingLimits(catalogue: .offered, keepsWhole: histories != nil) {
            Terminal.remark("note: \(limit)")
        }
        for note in try SystemCatalogue.offered.startNotes(of: plan.trials) { Terminal.remark("note: \(note)") }
        if plan.trials.contains(where: { $0.losesPower && !$0.faults.contains { $0.form?.isRestart == true } }) {
            Terminal.remark("note: no node restarts after the loss of power, so no lost write can show; add 'for 1s'")
        }
        if case let drills = plan.trials.count(where: \.hasCommands), drills > 1 {
            Terminal.note("note: your commands run in each of \(drills) trials")
        }
        if dryRun {
            return try Terminal.write(
                plan: format == .json ? JSONText.of(plan) : plan.text + (Launch.job?.text(of: plan.trials) ?? ""),
                of: plan.trials, isJSON: format == .json)
        }
        try DebugBuild.refuse(unless: allowDebug || plan.trials.allSatisfy(\.runsInSimulator))
        try plan.trials.forEach(SystemCatalogue.offered.checkPrograms)
        let servers = try KnownServers(of: request.scenarios, passwords: load.passwords, catalogue: .offered)
        // Running servers decide on some settings, such as the durability.
        if !servers.isEmpty { plan = try planned(on: servers) }
        Terminal.warn(try servers.check(plan.trials, allowsEviction: eviction.allowEviction))
        if let earlier {
            InterruptedRun.keepLoads(of: earlier, in: &plan)
            try InterruptedRun.check(earlier, against: plan)
        }

        let export = try histories.map {
            try HistoryExport(to: $0, of: plan.trials, catalogue: .offered) { Terminal.remark("history: \($0)") }
        }
        let place = try RunPlace.make(.run, title: plan.title, output: output)
        defer { Terminal.leave(place) }
        let interruption = Interruption()
        let watch = SignalWatch(interruption)
        // A file or a pipe gets the whole summary at the end, with the verdict first.
        let isWatched = format == nil && Terminal.Stream.output.isTerminal
        let early = isWatched ? EarlyAnswers(of: plan.trials).map(AnswerLines.init) : nil
        let progress = LiveRun(try live.views() + [early].compactMap(\.self))
        var run = BenchmarkRun(
            plan: plan, catalogue: .offered, folder: place.path, commandLine: load.commandLine,
            allocations: JemallocCounter.allocationCounter, executable: Terminal.executable)
        run.place = place
        run.histories = export
        run.passwords = load.passwords
        run.allowsEviction = eviction.allowEviction
        run.live = progress.trial
        run.earlier = earlier
        run.outlastsFailures = true
        run.failConditions = thresholds
        run.activity = Activity(live.form).set
        run.note = { Terminal.remark("warning: \($0)") }
        let outcome = try run.run(interruption: interruption, progress: progress)
        withExtendedLifetime(watch) {}
        try finish(
            outcome, thresholds, in: place.path, files: plan.trials.compactMap(\.systemFile).uniqued(),
            after: early?.printed)
    }

    /// The systems that a warning is about; nil if it is about all of them.
    private static func subject(of warning: String, among records: [TrialRecord]) -> String? {
        let own = records.filter { $0.warnings.contains(warning) }.map(\.plan.variant).uniqued()
        return own.count < Set(records.map(\.plan.variant)).count && own.count <= 3 ? own.listed() : nil
    }

    private func finish(
        _ outcome: BenchmarkRun.Outcome, _ thresholds: [Threshold], in folder: String, files: [String],
        after early: EarlyAnswers?
    ) throws {
        // A run that measured nothing leaves earlier results untouched.
        let report = outcome.results.records.isEmpty ? nil : try Report.write(outcome.results, to: folder)
        if let format {
            try Terminal.write(outcome.results, format: format)
        } else if report != nil || (outcome.failure == nil && !outcome.isInterrupted) {
            try Terminal.write(summaryOf: outcome.results, in: folder, withDetails: details, after: early)
        }
        let records = outcome.results.records
        Terminal.warn(records.flatMap(\.warnings)) { Self.subject(of: $0, among: records) }
        for record in outcome.results.records {
            // The summary tells of an outage, but not that one of our processes was stopped.
            let explained: [Validity.Reason] =
                !record.unplannedOutages.isEmpty
                ? [.errors, .notSteady] + (record.plan.subject.sharesServers ? [.stoodStill] : [])
                : record.hasExplainedErrors ? [.errors] : []
            for note in record.validity.gravest where !explained.contains(where: { note.hasPrefix("\($0.rawValue):") })
            {
                Terminal.remark("trial \(record.plan.number) is not valid: \(note)")
            }
        }
        Terminal.noteEvidence(in: outcome.results)
        Terminal.note(report.map { "report: \($0)" } ?? "nothing was measured, so no results were saved")
        if outcome.isInterrupted || outcome.failure != nil, report != nil,
            !outcome.results.records.contains(where: \.plan.hasCommands)
        {
            let words = outcome.results.run.launcher + ["coordbench", "run", "--resume", folder] + files
            Terminal.note("to resume: \(words.joined(separator: " "))")
        }
        let judged = outcome.results.records.flatMap { record in thresholds.map { $0.judge(record, as: .failIf) } }
        for result in judged where !result.hasPassed { Terminal.note("failed: \(result.words)") }
        if let failure = outcome.failure {
            let rest = outcome.isAbandoned ? "; the rest was skipped" : ""
            Terminal.note("trial \(failure.trial.number), \(failure.trial.line), could not be run\(rest)")
            throw failure.error
        }
        let audits = outcome.results.run.audits
        if audits.contains(where: { !$0.isEqual }) { Terminal.note(AuditTable.text(of: audits)) }
        let judgement = RunJudgement(
            outcome.results.records, audits: audits, thresholds: judged, isInterrupted: outcome.isInterrupted,
            allowsInvalid: allowInvalid)
        let invalid = outcome.results.records.filter { !$0.validity.isValid }
        // The flag doesn't help with an unknown verdict.
        let lacksFlag =
            ExitStatus(judgement) == .inconclusive && !allowInvalid
            && !outcome.results.records.unproved.contains(where: \.plan.isJudged)
        if lacksFlag, !invalid.isEmpty, invalid.allSatisfy(\.doubts.isEmpty) {
            Terminal.note("exit code 5, because operations were left unanswered; see --allow-invalid")
        } else if lacksFlag, invalid.contains(where: { !$0.unplannedOutages.isEmpty }) {
            Terminal.note("exit code 5, because the figures include an outage; see --allow-invalid")
        } else if lacksFlag, let drill = invalid.first(where: \.plan.isDrill) {
            let reasons = drill.validity.refusals.map(\.rawValue).joined(separator: ", ")
            Terminal.note("exit code 5, because the row isn't valid (\(reasons)); see --allow-invalid")
        }
        if judgement != .passed { throw EndedWith(status: ExitStatus(judgement)) }
    }
}
