import Deployments
import Glibc
import Records

/// The resources that processes have used, as `/proc` shows them (proc(5)).
enum ProcessUsage {
    private static func text(_ path: String) -> String {
        String(decoding: (try? AtomicFile.read(path)) ?? [], as: UTF8.self)
    }

    /// The fields of a process's status, from the end of its name on; nil if it has ended.
    private static func fields(of process: pid_t) -> [Substring]? {
        let line = text("/proc/\(process)/stat").utf8
        guard let close = line.lastIndex(of: 0x29) else { return nil }
        let rest = line[close...].split(separator: 0x20, maxSplits: 16).map { Substring($0) }
        return rest.count > 16 ? rest : nil
    }

    /// The resources used by processes and their ended children. Peak memory is that of the largest.
    static func counts(of processes: [pid_t]) -> [MemberUsage.Counter: UInt64] {
        let tick = 1_000_000_000 / UInt64(sysconf(Int32(_SC_CLK_TCK)))
        var counts: [MemberUsage.Counter: UInt64] = [:]
        for process in processes {
            var (clock, time) = (clockid_t(), timespec())
            guard let rest = fields(of: process), clock_getcpuclockid(process, &clock) == 0,
                clock_gettime(clock, &time) == 0
            else { continue }
            let ended = ((UInt64(rest[14]) ?? 0) + (UInt64(rest[15]) ?? 0)) * tick
            counts[.processorNanoseconds, default: 0] += UInt64(time.tv_sec * 1_000_000_000 + time.tv_nsec) + ended
            counts[.userNanoseconds, default: 0] += ((UInt64(rest[12]) ?? 0) + (UInt64(rest[14]) ?? 0)) * tick
            if let bytes = Self.number("write_bytes:", in: "/proc/\(process)/io") {
                counts[.diskBytes, default: 0] += bytes
            }
            if let peak = Self.number("VmHWM:", in: "/proc/\(process)/status") {
                counts[.peakResidentBytes] = max(counts[.peakResidentBytes] ?? 0, peak << 10)
            }
        }
        return counts
    }

    private static func number(_ name: String, in path: String) -> UInt64? {
        text(path).withCString { text in
            strstr(text, "\n" + name).map { strtoull($0 + 1 + name.utf8.count, nil, 10) }
        }
    }
}
