import Records
import Statistics

/// The cost of snapshots and the time of a restart, over several snapshot intervals, for one size of the state.
package struct CheckpointStudy: Sendable {
    package struct Row: Sendable {
        /// The bytes of entries between snapshots that were asked for.
        package var bytes: Int
        /// A trial without faults, and one in which a node is killed and restarted again and again.
        package var quiet: TrialRecord
        package var crashes: TrialRecord

        package init(bytes: Int, quiet: TrialRecord, crashes: TrialRecord) {
            (self.bytes, self.quiet, self.crashes) = (bytes, quiet, crashes)
        }

        /// The mean time between two snapshots of a node, in nanoseconds; nil with fewer than two for each node.
        package var intervalNanoseconds: Double? {
            guard let count = quiet.extra("snapshots"), count >= 2 * Double(quiet.plan.nodes) else { return nil }
            return Double(quiet.windowNanoseconds) * Double(quiet.plan.nodes) / count
        }

        /// The time from each restart until the node answered. It is empty in the simulator, and if a restart didn't end,
        /// because the others are then the fast ones.
        var restartTimes: [Double] {
            let times = crashes.restartTimes
            return times.contains(nil) ? [] : times.compactMap { $0.map { Double($0) } }
        }

        /// The mean of ``restartTimes``.
        package var restartNanoseconds: Double? { mean(restartTimes) }

        /// The restarts on sockets that hadn't ended at the next kill or the window's end.
        package var unendedRestarts: Int { crashes.plan.runsInSimulator ? 0 : crashes.restartTimes.count { $0 == nil } }
    }

    /// The mean time between failures of a node.
    package let failureNanoseconds: Double
    /// By rising interval.
    package var rows: [Row] = []

    package init(failureNanoseconds: Double) { self.failureNanoseconds = failureNanoseconds }

    /// The time that a node takes for a snapshot: the median over the intervals.
    package var snapshotNanoseconds: Double? { median(rows.compactMap { $0.quiet.extra("snapshot_ns") }) }

    /// Whether the snapshots held at least 90 % of the values that the load's keys can hold.
    package var isFilled: Bool {
        rows.allSatisfy { row in
            let workload = row.quiet.plan.workload
            let bytes =
                switch workload.valueSize {
                case .fixed(let size): size
                case .uniform(let sizes): (sizes.lowerBound + sizes.upperBound) / 2
                }
            let whole = Double(workload.keyCount) * Double(bytes)
            return row.quiet.extra("snapshot_bytes") ?? whole >= 0.9 * whole
        }
    }

    /// The share of a node's time that goes into snapshots and restarts.
    package func overhead(of row: Row) -> Double? {
        guard let cost = snapshotNanoseconds, let interval = row.intervalNanoseconds,
            let restart = row.restartNanoseconds
        else { return nil }
        return cost / interval + restart / failureNanoseconds
    }

    /// The measured interval with the least overhead; nil unless at least two can be compared.
    package var best: Row? {
        let known = rows.compactMap { row in overhead(of: row).map { (row: row, overhead: $0) } }
        return known.count > 1 ? known.min { $0.overhead < $1.overhead }?.row : nil
    }

    /// The interval of least overhead on the line through the restart times, in nanoseconds. Nil unless the restart time
    /// grows with the interval by more than twice the slope's standard error.
    package var fittedNanoseconds: Double? {
        let points = rows.flatMap { row in
            row.intervalNanoseconds.map { x in row.restartTimes.map { (x: x, y: $0) } } ?? []
        }
        guard let cost = snapshotNanoseconds, points.count > 3, let x = mean(points.map(\.x)),
            let y = mean(points.map(\.y))
        else { return nil }
        let spread = points.reduce(0) { $0 + ($1.x - x) * ($1.x - x) }
        guard Set(points.map(\.x)).count > 1 else { return nil }
        let slope = points.reduce(0) { $0 + ($1.x - x) * ($1.y - y) } / spread
        let residuals = points.map { $0.y - y - slope * ($0.x - x) }
        let error = (residuals.reduce(0) { $0 + $1 * $1 } / Double(points.count - 2) / spread).squareRoot()
        return slope > 2 * error ? (cost * failureNanoseconds / slope).squareRoot() : nil
    }

    /// Young's interval (1974), in nanoseconds.
    ///
    /// It assumes that redoing work takes as long as doing it. A log is replayed faster than it was written, so a
    /// replicated log can have longer intervals.
    package var youngNanoseconds: Double? { snapshotNanoseconds.map { (2 * $0 * failureNanoseconds).squareRoot() } }

    /// Daly's estimate of higher order (2006), in nanoseconds.
    package var dalyNanoseconds: Double? {
        guard let cost = snapshotNanoseconds, let young = youngNanoseconds else { return nil }
        let ratio = cost / (2 * failureNanoseconds)
        return ratio < 1 ? young * (1 + ratio.squareRoot() / 3 + ratio / 9) - cost : failureNanoseconds
    }

    package var records: [TrialRecord] { rows.flatMap { [$0.quiet, $0.crashes] } }
}
