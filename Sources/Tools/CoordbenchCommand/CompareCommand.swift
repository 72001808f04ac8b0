import Analysis
import ArgumentParser
import Builds
import Gates
import Harness
import InputFiles
import LoadGeneration
import Records
import Reporting
import UserText

/// `coordbench compare`
struct CompareCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "compare",
        abstract: "Compares two systems, two builds or two runs, with confidence intervals.",
        discussion: """
            Two systems or variants run at the same time and receive the same load in alternating turns of 50 ms. A \
            second instance of A serves as a control. Differences are computed within blocks of a few seconds, each \
            with fresh clusters, so noise on the machine affects all sides equally.

              coordbench compare 'raft[batch=1]' 'raft[batch=64]' --clients 16 --in-flight 16 --blocks 30
              coordbench compare raft unreplicated --rate 5000 --time 5m --metric p99
              coordbench compare base/mine.yaml ./mine.yaml

            Compare a system with a running server under the same load. The system uses the server's durability.

              coordbench compare raft --connect redis://127.0.0.1:6379

            Compare two builds on one system or scenario file. This program generates the load for both.

              coordbench compare mine.yaml --a git:main
              coordbench compare raft --a git:HEAD~1 --b current
              coordbench compare raft --a ./coordbench-old --b ../work-tree

            Compare the results folders of two runs. This is less sensitive, because trials are not paired; run with \
            at least --repetitions 10. Given the folder of an earlier comparison, the command analyses it again.

              coordbench compare results/monday results/friday

            Exit codes: 0 no change shown, improved or changed; 3 regressed; 4 a checker found a violation; 5 \
            inconclusive, which is not a pass; 69 a build can't be run; 130 interrupted, with partial results saved.
            """)

    @Argument(help: "Two systems, one with --a and --b, or results folders.", completion: .directory)
    var subjects: [String] = []

    @Option(
        name: [.long, .customLong("base")],
        help: ArgumentHelp(
            "The base build: current, git:REV, a folder with sources or a program.", valueName: "build"))
    var a: String?

    @Option(help: ArgumentHelp("The new build, in the same form. Defaults to this program.", valueName: "build"))
    var b: String?

    @OptionGroup(title: "Judgement")
    var judgement: ComparisonFlags

    @Option(
        help: """
            The number of blocks. Each side runs once per block. (default: until the result is clear, for up \
            to 2 minutes or the fewest blocks that give a verdict)
            """
    )
    var blocks: Int?

    @Option(help: "Run as many blocks as fit in this time, such as 5m.")
    var time: String?

    @OptionGroup(title: "Turns")
    var turns: TurnFlags

    @OptionGroup var load: LoadFlags

    @Option(help: "Print the result to standard output: markdown or json. The default is a text summary.")
    var format: ComparisonFormat?

    @Option(
        name: [.short, .long],
        help: ArgumentHelp(
            "The folder for records and reports. By default, each comparison gets a folder of its own in "
                + "results/runs, and results/compare is a link to the last one. When a folder is analysed again, the "
                + "report goes there.",
            valueName: "folder"),
        completion: .directory)
    var output: String?

    @Flag(help: "Print the plan and its estimated duration without running it.")
    var dryRun = false

    @Flag(help: "Allow a debug build. Its results don't apply to a release build.")
    var allowDebug = false

    @OptionGroup var eviction: EvictionFlag

    @OptionGroup(title: "Under MPI")
    var ranks: RankFlags

    mutating func validate() throws {
        load.takePasswords(for: Array(subjects.dropFirst()))
        if a == nil, b != nil { throw ValidationError("Give --a too: it names the base build.") }
        if blocks != nil, time != nil { throw ValidationError("Give --blocks or --time, not both.") }
        let isOfBuilds = a != nil
        if subjects.isEmpty || subjects.count > 2 && !isOfBuilds {
            throw ValidationError(
                "Name two systems, as in coordbench compare 'raft[batch=1]' 'raft[batch=64]', a system and a running "
                    + "server (--connect), or two folders of runs.")
        }
    }

    func run() throws {
        var options = try judgement.options
        options.allowsDebugBuild = allowDebug
        let folders = subjects.filter {
            AtomicFile.exists("\($0)/run.json") || AtomicFile.exists("\($0)/gate.json")
                || $0.prefix { $0 != "[" }.contains("/") && !Self.isScenario($0)
        }
        guard folders.isEmpty else {
            try refuseMixture(folders)
            return try CompareFolders(folders: subjects, output: output, format: format).run(options)
        }
        try ranks.prepare()
        let builds = try a.map { a in
            (a: try BuildSource(parsing: a), b: try b.map(BuildSource.init(parsing:)) ?? .current)
        }
        let request = PairedRequest(
            subjects: subjects, builds: builds, fields: load.fields, passwords: load.passwords, blocks: blocks,
            time: time,
            isQuick: Terminal.wantsQuickLook, isDryRun: dryRun, allowsEviction: eviction.allowEviction)
        var design = try request.design()
        design.turnNanoseconds = try turns.nanoseconds
        if blocks == nil, time == nil {
            design.fewestBlocks = design.neededBlocks(for: options)
            design.endWhenDecided()
            request.shorten(&design)
        }
        if !Terminal.wantsQuickLook, let shortage = design.shortage(for: options) {
            design.length = try length(instead: shortage) ?? design.length
        }
        if dryRun {
            let text = try format == .json ? JSONText.of(design) : DesignText.of(design)
            return try Terminal.write(plan: text, of: design.cells.flatMap { [$0.a, $0.b] }, isJSON: format == .json)
        }
        try DebugBuild.refuse(unless: allowDebug)
        let interruption = Interruption()
        let watch = SignalWatch(interruption)
        let workshop = BuildWorkshop(
            repository: ".", executable: Terminal.executable, interruption: interruption, note: { Terminal.note($0) })
        try request.build(&design, in: workshop)
        let versions = try request.buildProject(&design, interruption)
        defer { withExtendedLifetime((watch, versions)) {} }
        try measure(design, options, interruption)
    }

    /// Handles a comparison that is too short for a verdict: prompts the user, or fails with advice in a script.
    ///
    /// - Returns: the length that the user accepted, or nil in a dry run.
    private func length(instead shortage: PairedDesign.Shortage) throws -> PairedDesign.Length? {
        let flag = "--blocks \(shortage.blocks)"
        if dryRun {
            Terminal.note("note: \(shortage); use \(flag)")
            return nil
        }
        guard Terminal.canAsk else {
            throw ScenarioError("\(shortage); use \(flag)", at: .commandLine(blocks == nil ? "--time" : "--blocks"))
        }
        guard Terminal.agrees("\(shortage). Run that many?") else { throw EndedWith(status: .usage) }
        return .blocks(shortage.blocks)
    }

    private func measure(_ design: PairedDesign, _ options: ComparisonOptions, _ interruption: Interruption) throws {
        let place = try RunPlace.make(.comparison, title: "compare \(subjects.joined(separator: " "))", output: output)
        defer { Terminal.leave(place) }
        var run = PairedRun(
            design: design, catalogue: .offered, folder: place.path,
            commandLine: load.commandLine,
            allocations: JemallocCounter.allocationCounter)
        run.place = place
        run.isDecided = { [options] in Comparison.isDecided($0, options: options) }
        run.passwords = load.passwords
        run.allowsEviction = eviction.allowEviction
        let outcome = try run.run(
            interruption: interruption, progress: CompareProgress(isShown: Terminal.showsProgress))
        try EvidencePage.write(outcome.results)
        Terminal.noteEvidence(in: outcome.results)
        var options = options
        options.isCutOff = outcome.isInterrupted || outcome.failure != nil
        let result = Comparison.paired(outcome.results.records, options: options)
        try ComparisonPrinting.finish(
            result, to: outcome.results.records.isEmpty ? nil : place.path, format: format,
            isInterrupted: outcome.isInterrupted,
            failure: outcome.failure.map { failed in
                Terminal.note(
                    "trial \(failed.trial.number), \(failed.trial.line), could not be run; the rest was skipped")
                guard design.comparesBuilds, let arm = failed.trial.pairing?.arm else { return failed.error }
                // An error of an unknown type would be reported as a bug in this program.
                return BuildError.incompatible(title: design.side(of: arm).label, reason: "\(failed.error)")
            })
    }

    private static func isScenario(_ subject: String) -> Bool {
        RunRequest.isFile(subject) || RunRequest.isSystemFile(subject)
    }

    private func refuseMixture(_ folders: [String]) throws {
        guard a == nil, folders.count == subjects.count else {
            let other = subjects.first { !folders.contains($0) }
            throw ValidationError(
                "Folders are compared with folders: \(folders[0]) looks like a folder"
                    + (other.map { ", and '\($0)' holds no run.json." } ?? "; leave --a and --b out."))
        }
    }
}

