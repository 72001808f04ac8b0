/// The outages and changes of leader that a trial on sockets has seen besides its planned faults.
package struct DisruptionRecord: Sendable, Codable, Hashable {
    /// A change of the leader of running servers.
    package struct LeaderChange: Sendable, Codable, Hashable {
        /// When it was noticed, relative to the window's start.
        package var afterNanoseconds: UInt64
        /// The new leader's name or address.
        package var leader: String

        package init(afterNanoseconds: UInt64, leader: String) {
            (self.afterNanoseconds, self.leader) = (afterNanoseconds, leader)
        }
    }

    /// The most outages, and the most changes.
    private static let most = 16

    /// The longest noteworthy outages, in order. A trial with faults has its outages in its availability.
    package private(set) var outages: [OutageRecord]
    /// The first changes.
    package private(set) var leaders: [LeaderChange]
    /// The failed operations that may have taken effect.
    package var inDoubt: UInt64
    /// The running servers that got no load, each with the reason; nil if all got some.
    package var absences: [String]?

    package init(outages: [OutageRecord], leaders: [LeaderChange], inDoubt: UInt64) {
        let longest = outages.filter { $0.nanoseconds >= OutageRecord.noteworthyNanoseconds }
            .sorted { $0.nanoseconds > $1.nanoseconds }.prefix(Self.most)
        self.outages = longest.sorted { $0.fromNanoseconds < $1.fromNanoseconds }
        (self.leaders, self.inDoubt) = (Array(leaders.prefix(Self.most)), inDoubt)
    }

    /// Adds the events of earlier blocks. The count covers them already.
    mutating func add(earlier: DisruptionRecord) {
        let all = ((earlier.absences ?? []) + (absences ?? [])).uniqued()
        self = Self(outages: earlier.outages + outages, leaders: earlier.leaders + leaders, inDoubt: inDoubt)
        absences = all.isEmpty ? nil : all
    }
}

extension TrialRecord {
    /// The outages that no fault has caused, and that neither the load nor a stop of the generator explains.
    package var unplannedOutages: [OutageRecord] {
        guard let all = disruptions?.outages, !all.isEmpty,
            let median = allOperations.latency.value(atPercentile: 50)
        else { return [] }
        let usual = max(2 &* plan.longestHoldNanoseconds, 2 &* (generator.stoppedNanoseconds ?? 0))
        // A busy machine delays all answers now and then, but it fails none.
        return all.filter { $0.nanoseconds >= max(usual, $0.hasFailures ? 0 : max(500_000_000, 20 &* median)) }
    }

    /// The longest time without service, from the first fault on if there are faults. Nil if a fault was missed, or if
    /// outages weren't recorded.
    package var longestOutage: Outage? {
        guard plan.faults.isEmpty else {
            guard listsOutages, faults.allSatisfy({ $0.happenedAfterNanoseconds != nil }) else { return nil }
            return sides.first?.filter { !$0.since.isEmpty }.longestOutage(isCutOff: false)
                ?? Outage(nanoseconds: 0, isUnended: false, isLowerBound: true)
        }
        return disruptions.map { seen in
            Outage(
                nanoseconds: seen.outages.map(\.nanoseconds).max() ?? 0,
                isUnended: unplannedOutages.contains { $0.end == .window },
                isLowerBound: unplannedOutages.contains { $0.end == .idle })
        }
    }
}
