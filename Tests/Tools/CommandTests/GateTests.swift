import Foundation
import Harness
import Measurement
import ProtocolKit
import Records
import Systems
import Testing
import Tier
import Verification

@Suite("coordbench gate", .slow, .takingTurns)
struct GateTests {
    static let exact = """
        name: small
        checks:
          - name: costs
            kind: exact
            systems: unreplicated
            require: [message_delays == audit, put.messages_per_op == 0]
          - name: safety
            kind: exact
            systems: unreplicated
            seeds: 1..3
            operations: 40
            require: verdict == correct
        """

    private func gate(_ text: String, _ arguments: [String] = [], in folder: URL) async throws -> Command.Result {
        let file = folder.appendingPathComponent("gate.yaml")
        try text.write(to: file, atomically: true, encoding: .utf8)
        return try await Command.run(["gate", file.path] + arguments, in: folder)
    }

    @Test("gate passes if all conditions hold, with identical output on every run")
    func passes() async throws {
        try await TemporaryFolder.with { folder in
            var seen: [[String]] = []
            for run in ["one", "two"] {
                let result = try await gate(Self.exact, ["--output", run, "--format", "json"], in: folder)
                #expect(result.status == 0, "\(result.testDescription)")
                seen.append(
                    try ["gate.md", "gate.json", "junit.xml"].map {
                        try String(contentsOf: folder.appendingPathComponent("\(run)/\($0)"), encoding: .utf8)
                    } + [result.output])
            }
            #expect(seen[0] == seen[1])
            #expect(seen[0][1] == seen[0][3])
        }
    }

    @Test("gate ends with 3 if a condition fails, and with 5 without the baseline that it needs")
    func fails() async throws {
        try await TemporaryFolder.with { folder in
            let failed = try await gate(
                "checks: [{kind: exact, systems: unreplicated, require: put.messages_per_op == 1}]", in: folder)
            #expect(failed.status == 3, "\(failed.testDescription)")
            #expect(failed.output.contains("FAILED") && failed.output.contains("put.messages_per_op == 1"))
            let none = try await gate(
                "checks: [{kind: exact, systems: unreplicated, require: bytes_per_op == baseline}]", in: folder)
            #expect(none.status == 5, "\(none.testDescription)")
            #expect(none.output.contains("INCONCLUSIVE"))
            #expect(none.output.contains("run: coordbench baseline update --gate"))
        }
    }

    @Test(
        "gate exits with 64 and the error's location for an invalid gate file",
        arguments: [
            (
                "checks: [{kind: exact, systems: rafft, require: x < 1}]", [String](),
                "gate.yaml:1:33: no system 'rafft'"
            ),
            (
                "checks: [{kind: exact, systems: raft, require: mesages_per_op == 4}]", [],
                "did you mean messages_per_op?"
            ),
            ("checks: [{kind: exact, systems: raft, require: messages_per_op == 4ms}]", [], "is not in 'ms'"),
            ("# nothing", [], "the file is empty; it needs checks:"),
            ("checks: [{kind: stored, require: p99 < 5ms}]", ["--allow-debug"], "neither scenario: nor trials:"),
            ("checks: [{kind: paired, trials: {systems: raft}}]", ["--allow-debug"], "--base git:REVISION"),
            ("checks: [{kind: stored, trials: {systems: raft}, require: p99 < 5ms}]", [], "this is a debug build"),
        ])
    func usage(text: String, arguments: [String], message: String) async throws {
        try await TemporaryFolder.with { folder in
            let result = try await gate(text, arguments, in: folder)
            result.expect(status: 64, error: message)
            #expect(result.output.isEmpty)
        }
    }

    @Test("gate exits with 65 for a damaged baseline, and with 5 for another schema")
    func badBaseline() async throws {
        try await TemporaryFolder.with { folder in
            let file = folder.appendingPathComponent("baseline.csv")
            let text = "checks: [{kind: exact, systems: unreplicated, require: bytes_per_op == baseline}]"
            try "section,subject\n".write(to: file, atomically: true, encoding: .utf8)
            let damaged = try await gate(text, ["--baseline", folder.path], in: folder)
            damaged.expect(status: 65, error: "baseline.csv:1: the baseline header is missing")
            try """
            section,subject,operation,metric,value,lowest,highest,repetitions
            schema,,,,coordbench.baseline/9,,,

            """.write(to: file, atomically: true, encoding: .utf8)
            let other = try await gate(text, ["--baseline", folder.path], in: folder)
            #expect(other.status == 5, "\(other.testDescription)")
            #expect(other.output.contains("coordbench.baseline/9"))
        }
    }

