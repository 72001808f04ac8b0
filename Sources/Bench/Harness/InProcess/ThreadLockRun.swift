import Measurement
import ProtocolKit
import Records
import ThreadLocks
import Verification
import Workload

extension CatalogueEntry {
    /// A lock among threads of one process.
    public init(threadLock entry: ThreadLockEntry) {
        self.init(descriptor: entry.descriptor, service: .threadLock, subject: .threads) {
            try ThreadLockRun.run(entry, $0, $1, in: $2)
        }
    }
}

/// Runs a planned trial of a lock among threads.
enum ThreadLockRun {
    /// A thread's intervals, in a histogram for each kind.
    struct HistogramSink: LatencySink {
        var histograms = [LatencyHistogram](repeating: LatencyHistogram(), count: ThreadLockInterval.allCases.count)

        mutating func record(_ nanoseconds: UInt64) { histograms[0].record(nanoseconds) }

        mutating func record(contentsOf batch: UnsafeBufferPointer<UInt64>, of interval: ThreadLockInterval) {
            for nanoseconds in batch { histograms[interval.place].record(nanoseconds) }
        }
    }

    /// - Throws: `ThreadLockError` if the load isn't valid or the system refuses a thread.
    static func run(
        _ entry: ThreadLockEntry, _ options: VariantOptions, _ plan: PlannedTrial, in environment: TrialEnvironment
    ) throws -> Observations? {
        guard !environment.interruption.isRequested else { return nil }
        var measured = environment.measurements(of: plan)
        let usage = ResourceUsage.ofThisProcess()
        let (result, sinks) = try ThreadLockTrial.run(entry, options, load: load(of: plan)) { _ in HistogramSink() }
        func histogram(_ interval: ThreadLockInterval) -> LatencyHistogram {
            sinks.reduce(into: LatencyHistogram()) { $0.add($1.histograms[interval.place]) }
        }
        measured.windowNanoseconds = result.windowNanoseconds
        measured.arrivals = ArrivalAccount(offered: result.acquisitions, completed: result.acquisitions)
        measured.operations = plan.workload.mix.kinds.map { kind in
            let latency = histogram(kind == "read" ? .read : .acquire)
            return OperationRecord(kind: kind, completed: latency.totalCount, latency: latency)
        }
        measured.completedPerClient = result.threads.map(\.acquisitions)
        measured.server = cost(of: result.threads, in: ResourceUsage.ofThisProcess().since(usage))
        measured.extras["overtakes"] = plan.isJudged ? result.order.map { Double($0.overtakes) } : nil
        measured.extras["contended_acquisitions"] = Double(result.contendedAcquisitions)
        measured.extras["lock_idle_ns"] = plan.workload.keyCount == 1 ? Double(result.idleNanoseconds) : nil
        let handOvers = histogram(.handOver)
        measured.extras["hand_over_ns"] = handOvers.value(atPercentile: 50).map { Double($0) }
        measured.extras["hand_over_p99_ns"] = handOvers.value(atPercentile: 99).map { Double($0) }
        noteFairness(of: result, in: &measured)
        var seen = Observations(measured)
        seen.notes = notes(onCrowdingIn: measured)
        if plan.requests != nil, plan.windowNanoseconds != TrialDefaults.windowNanoseconds {
            seen.notes.append("--duration has no effect on threads that are given --requests")
        }
        seen.history = HistoryObservation(plan.isJudged ? verdicts(on: result) : [.switchedOff])
        return seen
    }

    static func load(of plan: PlannedTrial) -> ThreadLockLoad {
        let isAlike = plan.population == nil
        var lines = 1
        if case .fixed(let bytes) = plan.workload.valueSize { lines = (bytes + 63) / 64 }
        return ThreadLockLoad(
            threads: plan.clients, warmUp: .nanoseconds(plan.warmUpNanoseconds),
            window: plan.requests.map { .acquisitions(UInt64($0)) } ?? .nanoseconds(plan.windowNanoseconds),
            auditedAcquisitions: plan.isJudged ? 16_384 : 0, behaviour: behaviour(ofThread: 0, plan),
            exceptions: isAlike ? [] : (0..<plan.clients).map { behaviour(ofThread: $0, plan) },
            lockCount: plan.workload.keyCount, keys: plan.workload.keys,
            sharedCacheLines: lines, seed: plan.seed)
    }

