extension MachineState {
    /// The result of one check.
    public struct Finding: Sendable, Codable, Equatable {
        /// The severity of a finding.
        public enum Level: String, Sendable, Codable {
            /// Nothing is wrong with it.
            case fine
            /// Some measurements suffer.
            case doubtful
            /// Figures can't be relied upon.
            case bad
        }

        /// The subject of the check.
        public var subject: String
        /// The severity.
        public var level: Level
        /// The observed value.
        public var found: String
        /// The effect on measurements and how to fix it; nil if nothing is wrong.
        public var advice: String?
    }

    /// All findings, most important first.
    public var findings: [Finding] {
        [build, others, hypervisor, cores, governor, clock, disk, files, memory, connections, programs]
    }

    private func finding(
        _ subject: String, _ found: String, _ trouble: (level: Finding.Level, advice: String)?
    ) -> Finding {
        Finding(subject: subject, level: trouble?.level ?? .fine, found: found, advice: trouble?.advice)
    }

    private static func percent(_ share: Double) -> String { "\(Int((share * 100).rounded())) %" }

    private static func gigabytes(_ bytes: UInt64) -> String {
        let tenths = bytes / 107_374_182
        return "\(tenths / 10).\(tenths % 10) GiB"
    }

    private var build: Finding {
        finding(
            "build", isOptimizedBuild ? "release" : "debug",
            isOptimizedBuild
                ? nil
                : (.bad, "figures of a debug build mean nothing; build with 'swift build -c release' or Benchmarks/run")
        )
    }

    private var others: Finding {
        let advice =
            "other programs make latencies longer and differ from run to run; stop them, or use 'coordbench compare', in which "
            + "they affect both sides equally"
        let trouble: (Finding.Level, String)? =
            busyShare > 0.2 ? (.bad, advice) : busyShare > 0.05 ? (.doubtful, advice) : nil
        return finding("other programs", "use \(Self.percent(busyShare)) of the processors", trouble)
    }

    private var hypervisor: Finding {
        finding(
            "hypervisor", "took \(Self.percent(stealShare)) of the processors' time",
            stealShare > 0.05
                ? (.bad, "other machines on this host take the processors; measure at another time or place") : nil)
    }

    private var cores: Finding {
        let usable = min(Double(processors), processorQuota ?? .infinity)
        let found =
            "\(processors)"
            + (processorQuota.map { ", of which the container may use \(($0 * 10).rounded() / 10)" } ?? "")
        return finding(
            "processors", found,
            usable < 4
                ? (
                    .doubtful,
                    "three nodes and the load generator share them, so that the machine is the limit before the algorithm is"
                ) : nil)
    }

    private var governor: Finding {
        let isSlow = frequencyGovernor.map { $0 != "performance" } ?? false
        return finding(
            "frequency governor", frequencyGovernor ?? "not exposed",
            isSlow
                ? (
                    .doubtful,
                    "the processors slow down when there is little to do, and latencies with them; 'cpupower frequency-set -g "
                        + "performance' as root keeps them up"
                ) : nil)
    }

    private var clock: Finding {
        let isSlow = clockSource.map { ["hpet", "acpi_pm", "jiffies", "refined-jiffies"].contains($0) } ?? false
        return finding(
            "clock source", clockSource ?? "unknown",
            isSlow
                ? (.doubtful, "each clock read takes about a microsecond, and every operation takes several")
                : nil)
    }

    private var disk: Finding {
        let advice = "logs and results need room; choose another disk with --output"
        let trouble: (Finding.Level, String)? =
            freeDiskBytes < 1 << 30 ? (.bad, advice) : freeDiskBytes < 5 << 30 ? (.doubtful, advice) : nil
        return finding("free disk", Self.gigabytes(freeDiskBytes), trouble)
    }

    private var files: Finding {
        finding(
            "file system", fileSystem,
            fileSystem == "tmpfs"
                ? (
                    .doubtful,
                    "a sync costs nothing in memory, so --durability synced says nothing here; choose a disk with --output"
                )
                : nil)
    }

    private var memory: Finding {
        finding(
            "free memory", freeMemoryBytes.map(Self.gigabytes) ?? "unknown",
            freeMemoryBytes.map { $0 < 1 << 30 } ?? false
                ? (.doubtful, "long histories are dropped, and their verdicts are unknown") : nil)
    }

    private var connections: Finding {
        finding(
            "open files", "\(openFiles) a process",
            openFiles < 4_608 ? (.doubtful, "4096 clients need more; 'ulimit -n 8192' raises it") : nil)
    }

    private var programs: Finding {
        let uses = ["git": "compare --a git:REVISION", "redis-cli": "the examples of 'serve'"]
        let advice = missingPrograms.map { "\($0) is needed for \(uses[$0] ?? "some commands")" }
        return finding(
            "programs", missingPrograms.isEmpty ? "all there" : "\(missingPrograms.joined(separator: ", ")) missing",
            missingPrograms.isEmpty ? nil : (.doubtful, advice.joined(separator: "; ")))
    }
}
