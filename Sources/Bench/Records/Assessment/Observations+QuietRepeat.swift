import Verification

/// What a trial's faults have shown when they were repeated while no lock was held.
package struct QuietObservation: Sendable {
    /// Timed from the start of the trial's own window.
    package var faults: [FaultRecord]
    /// Why it is no evidence; nil if it is.
    package var gap: String?
    /// Whether these faults alone have led to a violation.
    package var isCause = false

    package init(faults: [FaultRecord] = [], gap: String?) {
        self.faults = faults
        self.gap = gap
    }
}

extension Observations {
    /// Takes over the violation that such a repetition has found, or what it lacks for a pass.
    ///
    /// - Parameter disturbance: why its faults may have met held locks; nil if they haven't.
    package mutating func add(quietRepeat other: Observations, disturbance: String?) {
        let faults = other.faults.map { $0.delayed(by: other.windowStart - windowStart) }
        isInterrupted = isInterrupted || other.isInterrupted
        guard other.history?.verdicts.contains(where: \.verdict.isViolated) != true else {
            history = other.history
            leaders = []
            quietRepeat = QuietObservation(faults: faults, gap: nil)
            quietRepeat?.isCause = true
            return
        }
        var unstaked = other
        unstaked.load?.heldAcross = nil
        let gap = Evidence(unstaked, Assessment.facts(in: unstaked)).gap ?? other.history?.fencing?.reason
        quietRepeat = QuietObservation(
            faults: (quietRepeat?.faults ?? []) + faults,
            gap: gap ?? disturbance)
    }
}

extension Observations {
    /// For each fault, how long after it the clients last noticed trouble, before the next fault came.
    package var lengthsOfTrouble: [UInt64] {
        let outages = measured.availability.flatMap { $0.outages ?? [] } + (measured.disruptions?.partialOutages ?? [])
        let spans =
            outages.filter { $0.nanoseconds >= OutageRecord.noteworthyNanoseconds || $0.hasFailures }
            .map { (from: $0.fromNanoseconds, to: $0.toNanoseconds) }
            + (measured.disruptions?.leaders ?? []).map { (from: $0.afterNanoseconds, to: $0.afterNanoseconds) }
        let starts = faults.map(\.afterNanoseconds)
        return zip(starts, starts.dropFirst() + [.max]).map { start, next in
            let end = spans.filter { $0.from < next }.map(\.to).max() ?? 0
            return max(start, min(end, next)) - start
        }
    }
}

extension HistoryObservation {
    /// Nil if no tokens are promised.
    package var fencing: Verdict? { verdicts.first { $0.property == "fencing" }?.verdict }
}
