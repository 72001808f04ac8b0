import Measurement
import ProtocolKit
import Statistics

// Whether the system drifted within the life of its servers.
extension TrialValidity {
    /// On long links, users finish in waves, one for each round trip or more. Fewer waves than this show no trend.
    private static let leastRoundTrips: UInt64 = 40
    /// With fewer waves, one more or less changes the throughput by over a fifth.
    private static let leastWaves: UInt64 = 5

    static func judgeSteadiness(_ record: inout TrialRecord) {
        guard let timeline = record.timeline else { return }
        let needed = leastRoundTrips * record.plan.paceOfSurroundings.nanoseconds
        let median = record.allOperations.latency.value(atPercentile: 50) ?? 0
        guard record.windowNanoseconds >= needed else {
            let advice = "a --duration of \(leastRoundTrips) round trips, \(Quantity.describe(nanoseconds: needed))"
            guard record.plan.isClosedLoop, record.windowNanoseconds < leastWaves &* median else {
                return record.validity.note(.tooFewSamples, "steadiness needs \(advice)")
            }
            return record.validity.refuse(
                .notSteady,
                "a user ends fewer than \(leastWaves) operations in the window; throughput needs \(advice), "
                    + "and a quarter of that as --warm-up")
        }
        // Most intervals between two waves are empty, so those of one wave are joined.
        let size = needed > 0 && record.plan.isClosedLoop ? Int(median / timeline.intervalNanoseconds) + 1 : 1
        let lives = lives(of: record, in: timeline)
        let rates = lives.map { life in
            (0..<life.count / size).map {
                life.dropFirst($0 * size).prefix(size).reduce(0) { $0 + Double(timeline[$1].completed) }
            }
        }
        if let steadiness = Steadiness.judge(starts: rates, tolerance: Course.throughputTolerance) {
            return mark(&record, by: steadiness)
        }
        let speeds = record.hostSpeeds ?? []
        for (place, rate) in rates.enumerated() where record.steadiness?.verdict != .drifting {
            let own = speeds[place * speeds.count / rates.count..<(place + 1) * speeds.count / rates.count]
            judge(Course(values: rate, isLatency: false), besides: Array(own), in: &record)
        }
        // A search looks for the rate at which a queue begins to grow.
        guard !record.plan.isClosedLoop, record.plan.search == nil, record.steadiness?.verdict != .drifting else {
            return
        }
        let latency = Course(values: medians(of: timeline, in: lives[0]), isLatency: true)
        if latency.steadiness.verdict == .drifting { judge(latency, besides: speeds, in: &record) }
    }

    /// The whole intervals of each start of the servers.
    private static func lives(of record: TrialRecord, in timeline: Timeline) -> [Range<Int>] {
        let blocks = max(1, record.blocks?.throughputs.count ?? 1)
        let starts =
            record.plan.subject.sharesServers
            ? [0] : (0..<blocks).filter { record.blocks?.continued?.contains($0) != true }
        let intervals = Double(record.windowNanoseconds) / Double(timeline.intervalNanoseconds)
        return zip(starts, starts.dropFirst() + [blocks]).map { first, end in
            let last = min(timeline.count, Int(intervals * Double(end) / Double(blocks)))
            return min(last, Int((intervals * Double(first) / Double(blocks)).rounded(.up)))..<last
        }
    }

    /// The median latency in each tenth of some intervals.
    private static func medians(of timeline: Timeline, in intervals: Range<Int>) -> [Double] {
        (0..<10).compactMap { part in
            var sum = LatencyHistogram(layout: .timeline)
            for index in intervals.prefix((part + 1) * intervals.count / 10).dropFirst(part * intervals.count / 10) {
                sum.add(timeline.histogram(ofInterval: index))
            }
            return sum.value(atPercentile: 50).map { Double($0) }
        }
    }

    private static func judge(_ course: Course, besides speeds: [Double], in record: inout TrialRecord) {
        let steadiness = course.steadiness
        guard steadiness.verdict == .drifting, let change = course.explainingChange(in: speeds) else {
            return mark(&record, by: steadiness)
        }
        record.steadiness = steadiness
        guard !record.validity.has(.noisyHost) else { return }
        let percent = Int((change * 100).rounded())
        record.validity.refuse(.noisyHost, "the machine's speed changed by \(percent) %, and \(steadiness.reason)")
    }

    private static func mark(_ record: inout TrialRecord, by steadiness: Steadiness) {
        guard record.steadiness != steadiness else { return }
        record.steadiness = steadiness
        switch steadiness.verdict {
        case .steady: break
        case .drifting: record.validity.refuse(.notSteady, steadiness.reason)
        case .tooShort: record.validity.note(.tooFewSamples, steadiness.reason)
        }
    }
}

/// A figure over one life of the servers.
private struct Course {
    static let throughputTolerance = 0.15
    static let latencyTolerance = 0.4

    var values: [Double]
    let isLatency: Bool

    var steadiness: Steadiness {
        isLatency
            ? Steadiness.judge(values, named: "the median latency", tolerance: Self.latencyTolerance)
            : Steadiness.judge(values, tolerance: Self.throughputTolerance)
    }

    /// The change of the machine's speed, if the figure would have stayed within its tolerance without it.
    func explainingChange(in measured: [Double]) -> Double? {
        let parts = Steadiness.parts(of: values)
        let speeds = Steadiness.parts(of: measured)
        guard speeds.count == parts.count, let slowest = speeds.min(), let fastest = speeds.max(), slowest > 0 else {
            return nil
        }
        let corrected = Course(values: zip(parts, speeds).map { isLatency ? $0 * $1 : $0 / $1 }, isLatency: isLatency)
        // Speeds that merely scatter would hide a drift too, but they widen the range.
        guard corrected.steadiness.verdict != .drifting, corrected.range < range else { return nil }
        return fastest / slowest - 1
    }

    /// The highest part over the lowest.
    private var range: Double {
        let parts = Steadiness.parts(of: values)
        return (parts.max() ?? 1) / (parts.min() ?? 1)
    }
}
