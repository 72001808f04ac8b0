import Records

/// The progress of a trial, and its results so far.
package struct TrialProgress: Sendable, Hashable {
    /// The part of a trial that is under way.
    package enum Stage: String, Sendable, Codable {
        /// Servers start, and values are loaded.
        case preparing
        case warmUp = "warming up"
        case measuring
        /// The last operations end, and the history is judged.
        case judging
    }

    package var stage: Stage
    /// How much of the window has passed, in nanoseconds.
    package var elapsedNanoseconds: UInt64 = 0
    package var completed: UInt64 = 0
    package var errors: UInt64 = 0
    /// Useful operations per second, over the last second; nil before there is a figure.
    package var perSecond: Double?
    /// Median latency of the last second, in nanoseconds.
    package var p50Nanoseconds: UInt64?
    /// The 99th percentile of the last second's latencies, in nanoseconds.
    package var p99Nanoseconds: UInt64?
    package var fault: String?
    /// What it does after its window, if that has a name.
    package var task: String?
}

extension TrialProgress {
    /// - Parameter window: the operations of the window, which has ended.
    package init(task: String, after window: OperationRecord) {
        self.init(stage: .judging, completed: window.completed, errors: window.errorCount)
        self.task = task
    }
}
