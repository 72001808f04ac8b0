// Whether a block may be measured again. The operations of a trial with servers include those of its earlier blocks.
extension Observations {
    /// Whether the machine disturbed the block.
    package func isDisturbed(after previous: Observations?) -> Bool {
        var own = Assessment.facts(in: self)
        own.windowNanoseconds -= min(own.windowNanoseconds, previous?.carriedOver?.windowNanoseconds ?? 0)
        let stops = [own.generator.stoppedNanoseconds ?? 0] + (own.incidents ?? []).map(\.stoppedNanoseconds)
        return TrialValidity.hostNoise(own) != nil
            || stops.contains { Double($0) > TrialValidity.standstillBound * Double(own.windowNanoseconds) }
    }

    /// Whether the block has a finding about the system, which must never be discarded.
    package var showsDefect: Bool {
        let record = Assessment.facts(in: self)
        return record.verdict.isViolated || Evidence(self, record).gap != nil || !Assessment.marks(in: self).isValid
            || (record.incidents ?? []).contains { $0.end != nil }
    }

    /// Whether the block shows a defect, a failed operation, an outage or a change of leader.
    package func showsFailure(after previous: Observations?) -> Bool {
        func lost(_ own: Measurements) -> UInt64 { own.arrivals.offered &- own.arrivals.completed }
        let before = previous?.carriedOver.map(lost) ?? 0
        return showsDefect || lost(measured) != before || measured.disruptions?.leaders.isEmpty == false
            || !Assessment.facts(in: self).unplannedOutages.isEmpty
    }

    /// The useful operations per second in this block alone.
    package func throughput(after previous: Observations?) -> Double {
        func work(_ own: Measurements) -> Double {
            own.operations.filter(\.addsToThroughput).reduce(0) { $0 + Double($1.usefulCount) }
        }
        let earlier = previous?.carriedOver
        let seconds = Double(measured.windowNanoseconds &- (earlier?.windowNanoseconds ?? 0)) / 1e9
        return seconds > 0 ? max(0, work(measured) - (earlier.map(work) ?? 0)) / seconds : 0
    }

    private var carriedOver: Measurements? { measured.plan.subject.hasConnections ? measured : nil }
}
