/// Completions, errors and a two-digit latency histogram for every interval of a run.
///
/// The interval being written has a full set of counters; earlier intervals keep only those that aren't zero, in
/// less than a kilobyte each.
public struct Timeline: Sendable {
    /// One interval.
    public struct Interval: Sendable, Equatable {
        /// Operations that succeeded.
        public fileprivate(set) var completed: UInt64 = 0
        /// Operations that failed.
        public fileprivate(set) var errors: UInt64 = 0
        /// The counters of `HistogramLayout.timeline` that aren't zero, by rising index.
        fileprivate var counters = PackedCounts()
    }

    /// No more than this many intervals are kept; at 100 ms that is 29 hours.
    public static let largestIntervalCount = 1 << 20

    /// The length of an interval.
    public let intervalNanoseconds: UInt64
    /// Completions and errors after the last possible interval, and latencies out of the histogram's range.
    public private(set) var rejectedCount: UInt64 = 0
    private var closed: [Interval] = []
    private var open: LatencyHistogram
    private var openIndex = 0

    /// An empty timeline.
    public init(intervalNanoseconds: UInt64 = 100_000_000) {
        self.init(intervalNanoseconds, open: LatencyHistogram(layout: .timeline))
    }

    private init(_ intervalNanoseconds: UInt64, open: LatencyHistogram) {
        precondition(intervalNanoseconds > 0, "an interval has a length")
        self.intervalNanoseconds = intervalNanoseconds
        self.open = open
    }

    /// The number of intervals, up to and including the last one with an event.
    public var count: Int { closed.count }

    /// Records a success at an offset from the start of the run, with its latency.
    public mutating func recordCompletion(atNanoseconds offset: UInt64, latencyNanoseconds: UInt64) {
        record(1, atNanoseconds: offset, latencyNanoseconds: latencyNanoseconds, areCompletions: true)
    }

    /// Records the latency of an answer that doesn't count as a success, such as an abort.
    public mutating func recordLatency(atNanoseconds offset: UInt64, latencyNanoseconds: UInt64) {
        record(1, atNanoseconds: offset, latencyNanoseconds: latencyNanoseconds, areCompletions: false)
    }

    /// Records several answers with the same times.
    @inline(__always)
    package mutating func record(
        _ count: UInt64, atNanoseconds offset: UInt64, latencyNanoseconds: UInt64, areCompletions: Bool
    ) {
        guard let index = interval(at: offset, for: count) else { return }
        if areCompletions { closed[index].completed += count }
        guard latencyNanoseconds <= HistogramLayout.timeline.highestTrackable else {
            rejectedCount += count
            return
        }
        if index > openIndex {
            closeOpenInterval()
            openIndex = index
        }
        if index != openIndex {
            var late = PackedCounts.Writer()
            late.append(count, at: HistogramLayout.timeline.counterIndex(of: latencyNanoseconds))
            closed[index].counters = closed[index].counters.adding(late.finished)
        } else if count == 1 {
            open.record(latencyNanoseconds)
        } else {
            open.record(latencyNanoseconds, count: count)
        }
    }

    /// Records a failure at an offset from the start of the run.
    public mutating func recordError(atNanoseconds offset: UInt64) {
        guard let index = interval(at: offset) else { return }
        closed[index].errors += 1
    }

    private mutating func interval(at offset: UInt64, for count: UInt64 = 1) -> Int? {
        // A division takes as long as the rest of a recording.
        let openStart = UInt64(openIndex) &* intervalNanoseconds
        if offset >= openStart, offset &- openStart < intervalNanoseconds, openIndex < closed.count { return openIndex }
        let index = offset / intervalNanoseconds
        guard index < Self.largestIntervalCount else {
            rejectedCount += count
            return nil
        }
        while closed.count <= index { closed.append(Interval()) }
        return Int(index)
    }

    private mutating func closeOpenInterval() {
        guard !open.isEmpty else { return }
        closed[openIndex].counters = closed[openIndex].counters.adding(open.counters)
        open.removeAll()
    }

    /// Adds another timeline of the same interval length, interval by interval.
    public mutating func add(_ other: Timeline) {
        precondition(intervalNanoseconds == other.intervalNanoseconds, "only equal intervals can be added up")
        rejectedCount += other.rejectedCount
        closeOpenInterval()
        open = open.packed
        var other = other
        other.closeOpenInterval()
        while closed.count < other.closed.count { closed.append(Interval()) }
        for (index, theirs) in other.closed.enumerated() {
            var mine = closed[index]
            mine.completed += theirs.completed
            mine.errors += theirs.errors
            mine.counters = mine.counters.adding(theirs.counters)
            closed[index] = mine
        }
    }