    @Test("gate compares step allocations with the same build's baseline, whichever other systems are simulated")
    func allocations() async throws {
        try await TemporaryFolder.with { folder in
            func text(_ systems: String) -> String {
                "checks: [{kind: exact, systems: \(systems), require: step_allocated_bytes_per_op <= baseline + 64}]"
            }
            let file = folder.appendingPathComponent("made.yaml")
            try text("[unreplicated, raft, lock-server]").write(to: file, atomically: true, encoding: .utf8)
            let update = try await Command.run(["baseline", "update", "--gate", "made.yaml"], in: folder)
            #expect(update.status == 0, "\(update.testDescription)")
            for systems in ["[unreplicated, raft, lock-server]", "raft"] {
                let same = try await gate(text(systems), in: folder)
                #expect(same.status == 0, "\(same.testDescription)")
            }
            let baseline = folder.appendingPathComponent("results/baseline/baseline.csv")
            let figures = try String(contentsOf: baseline, encoding: .utf8)
            #expect(figures.contains("toolchain,,,build,debug"))
            let lower = figures.replacing(/(raft, 3 nodes",put,step_allocated_bytes_per_op,)\d+/) { "\($0.output.1)8" }
            #expect(lower != figures)
            try lower.write(to: baseline, atomically: true, encoding: .utf8)
            let more = try await gate(text("raft"), in: folder)
            #expect(more.status == 3, "\(more.testDescription)")
            try figures.replacing("toolchain,,,swift,", with: "toolchain,,,swift,4.").write(
                to: baseline, atomically: true, encoding: .utf8)
            let other = try await gate(text("raft"), in: folder)
            #expect(other.status == 5, "\(other.testDescription)")
            #expect(other.output.contains("another toolchain"))
        }
    }

    @Test("gate judges existing results against fixed bounds and a baseline")
    func results() async throws {
        try await TemporaryFolder.with { folder in
            try ResultsMaker.write(to: folder.appendingPathComponent("before").path)
            try ResultsMaker.write(to: folder.appendingPathComponent("slower").path, latency: 1_400_000)
            try ResultsMaker.write(to: folder.appendingPathComponent("broken").path, isViolated: true)
            let update = try await Command.run(["baseline", "update", "before"], in: folder)
            #expect(update.status == 0, "\(update.testDescription)")
            #expect(update.output.contains("latency_p99_ns"))
            let text = """
                checks:
                  - name: load
                    kind: stored
                    require: [latency_p99 <= baseline * 1.10, latency_p99 < 5ms]
                """
            for (name, status) in [("before", 0), ("slower", 3), ("broken", 4)] {
                let result = try await gate(text, ["--results", name], in: folder)
                #expect(result.status == status, "\(result.testDescription)")
            }
            let file = folder.appendingPathComponent("before/trials")
            let trial = try #require(try FileManager.default.contentsOfDirectory(atPath: file.path).first)
            try FileManager.default.removeItem(at: file.appendingPathComponent(trial))
            let half = try await gate(text, ["--results", "before"], in: folder)
            #expect(half.status == 65, "\(half.testDescription)")
            let nothing = try await gate(text, ["--results", "nowhere"], in: folder)
            #expect(nothing.status == 65, "\(nothing.testDescription)")
        }
    }

    private static let paired = """
        checks:
          - name: this change
            kind: paired
            trials: {systems: unreplicated, durability: memory, clients: 1, key-count: 10, duration: 100ms, warm-up: 20ms}
            metrics: throughput
            margin: 50%
            blocks: 9
        """

    @Test(
        "gate catches a slowdown that is planted in a revision, and lets an unchanged one pass",
        .enabled(if: Tier.isAll),
        .timeLimit(.minutes(20)))
    func revisions() async throws {
        try await TemporaryFolder.with { scratch in
            let repository = try Repository(in: scratch)
            try repository.commit()
            try repository.commit("// The same program, built anew.")
            try repository.commit(more: ["--planted-delay", "5ms"])
            func gate(_ candidate: String) async throws -> Command.Result {
                try await self.gate(
                    Self.paired,
                    ["--allow-debug", "--base", "git:HEAD~2", "--candidate", candidate, "--output", "out"],
                    in: repository.folder)
            }
            func isDisturbed(_ result: Command.Result) -> Bool {
                result.status == 5 && result.output.contains("disturbed")
            }
            // A busy machine makes the result inconclusive, but the report still has the difference.
            let slowed = try await gate("git:HEAD")
            #expect(slowed.status == 3 || isDisturbed(slowed), "\(slowed.testDescription)")
            #expect(slowed.output.contains(/−\d+ %:? .*worse/), "\(slowed.testDescription)")
            let report = repository.folder.appendingPathComponent("out/this-change/comparison.md").path
            #expect(FileManager.default.fileExists(atPath: report))
            let unchanged = try await gate("git:HEAD~1")
            #expect(!unchanged.output.contains(": worse"), "\(unchanged.testDescription)")
            #expect(unchanged.status == 0 || isDisturbed(unchanged), "\(unchanged.testDescription)")
        }
    }

    @Test("gate fails a paired check with 69 if a build is missing")
    func missingBuild() async throws {
        try await TemporaryFolder.with { folder in
            let missing = try await gate(
                Self.paired, ["--allow-debug", "--base", "path:nowhere/coordbench"], in: folder)
            missing.expect(status: 69, error: "nowhere/coordbench")
        }
    }

    @Test("gate measures what a stored check asks for, which a debug build can't pass")
    func measures() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await gate(
                """
                checks:
                  - name: a glance
                    kind: stored
                    trials: {systems: jump, duration: 50ms, warm-up: 0s}
                    require: lookup_ns < 1s
                """, ["--allow-debug", "--output", "out"], in: folder)
            #expect(result.status == 5, "\(result.testDescription)")
            #expect(result.output.contains("debug build"))
            #expect(
                FileManager.default.fileExists(atPath: folder.appendingPathComponent("out/a-glance/report.md").path))
        }
    }
}

