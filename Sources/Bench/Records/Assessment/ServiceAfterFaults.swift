/// How one kind of operation was served to the clients of one side. Times count from the window's start.
package struct KindService: Sendable {
    var kind: String
    /// The side's position among the records of one period.
    var side: Int
    /// When an operation was last served, also in the drain; nil if none was.
    var lastNanoseconds: UInt64?
    var outages: [OutageRecord]

    package init(kind: String, side: Int, lastNanoseconds: UInt64?, outages: [OutageRecord]) {
        self.kind = kind
        self.side = side
        self.lastNanoseconds = lastNanoseconds
        self.outages = outages
    }
}

/// The outages of each kind of operation under faults, and whether each kind came back.
///
/// A store that only serves reads is never silent, so the outages of all kinds together don't show it.
struct ServiceAfterFaults {
    private let record: TrialRecord
    private let service: [KindService]
    private let expectsFullService: Bool
    private let first: UInt64
    private let last: (time: UInt64, fault: FaultRecord)

    /// The most outages that are listed for one kind.
    private static let mostOutages = 64
    /// Failures for this long at the end are never a matter of chance.
    private var lastingNanoseconds: UInt64 { min(record.windowNanoseconds / 10, 1_000_000_000) }

    /// Nil if no fault has happened.
    init?(_ block: Observations, _ record: TrialRecord) {
        let faults = record.faults.compactMap { fault in fault.happenedAfterNanoseconds.map { (time: $0, fault: fault) }
        }
        .sorted { $0.time < $1.time }
        guard let first = faults.first, let last = faults.last else { return nil }
        self.record = record
        service = block.load?.service ?? []
        expectsFullService = block.expectsFullService
        self.first = first.time
        self.last = last
    }

    /// The longest outage of a kind that the load explains by itself.
    private func usual(_ own: KindService) -> UInt64 {
        let before = own.outages.map { $0.nanoseconds(from: 0, to: first) }.max() ?? 0
        return max(2 * before, record.usualOutageNanoseconds, OutageRecord.noteworthyNanoseconds)
    }

    // MARK: Outages

    /// The periods, which also list each outage of one kind that clearly outlasts those of all kinds.
    var availability: [AvailabilityRecord] {
        var periods = record.availability
        let sides = max(1, periods.count(where: \.since.isEmpty))
        for own in service {
            let places = periods.indices.filter { $0 % sides == own.side && !periods[$0].since.isEmpty }
            let whole = places.flatMap { record.availability[$0].outages ?? [] }
            for outage in outages(of: own, outlasting: whole) {
                for place in places
                where outage.nanoseconds(from: periods[place].fromNanoseconds, to: periods[place].toNanoseconds) > 0 {
                    periods[place].outages?.append(outage)
                }
            }
        }
        return periods
    }

    private func outages(of own: KindService, outlasting whole: [OutageRecord]) -> [OutageRecord] {
        let least = usual(own)
        let long = own.outages.filter { $0.nanoseconds(from: first, to: .max) > least }.filter { outage in
            let common = whole.map { $0.nanoseconds(from: outage.fromNanoseconds, to: outage.toNanoseconds) }.max() ?? 0
            return outage.nanoseconds > common + OutageRecord.noteworthyNanoseconds
        }
        return long.sorted { $0.nanoseconds > $1.nanoseconds }.prefix(Self.mostOutages).map { outage in
            var named = outage
            named.kind = own.kind
            return named
        }
    }

    // MARK: The return of service

    /// The kinds that no client was served after the last fault.
    var unservedKinds: [String] {
        record.operations.map(\.kind).filter { kind in !service.contains { $0.kind == kind && isServed($0) } }
    }

    /// The same, with the kinds that ended the window in an outage and weren't served in the drain either.
    var kindsInOutage: [String] {
        let back = service.filter { own in
            isServed(own) && (finalOutage(of: own) == nil || own.lastNanoseconds ?? 0 > record.windowNanoseconds)
        }
        return record.operations.map(\.kind).filter { kind in !back.contains { $0.kind == kind } }
    }

    /// Whether each kind was served again, if only just after the window. A window with cues may end before a slow one has.
    var isBackInDrain: Bool { kindsInOutage.isEmpty && !hasLastingFailures }

    /// Whether operations failed from the last fault to the window's end, as those of one shard do while others succeed.
    var hasLastingFailures: Bool {
        guard expectsFullService, last.time < record.windowNanoseconds else { return false }
        // A slow load may have too few answers to show that a short burst of failures has ended.
        let least = max(record.usualOutageNanoseconds, lastingNanoseconds, (record.windowNanoseconds - last.time) / 2)
        return (record.disruptions?.partialOutages ?? []).contains {
            $0.end == .window && $0.nanoseconds(from: last.time, to: record.windowNanoseconds) > least
        }
    }

    /// Whether operations failed from well before the first fault to the window's end.
    var hasFailedThroughout: Bool {
        (record.disruptions?.partialOutages ?? []).contains { $0.end == .window && $0.fromNanoseconds < first / 4 }
    }

    /// Whether a kind was still failing just before the window's end. One that is merely rare has failed earlier, or never.
    var wasFailingAtEnd: Bool {
        let late = kindsInOutage
        let outages = service.filter { late.contains($0.kind) }.compactMap(finalOutage)
        return hasLastingFailures
            || outages.contains { $0.hasFailures && $0.toNanoseconds + 200_000_000 > record.windowNanoseconds }
    }

    /// Says which kind of operation didn't come back for good; nil if all did, for the clients of some side.
    var failure: String? {
        for kind in record.operations.map(\.kind) {
            let sides = service.filter { $0.kind == kind }
            guard !sides.contains(where: { isServed($0) && finalOutage(of: $0) == nil }) else { continue }
            guard let outage = sides.compactMap(finalOutage).map(\.fromNanoseconds).max() else {
                return "no \(kind) succeeded after the last fault; use a longer --duration"
            }
            let length = record.windowNanoseconds - min(record.windowNanoseconds, outage)
            let silence = "no \(kind) succeeded in the last \(length / 1_000_000) ms"
            let hadReturned = outage > last.time + lastingNanoseconds
            return "\(hadReturned ? TrialRecord.furtherOutage : "service never came back in full"); \(silence)"
        }
        return hasLastingFailures ? "service never came back in full; some operations failed until the end" : nil
    }

    private func isServed(_ own: KindService) -> Bool { own.lastNanoseconds.map { $0 >= last.time } == true }

    private func finalOutage(of own: KindService) -> OutageRecord? {
        let long = max(usual(own), lastingNanoseconds)
        return own.outages.first { outage in
            // Answers that were on their way at the fault arrive a little later.
            let isSinceFault =
                outage.hasFailures && outage.fromNanoseconds < last.time + OutageRecord.noteworthyNanoseconds
            let isOver = own.lastNanoseconds ?? 0 > record.windowNanoseconds
            return outage.end == .window && (outage.nanoseconds > long || (isSinceFault && !isOver))
        }
    }
}
