import LoadGeneration
import Synchronization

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
