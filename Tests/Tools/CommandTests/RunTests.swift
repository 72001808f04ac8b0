import Foundation
import Testing
import Tier

@Suite("Running", .slow, .takingTurns, .serialized)
struct RunTests {
    private static let quick = ["COORDBENCH_QUICK": "1"]

    @Test("a run prints only the requested format on standard output, and writes the reports")
    func formats() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                ["run", "mcs", "jump", "--clients", "2", "--format", "csv"], in: folder, environment: Self.quick)
            #expect(result.status == 5, "a debug build is never valid: \(result.testDescription)")
            let rows = result.output.split(whereSeparator: \.isNewline)
            let header = rows.first?.split(separator: ",").map(String.init) ?? []
            for column in ["system", "family", "clients", "throughput_per_s", "latency_p99_ns", "verdict", "valid"] {
                #expect(header.contains(column), "\(column)")
            }
            #expect(rows.count >= 3)
            #expect(rows.dropFirst().allSatisfy { $0.contains("correct") }, "\(result.output)")
            for file in ["report.md", "results.csv", "results.json", "run.json"] {
                let path = folder.appendingPathComponent("results/latest/\(file)").path
                #expect(FileManager.default.fileExists(atPath: path), "\(file)")
            }
            let again = try await Command.run(["report", "results/latest", "--format", "csv"], in: folder)
            #expect(again.status == 0)
            #expect(again.output == result.output, "a report is a function of the records")
            let file = folder.appendingPathComponent("results/latest/results.csv")
            #expect(Data(again.output.utf8) == (try Data(contentsOf: file)))
        }
    }

    @Test("a run ends with 3 if a condition of --fail-if holds")
    func failIf() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                ["run", "pthread", "--clients", "2", "--fail-if", "throughput > 1/s"], in: folder,
                environment: Self.quick)
            result.expect(status: 3, error: "failed: ")
        }
    }

    @Test("a run ends with 5 if nothing was judged")
    func noJudge() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                ["run", "pthread", "--clients", "2", "--no-judge"], in: folder, environment: Self.quick)
            #expect(result.status == 5)
            #expect(result.output.contains("can't be proved correct, which is not a pass"))
        }
    }

    @Test("a run shows no progress if standard error is not a terminal, and no colours anywhere")
    func quiet() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(["run", "jump"], in: folder, environment: Self.quick)
            #expect(!result.errors.contains("\r"))
            #expect(!(result.output + result.errors).contains("\u{1B}"))
        }
    }

    @Test("a run fits a narrow terminal, and one without UTF-8 or colours gets neither")
    func narrowTerminal() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                ["run", "mcs", "--clients", "2"], in: folder,
                environment: Self.quick.merging(["LC_ALL": "C", "NO_COLOR": "1"]) { $1 },
                shell: #"script -qec "stty cols 40 rows 20; '$0' $*" typescript"#)
            let output = result.output
            #expect(
                output.contains("\u{1B}[K[1/1] mcs, 2 threads"), "a line that is renewed: \(result.testDescription)")
            #expect(output.unicodeScalars.allSatisfy(\.isASCII) && !output.contains("\u{1B}[3"), "\(output)")
            let table = output.split(whereSeparator: \.isNewline).drop { !$0.hasPrefix("throughput") }.prefix(3)
            #expect(table.count == 3 && table.allSatisfy { $0.count <= 40 }, "\(table)")
        }
    }

    /// Sends a signal once the first trial is saved: the run is in the middle of its work then.
    private static func signalling(
        _ signal: Int32, trials: URL
    ) -> @Sendable (Process) -> Void {
        { process in
            let watch = DispatchSource.makeTimerSource(queue: DispatchQueue(label: "watch"))
            watch.schedule(deadline: .now(), repeating: .milliseconds(20))
            watch.setEventHandler {
                let files = (try? FileManager.default.contentsOfDirectory(atPath: trials.path)) ?? []
                guard !files.isEmpty || !process.isRunning else { return }
                kill(process.processIdentifier, signal)
                watch.cancel()
            }
            watch.activate()
        }
    }

    @Test("a run under nohup continues when the terminal is closed", .timeLimit(.minutes(20)))
    func withoutTerminal() async throws {
        try await TemporaryFolder.with { folder in
            let trials = folder.appendingPathComponent("results/latest/trials")
            let result = try await Command.run(
                [
                    "run", "pthread", "--allow-debug", "--clients", "2", "--duration", "300ms", "--warm-up", "0",
                    "--repetitions", "5",
                ], in: folder, shell: #"trap "" HUP; exec "$0" "$@""#,
                whileRunning: Self.signalling(SIGHUP, trials: trials))
            #expect(result.status == 5, "a debug build is never valid: \(result.testDescription)")
            #expect(try FileManager.default.contentsOfDirectory(atPath: trials.path).count == 5)
        }
    }

    @Test(
        "an interrupted run saves what was measured and ends with 130", .timeLimit(.minutes(20)),
        arguments: [SIGINT, SIGTERM, SIGHUP])
    func interrupted(signal: Int32) async throws {
        try await TemporaryFolder.with { folder in
            let first = folder.appendingPathComponent("results/latest/trials")
            let result = try await Command.run(
                [
                    "run", "pthread", "--allow-debug", "--clients", "2", "--duration", "300ms", "--warm-up", "0",
                    "--repetitions", "200",
                ], in: folder,
                whileRunning: Self.signalling(signal, trials: first))
            result.expect(status: 130, error: "what was measured is saved")
            let saved = try FileManager.default.contentsOfDirectory(atPath: first.path)
            #expect(!saved.isEmpty && saved.count < 200)
            let report = folder.appendingPathComponent("results/latest/report.md").path
            #expect(FileManager.default.fileExists(atPath: report))
            let data = folder.appendingPathComponent("results/latest/data").path
            #expect(!FileManager.default.fileExists(atPath: data), "nothing is left behind")
            let again = try await Command.run(["report", "results/latest"], in: folder)
            #expect(again.status == 0, "a run that was stopped is no damage: \(again.testDescription)")
            #expect(again.errors.contains("of 200 trials"), "\(again.errors)")
        }
    }

    @Test("a search for the highest rate saves every step and reports the curve")
    func findMax() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                ["run", "unreplicated", "--isolation", "shared", "--find-max", "p99 < 10s", "--rate", "2000"],
                in: folder, environment: Self.quick)
            // Such a short search with a debug build finds no reliable maximum.
            #expect([3, 5].contains(result.status), "\(result.testDescription)")
            #expect(result.output.contains("'p99 < 10s'"), "\(result.testDescription)")
            #expect(
                result.output.contains("highest rate? (unreplicated, 1 node, memory, "),
                "the answer names what was measured")
            let latest = folder.appendingPathComponent("results/latest")
            let report = try String(contentsOf: latest.appendingPathComponent("report.md"), encoding: .utf8)
            #expect(report.contains("<summary>The highest rate") && report.contains("curves/saturation-1.svg"))
            let curve = latest.appendingPathComponent("curves/saturation-1.svg").path
            #expect(FileManager.default.fileExists(atPath: curve))
            let trials = try FileManager.default.contentsOfDirectory(
                atPath: latest.appendingPathComponent("trials").path)
            #expect(trials.count == 4, "a quick look takes four steps")
            let again = try await Command.run(["report", "results/latest"], in: folder)
            #expect(again.status == 0 && again.output == report)
        }
    }

    @Test("a run exits with 64 for an invalid address and 69 for a port in use, without reporting a bug")
    func addresses() async throws {
        let none = try await Command.run(["run", "--connect", "nohost.invalid:1"], environment: Self.quick)
        #expect(none.status == 64, "\(none.testDescription)")
        #expect(none.errors.contains("isn't an address") && !none.errors.contains("bug"))
        try await ServedCluster.with(["unreplicated", "--durability", "memory"]) { address in
            let port = address.split(separator: ":")[1]
            let taken = try await Command.run(
                ["serve", "unreplicated", "--durability", "memory", "--client-port", String(port)])
            #expect(taken.status == 69, "\(taken.testDescription)")
            #expect(taken.errors.contains("can't listen on") && !taken.errors.contains("bug"), "\(taken.errors)")
        }
    }

    @Test("a run against an unreachable server exits with 69")
    func nobodyThere() async throws {
        try await TemporaryFolder.with { folder in
            // Port 1 is reserved, and nothing listens on it.
            let result = try await Command.run(
                ["run", "--connect", "127.0.0.1:1"], in: folder, environment: Self.quick)
            result.expect(status: 69, error: "no server answers at 127.0.0.1:1")
        }
    }
}