/// How a comparison is printed.
enum ComparisonFormat: String, ExpressibleByArgument, CaseIterable {
    case markdown
    case json
}

/// Flags for the metrics, margin and significance level of a comparison.
struct ComparisonFlags: ParsableArguments {
    @Option(
        help: "A metric to compare: throughput, p99, put.p99. Repeatable. The default depends on the load.")
    var metric: [String] = []

    @Option(help: "Ignore relative differences up to this size.")
    var margin = "2%"

    @Option(help: "The chance of any false 'regressed' in the whole comparison.")
    var level = "1%"

    @Flag(help: "Allow runs from different hosts. Prints ratios but no verdict.")
    var acrossHosts = false

    var options: ComparisonOptions {
        get throws {
            let names = metric.flatMap { $0.split(separator: ",") }
            let metrics = try names.map { try ComparedMetric(parsing: $0.trimmed) }.uniqued()
            var options = try ComparisonOptions(
                metrics: metrics, margin: try Self.share(margin, "--margin"), level: try Self.share(level, "--level"))
            options.allowsOtherHost = acrossHosts
            return options
        }
    }

    private static func share(_ text: String, _ flag: String) throws(ScenarioError) -> Double {
        let isPercent = text.hasSuffix("%")
        let digits = isPercent ? text.dropLast() : text[...]
        guard let value = Double(digits.filter { $0 != " " }), value.isFinite else {
            throw ScenarioError("'\(text)' is not a fraction; for example 2% or 0.02", at: .commandLine(flag))
        }
        return isPercent ? value / 100 : value
    }
}
