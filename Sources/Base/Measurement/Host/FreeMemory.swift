import Glibc

/// The memory available to this process.
public enum FreeMemory {
    /// The bytes available without swapping, within the limits of the process and its cgroup; nil if unknown.
    public static func bytes() -> UInt64? {
        guard let memory = try? ProcFile.text("/proc/meminfo"), let free = ProcFile.number("MemAvailable", in: memory)
        else { return nil }
        return min(free * 1024, groupBytes() ?? .max, addressBytes() ?? .max)
    }

    /// The addresses left under the limit that `ulimit -v` sets.
    private static func addressBytes() -> UInt64? {
        var limits = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_AS.rawValue), &limits) == 0,
            let status = try? ProcFile.text("/proc/self/status"), let used = ProcFile.number("VmSize", in: status)
        else { return nil }
        return UInt64(limits.rlim_cur) - min(UInt64(limits.rlim_cur), used * 1024)
    }

    /// The memory left under the cgroup limit, which containers set. The page cache counts as free.
    private static func groupBytes() -> UInt64? {
        func number(_ name: String) -> UInt64? {
            (try? ProcFile.text("/sys/fs/cgroup/memory.\(name)")).flatMap { UInt64(ProcFile.trimmed($0[...])) }
        }
        guard let limit = number("max"), let used = number("current") else { return nil }
        let statistics = (try? ProcFile.text("/sys/fs/cgroup/memory.stat")) ?? ""
        let cached = ["inactive_file", "active_file"].reduce(0 as UInt64) { sum, name in
            sum + (ProcFile.field(name, separator: " ", in: statistics).flatMap { UInt64($0) } ?? 0)
        }
        return limit - min(used - min(cached, used), limit)
    }
}
