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

/// Machine-wide processor activity, used to detect a noisy host.
public struct HostActivity: Sendable, Codable, Equatable {
    /// Time of all processors together since boot, nanoseconds, to 10 ms.
    public var totalNanoseconds: UInt64
    /// The part of the total time spent idle or waiting for a disk.
    public var idleNanoseconds: UInt64
    /// The part of the total time that the hypervisor gave to other machines.
    public var stealNanoseconds: UInt64
    /// Time in which at least one task waited for a processor (PSI, "some"); nil if unavailable.
    public var processorPressureNanoseconds: UInt64?

    /// The counters now.
    public static func now() throws(MeasurementError) -> HostActivity {
        try HostActivity(
            stat: ProcFile.text("/proc/stat"), pressure: try? ProcFile.text("/proc/pressure/cpu"))
    }

    /// Reads the texts of /proc/stat and /proc/pressure/cpu.
    init(stat: String, pressure: String?) throws(MeasurementError) {
        let fields = Substring(stat.utf8.prefix { $0 != 0x0A }).split(separator: " ")
        let ticks = fields.dropFirst().compactMap { UInt64($0) }
        // user nice system idle iowait irq softirq steal guest guest_nice; guest time is in user time already.
        guard fields.first == "cpu", ticks.count >= 8 else {
            throw .unreadable(path: "/proc/stat", reason: "no cpu line with a steal field")
        }
        let tick = ResourceUsage.nanosecondsPerTick
        totalNanoseconds = ticks[..<8].reduce(0, +) * tick
        idleNanoseconds = (ticks[3] + ticks[4]) * tick
        stealNanoseconds = ticks[7] * tick
        processorPressureNanoseconds = pressure.flatMap { text in
            text.split(separator: "\n").first { $0.hasPrefix("some ") }?.split(separator: " ")
                .first { $0.hasPrefix("total=") }.flatMap { UInt64($0.dropFirst(6)) }.map { $0 * 1_000 }
        }
    }

    /// The activity since an earlier reading, clamped at zero.
    public func since(_ earlier: HostActivity) -> HostActivity {
        func rise(_ now: UInt64, _ before: UInt64) -> UInt64 { now >= before ? now - before : 0 }
        var change = self
        change.totalNanoseconds = rise(totalNanoseconds, earlier.totalNanoseconds)
        change.idleNanoseconds = rise(idleNanoseconds, earlier.idleNanoseconds)
        change.stealNanoseconds = rise(stealNanoseconds, earlier.stealNanoseconds)
        change.processorPressureNanoseconds = processorPressureNanoseconds.flatMap { now in
            earlier.processorPressureNanoseconds.map { rise(now, $0) }
        }
        return change
    }

    /// Adds the activity of another period.
    public mutating func add(_ other: HostActivity) {
        totalNanoseconds &+= other.totalNanoseconds
        idleNanoseconds &+= other.idleNanoseconds
        stealNanoseconds &+= other.stealNanoseconds
        if let mine = processorPressureNanoseconds, let theirs = other.processorPressureNanoseconds {
            processorPressureNanoseconds = mine &+ theirs
        } else {
            processorPressureNanoseconds = nil
        }
    }

    /// The share of all processor time that was stolen, 0...1.
    public var stealShare: Double {
        totalNanoseconds == 0 ? 0 : Double(stealNanoseconds) / Double(totalNanoseconds)
    }
}
