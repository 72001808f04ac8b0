import Records

/// The times in which the clients on one side weren't served, and the times in which their operations waited. An outage
/// is both. Times are in nanoseconds from the window's start.
///
/// A system is silent only while all generators' clients hear nothing, so its outage is no sum or maximum of theirs.
package struct Silences: Sendable, Codable {
    private static let mostSpans = 1 << 14

    /// The times between two answers. Each of the three lists is in order, and has no overlaps.
    private(set) var spans: [Range<UInt64>] = []
    /// The times in which an operation waited that was served in the end.
    private var waits: [Range<UInt64>] = []
    /// The times in which an operation waited that was never served.
    private var failures: [Range<UInt64>] = []
    private var lastAnswer: UInt64 = 0
    /// Shorter silences and waits aren't kept, and failures that lie closer together are joined. It doubles whenever a
    /// list is full.
    private(set) var shortest: UInt64

    /// Reserves all the memory that recording needs.
    ///
    /// - Parameter start: when recording begins.
    init(from start: UInt64 = 0, shortest: UInt64 = 1_000_000) {
        (lastAnswer, self.shortest) = (start, shortest)
        spans.reserveCapacity(Self.mostSpans + 1)
        waits.reserveCapacity(Self.mostSpans + 1)
        failures.reserveCapacity(Self.mostSpans + 1)
    }

    /// Records an operation that was served at the end of its wait.
    ///
    /// - Returns: the part of the wait in which no other operation was served.
    mutating func serve(after wait: Range<UInt64>) -> Range<UInt64> {
        let unserved = wait.clamped(to: lastAnswer..<UInt64.max)
        if let last = waits.last, last.upperBound < wait.lowerBound, last.length < shortest { waits.removeLast() }
        waits.join(wait, within: 0)
        answer(at: wait.upperBound)
        return unserved
    }

    /// Records an operation that still waited at the window's end.
    mutating func outlast(_ wait: Range<UInt64>) {
        if wait.length >= shortest { waits.join(wait, within: 0) }
    }

    /// Records an operation that failed or was declined at the end of its wait.
    mutating func fail(after wait: Range<UInt64>) {
        // A failure in virtual time may take no time.
        failures.join(wait.lowerBound..<max(wait.upperBound, wait.lowerBound + 1), within: shortest)
        if failures.count >= Self.mostSpans { coarsen() }
    }

    /// Ends a silence.
    mutating func answer(at time: UInt64) {
        if time - min(time, lastAnswer) >= shortest { spans.append(lastAnswer..<time) }
        lastAnswer = max(lastAnswer, time)
        if max(spans.count, waits.count) >= Self.mostSpans { coarsen() }
    }

    private mutating func coarsen() {
        shortest *= 2
        spans.removeAll { [shortest] in $0.length < shortest }
        waits.removeAll { [shortest] in $0.length < shortest }
        failures.joinNeighbours(within: shortest)
    }

    /// No more answers come.
    package mutating func end() { answer(at: .max) }

    /// Keeps the times in which another generator was silent too, and adds the waits of its operations.
    package mutating func add(_ other: Silences) {
        var (common, theirs) = ([Range<UInt64>](), other.spans[...])
        for span in spans {
            theirs = theirs.drop { $0.upperBound <= span.lowerBound }
            common += theirs.prefix { $0.lowerBound < span.upperBound }.map { $0.clamped(to: span) }
        }
        (spans, shortest) = (common, max(shortest, other.shortest))
        waits = (waits + other.waits).sorted { $0.lowerBound < $1.lowerBound }
        waits.joinNeighbours(within: 0)
        failures = (failures + other.failures).sorted { $0.lowerBound < $1.lowerBound }
        failures.joinNeighbours(within: shortest)
    }

    /// The outages of the window, in order.
    package func outages(windowNanoseconds: UInt64) -> [OutageRecord] {
        var (waits, failures) = (waits[...], failures[...])
        return spans.prefix { $0.lowerBound < windowNanoseconds }.flatMap { span in
            let silence = span.clamped(to: 0..<windowNanoseconds)
            return outages(
                in: silence, failed: failures.advance(to: silence), waited: waits.advance(to: silence),
                end: span.upperBound > windowNanoseconds ? .window : .served)
        }
    }

    /// The outages in one silence.
    ///
    /// - Parameters:
    ///   - failed: the time from the start of its first failed operation to the end of its last.
    ///   - waited: the time for which operations waited that were served at its end or later.
    private func outages(
        in silence: Range<UInt64>, failed: Range<UInt64>?, waited: Range<UInt64>?, end: OutageRecord.End
    ) -> [OutageRecord] {
        let late = waited.map { [OutageRecord($0, end: end)] } ?? []
        guard let failed else { return late }
        let next = waited?.lowerBound ?? silence.upperBound
        let idle = next - min(next, failed.upperBound)
        // A long time without operations says nothing about the system.
        guard idle <= max(shortest, failed.length / 10, waited?.length ?? 0) else {
            return [OutageRecord(failed, end: end == .window ? .window : .idle, hasFailures: true)] + late
        }
        return [OutageRecord(min(next, failed.lowerBound)..<silence.upperBound, end: end, hasFailures: true)]
    }
}

extension Range<UInt64> {
    fileprivate var length: UInt64 { upperBound - lowerBound }

    /// The shortest range that contains both.
    fileprivate func spanning(_ other: Self) -> Self {
        Swift.min(lowerBound, other.lowerBound)..<Swift.max(upperBound, other.upperBound)
    }
}

extension [Range<UInt64>] {
    /// Appends a span that ends last, and joins it with those that end at most a distance before it.
    fileprivate mutating func join(_ span: Range<UInt64>, within distance: UInt64) {
        var span = span
        while let last, last.upperBound + distance >= span.lowerBound { span = span.spanning(removeLast()) }
        append(span)
    }

    /// Joins the spans that lie at most a distance apart. They must be in the order of their starts.
    fileprivate mutating func joinNeighbours(within distance: UInt64) {
        var kept = 0
        for place in indices {
            if kept > 0, self[kept - 1].upperBound + distance >= self[place].lowerBound {
                self[kept - 1] = self[kept - 1].spanning(self[place])
            } else {
                self[kept] = self[place]
                kept += 1
            }
        }
        removeLast(count - kept)
    }
}

extension ArraySlice<Range<UInt64>> {
    /// Drops the spans before a time span, and returns its part from the first to the last span in it; nil without any.
    fileprivate mutating func advance(to bounds: Range<UInt64>) -> Range<UInt64>? {
        self = drop { $0.upperBound <= bounds.lowerBound }
        let inside = prefix { $0.lowerBound < bounds.upperBound }
        guard let first = inside.first, let last = inside.last else { return nil }
        return first.spanning(last).clamped(to: bounds)
    }
}
