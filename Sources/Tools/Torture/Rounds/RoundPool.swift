import Deployments
import Harness
import LoadGeneration
import LoopbackRuntime
import Measurement
import Records
import Synchronization

/// Runs rounds side by side, each on a thread of its own, while the machine has room for them.
final class RoundPool {
    private final class Job: Sendable {
        let tag: Int
        let began = MonotonicClock.now()
        let interruption: Interruption
        let outcome = Mutex<RoundOutcome?>(nil)
        let hasCompany = Atomic(false)

        init(tag: Int, _ interruption: Interruption) {
            self.tag = tag
            self.interruption = interruption
        }
    }

    private static let mostPerProcessor = 4
    private static let most = 32

    private let scheduler: BlockScheduler
    private let options: TortureOptions
    private var gauge = MachineGauge()
    private var jobs: [Job] = []
    private var started = 0

    init(_ scheduler: BlockScheduler, _ options: TortureOptions) {
        self.scheduler = scheduler
        self.options = options
    }

    var isEmpty: Bool { jobs.isEmpty }

    var hasRoom: Bool {
        if let fixed = options.jobs { return jobs.count < fixed }
        let limit = min(Self.most, Self.mostPerProcessor * gauge.processors)
        return jobs.count < min(2, gauge.processors) || (gauge.hasRoom && jobs.count < limit)
    }

    func isRunning(_ tag: Int) -> Bool { jobs.contains { $0.tag == tag } }

    /// - Parameter tag: comes back with the outcome.
    func start(_ round: Round, tag: Int, keepsEvidence: Bool = true) throws {
        started += 1
        var plan = try round.plan(in: options.catalogue)
        plan.number = started
        let job = Job(tag: tag, Interruption(following: scheduler.environment.interruption))
        var member = try scheduler.member(plan)
        member.environment.interruption = job.interruption
        if !keepsEvidence { member.environment.evidence = nil }
        _ = try OwnThread(isDetached: true) { [member, plan, options] in
            let outcome = Self.run(round, plan, member, options)
            job.outcome.withLock { $0 = outcome }
        }
        jobs.append(job)
        for own in jobs where jobs.count > 1 { own.hasCompany.store(true, ordering: .relaxed) }
        gauge.hasRoom = false
    }

    private static func run(
        _ round: Round, _ plan: PlannedTrial, _ member: BlockScheduler.Member, _ options: TortureOptions
    ) -> RoundOutcome {
        var outcome = RoundOutcome(round: round)
        do {
            if round.commandFaults != nil { return try CommandRound(round, plan, member, options).run() }
            if let seen = try member.observe() { return RoundOutcome(round, seen) }
        } catch {
            outcome.error = error
        }
        outcome.isCancelled = member.environment.interruption.isRequested
        return outcome
    }

    /// Waits for a moment, and returns a round that has ended, if there is one.
    func poll() -> (tag: Int, outcome: RoundOutcome)? {
        Pause.milliseconds(10)
        gauge.read()
        for (place, job) in jobs.enumerated() {
            guard var outcome = job.outcome.withLock({ $0 }) else { continue }
            jobs.remove(at: place)
            outcome.nanoseconds = MonotonicClock.now() - job.began
            outcome.hadCompany = job.hasCompany.load(ordering: .relaxed)
            let isDiskFull = FullDisk.words(about: scheduler.environment.dataFolder) != nil
            if gauge.starvedAt > job.began || isDiskFull { outcome.wasStarved = true }
            return (job.tag, outcome)
        }
        return nil
    }

    /// Asks the rounds with a tag to stop, or all.
    func cancel(_ tag: Int? = nil) {
        for job in jobs where job.tag == tag ?? job.tag { job.interruption.request() }
    }

    /// Stops all rounds, and drops their outcomes.
    func drain() {
        cancel()
        while !isEmpty { _ = poll() }
    }
}
