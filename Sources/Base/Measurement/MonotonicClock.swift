import CLinux
import Glibc

/// The clocks that every figure is taken from, as nanoseconds in a `UInt64`: `clock_gettime` costs about 20 ns,
/// `ContinuousClock.now` about 31, and arithmetic on a `UInt64` nothing.
public enum MonotonicClock {
    /// Nanoseconds since some moment before this process began; never decreases. Use it for all durations.
    @inlinable public static func now() -> UInt64 {
        read(CLOCK_MONOTONIC)
    }

    /// Nanoseconds since 1970 by the wall clock, which may jump. For timestamps that people read.
    @inlinable public static func wall() -> UInt64 {
        read(CLOCK_REALTIME)
    }

    /// Nanoseconds of processor time that the calling thread has used.
    @inlinable public static func threadCPU() -> UInt64 {
        read(CLOCK_THREAD_CPUTIME_ID)
    }

    /// Nanoseconds of processor time that this process has used, all threads together, ended ones included.
    @inlinable public static func processCPU() -> UInt64 {
        read(CLOCK_PROCESS_CPUTIME_ID)
    }

    @inlinable static func read(_ clock: clockid_t) -> UInt64 {
        var time = timespec()
        clock_gettime(clock, &time)
        return UInt64(bitPattern: Int64(time.tv_sec)) &* 1_000_000_000 &+ UInt64(bitPattern: Int64(time.tv_nsec))
    }
}
