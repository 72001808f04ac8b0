import Measurement
import ProtocolKit

extension TrialRecord {
    /// The time from each restart until the node answered; nil where it hadn't before it was stopped again or the window
    /// ended, and where restarts aren't timed.
    package var restartTimes: [UInt64?] {
        faults.filter { $0.form?.isRestart == true && $0.failure == nil }.map(\.restartNanoseconds)
    }

    /// The median of ``restartTimes``, in which a restart that didn't end counts as the longest; nil if it falls on one.
    var medianRestartNanoseconds: Double? {
        let sorted = restartTimes.map { $0.map { Double($0) } ?? .infinity }.sorted()
        guard !sorted.isEmpty, sorted[sorted.count / 2].isFinite else { return nil }
        return (sorted[(sorted.count - 1) / 2] + sorted[sorted.count / 2]) / 2
    }

    /// The useful operations of each whole interval of the window.
    private var servedPerInterval: [UInt64] {
        guard let timeline else { return [] }
        let whole = Int(min(windowNanoseconds / timeline.intervalNanoseconds, UInt64(Timeline.largestIntervalCount)))
        let counts = timeline.completedPerInterval.prefix(whole)
        return Array(counts) + repeatElement(0, count: whole - counts.count)
    }

    /// The throughput of the window's last tenth; nil if that is shorter than an interval.
    package var finalPerSecond: Double? {
        let served = servedPerInterval
        guard let timeline, served.count >= 10 else { return nil }
        let last = served.suffix(served.count / 10)
        return last.reduce(0) { $0 + Double($1) } / Double(last.count) * 1e9 / Double(timeline.intervalNanoseconds)
    }

    /// The time from the last fault until the start of the first second with 90 % of the throughput before the first
    /// fault. Nil without faults, if they repeat, and if the window is too short on either side of them.
    package var recovery: Outage? {
        guard plan.faults.allSatisfy({ $0.origin == nil }) else { return nil }
        let times = faults.compactMap(\.happenedAfterNanoseconds)
        guard let step = timeline?.intervalNanoseconds, let first = times.min(), let last = times.max() else {
            return nil
        }
        let served = servedPerInterval
        let (span, before) = (Int(clamping: max(1, .seconds(1) / step)), served.prefix(Int(clamping: first / step)))
        let (usual, start) = (before.reduce(0) { $0 + Double($1) }, Int(clamping: last / step))
        guard before.count >= 3, usual > 0, start <= served.count - span else { return nil }
        let needed = 0.9 * usual / Double(before.count) * Double(span)
        let found = (start...served.count - span).first { place in
            served[place] > 0 && served[place..<place + span].reduce(0) { $0 + Double($1) } >= needed
        }
        let time = UInt64(found ?? served.count - span) * step
        return Outage(nanoseconds: time - min(time, last), isUnended: found == nil)
    }

    /// Adds what the snapshots of a window in one piece have cost.
    ///
    /// - Parameters:
    ///   - snapshots: when each node's snapshots were written, and their sizes.
    ///   - start: the window's start by the same clock.
    package mutating func note(snapshots: [(span: Range<UInt64>, bytes: Int)], windowStart start: UInt64) {
        let window = start..<start + windowNanoseconds
        let own = snapshots.filter { window.contains($0.span.upperBound) }
        guard let timeline, !own.isEmpty else { return }
        var (during, between) = (LatencyHistogram(layout: .timeline), LatencyHistogram(layout: .timeline))
        let isTouched = intervals(of: timeline, delayedBy: snapshots.map(\.span), windowStart: start)
        for place in isTouched.indices {
            let latencies = timeline.histogram(ofInterval: place)
            if isTouched[place] { during.add(latencies) } else { between.add(latencies) }
        }
        func figure(_ histogram: LatencyHistogram, _ percentile: Double) -> Double? {
            histogram.value(atPercentile: percentile).map { Double($0) }
        }
        setExtra("snapshots", Double(own.count))
        setExtra("snapshot_bytes", own.reduce(0) { $0 + Double($1.bytes) } / Double(own.count))
        setExtra("snapshot_ns", own.reduce(0) { $0 + Double($1.span.count) } / Double(own.count))
        setExtra("snapshot_p99_ns", figure(during, 99))
        setExtra("snapshot_stall_ns", figure(during, 100))
        setExtra("between_snapshots_p99_ns", figure(between, 99))
        setExtra("between_snapshots_max_ns", figure(between, 100))
    }

    /// Whether each interval has a snapshot, or the backlog that one has left.
    ///
    /// A snapshot that ended in the warm-up is left out, so its backlog counts as between snapshots.
    private func intervals(of timeline: Timeline, delayedBy spans: [Range<UInt64>], windowStart start: UInt64) -> [Bool]
    {
        let step = timeline.intervalNanoseconds
        let latencies = (0..<timeline.count).map { place in
            let histogram = timeline.histogram(ofInterval: place)
            return (median: histogram.value(atPercentile: 50), longest: histogram.value(atPercentile: 100))
        }
        let usual = latencies.compactMap(\.median).min() ?? 0
        var isTouched = [Bool](repeating: false, count: timeline.count)
        // The operations that a snapshot has delayed end after it.
        let after = step / 10 + 2 * plan.surroundings.longestRoundTrip
        for span in spans where span.upperBound >= start {
            let end = span.upperBound - start
            var place = Int((max(span.lowerBound, start) - start) / step)
            var isBacklogged = true
            while place < timeline.count {
                let (from, own) = (UInt64(place) * step, latencies[place])
                guard isBacklogged || from <= end + max(after, own.longest ?? 0) else { break }
                isTouched[place] = true
                // An interval in which most operations are late is followed by the backlog's tail.
                isBacklogged = own.median.map { $0 > 2 * usual + step / 10 } ?? true
                place += 1
            }
        }
        return isTouched
    }
}
