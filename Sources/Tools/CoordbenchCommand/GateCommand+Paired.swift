import Deployments
import Analysis
import Builds
import Gates
import Harness
import InputFiles
import LoadGeneration
import Records
import Reporting

/// Compares the builds or servers of a gate's paired checks.
struct GateComparison {
    let base: String?
    let candidate: String?
    let folder: String
    let quick: QuickLimits?
    let allowsDebugBuild: Bool
    let interruption: Interruption
    var versions: ProjectVersions?

    /// Runs a paired comparison of the two sides, and saves its records and report in a folder named after the check.
    func outcome(_ name: String, _ check: PairedCheck) throws -> PairedResult {
        let (trials, others) = (
            try trials(of: check.scenario), try trials(of: check.systems?.b.scenario ?? check.scenario)
        )
        let sources = (
            base: try BuildSource(parsing: base ?? "current"),
            new: try candidate.map(BuildSource.init(parsing:)) ?? .current
        )
        func side(_ source: BuildSource, _ server: ServerCommand?, _ system: String?) -> PairedDesign.Side {
            var side = PairedDesign.Side(label: server?.title ?? system ?? "\(source)", executable: Terminal.executable)
            side.server = server
            return side
        }
        // Validate the design before building anything.
        var design = try PairedDesign(
            a: side(sources.base, check.servers?.a, check.systems?.a.name), trials,
            b: side(sources.new, check.servers?.b, check.systems?.b.name), others,
            length: quick == nil ? check.length : .blocks(PairedRequest.quickBlocks),
            seed: trials.first?.seed ?? 1, comparesBuilds: check.comparesBuilds)
        design.endWhenDecided()
        var options = check.options
        options.allowsDebugBuild = allowsDebugBuild
        if quick == nil, let shortage = design.shortage(for: options) {
            Terminal.note("note: '\(name)' will be inconclusive: \(shortage)")
        }
        let workshop = BuildWorkshop(
            repository: ".", executable: Terminal.executable, interruption: interruption, note: { Terminal.note($0) })
        if design.comparesBuilds {
            design.a = try PairedRequest.builtSide(sources.base, for: trials, in: workshop)
            design.b = try PairedRequest.builtSide(sources.new, for: trials, in: workshop)
        }
        if check.comparesVersions, let versions {
            try versions.check(trials)
            try design.take(versions.change, of: versions, as: .b, interruption)
        }
        try SystemCatalogue.offered.files?.build(for: design.cells.map(\.b), interruption)
        try prepareBase(of: check, in: &design)
        let place = "\(folder)/\(GateMeasurement.folderName(name))"
        var paired = PairedRun(
            design: design, catalogue: .offered, folder: place,
            commandLine: Terminal.commandLine(),
            allocations: JemallocCounter.allocationCounter
        )
        paired.isDecided = { [options] in Comparison.isDecided($0, options: options) }
        let run = try paired.run(interruption: interruption, progress: CompareProgress(isShown: Terminal.showsProgress))
        try EvidencePage.write(run.results)
        Terminal.noteEvidence(in: run.results)
        if let failure = run.failure {
            let isChangeSound = run.results.records.allSatisfy { $0.plan.pairing?.arm != .b || $0.verdict.isCorrect }
            if check.excusesBase, failure.trial.pairing?.arm != .b, isChangeSound, try failsAlone(failure.trial) {
                throw BrokenBase("the base doesn't run: \(failure.error)")
            }
            let label = design.side(of: failure.trial.pairing?.arm ?? .a).label
            if design.comparesBuilds { throw BuildError.incompatible(title: label, reason: "\(failure.error)") }
            guard ExitStatus(for: failure.error) == .unavailable else { throw failure.error }
            let side = failure.trial.pairing?.arm == .b ? "change" : "base"
            throw DeploymentError("the \(side), \(label), doesn't run: \(failure.error)")
        }
        if run.isInterrupted { throw EndedWith(status: .interrupted) }
        var outcome = Comparison.paired(run.results.records, options: options)
        if quick == nil, outcome.verdict == .inconclusive, outcome.cells.allSatisfy(\.problems.isEmpty) {
            outcome.notes.append("For more pairs, raise the check's budget or blocks.")
        }
        try ComparisonReport.write(outcome, to: place)
        return PairedResult(outcome, records: run.results.records)
    }

    /// Finds and builds the base's system files.
    private func prepareBase(of check: PairedCheck, in design: inout PairedDesign) throws {
        do {
            if check.comparesVersions, let versions {
                try design.take(versions.base, of: versions, as: .a, interruption)
            }
            try SystemCatalogue.offered.files?.build(for: design.cells.map(\.a), interruption)
        } catch let error where !interruption.isRequested {
            let isUnnamed = base == nil && check.comparesVersions && error is ScenarioError
            let reason = "\(error)" + (isUnnamed ? "; name the base, as in --base git:main" : "")
            if check.excusesBase, !isMisnamed(baseOf: design) { throw BrokenBase(reason) }
            throw isUnnamed ? ScenarioError(reason, at: .commandLine("gate")) : error
        }
    }

    /// Whether a file is missing because `--base` is a wrong folder, or was forgotten in a repository.
    private func isMisnamed(baseOf design: PairedDesign) -> Bool {
        guard let versions, base?.hasPrefix("git:") != true else { return false }
        let missing = design.cells.compactMap(\.b.systemFile).filter {
            versions.counterpart(of: $0, in: versions.base) == nil
        }
        return missing.contains { base != nil || RepositoryCopies.tracks($0) }
    }

    /// Whether a trial also fails by itself. Otherwise the sides were in each other's way, as with a fixed port.
    private func failsAlone(_ trial: PlannedTrial) throws -> Bool {
        let scheduler = try BlockScheduler(
            for: [trial], in: folder, catalogue: .offered, executable: Terminal.executable, allocations: .unavailable,
            interruption)
        defer { scheduler.close() }
        do {
            _ = try scheduler.record(of: scheduler.member(trial))
            return false
        } catch let error where ExitStatus(for: error) == .unavailable {
            return !interruption.isRequested
        }
    }

    /// The check's trials, once each: blocks repeat them.
    private func trials(of given: Scenario) throws(ScenarioError) -> [PlannedTrial] {
        var scenario = given
        for index in scenario.matrices.indices {
            scenario.matrices[index].repetitions.value = 1
        }

        try scenario.setUnlessGiven([(.duration, "1s"), (.warmUp, "300ms")])
        if let quick { scenario.shorten(to: quick) }
        return try Plan([scenario], catalogue: .offered).trials
    }
}
