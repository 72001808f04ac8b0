extension MetricRow {
    /// Whether a closed loop hides a fault's stall from a percentile of latency, which is then a lower bound.
    ///
    /// A user that waits has one slow operation, and starts no others. So a stall may take more of the users' time than
    /// lies above the percentile, while the percentile stays far below the stall's length.
    package func hidesStall(atQuantile quantile: Double) -> Bool {
        guard plan.isClosedLoop, let timely = AvailabilityRecord.timelyShare(of: record.availability),
            timely < quantile, let value = operation.latency(atQuantile: quantile), !value.isLowerBound,
            let longest = operation.longestLatency?.nanoseconds
        else { return false }
        return longest > OutageRecord.noteworthyNanoseconds && value.nanoseconds < longest / 4
    }
}

extension Metric {
    /// Whether the value in a row is a lower bound because a closed loop hides a stall from it.
    package func hidesStall(in row: MetricRow) -> Bool {
        // A stall that would move the 99th percentile would move the mean.
        let quantile = latencyQuantile ?? ["floor_multiple_p50": 0.5, "latency_mean_ns": 0.99][name]
        return quantile.map(row.hidesStall) ?? false
    }
}
