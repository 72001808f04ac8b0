import Analysis
import Builds
import Glibc
import Harness
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Statistics

/// An observer of a calibration's progress.
package protocol ErrorRateProgress: PairedProgress {
    func began(stage: String)
    /// Reports the number of saved blocks and the remaining time.
    func recorded(blocks: Int, leftNanoseconds: UInt64)
}

/// Records a pool of short trials and real gate runs, to see how often a paired gate is wrong on this machine.
///
/// Results are added to any already in the folder: `subject.json` (the subject), `pool.tsv` (see ``TrialPool``) and
/// `gates.tsv` (see ``GateLog``).
package struct ErrorRateRun {
    /// The trial to repeat.
    package var plan: PlannedTrial
    package var options: ComparisonOptions
    /// The catalogue in which the plan's system is looked up.
    package var catalogue: SystemCatalogue
    package var folder: String
    package var executable: String
    package var allocations: AllocationCounter
    package var turnNanoseconds = TurnTaking.usualTurnNanoseconds
    package var effort = Effort.usual

    package init(
        plan: PlannedTrial, options: ComparisonOptions, catalogue: SystemCatalogue, folder: String, executable: String,
        allocations: AllocationCounter = .unavailable
    ) {
        self.plan = plan
        self.options = options
        self.catalogue = catalogue
        self.folder = folder
        self.executable = executable
        self.allocations = allocations
    }

    var poolPath: String { "\(folder)/pool.tsv" }
    var dataFolder: String { "\(folder)/data" }

    /// Records blocks until the time is over or a stop is requested.
    ///
    /// - Throws: ``ErrorRateError``, `RecordError`, or what a trial throws.
    package func record(
        nanoseconds: UInt64, interruption: Interruption, progress: some ErrorRateProgress
    ) throws {
        let scheduler = try scheduler(interruption)
        defer { FileTree.remove(dataFolder) }
        guard let subject = try subject(scheduler, progress) else { return }
        var pool = try TrialPool(metrics: subject.metrics.map(ComparedMetric.init(parsing:)))
        if AtomicFile.exists(poolPath) {
            pool = try ErrorRateFiles.pool(at: poolPath)
            // Drop a block that a crash truncated, so that the next block starts on a new line.
            try AtomicFile.write(pool.text, to: poolPath)
        } else {
            try AtomicFile.write(pool.header, to: poolPath)
        }
        let programs = try copies()
        let session = (pool.blocks.last?.session ?? 0) + 1
        let order = BlockOrder(of: TrialPool.Arm.allCases.count, seed: plan.seed &+ UInt64(session))
        progress.began(stage: "recording")
        let start = MonotonicClock.now()
        var number = 0
        while !interruption.isRequested {
            let spent = MonotonicClock.now() - start
            // Record at least one block after the warm-up block.
            guard spent < nanoseconds || number < 2 else { break }
            progress.recorded(blocks: pool.blocks.count, leftNanoseconds: nanoseconds - min(spent, nanoseconds))
            var block = TrialPool.Block(session: session, started: WallTime.now().description, trials: [:])
            let places = order.order(ofBlock: number)
            let arms = places.map { TrialPool.Arm.allCases[$0] }
            let records = try inTurns(
                scheduler, number,
                zip(places, arms).map { place, arm in
                    (programs[place], subject.slowdowns.delay(of: arm).map(PlantedDelay.init))
                })
            for (arm, record) in zip(arms, records) {
                guard let record, !record.isInterrupted else { return }
                block.trials[arm] = pool.row(of: record)
            }
            // The first block is a warm-up.
            if number > 0 {
                pool.blocks.append(block)
                try AtomicFile.append(TrialPool.lines(of: block, number: pool.blocks.count), to: poolPath)
            }
            number += 1
        }
    }

    // MARK: Trials

    func scheduler(_ interruption: Interruption) throws -> BlockScheduler {
        try BlockScheduler(
            for: [plan], in: folder, catalogue: catalogue, executable: executable, allocations: allocations,
            interruption)
    }

    /// Copies the executable for each arm, as a gate does.
    private func copies() throws -> [String] {
        try TrialPool.Arm.allCases.indices.map { place in
            try AtomicFile.makeFolder("\(dataFolder)/\(place)")
            try BuildWorkshop.copy(executable, to: "\(dataFolder)/\(place)/coordbench")
            return "\(dataFolder)/\(place)/coordbench"
        }
    }

    static func nodeArguments(_ delay: PlantedDelay?) -> [String] { delay.map { ["--planted-delay", "\($0)"] } ?? [] }

    /// Runs the trial with each program and delay, taking turns.
    private func inTurns(
        _ scheduler: BlockScheduler, _ number: Int, _ programs: [(path: String, delay: PlantedDelay?)]
    ) throws -> [TrialRecord?] {
        let members = try programs.enumerated().map { place, program in
            var plan = plan
            plan.number = place + 1
            plan.seed &+= UInt64(number)
            plan.workload.seed = plan.seed
            var member = try scheduler.member(plan)
            member.environment.executable = program.path
            member.environment.nodeArguments = Self.nodeArguments(program.delay)
            return member
        }
        let turns = TurnTaking(turnNanoseconds: turnNanoseconds, seed: plan.seed &+ UInt64(number))
        do {
            return try scheduler.records(of: members, in: turns)
        } catch {
            throw error.error
        }
    }

    // MARK: Subject

    /// Loads or creates the folder's subject, or returns nil if interrupted.
    func subject(
        _ scheduler: BlockScheduler, _ progress: some ErrorRateProgress
    ) throws -> ErrorRateSubject? {
        let metrics = (options.metrics.isEmpty ? ComparedMetric.usual(for: plan) : options.metrics).map(\.description)
        if let found = try ErrorRateFiles.subject(in: folder) {
            let differences = scheduler.environment.host.difference(from: found.host).map(\.description)
            guard differences.isEmpty else { throw ErrorRateError.otherHost(folder, differences) }
            guard found.plan == plan, found.metrics == metrics, found.turnNanoseconds == turnNanoseconds else {
                throw ErrorRateError.otherSubject(folder)
            }
            return found
        }
        progress.began(stage: "finding the delays for slowdowns of 5 % and 10 %")
        guard let slowdowns = try calibrated(scheduler) else { return nil }
        let subject = ErrorRateSubject(
            plan: plan, turnNanoseconds: turnNanoseconds, host: scheduler.environment.host, slowdowns: slowdowns,
            metrics: metrics)
        try subject.write(to: ErrorRateFiles.subjectPath(in: folder))
        return subject
    }

    package struct Effort: Sendable, Hashable {
        /// The number of blocks for the final estimate; earlier estimates use a third as many.
        package var blocks = 12
        /// The number of estimates, each starting from the previous result.
        package var estimates = 2
        package static let usual = Effort()
        /// The minimal effort, for smoke tests.
        package static let glance = Effort(blocks: 2, estimates: 1)
    }

    /// Estimates the delays by increasing a trial delay until its effect is measurable, then refining it.
    ///
    /// Each block has three trials with the delay and three without, so the number of clusters matches that of a pool
    /// block. The pool later measures the actual effect.
    private func calibrated(_ scheduler: BlockScheduler) throws -> PlantedSlowdowns? {
        var tried = PlantedSlowdowns.firstTry
        var number = 0
        var estimates = 0
        for _ in 0..<Self.mostTries {
            let isLast = estimates == effort.estimates - 1
            var effect = DelayEffect()
            for _ in 0..<(isLast ? effort.blocks : max(2, effort.blocks / 3)) {
                guard try examine(tried, scheduler, number, &effect) else { return nil }
                number += 1
            }
            guard let ratio = effect.ratio, let p99 = median(effect.percentiles) else {
                throw ErrorRateError.noFigures
            }
            let atOnce = plan.clients * plan.inFlight
            guard ratio < Self.measurableRatio,
                let next = PlantedSlowdowns(tried: tried, ratio: ratio, atOnce: atOnce, p99: p99)
            else {
                tried = min(tried * 8, 500_000_000)
                continue
            }
            estimates += 1
            if estimates == effort.estimates { return next }
            tried = next.slower10
        }
        throw ErrorRateError.noEffect
    }

    /// The effect of a delay on throughput, block by block.
    private struct DelayEffect {
        /// The log ratios of throughput with and without the delay.
        var logarithms: [Double] = []
        /// The p99 latencies without the delay.
        var percentiles: [Double] = []

        var ratio: Double? { mean(logarithms).map(exp) }
    }

    /// Adds a block with and without a delay.
    ///
    /// - Returns: false after a request to stop.
    private func examine(
        _ delay: UInt64, _ scheduler: BlockScheduler, _ number: Int, _ effect: inout DelayEffect
    ) throws -> Bool {
        let arms = TrialPool.Arm.allCases.indices.map { $0 % 2 == 0 ? nil : PlantedDelay(nanoseconds: delay) }
        let order = BlockOrder(of: arms.count, seed: plan.seed).order(ofBlock: number)
        let records = try inTurns(scheduler, number, order.map { (executable, arms[$0]) })
        var (plain, delayed): ([Double], [Double]) = ([], [])
        for (place, record) in zip(order, records) {
            guard let record, !record.isInterrupted else { return false }
            let figures = Self.figures(of: record)
            guard figures.throughput > 0 else { continue }
            if arms[place] == nil {
                plain.append(log(figures.throughput))
                effect.percentiles.append(figures.p99)
            } else {
                delayed.append(log(figures.throughput))
            }
        }
        if let without = mean(plain), let with = mean(delayed) { effect.logarithms.append(with - without) }
        return true
    }

    /// The maximum number of delays to try, and the throughput ratio below which an effect counts as measurable.
    private static let mostTries = 8
    private static let measurableRatio = 0.95

    private static func figures(of record: TrialRecord) -> (throughput: Double, p99: Double) {
        let row = MetricRow.whole(record)
        return (
            Metric.named("throughput_per_s")?.number(in: row) ?? 0, Metric.named("latency_p99_ns")?.number(in: row) ?? 0
        )
    }
}
