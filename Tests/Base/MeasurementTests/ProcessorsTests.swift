import Testing

@testable import Measurement

@Suite("The processors that a process may use")
struct ProcessorsTests {
    private static let top = "/sys/fs/cgroup"
    private static let machines: [(groups: String, files: [String: String], quota: Double?)] = [
        ("0::/\n", ["/cpu.max": "150000 100000\n"], 1.5),
        ("0::/\n", ["/cpu.max": "max 100000\n"], nil),
        ("0::/a/b\n", ["/a/cpu.max": "200000 100000\n", "/a/b/cpu.max": "400000 100000\n"], 2),
        ("0::/a/b\n", ["/c/cpu.max": "200000 100000\n"], nil),
        ("3:cpu,cpuacct:/pod\n", ["/cpu/cpu.cfs_quota_us": "50000\n", "/cpu/cpu.cfs_period_us": "100000\n"], 0.5),
        ("3:cpu,cpuacct:/\n", ["/cpu/cpu.cfs_quota_us": "-1\n", "/cpu/cpu.cfs_period_us": "100000\n"], nil),
    ]

    @Test("the quota is the lowest of the process's control group and those above it", arguments: machines.indices)
    func quota(place: Int) {
        let machine = Self.machines[place]
        let found = Processors.quota { path in
            path == "/proc/self/cgroup" ? machine.groups : machine.files[String(path.dropFirst(Self.top.count))]
        }
        #expect(found == machine.quota)
    }

    @Test("a quota lowers the count, rounded up")
    func count() {
        #expect([nil, 0.2, 1.5, 64].map { Processors.usable(allowed: 8, quota: $0) } == [8, 1, 2, 8])
    }
}
