/// Counts of latencies in nanoseconds at a fixed relative precision, after HdrHistogram.
///
///     var latencies = LatencyHistogram()
///     latencies.record(MonotonicClock.now() - sent)
///     latencies.value(atPercentile: 99.9)
///
/// Histograms of several loops are merged by adding counts (`add`), never by averaging percentiles. Values that can't be
/// counted appear in `outOfRangeCount` and `overflowCount`, and a row that has any says so.
public struct LatencyHistogram: Sendable {
    /// The bucket arithmetic.
    public let layout: HistogramLayout
    /// A counter for each index of the layout; empty while the histogram is packed.
    @usableFromInline var counts: [UInt64]
    /// The counters of a packed histogram, which takes a few kilobytes. Recording unpacks it.
    private(set) var packedCounts = PackedCounts()
    @usableFromInline var counted: UInt64 = 0
    /// How many values have been counted.
    @inlinable public internal(set) var totalCount: UInt64 {
        get { counted }
        set { counted = newValue }
    }
    @usableFromInline var smallest: UInt64 = .max
    @usableFromInline var largest: UInt64 = 0
    /// Values above `layout.highestTrackable`, which are in no percentile.
    public internal(set) var outOfRangeCount: UInt64 = 0
    /// The largest of the values out of range.
    public internal(set) var largestOutOfRange: UInt64 = 0
    /// Values that a full counter could not take.
    public internal(set) var overflowCount: UInt64 = 0

    /// Creates an empty histogram. The default layout (three digits, 1 ns ... 1 hour) takes 270 KB.
    public init(layout: HistogramLayout = .latency) {
        self.layout = layout
        counts = [UInt64](repeating: 0, count: layout.counterCount)
    }

    /// A packed histogram of counters whose values lie between `extremes`.
    init(layout: HistogramLayout, packed: PackedCounts, total: UInt64, extremes: (smallest: UInt64, largest: UInt64)) {
        self.layout = layout
        counts = []
        packedCounts = packed
        counted = total
        (smallest, largest) = extremes
    }

    /// The same histogram in little memory, for keeping it after the measurement.
    package var packed: LatencyHistogram {
        guard !counts.isEmpty else { return self }
        var result = self
        result.packedCounts = counters
        result.counts = []
        return result
    }

    /// An empty histogram that is packed, and stays so when others are added.
    package static func packed(layout: HistogramLayout = .latency) -> LatencyHistogram {
        LatencyHistogram(layout: layout, packed: PackedCounts(), total: 0, extremes: (.max, 0))
    }

    /// The counters that aren't zero.
    var counters: PackedCounts {
        guard !counts.isEmpty else { return packedCounts }
        var writer = PackedCounts.Writer()
        for index in recordedRange where counts[index] > 0 { writer.append(counts[index], at: index) }
        return writer.finished
    }

    /// Calls `body` with the index and count of each counter that isn't zero, by rising index, without allocating.
    @inline(__always)
    func forEachCounter(_ body: (_ index: Int, _ count: UInt64) -> Void) {
        if counts.isEmpty {
            for (index, count) in packedCounts { body(index, count) }
        } else {
            for index in recordedRange where counts[index] > 0 { body(index, counts[index]) }
        }
    }

    @usableFromInline @inline(never)
    mutating func unpack() {
        guard counts.isEmpty else { return }
        counts = [UInt64](repeating: 0, count: layout.counterCount)
        for (index, count) in packedCounts { counts[index] = count }
        packedCounts = PackedCounts()
    }

    /// Counts one latency in nanoseconds.
    @inlinable public mutating func record(_ nanoseconds: UInt64) {
        guard nanoseconds <= layout.highestTrackable else {
            rejectOutOfRange(nanoseconds, 1)
            return
        }
        if counts.isEmpty { unpack() }
        // Single increments can't overflow: at one per nanosecond that would take 584 years.
        counts[layout.counterIndex(of: nanoseconds)] &+= 1
        counted &+= 1
        if nanoseconds < smallest { smallest = nanoseconds }
        if nanoseconds > largest { largest = nanoseconds }
    }

