import Records

/// The times in which one generator's clients got no answer, in nanoseconds from the window's start.
///
/// A system is silent only while all generators' clients hear nothing, so its outage is no sum or maximum of theirs.
struct Silences: Sendable, Codable {
    private static let mostSpans = 1 << 14

    private(set) var spans: [Range<UInt64>] = []
    private var lastAnswer: UInt64 = 0
    /// Shorter silences aren't kept. It doubles whenever there are too many.
    private(set) var shortest: UInt64 = 1_000_000

    mutating func answer(at time: UInt64) {
        guard time > lastAnswer else { return }
        if time - lastAnswer >= shortest { spans.append(lastAnswer..<time) }
        lastAnswer = time
        guard spans.count > Self.mostSpans else { return }
        shortest *= 2
        spans.removeAll { [shortest] in $0.upperBound - $0.lowerBound < shortest }
    }

    /// No more answers come.
    mutating func end() { answer(at: .max) }

    /// Keeps the times in which another generator was silent too.
    mutating func intersect(_ other: Silences) {
        var (common, theirs) = ([Range<UInt64>](), other.spans[...])
        for span in spans {
            theirs = theirs.drop { $0.upperBound <= span.lowerBound }
            common += theirs.prefix { $0.lowerBound < span.upperBound }.map { $0.clamped(to: span) }
        }
        (spans, shortest) = (common, max(shortest, other.shortest))
    }
}

/// One generator's availability between faults, or that of several together.
struct AvailabilityFigures: Sendable, Codable {
    /// By period, then by side.
    var records: [AvailabilityRecord]
    /// By side; empty for a generator that is the only one.
    var silences: [Silences]

    mutating func add(_ other: AvailabilityFigures) {
        for (side, theirs) in zip(silences.indices, other.silences) { silences[side].intersect(theirs) }
        for (place, theirs) in zip(records.indices, other.records) { records[place].add(theirs) }
    }

    /// The records of all generators together.
    ///
    /// - Parameter bounds: when the periods began, and then when the last one ended. Each generator has learnt of a fault
    ///   at a slightly different time.
    func joined(within bounds: [UInt64]) -> [AvailabilityRecord] {
        guard !silences.isEmpty else { return records }
        let slot = AvailabilityLedger.slotNanoseconds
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
            return record
        }
    }
}

extension AvailabilityRecord {
    fileprivate mutating func add(_ other: AvailabilityRecord) {
        clients += other.clients
        longestSilenceNanoseconds = min(longestSilenceNanoseconds, other.longestSilenceNanoseconds)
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
