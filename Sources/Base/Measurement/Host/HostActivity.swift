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
    /// The part of the total time spent in user mode; nil in older records.
    package var userNanoseconds: UInt64?
    /// The time for which a quota held this process's control group back, over all processors; nil without a quota.
    package var throttledNanoseconds: UInt64?
    /// The part of the total time that this process used, in a trial without servers; otherwise nil.
    package var ownNanoseconds: UInt64?

    private static var optionalCounters: [WritableKeyPath<HostActivity, UInt64?>] {
        [\.processorPressureNanoseconds, \.userNanoseconds, \.throttledNanoseconds, \.ownNanoseconds]
    }

    /// The counters now.
    public static func now() throws(MeasurementError) -> HostActivity {
        var activity = try HostActivity(
            stat: ProcFile.text("/proc/stat"), pressure: try? ProcFile.text("/proc/pressure/cpu"))
        activity.throttledNanoseconds = Processors.throttledNanoseconds()
        return activity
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
        userNanoseconds = (ticks[0] + ticks[1]) * tick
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
        for counter in Self.optionalCounters {
            change[keyPath: counter] = self[keyPath: counter].flatMap { now in
                earlier[keyPath: counter].map { rise(now, $0) }
            }
        }
        return change
    }

    /// Adds the activity of another period.
    public mutating func add(_ other: HostActivity) {
        totalNanoseconds &+= other.totalNanoseconds
        idleNanoseconds &+= other.idleNanoseconds
        stealNanoseconds &+= other.stealNanoseconds
        for counter in Self.optionalCounters {
            self[keyPath: counter] = self[keyPath: counter].flatMap { own in other[keyPath: counter].map { own &+ $0 } }
        }
    }

    /// Replaces each time with a part of it.
    package mutating func scale(by part: (UInt64) -> UInt64) {
        totalNanoseconds = part(totalNanoseconds)
        idleNanoseconds = part(idleNanoseconds)
        stealNanoseconds = part(stealNanoseconds)
        for counter in Self.optionalCounters { self[keyPath: counter] = self[keyPath: counter].map(part) }
    }

    /// The share of all processor time that was stolen, 0...1.
    public var stealShare: Double {
        totalNanoseconds == 0 ? 0 : Double(stealNanoseconds) / Double(totalNanoseconds)
    }
}
