import Dispatch
import Measurement
import Synchronization

/// Looks after running servers from a trial's start until its data is removed. It stops the load at the first sign of
/// harm, and writes the trial's heartbeat.
final class HarmWatch: Sendable {
    private static let lookMilliseconds = 250
    private static let beatNanoseconds: UInt64 = 1_000_000_000

    private let queue = DispatchQueue(label: "coordbench.harm")
    private let isStopped = DispatchSemaphore(value: 0)
    private let state = Mutex<(danger: String?, mayStop: Bool)>((nil, true))

    /// - Parameter stopLoad: runs once, on the watch's thread.
    init(_ servers: any SharedDeployment, stopLoad: @escaping @Sendable () -> Void) {
        queue.async { [self] in
            var (beats, lastBeat) = (0, MonotonicClock.now())
            while isStopped.wait(timeout: .now() + .milliseconds(Self.lookMilliseconds)) == .timedOut {
                if state.withLock({ $0.mayStop }), let danger = servers.danger(), note(danger) { stopLoad() }
                guard MonotonicClock.now() - lastBeat >= Self.beatNanoseconds else { continue }
                (beats, lastBeat) = (beats + 1, MonotonicClock.now())
                servers.beat(beats)
            }
            if beats > 0 { servers.removeHeartbeat() }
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

    /// Goes on with the heartbeat alone, since the load writes no more.
    func endLooking() { state.withLock { $0.mayStop = false } }

    /// Ends the watch, and waits for its last request.
    func stop() {
        isStopped.signal()
        queue.sync {}
    }
}
