import Measurement
import Statistics
import Verification

/// Outcomes and latencies of the operations of one kind.
///
/// The population is every operation whose *intended* start lies in the window, also those that end in the drain after
/// it: leaving these out would hide the slowest.
public struct OperationRecord: Sendable, Codable {
    /// The kind that stands for all kinds together in rows.
    public static let all = "all"

    /// The kind's name, as the service has it.
    public var kind: String
    /// Operations of the population that succeeded; ``latency`` has as many values.
    public var completed: UInt64
    /// Successes that ended inside the window; nil if equal to ``completed``.
    public var completedInWindow: UInt64?
    /// The part of ``completedInWindow`` that counts as throughput; see ``usefulCount``.
    package var usefulInWindow: UInt64?
    /// Whether the kind only completes other operations, as a release does; see ``addsToThroughput``.
    package var isFollowUp: Bool?
    /// Operations of the population that did not succeed, by what went wrong, sorted by name.
    public var errors: [NamedCount]
    /// From the intended start to the answer, successes only.
    public var latency: LatencyHistogram
    /// From the actual send to the answer, successes only; nil if nothing is sent.
    public var service: LatencyHistogram?
    /// The part of ``latency`` for declined operations, such as aborted transactions; nil if there were none.
    package var declined: LatencyHistogram?
    /// Lower bounds on the latency of operations that were never served; nil if all were served.
    ///
    /// Each runs from the intended start until its user was next served, or else to the end of the window or the time
    /// it was abandoned, whichever is later. A closed loop also includes the operations that its blocked users would
    /// have started.
    package var unserved: LatencyHistogram?
    /// The effective sample size for percentile intervals of ``latency``, one entry a quantile.
    public var effectiveSamples: [EffectiveSample]
    /// The value of ``servedShare`` if it doesn't follow from the histograms, as under faults. Not stored.
    var knownServedShare: Double?

    private enum CodingKeys: String, CodingKey {
        case kind, completed, completedInWindow, usefulInWindow, isFollowUp, errors, latency, service, declined
        case unserved, effectiveSamples
    }

    /// Creates the record of one kind of operation.
    public init(
        kind: String, completed: UInt64, completedInWindow: UInt64? = nil, errors: [NamedCount] = [],
        latency: LatencyHistogram, service: LatencyHistogram? = nil, declined: LatencyHistogram? = nil,
        unserved: LatencyHistogram? = nil, effectiveSamples: [EffectiveSample] = []
    ) {
        self.kind = kind
        self.completed = completed
        self.completedInWindow = completedInWindow
        self.errors = errors.sorted { $0.name < $1.name }
        // A run keeps thousands of records.
        self.latency = latency.packed
        self.service = service?.packed
        self.declined = declined?.packed
        self.unserved = unserved?.packed
        self.effectiveSamples = effectiveSamples
    }

    /// Operations that did not succeed, whatever went wrong.
    public var errorCount: UInt64 { errors.reduce(0) { $0 &+ $1.count } }

    /// The confidence interval of a latency percentile in nanoseconds, or the reason why there is none.
    ///
    /// A sample that is too small for one percentile is also too small for higher ones, so a row never has p99.9
    /// without p99.
    public func interval(ofQuantile quantile: Double, level: Double = 0.95) -> PercentileEstimate {
        if latency(atQuantile: quantile)?.isLowerBound == true { return .unbounded }
        let needed = samplesNeeded(forQuantile: quantile, level: level)
        let lower = effectiveSamples.filter { $0.quantile >= 0.5 && $0.quantile < quantile }
        if lower.contains(where: { $0.size < Double(samplesNeeded(forQuantile: $0.quantile, level: level)) }) {
            return .tooFew(needed: needed)
        }
        guard let sample = effectiveSamples.first(where: { $0.quantile == quantile }) else {
            return latency.totalCount &+ unservedCount < UInt64(needed) ? .tooFew(needed: needed) : .dependenceUnknown
        }
        guard
            let ranks = percentileInterval(quantile: quantile, effectiveSampleSize: sample.size, level: level),
            let lower = latency(atQuantile: ranks.lower), let upper = latency(atQuantile: ranks.upper)
        else { return .tooFew(needed: needed) }
        return .interval(
            ConfidenceInterval(
                lower: Double(lower.nanoseconds), upper: upper.isLowerBound ? .infinity : Double(upper.nanoseconds),
                level: level))
    }
}

