import Synchronization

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
}

/// A view of the running trial for other threads.
///
/// It costs the trial nothing, since it reads figures that the load keeps anyway. Read it a few times a second at most.
package final class LiveTrial: Sendable {
    private struct State {
        var read: (@Sendable () -> TrialProgress?)?
        var fault: String?
    }

    private let state = Mutex(State())

    package init() {}

    func begin(_ read: @escaping @Sendable () -> TrialProgress?) {
        state.withLock { $0 = State(read: read) }
    }

    func strike(_ fault: String) {
        state.withLock { $0.fault = fault }
    }

    func end() {
        state.withLock { $0 = State() }
    }

    /// The running trial's progress; nil if no trial is running or it doesn't report progress. Waits for the load's
    /// event loop.
    package func progress() -> TrialProgress? {
        let state = state.withLock { $0 }
        var progress = state.read?()
        progress?.fault = state.fault
        return progress
    }
}
