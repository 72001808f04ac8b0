import LoadGeneration
import Measurement
import Records
import Verification

extension Measurements {
    /// Adds what each rank has reported.
    ///
    /// - Parameter reports: in the order of the load's parts; nil for a rank that didn't answer.
    mutating func addRanks(_ reports: [LoadReport?], of load: TrialLoad, _ watch: TrialWatch) {
        for (place, (rank, report)) in zip(plan.ranks?.inOrderOfParts ?? [], reports).enumerated() {
            guard let position = ranks?.firstIndex(where: { $0.rank == rank }), var own = ranks?[position] else {
                continue
            }
            guard let report else { continue }
            let use = report.use
            own.arrivals = report.figures?.account ?? ArrivalAccount()
            (own.elapsedNanoseconds, own.activity, own.loadNanoseconds) = (
                use.elapsedNanoseconds, use.activity, use.loopNanoseconds
            )
            own.serverNanoseconds =
                plan.subject.sharesServers ? nil : watch.difference(.processorNanoseconds, of: own.nodes)
            let worker = use.own?.processorNanoseconds ?? 0
            own.coordinationNanoseconds = use.messengerNanoseconds + worker - min(worker, use.loopNanoseconds)
            own.startLatenessNanoseconds = report.latenessNanoseconds
            own.clockUncertaintyNanoseconds = load.history.clocks.dropFirst(place).first?.longestNanoseconds
            ranks?[position] = own
        }
        leaveOutClients(ofLost: reports.prefix(load.loadParts).map { $0 == nil })
    }

    /// Keeps the clients of lost load ranks out of the fairness, where they would count as starved.
    private mutating func leaveOutClients(ofLost isLost: [Bool]) {
        guard isLost.contains(true), !completedPerClient.isEmpty else { return }
        let areKnown = isLost.enumerated().flatMap { repeatElement(!$1, count: plan.clients(ofLoadRank: $0)) }
        completedPerClient = zip(completedPerClient, areKnown).filter(\.1).map(\.0)
    }

}

extension ServerObservation {
    /// Adds what the drivers of an outside system have found on the ranks, and names the ranks that were lost.
    mutating func addRanks(_ all: [LoadReport?], of plan: PlannedTrial, in job: (any Job)?) {
        for (place, rank) in (plan.ranks?.load ?? []).enumerated() where all[place] == nil {
            notes.append("the figures lack the \(plan.clients(ofLoadRank: place)) clients of rank \(rank)")
        }
        let reports = all.compactMap(\.self)
        verdicts += reports.flatMap(\.verdicts).orderedGroups(by: \.property).map { _, own in
            let verdict = Verdict.combined(own.map(\.verdict))
            var worst = own.first { $0.verdict == verdict } ?? own[0]
            if own.count > 1 { worst.basis += " on one of \(own.count) ranks" }
            return worst
        }
        let further = reports.flatMap(\.serverSettings)
        if !further.isEmpty { settings = ((settings ?? []) + further).uniqued() }
        notes += reports.flatMap(\.warnings)
        if let trouble = job?.trouble { notes.append("the run ended early: \(trouble)") }
    }
}
