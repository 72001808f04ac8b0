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
    /// The longest times in which some operations weren't served, whatever became of others. One that ends `idle` is
    /// the wait of an operation that failed.
    package private(set) var partialOutages: [OutageRecord]?
    /// The first changes.
    package private(set) var leaders: [LeaderChange]
    /// The failed operations that may have taken effect.
    package var inDoubt: UInt64
    /// The running servers that got no load, each with the reason; nil if all got some.
    package var absences: [String]?
    /// The running servers that got load and were down at the end, each with the reason; nil without any.
    package var losses: [String]?

    package init(outages: [OutageRecord], partialOutages: [OutageRecord] = [], leaders: [LeaderChange], inDoubt: UInt64)
    {
        func longest(_ all: [OutageRecord]) -> [OutageRecord] {
            all.filter { $0.nanoseconds >= OutageRecord.noteworthyNanoseconds }
                .sorted { $0.nanoseconds > $1.nanoseconds }.prefix(Self.most)
                .sorted { $0.fromNanoseconds < $1.fromNanoseconds }
        }
        // Many timeouts must not displace the failures. Those may go on after the window, however short they are in it.
        let partial = partialOutages.uniqued()
        let open = partial.filter { $0.end == .window }.sorted { $0.nanoseconds > $1.nanoseconds }.prefix(1)
        self.outages = longest(outages)
        self.partialOutages =
            longest(partial.filter { $0.end == .served }) + longest(partial.filter { $0.end == .idle }) + open
        (self.leaders, self.inDoubt) = (Array(leaders.prefix(Self.most)), inDoubt)
    }

    /// Adds the events of earlier blocks. The count covers them already.
    mutating func add(earlier: DisruptionRecord) {
        let all = ((earlier.absences ?? []) + (absences ?? [])).uniqued()
        let lost = losses
        self = Self(
            outages: earlier.outages + outages, partialOutages: (earlier.partialOutages ?? []) + (partialOutages ?? []),
            leaders: earlier.leaders + leaders, inDoubt: inDoubt)
        (absences, losses) = (all.isEmpty ? nil : all, lost)
    }
}

extension TrialRecord {
    /// Tells whether neither the load nor a stop of the generator explains an outage.
    private func makeTestOfOutages() -> (OutageRecord) -> Bool {
        // A long outage raises the median too.
        let quick = max(allOperations.latency.value(atPercentile: 1) ?? 0, plan.paceOfSurroundings.nanoseconds / 4)
        let usual = max(2 &* plan.longestHoldNanoseconds, 2 &* (generator.stoppedNanoseconds ?? 0))
        // A busy machine delays all answers now and then, but it fails none.
        return { $0.nanoseconds >= max(usual, $0.hasFailures ? 0 : max(500_000_000, 20 &* quick)) }
    }

    /// The outages that no fault has caused.
    package var unplannedOutages: [OutageRecord] {
        guard let all = disruptions?.outages, !all.isEmpty, allOperations.completed > 0 else { return [] }
        return all.filter(makeTestOfOutages())
    }

    /// A partition's other side is meant to fail, and a lock's users are meant to wait.
    var partialOutages: [OutageRecord] {
        guard let all = disruptions?.partialOutages, !all.isEmpty, sides.count < 2 else { return [] }
        let isSwallowed = makeTestOfLostRequests()
        let isUnusual = makeTestOfOutages()
        return all.filter {
            $0.end == .window || (($0.hasFailures || plan.family != .locks) && isUnusual($0) && !isSwallowed($0))
        }
    }

    /// A request that was lost in a failover waits for its timeout, which says nothing about the servers.
    private func makeTestOfLostRequests() -> (OutageRecord) -> Bool {
        let silences = ((sides.first ?? []).flatMap { $0.outages ?? [] } + (disruptions?.outages ?? []))
            .filter { $0.nanoseconds >= OutageRecord.noteworthyNanoseconds }
        return { wait in
            wait.end == .idle
                && silences.contains {
                    $0.fromNanoseconds <= wait.fromNanoseconds &+ 250_000_000
                        && wait.fromNanoseconds <= $0.toNanoseconds
                }
        }
    }

