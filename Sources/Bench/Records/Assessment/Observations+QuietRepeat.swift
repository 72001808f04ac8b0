import Verification

/// What a trial's faults have shown when they were repeated on fresh nodes, while no lock was held.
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
    /// - Parameter wasQuiet: whether all users had released their locks before one of its faults.
    package mutating func add(quietRepeat other: Observations, wasQuiet: Bool) {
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
            gap: gap ?? (wasQuiet ? nil : "some locks were never released"))
    }
}

extension HistoryObservation {
    /// Nil if no tokens are promised.
    package var fencing: Verdict? { verdicts.first { $0.property == "fencing" }?.verdict }
}
