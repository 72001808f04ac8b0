import Measurement
import ProtocolKit
import Records
import ThreadLocks
import Verification

extension CatalogueEntry {
    /// The lock-free stack among threads of one process.
    package static let threadStack = CatalogueEntry(
        descriptor: StackTrial.descriptor, service: .threadStack, subject: .threads
    ) { try ThreadStackRun.run($0, $1, in: $2) }
}

/// Runs a planned trial of the lock-free stack.
enum ThreadStackRun {
    /// - Throws: `ThreadLockError` if the load isn't valid or the system refuses a thread.
    static func run(
        _ options: VariantOptions, _ plan: PlannedTrial, in environment: TrialEnvironment
    ) throws -> Observations? {
        guard !environment.interruption.isRequested else { return nil }
        var measured = environment.measurements(of: plan)
        let usage = ResourceUsage.ofThisProcess()
        let (result, sinks) = try StackTrial.run(options, load: ThreadLockRun.load(of: plan)) { _ in
            ThreadLockRun.HistogramSink()
        }
        let latency = sinks.reduce(into: LatencyHistogram()) { $0.add($1.histograms[0]) }
        measured.windowNanoseconds = result.windowNanoseconds
        measured.arrivals = ArrivalAccount(offered: latency.totalCount, completed: latency.totalCount)
        measured.operations = [OperationRecord(kind: "update", completed: latency.totalCount, latency: latency)]
        measured.completedPerClient = result.threads.map(\.acquisitions)
        measured.server = ThreadLockRun.cost(of: result.threads, in: ResourceUsage.ofThisProcess().since(usage))
        measured.extras["contended_pops"] = Double(result.contendedPops)
        var seen = Observations(measured)
        seen.notes = ThreadLockRun.notes(onCrowdingIn: measured)
        seen.history = HistoryObservation([plan.isJudged ? verdict(on: result) : .switchedOff])
        return seen
    }

    private static func verdict(on result: StackResult) -> JudgedProperty {
        let verdict: Verdict =
            if let twice = result.doublePop {
                .violated(
                    Counterexample(
                        summary:
                            "thread \(twice.thread) popped value \(twice.value), which thread \(twice.holder) had popped"
                            + " and not pushed again"))
            } else if result.lostValues > 0 {
                .violated(
                    Counterexample(summary: "\(result.lostValues) values were pushed and could never be popped again"))
            } else if result.contendedPops == 0 {
                .unknown(reason: "no thread changed the stack during another's pop: nothing was tested")
            } else {
                .correct
            }
        return JudgedProperty(
            property: "popped-exactly-once", verdict: verdict,
            basis: "\(result.operations) pops and pushes, \(result.contendedPops) pops had to retry")
    }
}
