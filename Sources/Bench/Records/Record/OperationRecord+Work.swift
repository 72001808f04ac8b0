import Measurement

extension OperationRecord {
    /// The useful work in the window: operations that were answered there and not declined.
    ///
    /// A record without ``usefulInWindow`` is taken to have declined the same share inside the window as in all.
    package var usefulCount: UInt64 {
        if let usefulInWindow { return usefulInWindow }
        let answered = completedInWindow ?? completed
        guard let declined = declined?.totalCount, completed > 0 else { return answered }
        let share = Double(completed - min(completed, declined)) / Double(completed)
        return UInt64(exactly: (Double(answered) * share).rounded()) ?? answered
    }

    /// The same counts, without the latencies of declined operations.
    package var withoutDeclined: OperationRecord { declined.map { with(latency: latency.subtracting($0)) } ?? self }

    /// The same counts with a part of the latencies.
    fileprivate func with(latency part: LatencyHistogram) -> OperationRecord {
        var record = self
        record.knownServedShare = servedShare
        record.latency = part
        record.effectiveSamples = effectiveSamples.map {
            EffectiveSample(quantile: $0.quantile, size: min($0.size, Double(max(1, part.totalCount &+ unservedCount))))
        }
        return record
    }

    /// Whether the kind's operations count in the throughput of all kinds together.
    package var addsToThroughput: Bool { !(isFollowUp ?? Self.undeclaredFollowUps.contains(kind)) }
}

extension TrialRecord {
    /// The counts of all kinds, with the latencies of the work that the throughput counts.
    ///
    /// A release or an abort is often much quicker than that work, and would lower its percentiles. Operations that were
    /// never served stay in, whatever their kind.
    package var headline: OperationRecord {
        var work = self
        work.operations.removeAll { !$0.addsToThroughput }
        let useful = work.allOperations.withoutDeclined
        guard work.operations.count < operations.count else { return useful }
        var all = allOperations.with(latency: useful.latency)
        all.service = useful.service
        all.effectiveSamples = useful.effectiveSamples
        return all
    }

    /// The useful work in the window as a share of the operations that arrived in it; follow-ups count in neither.
    package var achievedShare: Double {
        let followUps = operations.filter { !$0.addsToThroughput }.reduce(0) { $0 &+ $1.completed &+ $1.errorCount }
        let arrived = arrivals.offered - min(arrivals.offered, followUps)
        return arrived > 0 ? Double(allOperations.usefulCount) / Double(arrived) : 0
    }
}
