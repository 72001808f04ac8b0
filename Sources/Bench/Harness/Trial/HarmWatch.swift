import Dispatch
import Measurement
import Records
import Synchronization

/// Looks after running servers from a trial's start until its data is removed. It stops the load at the first sign of
/// harm, and writes the trial's heartbeat.
final class HarmWatch: Sendable {
    private static let lookMilliseconds = 250

    private let queue = DispatchQueue(label: "coordbench.harm")
    private let isStopped = DispatchSemaphore(value: 0)
    private let state = Mutex<(danger: String?, mayStop: Bool)>((nil, true))
    private let isSwept = Atomic(false)
    private let failedRemoval = Mutex<String?>(nil)

    /// - Parameter stopLoad: runs once, on the watch's thread.
    init(_ servers: any SharedDeployment, stopLoad: @escaping @Sendable () -> Void) {
        // Only the wall clock goes on while a machine sleeps.
        let start = MonotonicClock.wall()
        queue.async { [self] in
            var heartbeat = Heartbeat(at: start)
            while isStopped.wait(timeout: .now() + .milliseconds(Self.lookMilliseconds)) == .timedOut {
                if state.withLock({ $0.mayStop }), let danger = servers.danger(), note(danger) { stopLoad() }
                heartbeat.beat(on: servers, at: MonotonicClock.wall())
            }
            heartbeat.look(at: servers, at: MonotonicClock.wall())
            isSwept.store(heartbeat.wasRemoved, ordering: .releasing)
            do {
                if heartbeat.count > 0 { try servers.removeHeartbeat() }
            } catch {
                failedRemoval.withLock { $0 = "\(error)" }
            }
        }
    }

    /// Returns whether the load is to be stopped.
    private func note(_ danger: String) -> Bool {
        state.withLock { state in
            guard state.mayStop else { return false }
            state = (danger, false)
            return true
        }
    }

    /// Why the load was stopped; nil if it wasn't.
    var danger: String? { state.withLock { $0.danger } }

    /// Why the heartbeat couldn't be deleted; nil if it is gone. The watch must have stopped.
    var whyHeartbeatIsLeft: String? { failedRemoval.withLock { $0 } }

    /// Goes on with the heartbeat alone, since the load writes no more.
    func endLooking() { state.withLock { $0.mayStop = false } }

    /// Whether the heartbeat was missing after a long gap. The watch must have stopped.
    var lacksHeartbeat: Bool { isSwept.load(ordering: .acquiring) }

    /// Ends the watch, and waits for its last request.
    func stop() {
        isStopped.signal()
        queue.sync {}
    }
}
