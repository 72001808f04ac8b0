import Measurement

extension TrialRecord {
    /// The time that a closed loop's users spent on the operations of their turns, over the time of those turns.
    ///
    /// By Little's law it is at most 1 in a steady state. It is more if stalls ran out between the turns, and the
    /// throughput is then too high by this factor.
    package var overrunOfTurns: Double {
        guard blocks != nil || plan.pairing?.turns != nil, plan.subject.hasConnections, plan.isClosedLoop,
            plan.population == nil, windowNanoseconds > 0
        else { return 1 }
        let waits = operations.filter(\.addsToThroughput).map { ($0.latency.mean ?? 0) * Double($0.latency.totalCount) }
        return max(1, waits.reduce(0, +) / Double(plan.clients * plan.inFlight) / Double(windowNanoseconds))
    }
}

extension TrialValidity {
    /// A hiccup of the machine at the end of a turn stays below one of these.
    private static let overrunBound = (share: 0.05, nanoseconds: 100e6)

    /// A comparison's trials need no mark, since it corrects their throughput.
    static func judgeTurns(_ record: inout TrialRecord) {
        let excess = record.overrunOfTurns - 1
        guard record.blocks != nil, excess > overrunBound.share,
            excess * Double(record.windowNanoseconds) > overrunBound.nanoseconds
        else { return }
        let percent = MetricText.number((excess * 100).rounded())
        record.validity.refuse(
            .stoodStill, "stalls outlasted the turns, so the throughput is \(percent) % too high; use --no-turns")
    }
}
