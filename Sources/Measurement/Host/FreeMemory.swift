/// The memory available to this process.
public enum FreeMemory {
    /// The bytes available without swapping, within the process's cgroup limit if it has one; nil if unknown.
    public static func bytes() -> UInt64? {
        guard let memory = try? ProcFile.text("/proc/meminfo"), let free = ProcFile.number("MemAvailable", in: memory)
        else { return nil }
        return min(free * 1024, groupBytes() ?? .max)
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