@Suite("coordbench baseline and history", .takingTurns)
struct BaselineCommandTests {
    @Test("an update says what changed, show prints it, and unsound trials are left out with 5")
    func baseline() async throws {
        try await TemporaryFolder.with { folder in
            try ResultsMaker.write(to: folder.appendingPathComponent("run").path)
            try ResultsMaker.write(to: folder.appendingPathComponent("bad").path, isViolated: true)
            let nothing = try await Command.run(["baseline", "update", "bad"], in: folder)
            #expect(nothing.status == 5 && !nothing.errors.contains("wrote"), "\(nothing.testDescription)")
            try "checks: [{kind: exact, systems: raft, require: message_delays == audit}]".write(
                to: folder.appendingPathComponent("gate.yaml"), atomically: true, encoding: .utf8)
            let unkept = try await Command.run(["baseline", "update", "--gate", "gate.yaml"], in: folder)
            unkept.expect(status: 64, error: "nothing to store")
            let unpaired = try await Command.run(["gate", "gate.yaml", "--candidate", "path:/nowhere"], in: folder)
            unpaired.expect(status: 0, error: "--candidate isn't used")
            let missing = try await Command.run(["baseline", "show"], in: folder)
            missing.expect(status: 65, error: "make one with")
            let dry = try await Command.run(["baseline", "update", "run", "--dry-run"], in: folder)
            #expect(dry.status == 0 && dry.output.contains("new"))
            let file = folder.appendingPathComponent("results/baseline/baseline.csv")
            #expect(!FileManager.default.fileExists(atPath: file.path))
            #expect(try await Command.run(["baseline", "update", "run"], in: folder).status == 0)
            let again = try await Command.run(["baseline", "update", "run"], in: folder)
            #expect(again.output == "nothing changed\n", "\(again.testDescription)")
            let bad = try await Command.run(["baseline", "update", "bad"], in: folder)
            bad.expect(status: 5, error: "is left out")
            let show = try await Command.run(["baseline", "show"], in: folder)
            #expect(show.status == 0 && show.output.contains("throughput_per_s"), "\(show.testDescription)")
            let wrong = try await Command.run(["baseline", "update", "run", "--metric", "p98"], in: folder)
            wrong.expect(status: 64, error: "did you mean")
            #expect(try await Command.run(["baseline", "update"], in: folder).status == 64)
        }
    }

