import Glibc
import Measurement
import Placement
import ProtocolKit
import Records
import SystemFiles
import Verification

extension CatalogueEntry {
    /// A user's hash ring. Its lookups aren't timed, since the adapter takes far longer than they do.
    init(ring file: SystemFile) {
        let descriptor = SystemDescriptor(
            name: file.name, family: .placement, summary: file.summary.isEmpty ? "a ring of your own" : file.summary,
            source: file.source, options: file.allOptions, defaultNodes: file.nodes, nodeRange: 2...1_000)
        self.init(descriptor: descriptor, service: .placementOnOneThread, subject: .function) {
            options, plan, environment in
            do {
                return try Self.survey(file, options, plan, in: environment)
            } catch  where environment.interruption.isRequested {
                return nil
            }
        }
    }

    private static func survey(
        _ file: SystemFile, _ options: VariantOptions, _ plan: PlannedTrial, in environment: TrialEnvironment
    ) throws -> Observations? {
        let folder = "\(environment.dataFolder)/trial-\(plan.number)-\(getpid())"
        try AtomicFile.makeFolder(folder)
        defer { FileTree.remove(folder) }
        let promise =
            (options[SystemFile.promiseOption] ?? file.promise).flatMap(RingSurvey.Promise.init) ?? .consistent
        var measured = environment.measurements(of: plan)
        var survey = RingSurvey(nodes: plan.nodes, keys: plan.workload.keyCount, seed: plan.seed)
        for place in survey.crowds.indices {
            survey.crowds[place].nanoseconds = max(survey.crowds[place].nanoseconds, plan.windowNanoseconds)
        }
        let figures = try survey.run(promise, seed: plan.seed) {
            try RingAdapter(file, options, log: "\(folder)/adapter.log", environment.interruption)
        }
        guard !environment.interruption.isRequested else { return nil }
        let lookups = UInt64(survey.lookups)
        measured.windowNanoseconds = 0
        measured.arrivals = ArrivalAccount(offered: lookups, completed: lookups)
        measured.operations = [OperationRecord(kind: "lookup", completed: lookups, latency: LatencyHistogram())]
        if figures.balance.keysByNode.contains(where: { $0 > 0 }) {
            PlacementRun.note(balance: figures.balance, in: &measured)
        }
        PlacementRun.note(add: figures.add, remove: figures.remove, keys: plan.workload.keyCount, in: &measured)
        measured.extras["removes_any_node"] = figures.removesAnyNode ? 1 : 0
        measured.extras["moves_least"] = measured.extras["keys_moved_in_vain"] == 0 ? 1 : 0
        var seen = Observations(measured)
        seen.history = HistoryObservation(plan.isJudged ? survey.verdicts : [.switchedOff])
        seen.history?.promise = promise.rawValue
        seen.notes = ["the lookups of \(file.name) aren't timed, since its adapter takes far longer than a lookup"]
        if let untested = survey.untested { seen.note(untested: untested) }
        return seen
    }
}