    /// The same counts without any latency.
    package var withoutLatencies: Timeline {
        var bare = Timeline(intervalNanoseconds: intervalNanoseconds)
        bare.rejectedCount = rejectedCount
        bare.closed = closed.map { own in
            var interval = Interval()
            interval.completed = own.completed
            interval.errors = own.errors
            return interval
        }
        return bare
    }

    /// The counts of interval `index`.
    public subscript(index: Int) -> Interval { closed[index] }

    /// Successes per interval, for a steadiness test.
    public var completedPerInterval: [UInt64] { closed.map(\.completed) }

    /// Adds the latencies of the intervals from `first` on to a two-digit histogram, for live progress.
    ///
    /// - Returns: how many operations succeeded in them.
    public func add(since first: Int, to histogram: inout LatencyHistogram) -> UInt64 {
        var completed: UInt64 = 0
        for index in first..<max(first, closed.count) {
            completed += closed[index].completed
            if index == openIndex { histogram.add(open) }
            for (counter, count) in closed[index].counters {
                histogram.record(HistogramLayout.timeline.lowestValue(ofCounter: counter), count: count)
            }
        }
        return completed
    }

    /// The latencies of interval `index`, at two digits.
    public func histogram(ofInterval index: Int) -> LatencyHistogram {
        let (layout, counters) = (HistogramLayout.timeline, closed[index].counters)
        var (total, smallest, largest) = (UInt64(0), UInt64.max, UInt64(0))
        for (counter, count) in counters {
            largest = layout.lowestValue(ofCounter: counter)
            (total, smallest) = (saturatingSum(total, count), min(smallest, largest))
        }
        var histogram = LatencyHistogram(layout: layout, packed: counters, total: total, extremes: (smallest, largest))
        if index == openIndex { histogram.add(open) }
        return histogram
    }
}

extension Timeline: Codable {
    private enum CodingKeys: String, CodingKey {
        case intervalNanoseconds, completed, errors, histograms, rejected
    }

    /// Reads the record form; throws `DecodingError` if its columns differ in length or a histogram is damaged.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        func corrupt(_ key: CodingKeys, _ reason: String) -> DecodingError {
            .dataCorruptedError(forKey: key, in: container, debugDescription: reason)
        }
        let length = try container.decode(UInt64.self, forKey: .intervalNanoseconds)
        let completed = try container.decode([UInt64].self, forKey: .completed)
        let errors = try container.decode([UInt64].self, forKey: .errors)
        let histograms = try container.decode([String].self, forKey: .histograms)
        guard length > 0 else { throw corrupt(.intervalNanoseconds, "an interval has a length") }
        guard completed.count == errors.count, errors.count == histograms.count,
            completed.count <= Self.largestIntervalCount
        else { throw corrupt(.completed, "the columns differ in length or are too long") }
        self.init(length, open: .packed(layout: .timeline))
        closed.reserveCapacity(completed.count)
        rejectedCount = try container.decodeIfPresent(UInt64.self, forKey: .rejected) ?? 0
        for index in completed.indices {
            var interval = Interval(completed: completed[index], errors: errors[index])
            if !histograms[index].isEmpty {
                do {
                    let histogram = try LatencyHistogram(base64: histograms[index])
                    guard histogram.layout == .timeline else { throw HistogramDecodingError.badField("not two digits") }
                    interval.counters = histogram.counters
                } catch let error as HistogramDecodingError {
                    throw corrupt(.histograms, "interval \(index): \(error.description)")
                }
            }
            closed.append(interval)
        }
    }

    /// Writes a column each for completions, errors and encoded histograms (empty text for none).
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(intervalNanoseconds, forKey: .intervalNanoseconds)
        try container.encode(completedPerInterval, forKey: .completed)
        try container.encode(closed.map(\.errors), forKey: .errors)
        let histograms = closed.indices.map { index in
            let histogram = self.histogram(ofInterval: index)
            return histogram.isEmpty ? "" : histogram.base64
        }
        try container.encode(histograms, forKey: .histograms)
        if rejectedCount > 0 { try container.encode(rejectedCount, forKey: .rejected) }
    }
}
