import Deployments
import Glibc
import LoopbackRuntime
import Measurement

/// The clock from which files get their times. It ticks at least every 10 ms. Times are in nanoseconds since 1970.
enum FileClock {
    /// No file gets an earlier time from now on.
    static var now: Int {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME_COARSE, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }

    static func awaitTick(after time: Int) {
        for _ in 0..<12 where now <= time { Pause.milliseconds(1) }
    }
}