/// A percentile's confidence interval, or why it has none.
public enum PercentileEstimate: Sendable, Equatable {
    /// The true percentile lies in these bounds, nanoseconds. The upper one is infinite if it falls among operations
    /// that were not served.
    case interval(ConfidenceInterval)
    /// The sample is too small: `needed` independent samples are required.
    case tooFew(needed: Int)
    /// There are enough samples, but too few intervals to estimate their autocorrelation.
    case dependenceUnknown
    /// The percentile falls among operations that were not served: nothing bounds it from above.
    case unbounded
}

/// The number of independent samples equivalent to a window's correlated samples, for one quantile.
public struct EffectiveSample: Sendable, Codable, Hashable {
    /// The quantile, such as 0.99.
    public var quantile: Double
    /// The number of independent samples, at least 1.
    public var size: Double

    /// Creates the effective sample size of a quantile.
    public init(quantile: Double, size: Double) {
        self.quantile = quantile
        self.size = size
    }

    /// The quantiles that reports show.
    public static let reportedQuantiles = [0.5, 0.9, 0.99, 0.999, 0.9999]

    /// Estimates each quantile's effective sample size from the variance of its exceedances across intervals. Quantiles
    /// without an estimate are omitted.
    public static func sizes(of timeline: Timeline, quantiles: [Double] = reportedQuantiles) -> [EffectiveSample] {
        var whole = LatencyHistogram(layout: .timeline)
        for index in 0..<timeline.count { whole.add(timeline.histogram(ofInterval: index)) }
        guard let values = whole.values(atPercentiles: quantiles.map { $0 * 100 }) else { return [] }
        var exceedances = quantiles.map { _ in [Int]() }
        var totals: [Int] = []
        for index in 0..<timeline.count {
            let histogram = timeline.histogram(ofInterval: index)
            totals.append(Int(clamping: histogram.totalCount))
            for (position, value) in values.enumerated() {
                exceedances[position].append(Int(clamping: histogram.count(above: value)))
            }
        }
        return zip(quantiles, exceedances).compactMap { quantile, exceedances in
            effectiveSampleSize(exceedances: exceedances, totals: totals)
                .map { EffectiveSample(quantile: quantile, size: $0) }
        }
    }
}

extension TrialRecord {
    /// All kinds together: counts added up, histograms merged, percentile intervals from the timeline.
    public var allOperations: OperationRecord {
        func merged(_ part: (OperationRecord) -> LatencyHistogram?) -> LatencyHistogram? {
            let parts = operations.compactMap(part)
            return parts.first.map { first in parts.dropFirst().reduce(into: first) { $0.add($1) } }
        }
        var errors: [String: UInt64] = [:]
        for error in operations.flatMap(\.errors) { errors[error.name, default: 0] &+= error.count }
        let inWindow = operations.reduce(UInt64(0)) { $0 &+ ($1.completedInWindow ?? $1.completed) }
        var all = OperationRecord(
            kind: OperationRecord.all, completed: operations.reduce(0) { $0 &+ $1.completed },
            completedInWindow: inWindow, errors: NamedCount.sorted(errors),
            latency: operations.reduce(into: .packed()) { $0.add($1.latency) },
            service: merged(\.service), declined: merged(\.declined), unserved: merged(\.unserved),
            effectiveSamples: operations.count == 1
                ? operations[0].effectiveSamples : timeline.map { EffectiveSample.sizes(of: $0) } ?? [])
        all.usefulInWindow = operations.reduce(0) { $0 &+ ($1.addsToThroughput ? $1.usefulCount : 0) }
        all.knownServedShare = AvailabilityRecord.timelyShare(of: availability)
        return all
    }

    /// The properties' verdicts together; unknown if none was judged.
    public var verdict: Verdict { Verdict.combined(verdicts.map(\.verdict)) }
}
