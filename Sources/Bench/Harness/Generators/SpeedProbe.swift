import Glibc
import Measurement
import Statistics
import Synchronization

/// Times a fixed piece of work during a trial's windows.
///
/// A processor's speed changes with its clock rate, and with other machines on the same host. No counter shows that.
final class SpeedProbe: Sendable {
    private struct Samples {
        var isOn = false
        var speeds: [Double] = []
        /// One in this many beats is sampled.
        var stride = 1
        var beats = 0
    }

    private static let mostSamples = 2_048
    /// These take some tens of microseconds. A pipe follows a server's speed better than arithmetic does.
    private static let roundTrips = 8

    private let samples = Mutex(Samples())
    private let ends: [Int32]

    init() {
        var ends: [Int32] = [0, 0]
        self.ends = pipe(&ends) == 0 ? ends : []
        for end in self.ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    }

    deinit { for end in ends { close(end) } }

    /// The pieces of work per millisecond, in each tenth of the windows.
    var speeds: [Double] { Steadiness.parts(of: samples.withLock { $0.speeds }) }

    func set(isOn: Bool) { samples.withLock { $0.isOn = isOn && !ends.isEmpty } }

    /// Call this at regular intervals.
    func beat() {
        samples.withLock { samples in
            guard samples.isOn else { return }
            samples.beats += 1
            guard samples.beats.isMultiple(of: samples.stride) else { return }
            samples.speeds.append(1e6 / Double(max(1, timeWork())))
            guard samples.speeds.count == Self.mostSamples else { return }
            samples.speeds = stride(from: 0, to: Self.mostSamples, by: 2).map { samples.speeds[$0] }
            samples.stride *= 2
        }
    }

    /// The median time of a round trip. The first ones find cold caches, and any may be interrupted.
    private func timeWork() -> UInt64 {
        var word = 0
        let times = (0..<Self.roundTrips).map { _ in
            let start = MonotonicClock.now()
            if write(ends[1], &word, 8) == 8 { _ = read(ends[0], &word, 8) }
            return MonotonicClock.now() - start
        }
        return times.sorted()[times.count / 2]
    }
}
