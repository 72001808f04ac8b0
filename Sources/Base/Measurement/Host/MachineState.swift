import CLinux
import Glibc

/// A snapshot of the machine conditions that can distort a measurement.
public struct MachineState: Sendable, Codable, Equatable {
    /// How many processors this process may use.
    public var processors: Int
    /// The cgroup's CPU quota in processors, which containers set; nil without a limit.
    public var processorQuota: Double?
    /// The share of all processors' time that was used while this process did nothing, 0...1.
    public var busyShare: Double
    /// The share that the hypervisor took, 0...1.
    public var stealShare: Double
    /// The frequency governor; nil if none is exposed.
    public var frequencyGovernor: String?
    /// The kernel's clock source; nil if unknown.
    public var clockSource: String?
    /// Bytes that can still be written to the disk of the results.
    public var freeDiskBytes: UInt64
    /// The type of the file system there.
    public var fileSystem: String
    /// The available memory in bytes; nil if unknown.
    public var freeMemoryBytes: UInt64?
    /// How many files and connections a process may have open.
    public var openFiles: UInt64
    /// Whether this was built with optimisation.
    public var isOptimizedBuild: Bool
    /// Programs that some commands need and that aren't in `PATH`.
    public var missingPrograms: [String]

    /// Samples the machine for about a second.
    ///
    /// - Parameter folder: where results and logs go.
    public static func look(at folder: String) throws(MeasurementError) -> MachineState {
        let host = try HostFacts.current(folder: folder)
        let before = try HostActivity.now()
        usleep(1_000_000)
        let activity = try HostActivity.now().since(before)
        let total = max(1, Double(activity.totalNanoseconds))
        var disk = statvfs()
        guard statvfs(folder, &disk) == 0 else { throw .last("statvfs", path: folder) }
        var files = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &files)
        let clock = try? ProcFile.text("/sys/devices/system/clocksource/clocksource0/current_clocksource")
        return MachineState(
            processors: Processors.allowed, processorQuota: Processors.quota(),
            busyShare: 1 - Double(activity.idleNanoseconds + activity.stealNanoseconds) / total,
            stealShare: activity.stealShare, frequencyGovernor: host.frequencyGovernor,
            clockSource: clock.map { ProcFile.trimmed($0[...]) },
            freeDiskBytes: UInt64(disk.f_bavail) * UInt64(disk.f_frsize), fileSystem: host.fileSystem,
            freeMemoryBytes: FreeMemory.bytes(), openFiles: UInt64(files.rlim_cur),
            isOptimizedBuild: host.isOptimizedBuild, missingPrograms: ["git", "redis-cli"].filter { !isInPath($0) })
    }

    private static func isInPath(_ program: String) -> Bool {
        let path = getenv("PATH").map { String(cString: $0) } ?? ""
        return path.split(separator: ":").contains { access("\($0)/\(program)", X_OK) == 0 }
    }
}
