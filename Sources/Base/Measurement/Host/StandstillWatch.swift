import Glibc
import Synchronization

/// Detects when this process is suspended: stopped by a signal, or frozen with its cgroup or the whole machine.
///
/// A thread wakes fifty times a second. If it wakes late, `schedstat` gives the time that it waited for a processor.
/// Load doesn't explain the rest of the delay, because the thread wasn't even runnable then.
public final class StandstillWatch: Sendable {
    private struct State {
        /// Nil if the kernel doesn't report scheduling delays.
        var stopped: UInt64?
        /// The readings so far.
        var readings = 0
        var isEnded = false
    }

    /// State shared with the thread, boxed so that the thread doesn't retain the watch.
    private final class Shared: Sendable {
        let state = Mutex(State())
    }

    private static let delaysPath = "/proc/thread-self/schedstat"
    private static let beatNanoseconds: UInt64 = 20_000_000
    /// Shorter unexplained delays are ignored.
    static let shortestNanoseconds: UInt64 = 100_000_000

    private let shared = Shared()

    /// Starts watching, and calls `onBeat` at every beat. Throws if no thread can be created.
    public init(onBeat: @escaping @Sendable () -> Void = {}) throws(MeasurementError) {
        _ = try OwnThread(isDetached: true) { [shared] in Self.watch(shared) }
        // A handler that waits for a lock would look like a stop, so it has a thread of its own.
        _ = try OwnThread(isDetached: true) { [shared] in while Self.awaitBeat(shared) { onBeat() } }
        // On a busy machine a window could begin before the thread, which would miss a stop.
        while !shared.state.withLock({ $0.readings > 0 }) { usleep(100) }
    }

    deinit { shared.state.withLock { $0.isEnded = true } }

    /// The total time suspended since the watch began; nil if the kernel doesn't report scheduling delays.
    public var stoppedNanoseconds: UInt64? { shared.state.withLock { $0.stopped } }

    var readings: Int { shared.state.withLock { $0.readings } }

    /// Returns false once the watch has ended.
    private static func awaitBeat(_ shared: Shared) -> Bool {
        var pause = timespec(tv_sec: 0, tv_nsec: Int(beatNanoseconds))
        nanosleep(&pause, nil)
        return !shared.state.withLock { $0.isEnded }
    }

    private static func watch(_ shared: Shared) {
        let file = open(delaysPath, O_RDONLY | O_CLOEXEC)
        defer { if file >= 0 { close(file) } }
        let read = { reading(clock: MonotonicClock.now, waited: { waited(file) }) }
        var last = read()
        shared.state.withLock { ($0.stopped, $0.readings) = (file < 0 ? nil : 0, 1) }
        while awaitBeat(shared) {
            let next = read()
            let stopped = standstill(
                elapsed: next.time &- last.time, waitedForProcessor: next.waited &- last.waited)
            shared.state.withLock { state in
                state.stopped = state.stopped.map { $0 + stopped }
                state.readings += 1
            }
            last = next
        }
    }

    /// Both counters at one moment. A wait for a processor between two reads would count for the wrong beat.
    static func reading(clock: () -> UInt64, waited: () -> UInt64) -> (time: UInt64, waited: UInt64) {
        var before = waited()
        while true {
            let (time, after) = (clock(), waited())
            if after == before { return (time, after) }
            before = after
        }
    }

    /// The time suspended during one beat; 0 if the beat was on time or only waited for a processor.
    static func standstill(elapsed: UInt64, waitedForProcessor waited: UInt64) -> UInt64 {
        let explained = beatNanoseconds.addingReportingOverflow(waited)
        guard !explained.overflow, elapsed > explained.partialValue else { return 0 }
        let stopped = elapsed - explained.partialValue
        return stopped >= shortestNanoseconds ? stopped : 0
    }

    /// The second number of `schedstat`: nanoseconds that the thread was ready to run and had no processor.
    private static func waited(_ file: Int32) -> UInt64 {
        var text = [UInt8](repeating: 0, count: 96)
        let count = pread(file, &text, text.count, 0)
        guard count > 0 else { return 0 }
        let fields = text[..<count].split(separator: UInt8(ascii: " "))
        return fields.count > 1 ? UInt64(String(decoding: fields[1], as: UTF8.self)) ?? 0 : 0
    }
}
