import Measurement

/// A latency percentile over all operations that were offered, served or not.
package struct LatencyPercentile: Sendable, Hashable {
    package var nanoseconds: UInt64
    /// Whether the percentile falls among unserved operations, which makes its value a lower bound.
    package var isLowerBound: Bool
}

extension OperationRecord {
    /// The number of unserved operations, including those that blocked closed-loop users would have started.
    var unservedCount: UInt64 { unserved?.totalCount ?? 0 }

    /// The share of the operations in ``latency`` and ``unserved`` that were served; 1 if there is none.
    ///
    /// For all kinds together under faults, it is the share of the demand that was met in time. That doesn't depend on
    /// whether clients wait for the end of an outage or give up.
    package var servedShare: Double {
        if let knownServedShare { return knownServedShare }
        let all = Double(latency.totalCount) + Double(unservedCount)
        return all > 0 ? Double(latency.totalCount) / all : 1
    }

    /// The latency at a quantile of all operations, or nil if there are none.
    ///
    /// An operation that is never served takes longer than every one that is. So all of ``unserved`` rank above
    /// ``latency``, and a percentile there is a lower bound.
    package func latency(atQuantile quantile: Double) -> LatencyPercentile? {
        guard let unserved, !unserved.isEmpty else {
            return latency.value(atPercentile: quantile * 100)
                .map { LatencyPercentile(nanoseconds: $0, isLowerBound: false) }
        }
        let served = Double(latency.totalCount)
        let missing = Double(unserved.totalCount)
        // As in the histogram, a rounding error just above an integer rank must not select the next rank.
        let rank = quantile.nextDown * (served + missing)
        if rank <= served, let value = latency.value(atPercentile: min(100, rank / served * 100)) {
            return LatencyPercentile(nanoseconds: value, isLowerBound: false)
        }
        return unserved.value(atPercentile: (rank - served) / missing * 100).map { value in
            let lowest = unserved.layout.lowestValue(ofCounter: unserved.layout.counterIndex(of: value))
            return LatencyPercentile(nanoseconds: max(lowest, latency.max ?? 0), isLowerBound: true)
        }
    }

    /// The longest latency; a lower bound if an operation was not served.
    var longestLatency: LatencyPercentile? {
        guard let missing = unserved?.max else {
            return latency.max.map { LatencyPercentile(nanoseconds: $0, isLowerBound: false) }
        }
        return LatencyPercentile(nanoseconds: max(missing, latency.max ?? 0), isLowerBound: true)
    }

    /// The mean latency in nanoseconds; a lower bound if an operation was not served.
    ///
    /// As in the percentiles, those count as no faster than any served one, so that failing fast doesn't lower the mean.
    var meanLatency: Double? {
        guard let unserved, let missing = unserved.mean else { return latency.mean }
        let served = Double(latency.totalCount)
        return ((latency.mean ?? 0) * served + max(missing, Double(latency.max ?? 0)) * Double(unserved.totalCount))
            / (served + Double(unserved.totalCount))
    }
}
