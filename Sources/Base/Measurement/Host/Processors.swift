import Glibc

/// The processors that this process may use.
package enum Processors {
    /// The processors of its affinity mask, or fewer if its control group's quota lasts for fewer.
    package static var usable: Int { usable(allowed: allowed, quota: quota()) }

    static func usable(allowed: Int, quota: Double?) -> Int {
        max(1, Int(min(Double(allowed), quota?.rounded(.up) ?? .infinity)))
    }

    /// The processors of its affinity mask.
    static var allowed: Int {
        // Hexadecimal digits with commas between them, a bit for each processor.
        guard let status = try? ProcFile.text("/proc/self/status"),
            let mask = ProcFile.field("Cpus_allowed", separator: ":", in: status)
        else { return sysconf(Int32(_SC_NPROCESSORS_ONLN)) }
        return mask.reduce(0) { $0 + ($1.hexDigitValue ?? 0).nonzeroBitCount }
    }

    /// The lowest quota of its control group and those above it, in processors; nil without any.
    ///
    /// Version 2 of control groups has quota and period in `cpu.max`, version 1 has a file for each.
    static func quota(read: (String) -> String? = { try? ProcFile.text($0) }) -> Double? {
        quotas(read).map(\.processors).min()
    }

    private static let limitedGroups = quotas { try? ProcFile.text($0) }.map(\.folder)

    /// The time for which quotas have held it back, over all processors; nil without any quota.
    static func throttledNanoseconds(
        in groups: [String] = limitedGroups, read: (String) -> String? = { try? ProcFile.text($0) }
    ) -> UInt64? {
        let times = groups.compactMap { read("\($0)/cpu.stat") }.compactMap { text in
            let number = { (name: String) in ProcFile.field(name, separator: " ", in: text).flatMap { UInt64($0) } }
            return number("throttled_usec").map { $0 &* 1_000 } ?? number("throttled_time")
        }
        return times.isEmpty ? nil : times.reduce(0, &+)
    }

    private static func quotas(_ read: (String) -> String?) -> [(folder: String, processors: Double)] {
        func numbers(_ path: String) -> [Double?] {
            (read(path) ?? "").split(whereSeparator: \.isWhitespace).map { Double($0) }
        }
        var quotas: [(folder: String, processors: Double)] = []
        for line in (read("/proc/self/cgroup") ?? "").split(separator: "\n") {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3, fields[1].isEmpty || fields[1].split(separator: ",").contains("cpu") else {
                continue
            }
            // A container may see only its own group, at the top.
            let groups = fields[2].split(separator: "/")
            for depth in 0...groups.count {
                let path = groups[..<depth].map { "/\($0)" }.joined()
                let folder = (fields[1].isEmpty ? "/sys/fs/cgroup" : "/sys/fs/cgroup/cpu") + path
                let files = fields[1].isEmpty ? ["cpu.max"] : ["cpu.cfs_quota_us", "cpu.cfs_period_us"]
                let found = files.flatMap { numbers("\(folder)/\($0)") }
                guard found.count == 2, let time = found[0], let period = found[1], time > 0, period > 0 else {
                    continue
                }
                quotas.append((folder, time / period))
            }
        }
        return quotas
    }
}
