import Glibc

/// This process's resource usage since it started, or between two readings.
public struct ResourceUsage: Sendable, Codable, Equatable {
    /// Processor time in user mode, nanoseconds.
    public var userNanoseconds: UInt64
    /// Processor time in the kernel, nanoseconds.
    public var systemNanoseconds: UInt64
    /// Processor time in all, from the scheduler's exact clock.
    public var processorNanoseconds: UInt64
    /// Voluntary context switches.
    public var voluntarySwitches: UInt64
    /// Involuntary context switches.
    public var involuntarySwitches: UInt64
    /// The peak resident set size in bytes. A difference of two readings keeps the later value.
    public var peakResidentBytes: UInt64

    /// The usage of this process, including threads that have exited.
    public static func ofThisProcess() -> ResourceUsage {
        var usage = rusage()
        getrusage(RUSAGE_SELF.rawValue, &usage)
        func nanoseconds(_ time: timeval) -> UInt64 {
            UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_usec) * 1_000
        }
        return ResourceUsage(
            userNanoseconds: nanoseconds(usage.ru_utime), systemNanoseconds: nanoseconds(usage.ru_stime),
            processorNanoseconds: MonotonicClock.processCPU(), voluntarySwitches: UInt64(usage.ru_nvcsw),
            involuntarySwitches: UInt64(usage.ru_nivcsw),
            peakResidentBytes: (ownPeakKibibytes() ?? UInt64(usage.ru_maxrss)) * 1024)
    }

    /// The peak since the program began. `ru_maxrss` outlasts `exec`, so it is at least the peak of the parent.
    private static func ownPeakKibibytes() -> UInt64? {
        (try? ProcFile.text("/proc/self/status")).flatMap { ProcFile.number("VmHWM", in: $0) }
    }

    static var nanosecondsPerTick: UInt64 { 1_000_000_000 / UInt64(max(1, sysconf(Int32(_SC_CLK_TCK)))) }

    /// The usage since an earlier reading, clamped at zero.
    public func since(_ earlier: ResourceUsage) -> ResourceUsage {
        func rise(_ field: KeyPath<ResourceUsage, UInt64>) -> UInt64 {
            self[keyPath: field] >= earlier[keyPath: field] ? self[keyPath: field] - earlier[keyPath: field] : 0
        }
        return ResourceUsage(
            userNanoseconds: rise(\.userNanoseconds), systemNanoseconds: rise(\.systemNanoseconds),
            processorNanoseconds: rise(\.processorNanoseconds), voluntarySwitches: rise(\.voluntarySwitches),
            involuntarySwitches: rise(\.involuntarySwitches), peakResidentBytes: peakResidentBytes)
    }
}