    @Test("a history shows runs in order with their change, draws it, and names a damaged folder with 65")
    func history() async throws {
        try await TemporaryFolder.with { folder in
            for run in 0..<14 {
                try ResultsMaker.write(
                    to: folder.appendingPathComponent("runs/\(run)").path,
                    latency: 1_000_000 + UInt64(run % 3) * 10_000 + (run >= 7 ? 300_000 : 0), run: run)
            }
            let names = (0..<14).map { "runs/\($0)" }
            let sound = try await Command.run(["history"] + names.reversed() + ["--svg", "history.svg"], in: folder)
            #expect(sound.status == 0, "\(sound.testDescription)")
            #expect(sound.output.contains("throughput_per_s of raft"), "\(sound.testDescription)")
            #expect(sound.output.contains("at runs/7"), "\(sound.testDescription)")
            let drawing = try String(contentsOf: folder.appendingPathComponent("history.svg"), encoding: .utf8)
            #expect(drawing.contains("class=\"rule\""))
            try "{".write(to: folder.appendingPathComponent("runs/3/run.json"), atomically: true, encoding: .utf8)
            let damaged = try await Command.run(["history"] + names + ["--metric", "p99"], in: folder)
            damaged.expect(status: 65, error: "runs/3/run.json")
            #expect(damaged.output.contains("over 13 runs"))
            let few = try await Command.run(["history", "runs/0", "runs/1"], in: folder)
            #expect(few.status == 0 && few.output.contains("fewer than the 10 runs"), "\(few.testDescription)")
            let twice = try await Command.run(["history", "runs/0", "runs/1", "runs/./0"], in: folder)
            twice.expect(status: 64, error: "runs/./0 is the same folder as runs/0")
            let wrong = try await Command.run(["history", "runs/0", "--metric", "troughput"], in: folder)
            wrong.expect(status: 64, error: "did you mean 'throughput'")
        }
    }
}

/// Writes results folders as a run on an idle machine would leave them.
enum ResultsMaker {
    static func write(
        to path: String, latency: UInt64 = 1_000_000, run number: Int = 0, isViolated: Bool = false
    ) throws {
        let host = try JSONDecoder().decode(
            HostFacts.self,
            from: Data(
                """
                {"processorModel": "Example CPU", "processorCount": 2, "memoryBytes": 8589934592, "kernel": "6.1",
                 "operatingSystem": "Debian", "fileSystem": "ext4", "swiftVersion": "6.3", "isOptimizedBuild": true}
                """.utf8))
        let scenario = try Scenario(flags: [(.systems, ["raft"]), (.repetitions, ["3"])])
        let plan = try Plan([scenario], catalogue: .all)
        let started = WallTime(millisecondsSince1970: 1_740_832_205_250 + Int64(number) * 86_400_000)
        var folder = try ResultsFolder.create(
            at: path,
            run: RunRecord(
                programVersion: "0.1.0", commandLine: ["coordbench"], plannedTrials: plan.trials.count, host: host,
                started: started), replacing: true)
        for trial in plan.trials {
            var record = TrialRecord(
                plan: trial, programVersion: "0.1.0", started: started, windowNanoseconds: 1_000_000_000)
            record.host = host
            var histogram = LatencyHistogram()
            for _ in 0..<100 { histogram.record(latency) }
            record.operations = [
                OperationRecord(kind: "put", completed: 1_000_000_000 / latency, latency: histogram)
            ]
            let verdict = isViolated ? Verdict.violated(Counterexample(summary: "a lost write")) : .correct
            record.verdicts = [JudgedProperty(property: "linearizable", verdict: verdict, basis: "made up")]
            try folder.append(record)
        }
        try folder.finish(at: started, isInterrupted: false)
    }
}