    /// How long users waited for requests that were lost in an outage; nil unless that is twice the longest outage.
    package var waitForLostRequests: UInt64? {
        guard sides.count < 2, plan.family != .locks, let silence = longestSilence?.nanoseconds else { return nil }
        let waits = (disruptions?.partialOutages ?? []).filter(makeTestOfLostRequests())
        return waits.map(\.nanoseconds).filter { $0 > 2 * silence }.max()
    }

    /// The longest time in which some operations weren't served, if it is clearly longer than any in which none was.
    package var partialOutage: OutageRecord? {
        let whole = longestSilence?.nanoseconds ?? 0
        // Both are compared within the window, where the other one ends. A drill may outlast the window.
        let end = plan.faults.isEmpty || plan.subject.sharesServers ? .max : windowNanoseconds
        var longest = partialOutages.filter {
            $0.nanoseconds(from: 0, to: end) > whole + max(whole / 4, OutageRecord.noteworthyNanoseconds)
        }
        .max { $0.nanoseconds < $1.nanoseconds }
        if let open = longest, open.end == .window { longest?.toNanoseconds = min(open.toNanoseconds, end) }
        return longest
    }

    /// Whether no answers show that the last failures on running servers have ended.
    package var endsWithFailures: Bool { plan.subject.sharesServers && partialOutages.contains { $0.end == .window } }

    /// The longest time in which no operation was served.
    private var longestSilence: Outage? {
        guard plan.faults.isEmpty else {
            guard listsOutages else { return nil }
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

    /// The longest time without service for all operations or for some. Nil if a fault was missed, or if outages weren't
    /// recorded.
    package var longestOutage: Outage? {
        guard faults.allSatisfy({ $0.happenedAfterNanoseconds != nil }), let whole = longestSilence else { return nil }
        // A shorter outage may go on after the window. A late answer shows its end, unless a pause ended with the window.
        let least = plan.subject.sharesServers ? .max : max(OutageRecord.noteworthyNanoseconds, usualOutageNanoseconds)
        let last = (sides.first ?? []).flatMap { $0.outages ?? [] } + partialOutages
        let isOpen = last.contains { $0.end == .window && ($0.hasFailures || $0.nanoseconds >= least) }
        return Outage(
            nanoseconds: partialOutage?.nanoseconds ?? whole.nanoseconds, isUnended: whole.isUnended || isOpen,
            isLowerBound: partialOutage.map { $0.end == .idle } ?? whole.isLowerBound)
    }

    /// The longest time without service for one kind of operation. It is known only under faults, and not if only some
    /// operations of a kind had the longest outage.
    package func longestOutage(of kind: String) -> Outage? {
        guard !plan.faults.isEmpty, partialOutage == nil else { return nil }
        var own = self
        own.disruptions = nil
        for place in own.availability.indices {
            own.availability[place].outages?.removeAll { $0.kind != nil && $0.kind != kind }
        }
        guard var outage = own.longestOutage else { return nil }
        // The failure of another kind may leave the end of a short silence open.
        let hasFailed = operations.contains { $0.kind == kind && $0.errorCount > 0 }
        if !hasFailed, outage.nanoseconds < OutageRecord.noteworthyNanoseconds {
            outage.isLowerBound = outage.isUnended
        }
        return outage
    }

    /// Whether the clients have noticed nothing at all: no error, no change of leader and no unusual wait.
    package var isUndisturbed: Bool {
        allOperations.errorCount == 0 && serverErrors == nil && incidents?.contains { $0.end != nil } != true
            && disruptions?.leaders.isEmpty != false && disruptions?.losses == nil
            && disruptions?.partialOutages?.contains { $0.nanoseconds > usualOutageNanoseconds } != true
    }
}
