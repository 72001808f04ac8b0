import Analysis
import Foundation
import Harness
import Records
import Testing
import Tier

@Suite("Comparing", .slow, .takingTurns, .serialized)
struct CompareTests {
    private static let quick = ["COORDBENCH_QUICK": "1"]
    /// Trials as short as they can be: in one process, in memory, a tenth of a second.
    private static let short = [
        "--isolation", "shared", "--duration", "100ms", "--warm-up", "20ms", "--clients", "4",
    ]

    private func outcome(_ folder: URL, _ name: String = "results/compare") throws -> ComparisonOutcome {
        try ComparisonOutcome.load(from: folder.appendingPathComponent("\(name)/comparison.json").path)
    }

    @Test("compare reports a large difference in its exit code, and reanalysing the folder gives the same result")
    func planted() async throws {
        try await TemporaryFolder.with { folder in
            // Three replicas send several times the bytes of one server. Bytes are counted, so noise can't hide it.
            let judgement = ["--metric", "bytes_per_op", "--level", "20%", "--margin", "20%", "--allow-debug"]
            let result = try await Command.run(
                ["compare", "unreplicated", "raft", "--mix", "put", "--blocks", "3"] + judgement + Self.short,
                in: folder)
            let found = try outcome(folder)
            let shift = try #require(found.cells.first?.shifts.first)
            #expect((shift.shift ?? 0) > 0.5, "\(result.testDescription)")
            // The result is inconclusive if more than a tenth of the trials were disturbed.
            let isSound = found.cells.allSatisfy { $0.problems.isEmpty }
            #expect(result.status == (isSound ? 3 : 5), "\(result.testDescription)")
            #expect(shift.verdict == (isSound ? .regressed : .inconclusive))
            #expect(result.output.contains("bytes per operation"))
            #expect(result.errors.contains("report: results/runs/2") && result.errors.contains("/comparison.html"))

            let records = try ResultsFolder.load(from: folder.appendingPathComponent("results/compare").path)
            #expect(records.problems.isEmpty && records.records.count == 12)
            #expect(records.records.count { $0.plan.pairing?.isWarmUp == true } == 3)
            let again = try await Command.run(
                ["compare", "results/compare"] + judgement, in: folder)
            #expect(again.status == result.status)
            #expect(again.output == result.output, "a comparison is a function of the records")
        }
    }

