import Analysis
import Harness
import LoadGeneration
import LoopbackRuntime
import ProtocolKit
import Records

extension ErrorRateRun {
    var gatesPath: String { "\(folder)/gates.tsv" }

    /// Runs real paired gates against the unchanged program and each slowdown, until each has `count` runs or the user
    /// interrupts.
    ///
    /// B's nodes add the delay. Otherwise a run is the same as `coordbench gate` with two builds.
    package func gates(
        each count: Int, nanoseconds: UInt64, interruption: Interruption, progress: some ErrorRateProgress
    ) throws {
        var subject: ErrorRateSubject?
        do {
            let scheduler = try scheduler(interruption)
            defer { FileTree.remove(dataFolder) }
            subject = try self.subject(scheduler, progress)
        }
        guard let subject else { return }
        if !AtomicFile.exists(gatesPath) { try AtomicFile.write(GateLog.header(subject.metrics), to: gatesPath) }
        var log = try ErrorRateFiles.gates(in: folder)
        while !interruption.isRequested {
            let counts = GateLog.candidates.map { candidate in log.runs.count { $0.candidate == candidate } }
            guard let fewest = counts.min(), fewest < count, let place = counts.firstIndex(of: fewest) else { return }
            let candidate = GateLog.candidates[place]
            progress.began(stage: "gate run \(log.runs.count + 1): \(candidate.rawValue)")
            guard
                let run = try gate(
                    candidate, subject, nanoseconds, seed: plan.seed &+ UInt64(log.runs.count), interruption, progress)
            else { return }
            log.runs.append(run)
            try AtomicFile.write(GateLog.header(subject.metrics) + log.runs.map(GateLog.line).joined(), to: gatesPath)
        }
    }

    private func gate(
        _ candidate: TrialPool.Arm, _ subject: ErrorRateSubject, _ nanoseconds: UInt64, seed: UInt64,
        _ interruption: Interruption, _ progress: some ErrorRateProgress
    ) throws -> GateLog.Run? {
        let results = "\(folder)/gate"
        defer { FileTree.remove(results) }
        var plan = plan
        plan.seed = seed
        plan.workload.seed = seed
        var candidateSide = PairedDesign.Side(label: candidate.rawValue, executable: executable)
        candidateSide.nodeArguments = Self.nodeArguments(subject.slowdowns.delay(of: candidate).map(PlantedDelay.init))
        var design = try PairedDesign(
            a: PairedDesign.Side(label: "as it is", executable: executable), [plan], b: candidateSide, [plan],
            length: .time(nanoseconds: nanoseconds), seed: seed, comparesBuilds: true)
        design.turnNanoseconds = turnNanoseconds
        let started = WallTime.now()
        design.endWhenDecided()
        var run = PairedRun(
            design: design, catalogue: catalogue, folder: results, commandLine: ["coordbench", "calibrate"],
            allocations: allocations
        )
        run.isDecided = { Comparison.isDecided($0, options: options) }
        let outcome = try run.run(interruption: interruption, progress: progress)
        if let failure = outcome.failure { throw failure.error }
        guard !outcome.isInterrupted else { return nil }
        let result = Comparison.paired(outcome.results.records, options: options)
        let cell = result.cells.first
        return GateLog.Run(
            candidate: candidate, started: started.description, blocks: cell?.samples ?? 0,
            seconds: Double(WallTime.now().millisecondsSince1970 - started.millisecondsSince1970) / 1_000,
            verdict: result.verdict,
            shifts: cell?.shifts.map(\.shift) ?? [])
    }
}
