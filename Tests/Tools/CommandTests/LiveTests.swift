import Foundation
import ProtocolKit
import Records
import Testing
import Tier
import Workload

@testable import CoordbenchCommand
@testable import Harness
@testable import LoadGeneration

@Suite("Live progress", .takingTurns)
struct LiveTests {
    private func moment(_ change: (inout LiveMoment) -> Void = { _ in }) throws -> LiveMoment {
        var plan = PlannedTrial(
            variant: "raft[batch=64]", subject: .cluster, family: .consensus, nodes: 3,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "put")))
        plan.number = 3
        plan.durability = .synced
        var progress = TrialProgress(stage: .measuring)
        progress.elapsedNanoseconds = 2_100_000_000
        progress.completed = 25_000
        progress.perSecond = 12_345
        progress.p50Nanoseconds = 1_200_000
        progress.p99Nanoseconds = 3_400_000
        var moment = LiveMoment(trial: plan, trials: 12, progress: progress)
        moment.leftNanoseconds = 80_400_000_000
        change(&moment)
        return moment
    }

    @Test("the time left covers the rest of the window, even if the estimate has run out")
    func timeLeft() throws {
        var late = try moment { $0.leftNanoseconds = 0 }
        late.update(late.progress)
        #expect(late.leftNanoseconds == 2_900_000_000)
    }

    @Test(
        "live progress fits the terminal by dropping the least important parts first",
        arguments: [
            (40, ["12.3 k/s"], "p99"), (80, ["12.3 k/s", "p99 3.40 ms", "1 min 20 s left"], "p50"),
            (140, ["2.1/5 s", "12.3 k/s", "p50 1.20 ms", "p99 3.40 ms", "1 min 20 s left"], "errors"),
        ])
    func widths(width: Int, shown: [String], hidden: String) throws {
        let line = LiveText.line(of: try moment(), width: width)
        #expect(line.count <= width && line.hasPrefix("[3/12] raft"), "\(line)")
        for word in shown { #expect(line.contains(word), "\(line)") }
        #expect(!line.contains(hidden), "\(line)")
        let failing = LiveText.line(
            of: try moment {
                $0.progress?.errors = 1_234
                $0.progress?.fault = "kill 0"
            }, width: width)
        #expect(failing.contains("1,234 errors") && failing.contains("after 'kill 0'") == (width > 40), "\(failing)")
    }

    @Test("the further losses of power have no estimate of their time")
    func furtherLosses() throws {
        var late = try moment { $0.progress?.stage = .judging }
        late.trial.faults = [try TimedFault(parsing: "1s power-off 0")]
        let line = LiveText.line(of: late, width: 140)
        #expect(line.contains("testing recovery") && !line.contains("left"), "\(line)")
    }

    @Test("live progress is served in Prometheus's text format, only for GET /metrics")
    func metrics() throws {
        var page = MetricsPage(moment: try moment { $0.trial.variant = #"a"b\c"# }, trialsEnded: 2)
        let text = page.text
        for line in [
            "coordbench_trials_ended_total 2", #"coordbench_operations_total{trial="3",system="a\"b\\c"} 25000"#,
            #"coordbench_latency_seconds{trial="3",system="a\"b\\c",quantile="0.99"} 0.0034"#,
            "# TYPE coordbench_errors_total counter",
        ] { #expect(text.split(separator: "\n").contains(line[...]), "\(text)") }
        page.moment = nil
        #expect(page.text.hasSuffix("coordbench_trials_ended_total 2\n"))
        func status(_ request: String) -> String {
            String(MetricsServer.answer(to: request, page: page).prefix { $0 != "\r\n" })
        }
        #expect(status("GET /metrics HTTP/1.1") == "HTTP/1.1 200 OK")
        #expect(status("GET /other HTTP/1.1") == "HTTP/1.1 404 Not Found")
        #expect(status("POST /metrics HTTP/1.1") == "HTTP/1.1 405 Method Not Allowed" && status("").contains("405"))
    }
}

@Suite("A run with live progress", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct LiveRunTests {
    /// Sends a minimal HTTP request.
    private static func get(_ path: String, port: Substring, into file: URL) {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/bin/bash")
        process.arguments = [
            "-c",
            "exec 3<>/dev/tcp/127.0.0.1/\(port); printf 'GET \(path) HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3 > '\(file.path)'",
        ]
        try? process.run()
        process.waitUntilExit()
    }

    @Test("a live run reports in JSON and over HTTP, and resumes after an interruption")
    func wholeWay() async throws {
        try await TemporaryFolder.with { folder in
            let load = ["--isolation", "shared", "--clients", "4", "--duration", "700ms", "--warm-up", "0"]
            let page = folder.appendingPathComponent("page")
            let first = try await Command.run(
                [
                    "run", "unreplicated", "--repetitions", "30", "--allow-debug", "--live", "json", "--metrics-port",
                    "0",
                ] + load,
                in: folder, shell: #"exec "$0" "$@" 2>events"#,
                whileRunning: { process in
                    Thread.detachNewThread {
                        let events = folder.appendingPathComponent("events")
                        while process.isRunning {
                            usleep(50_000)
                            let text = (try? String(contentsOf: events, encoding: .utf8)) ?? ""
                            // One trial has ended, and the next is being measured.
                            guard let end = text.range(of: "trial_ended"),
                                text[end.upperBound...].contains("latency_p99_ns\":"),
                                text[end.upperBound...].contains("\"stage\":\"measuring\""),
                                let start = text.range(of: "http://127.0.0.1:")
                            else { continue }
                            Self.get("/metrics", port: text[start.upperBound...].prefix { $0.isNumber }, into: page)
                            return process.interrupt()
                        }
                    }
                })
            #expect(first.status == 130, "\(first.testDescription)")
            let events = try String(contentsOf: folder.appendingPathComponent("events"), encoding: .utf8)
                .split(separator: "\n").map { try JSONDecoder().decode(LiveEvent.self, from: Data($0.utf8)) }
            #expect(Set(events.map(\.event)).isSuperset(of: ["note", "progress", "trial_ended"]))
            #expect(events.contains { $0.text?.hasPrefix("to resume: coordbench run --resume results/runs/") == true })
            let metrics = try String(contentsOf: page, encoding: .utf8)
            #expect(metrics.contains("coordbench_operations_total{trial="), "\(metrics)")

            let trials = folder.appendingPathComponent("results/latest/trials")
            @Sendable func records() throws -> [String: Data] {
                try FileManager.default.contentsOfDirectory(atPath: trials.path).reduce(into: [:]) {
                    $0[$1] = try Data(contentsOf: trials.appendingPathComponent($1))
                }
            }
            let before = try records()
            let target = try FileManager.default.destinationOfSymbolicLink(
                atPath: folder.appendingPathComponent("results/latest").path)
            // The run has many trials, so it is interrupted again.
            let second = try await Command.run(
                ["run", "--resume", "results/latest"], in: folder,
                whileRunning: { process in
                    Thread.detachNewThread {
                        while process.isRunning, ((try? records().count) ?? 0) < before.count + 2 { usleep(50_000) }
                        process.interrupt()
                    }
                })
            #expect(second.status == 130, "\(second.testDescription)")
            let after = try records()
            #expect(after.count >= before.count + 2)
            let kept = before.filter { after[$0.key] == $0.value }
            #expect(kept.count >= before.count - 1 && !kept.isEmpty, "only the trial that was cut short is run again")
            #expect(
                try FileManager.default.destinationOfSymbolicLink(
                    atPath: folder.appendingPathComponent("results/latest").path) == target, "in the same folder")
            // There is one line per trial, because standard error is not a terminal.
            #expect(
                second.errors.split(separator: "\n").contains { $0.hasPrefix("[2/30] unreplicated, 1 node, memory") })
        }
    }
}