    @Test("a comparison in quick mode runs end to end and is inconclusive", .enabled(if: Tier.isAll))
    func quickLook() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                ["compare", "mcs", "pthread", "--clients", "2", "--output", "here"], in: folder, environment: Self.quick
            )
            #expect(result.status == 5, "\(result.testDescription)")
            for file in ["comparison.md", "comparison.json", "comparison.svg", "run.json"] {
                #expect(FileManager.default.fileExists(atPath: folder.appendingPathComponent("here/\(file)").path))
            }
            #expect(try outcome(folder, "here").verdict == .inconclusive)
            #expect(!result.errors.contains("\r"), "no progress where standard error is no terminal")
            #expect(!FileManager.default.fileExists(atPath: folder.appendingPathComponent("here/data").path))
        }
    }

    @Test("two builds starts each arm's nodes from a copy of its own program")
    func builds() async throws {
        try await TemporaryFolder.with { folder in
            // A wrapper that logs its arguments and then executes the real program.
            let script = folder.appendingPathComponent("old-build")
            let log = folder.appendingPathComponent("log")
            try """
            #!/bin/sh
            echo "$0 $1 $2" >> '\(log.path)'
            exec '\(Command.executable.path)' "$@"
            """.write(to: script, atomically: true, encoding: .utf8)
            try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: script.path)
            let result = try await Command.run(
                ["compare", "unreplicated", "--a", script.path, "--b", "current", "--blocks", "1"], in: folder,
                environment: Self.quick)
            #expect(result.status == 5, "\(result.testDescription)")
            let starts = try String(contentsOf: log, encoding: .utf8).split(separator: "\n")
            #expect(starts.count { $0.hasSuffix("/old-build node --interface") } == 1, "\(starts)")
            // Two blocks, including the warm-up. A and the control each run from a copy, with paths of equal length.
            #expect(starts.count { $0.contains("/builds/1/coordbench node --system") } == 2, "\(starts)")
            #expect(starts.count { $0.contains("/builds/3/coordbench node --system") } == 2, "\(starts)")
            #expect(!starts.contains { $0.contains("/builds/2/") }, "B is another program")
            #expect(try outcome(folder).a == script.path && outcome(folder).b == "current")
            #expect(!FileManager.default.fileExists(atPath: folder.appendingPathComponent("results/compare/data").path))
        }
    }

    @Test("two folders matches cells with equal settings, and refuses incomparable results", .enabled(if: Tier.isAll))
    func folders() async throws {
        try await TemporaryFolder.with { folder in
            let load = [
                "run", "pthread", "--hold", "1ms", "--duration", "300ms", "--warm-up", "0", "--allow-debug", "--output",
            ]
            for name in ["one", "two"] {
                let run = try await Command.run(load + ["r/\(name)", "--clients", "2"], in: folder)
                #expect(run.status == 5, "\(run.testDescription)")
            }
            let single = try await Command.run(["compare", "r/one", "r/two", "--allow-debug"], in: folder)
            // On a busy machine, the noise is the first reason.
            let hasReason = single.output.contains(/run with --repetitions 10|noisy host/)
            #expect(single.status == 5 && hasReason, "\(single.testDescription)")
            #expect(single.output.contains("throughput"))
            let same = try await Command.run(["compare", "r/one", "r/../r/one"], in: folder)
            same.expect(status: 64, error: "can't be compared with itself")
            let unpaired = try await Command.run(["compare", "r/one"], in: folder)
            unpaired.expect(status: 65, error: "holds no paired comparison")
            let nothing = try await Command.run(["compare", "r/one", "r/none"], in: folder)
            nothing.expect(status: 65, error: "holds no results")

            _ = try await Command.run(load + ["r/other", "--clients", "1"], in: folder)
            let other = try await Command.run(["compare", "r/one", "r/other"], in: folder)
            other.expect(status: 64, error: "no trials of equal settings")
            let trials = folder.appendingPathComponent("r/two/trials")
            for file in try FileManager.default.contentsOfDirectory(at: trials, includingPropertiesForKeys: nil) {
                try FileManager.default.removeItem(at: file)
            }
            let cut = try await Command.run(["compare", "r/one", "r/two"], in: folder)
            cut.expect(status: 65, error: "but is missing")
        }
    }

    @Test(
        "a comparison with invalid arguments explains the correct usage",
        arguments: [
            (["compare"], 64, "Name two systems"),
            (["compare", "raft"], 64, "Name a second system"),
            (["compare", "raft", "rafft"], 64, "did you mean 'raft'?"),
            (["compare", "raft", "raft", "--metric", "thruput"], 64, "did you mean throughput?"),
            (["compare", "raft", "raft", "--metric", "clients"], 64, "not a figure"),
            (["compare", "raft", "raft", "--margin", "much"], 64, "--margin: 'much' is not a fraction"),
            (["compare", "raft", "raft", "--level", "60%"], 64, "above 0 % and below 50 %"),
            (["compare", "raft", "raft", "--blocks", "0"], 64, "1 to 1000 are possible"),
            (["compare", "raft", "raft", "--blocks", "5", "--time", "5m"], 64, "--blocks or --time"),
            (["compare", "raft", "raft", "--time", "5"], 64, "for example 5m"),
            (["compare", "raft", "raft", "--repetitions", "5"], 64, "use --blocks"),
            (["compare", "raft", "--connect", "127.0.0.1:1"], 69, "no server answers at 127.0.0.1:1"),
            (["compare", "resp", "raft", "--connect", "127.0.0.1:1"], 64, "name one of coordbench's systems first"),
            (["compare", "raft", "raft", "--blocks", "2"], 64, "at least 9 are needed, which take about"),
            (["compare", "raft", "raft", "--find-max", "p99 < 5ms"], 64, "compare at a rate that both sustain"),
            (["compare", "raft", "raft", "results/none"], 64, "Name two systems"),
            (["compare", "raft", "results/none"], 64, "'raft' holds no run.json"),
            (["compare", "raft", "mcs"], 64, "can't be compared"),
            (["compare", "raft", "raft"], 64, "This is a debug build"),
            (["compare", "raft", "--b", "x"], 64, "Give --a too"),
            (["compare", "raft", "--a", "git:", "--b", "current"], 64, "names no build"),
            (["compare", "mcs", "--a", "current", "--b", "current"], 64, "side by side"),
            (
                ["compare", "raft", "--a", "no/such", "--b", "current", "--allow-debug"], 69,
                "there is no file or folder"
            ),
            (
                ["compare", "raft", "--a", "/bin/false", "--b", "current", "--allow-debug"], 69,
                "can't be compared with"
            ),
        ])
    func wrong(arguments: [String], status: Int, message: String) async throws {
        let result = try await Command.run(arguments)
        result.expect(status: Int32(status), error: message)
        #expect(result.output.isEmpty)
    }

    @Test("compare shows what it would run, and runs nothing")
    func dryRun() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                ["compare", "raft[batch=1]", "raft", "--blocks", "20", "--clients", "1,16", "--dry-run"], in: folder)
            #expect(result.status == 0)
            #expect(result.output.contains("20 blocks and a warm-up block, 126 trials, about"), "\(result.output)")
            #expect(!result.errors.contains("can't give a verdict"))
            let few = try await Command.run(
                ["compare", "raft[batch=1]", "raft", "--blocks", "2", "--dry-run"], in: folder)
            #expect(few.status == 0, "\(few.testDescription)")
            #expect(
                few.errors.contains(
                    "2 pairs can't give a verdict on 3 metrics at this level; at least 9 are needed, which take about"),
                "\(few.testDescription)")
            #expect(few.errors.contains("use --blocks 9"))
            let builds = try await Command.run(
                ["compare", "raft", "--a", "git:HEAD~1", "--time", "5m", "--dry-run"], in: folder)
            #expect(
                builds.status == 0 && builds.output.contains("current"), "B is this program: \(builds.testDescription)")
            #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).isEmpty)
        }
    }
}