    private static func behaviour(ofThread thread: Int, _ plan: PlannedTrial) -> ThreadBehaviour {
        let load = plan.load(ofClient: thread)
        var think: UInt64 = 0
        if case .constant(let nanoseconds) = plan.think(ofClient: thread) { think = nanoseconds }
        let weights = load.mix.shares.reduce(0) { $0 + Double($1.weight) }
        let reads = load.mix.shares.first { $0.kind == "read" }.map { Double($0.weight) } ?? 0
        return ThreadBehaviour(
            criticalSectionNanoseconds: load.holdNanoseconds, thinkNanoseconds: think, readShare: reads / weights)
    }

    /// The processor time and switches of the competing threads in the window, as each thread read them.
    static func cost(of threads: [ThreadLockThreadResult], in usage: ResourceUsage) -> ProcessCost {
        var cost = ProcessCost()
        let user = threads.reduce(0) { $0 + $1.userCPUNanoseconds }
        let system = threads.reduce(0) { $0 + $1.systemCPUNanoseconds }
        (cost.userNanoseconds, cost.systemNanoseconds, cost.processorNanoseconds) = (user, system, user + system)
        cost.voluntarySwitches = threads.reduce(0) { $0 + $1.voluntarySwitches }
        cost.involuntarySwitches = threads.reduce(0) { $0 + $1.involuntarySwitches }
        cost.peakResidentBytes = usage.peakResidentBytes
        return cost
    }

    /// Fairness beyond the number of operations: over hold time, over the opportunity to hold (Patel et al., "Avoiding
    /// Scheduler Subversion using Scheduler-Cooperative Locks", EuroSys 2020), and in the short term (Dice 2017).
    private static func noteFairness(of result: ThreadLockResult, in measured: inout Measurements) {
        let holds = result.threads.map { Double($0.holdNanoseconds) }
        measured.extras["longest_wait_ns"] = Double(result.threads.map(\.longestWaitNanoseconds).max() ?? 0)
        measured.extras["hold_time_jain"] = Fairness(holds)?.jainIndex
        measured.extras["lock_opportunity_jain"] =
            measured.plan.workload.keyCount == 1
            ? Fairness(holds.map { $0 + Double(result.idleNanoseconds) })?.jainIndex : nil
        let failed = result.threads.reduce(0) { $0 + $1.failedAttempts }
        measured.extras["failed_attempts"] = failed > 0 ? Double(failed) : nil
        guard measured.plan.workload.keyCount == 1 else { return }
        let order = result.acquisitionOrder.map { Int($0) }
        measured.extras["acquisitions_to_reacquire"] = WaiterFairness.medianToReacquire(clientsInGrantOrder: order)
        measured.extras["threads_per_1000_acquisitions"] = WaiterFairness.meanWorkingSet(
            clientsInGrantOrder: order, window: 1_000)
    }

    /// Warns if threads share processors.
    static func notes(onCrowdingIn measured: Measurements) -> [String] {
        guard let processors = measured.host?.processorCount, measured.plan.clients > processors else { return [] }
        return [
            "\(measured.plan.clients) threads share \(processors) processor\(processors == 1 ? "" : "s"): a thread that has the lock, or is next, "
                + "may not be running, and the others wait for the scheduler"
        ]
    }
}

extension ThreadLockInterval {
    fileprivate var place: Int {
        switch self {
        case .acquire: 0
        case .read: 1
        case .handOver: 2
        }
    }
}

extension JudgedProperty {
    /// The verdict when judging was switched off: unknown, which is never a pass.
    static let switchedOff = JudgedProperty(
        property: "unjudged", verdict: .unknown(reason: "judging was switched off"), basis: "nothing")
}
