import Testing

@testable import Measurement

@Suite("The state of a machine")
struct MachineStateTests {
    private static let quiet = MachineState(
        processors: 16, processorQuota: nil, busyShare: 0.01, stealShare: 0, frequencyGovernor: "performance",
        clockSource: "tsc", freeDiskBytes: 100 << 30, fileSystem: "ext4", freeMemoryBytes: 32 << 30, openFiles: 65_536,
        isOptimizedBuild: true, missingPrograms: [])

    fileprivate static func but(_ change: (inout MachineState) -> Void) -> MachineState {
        var state = quiet
        change(&state)
        return state
    }

    @Test("a quiet machine has no warnings")
    func quiet() {
        #expect(Self.quiet.findings.allSatisfy { $0.level == .fine && $0.advice == nil })
    }

    @Test(
        "each condition that distorts measurements is reported with advice",
        arguments: [
            (Self.but { $0.busyShare = 0.43 }, "other programs", .bad, "compare"),
            (Self.but { $0.busyShare = 0.1 }, "other programs", .doubtful, "compare"),
            (Self.but { $0.stealShare = 0.1 }, "hypervisor", .bad, "another time"),
            (Self.but { $0.processorQuota = 1.5 }, "processors", .doubtful, "share them"),
            (Self.but { $0.frequencyGovernor = "powersave" }, "frequency governor", .doubtful, "cpupower"),
            (Self.but { $0.clockSource = "hpet" }, "clock source", .doubtful, "microsecond"),
            (Self.but { $0.freeDiskBytes = 1 << 29 }, "free disk", .bad, "--output"),
            (Self.but { $0.fileSystem = "tmpfs" }, "file system", .doubtful, "--durability synced"),
            (Self.but { $0.openFiles = 1_024 }, "open files", .doubtful, "ulimit"),
            (Self.but { $0.isOptimizedBuild = false }, "build", .bad, "release"),
            (Self.but { $0.missingPrograms = ["git"] }, "programs", .doubtful, "git:REVISION"),
        ] as [(MachineState, String, MachineState.Finding.Level, String)])
    func troubles(state: MachineState, subject: String, level: MachineState.Finding.Level, advice: String) throws {
        let findings = state.findings.filter { $0.level != .fine }
        #expect(findings.map(\.subject) == [subject])
        #expect(findings.first?.level == level && findings.first?.advice?.contains(advice) == true, "\(findings)")
    }

    @Test("this machine's state can be read")
    func here() throws {
        let state = try MachineState.look(at: "/")
        #expect(state.processors > 0 && (0...1).contains(state.busyShare) && state.openFiles > 0)
    }
}
