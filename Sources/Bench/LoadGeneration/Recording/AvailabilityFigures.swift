import Records

/// One generator's availability between faults, or that of several together.
package struct AvailabilityFigures: Sendable, Codable {
    /// By period, then by side.
    var records: [AvailabilityRecord]
    /// By side; empty for a generator that is the only one.
    var silences: [Silences]

    package private(set) var kinds: [KindSilences]

    package init(records: [AvailabilityRecord], silences: [Silences], kinds: [KindSilences] = []) {
        self.records = records
        self.silences = silences
        self.kinds = kinds
    }

    package mutating func add(_ other: AvailabilityFigures) {
        for (side, theirs) in zip(silences.indices, other.silences) { silences[side].add(theirs) }
        for (place, theirs) in zip(records.indices, other.records) { records[place].add(theirs) }
        for (place, theirs) in zip(kinds.indices, other.kinds) { kinds[place].add(theirs) }
    }

    /// The records of all generators together.
    ///
    /// - Parameter bounds: when the periods began, and then when the last one ended. Each generator has learnt of a fault
    ///   at a slightly different time.
    package func joined(within bounds: [UInt64]) -> [AvailabilityRecord] {
        guard !silences.isEmpty else { return records }
        let slot = AvailabilityLedger.slotNanoseconds
        let outages = silences.map { $0.outages(windowNanoseconds: bounds.last ?? 0) }
        return records.prefix((bounds.count - 1) * silences.count).enumerated().map { place, record in
            let (period, side) = place.quotientAndRemainder(dividingBy: silences.count)
            let (from, to) = (min(bounds[period], bounds[period + 1]), bounds[period + 1])
            let own = silences[side].spans.map { $0.clamped(to: from..<to) }.map {
                ($0.lowerBound - from, $0.upperBound - from)
            }
            let silentSlots = own.reduce(0) { $0 + $1.1 / slot - min($1.1 / slot, ($1.0 + slot - 1) / slot) }
            var record = record
            (record.fromNanoseconds, record.toNanoseconds) = (from, to)
            record.longestSilenceNanoseconds =
                own.map { $1 - $0 }.filter { $0 > 0 }.max()
                ?? min(record.longestSilenceNanoseconds, silences[side].shortest)
            record.servedShare = AvailabilityLedger.share((to - from) / slot - silentSlots, of: to - from)
            record.list(outages[side], shortest: silences[side].shortest)
            return record
        }
    }
}

extension AvailabilityRecord {
    private static let mostOutages = 16

    /// Lists a side's outages that reach into the period: the longest, the noteworthy ones, and one that the window ends.
    ///
    /// - Parameter shortest: the length below which `all` lacks outages. If it has none in the period, the outage that
    ///   is listed already stands for those.
    mutating func list(_ all: [OutageRecord], shortest: UInt64) {
        func length(_ outage: OutageRecord) -> UInt64 { outage.nanoseconds(from: fromNanoseconds, to: toNanoseconds) }
        let own = all.filter { length($0) > 0 }.sorted { length($0) > length($1) }
        let listed = own.enumerated().filter { place, outage in
            place == 0 || outage.end == .window
                || (place < Self.mostOutages && outage.nanoseconds >= OutageRecord.noteworthyNanoseconds)
        }
        let brief = outages?.map { OutageRecord($0.toNanoseconds - min($0.nanoseconds, shortest)..<$0.toNanoseconds) }
        outages = own.isEmpty ? brief : listed.map(\.element).sorted { $0.fromNanoseconds < $1.fromNanoseconds }
    }

    fileprivate mutating func add(_ other: AvailabilityRecord) {
        clients += other.clients
        longestSilenceNanoseconds = min(longestSilenceNanoseconds, other.longestSilenceNanoseconds)
        let both = (outages ?? []) + (other.outages ?? [])
        outages = both.min { $0.nanoseconds < $1.nanoseconds }.map { [$0] } ?? []
        demand = demand.map { $0 &+ (other.demand ?? 0) }
        unmetDemand = unmetDemand.map { $0 &+ (other.unmetDemand ?? 0) }
        for theirs in other.kinds {
            guard let place = kinds.firstIndex(where: { $0.kind == theirs.kind }) else {
                kinds.append(theirs)
                continue
            }
            for field in [\KindAvailability.attempted, \.answered, \.refused, \.indeterminate] {
                kinds[place][keyPath: field] &+= theirs[keyPath: field]
            }
        }
    }
}