    /// Counts `count` latencies of the same length.
    public mutating func record(_ nanoseconds: UInt64, count: UInt64) {
        guard count > 0 else { return }
        guard nanoseconds <= layout.highestTrackable else {
            rejectOutOfRange(nanoseconds, count)
            return
        }
        guard addToCounter(layout.counterIndex(of: nanoseconds), count) else { return }
        smallest = Swift.min(smallest, nanoseconds)
        largest = Swift.max(largest, nanoseconds)
    }

    /// Returns false and records an overflow if the counter or the total is full.
    mutating func addToCounter(_ index: Int, _ count: UInt64) -> Bool {
        if counts.isEmpty { unpack() }
        let counter = counts[index].addingReportingOverflow(count)
        let total = totalCount.addingReportingOverflow(count)
        guard !counter.overflow, !total.overflow else {
            overflowCount = saturatingSum(overflowCount, count)
            return false
        }
        counts[index] = counter.partialValue
        totalCount = total.partialValue
        return true
    }

    @usableFromInline mutating func rejectOutOfRange(_ value: UInt64, _ count: UInt64) {
        outOfRangeCount = saturatingSum(outOfRangeCount, count)
        largestOutOfRange = Swift.max(largestOutOfRange, value)
    }

    /// Adds the counts of another histogram, including its rejected counts.
    ///
    /// If the layouts differ, values are re-recorded at their counters' midpoints, so the coarser precision applies.
    public mutating func add(_ other: LatencyHistogram) {
        outOfRangeCount = saturatingSum(outOfRangeCount, other.outOfRangeCount)
        largestOutOfRange = Swift.max(largestOutOfRange, other.largestOutOfRange)
        overflowCount = saturatingSum(overflowCount, other.overflowCount)
        guard other.totalCount > 0 else { return }
        let isPacked = counts.isEmpty
        let sum = totalCount.addingReportingOverflow(other.totalCount)
        if isPacked, layout == other.layout, !sum.overflow {
            packedCounts = packedCounts.adding(other.counters)
            totalCount = sum.partialValue
        } else {
            addOneByOne(other)
        }
        if layout == other.layout {
            smallest = Swift.min(smallest, other.smallest)
            largest = Swift.max(largest, other.largest)
        }
        if isPacked { self = packed }
    }

    private mutating func addOneByOne(_ other: LatencyHistogram) {
        other.forEachCounter { index, count in
            if layout == other.layout {
                _ = addToCounter(index, count)
            } else {
                let middle = other.layout.middleValue(ofCounter: index)
                record(Swift.min(Swift.max(middle, other.smallest), other.largest), count: count)
            }
        }
    }

    /// Resets all counts and keeps the storage.
    public mutating func removeAll() {
        if counts.isEmpty {
            packedCounts = PackedCounts()
        } else {
            for index in recordedRange { counts[index] = 0 }
        }
        totalCount = 0
        smallest = .max
        largest = 0
        (outOfRangeCount, largestOutOfRange, overflowCount) = (0, 0, 0)
    }

    /// The counters between those of the smallest and the largest value.
    var recordedRange: Range<Int> {
        totalCount == 0 ? 0..<0 : layout.counterIndex(of: smallest)..<layout.counterIndex(of: largest) + 1
    }
}

extension LatencyHistogram: Equatable {
    /// Whether layouts, counts and extremes are equal.
    public static func == (left: LatencyHistogram, right: LatencyHistogram) -> Bool {
        left.layout == right.layout && (left.smallest, left.largest) == (right.smallest, right.largest)
            && left.outOfRangeCount == right.outOfRangeCount && left.largestOutOfRange == right.largestOutOfRange
            && left.overflowCount == right.overflowCount && left.counters == right.counters
    }
}

func saturatingSum(_ a: UInt64, _ b: UInt64) -> UInt64 {
    let (sum, overflow) = a.addingReportingOverflow(b)
    return overflow ? .max : sum
}
