extension MetricRow {
    /// Whether a closed loop hides a stall from a percentile of latency, which is then a lower bound.
    ///
    /// A user that waits has one slow operation, and starts no others. So a stall may take more of the users' time than
    /// lies above the percentile, while the percentile stays far below the stall's length.
    package func hidesStall(atQuantile quantile: Double) -> Bool {
        guard plan.isClosedLoop,
            let timely = AvailabilityRecord.timelyShare(of: record.availability)
                ?? record.unplannedStallNanoseconds.map({ 1 - Double($0) / Double(record.windowNanoseconds) }),
            timely < quantile, let value = operation.latency(atQuantile: quantile), !value.isLowerBound,
            let longest = operation.longestLatency?.nanoseconds
        else { return false }
        return longest > OutageRecord.noteworthyNanoseconds && value.nanoseconds < longest / 4
    }

    /// Whether a percentile of latency falls among operations that still waited in an outage when the window ended.
    ///
    /// Pauses and cuts end with the window, so these operations may have got answers that the fault would have kept back.
    package func isCutShort(atQuantile quantile: Double) -> Bool {
        guard let outage = record.finalOutageNanoseconds, let inWindow = operation.completedInWindow,
            let value = operation.latency(atQuantile: quantile)
        else { return false }
        // Operations of the warm-up that end in the window are in that count too.
        return Double(inWindow) < quantile * Double(operation.completed) || value.nanoseconds >= outage
    }
}

extension Metric {
    /// The percentile with which a stall moves the metric. One that moves the 99th moves the mean.
    private var stalledQuantile: Double? {
        latencyQuantile ?? ["floor_multiple_p50": 0.5, "latency_mean_ns": 0.99, "latency_max_ns": 1][name]
    }

    /// Whether the value in a row is a lower bound because a closed loop hides a stall from it.
    package func hidesStall(in row: MetricRow) -> Bool { stalledQuantile.map(row.hidesStall) ?? false }

    /// Whether the value in a row is a lower bound because only the window's end has ended an outage.
    func isCutShort(in row: MetricRow) -> Bool { stalledQuantile.map(row.isCutShort) ?? false }
}
