import Analysis
import Foundation
import Measurement
import ProtocolKit
import Records
import Testing
import Verification

@testable import Reporting

@Suite("The answers of limit and checkpoints, on made-up trials")
struct StudyReportTests {
    /// Three nodes that take 100 ms for a snapshot every `seconds`, and restart in these times.
    private func row(every seconds: Double, restarts milliseconds: [UInt64?]) -> CheckpointStudy.Row {
        var (quiet, crashes) = (Fixtures.raft, Fixtures.raft)
        quiet.setExtra("snapshots", 15 / seconds)
        quiet.setExtra("snapshot_bytes", 256_000)
        for name in ["snapshot_ns", "snapshot_stall_ns", "snapshot_p99_ns", "between_snapshots_p99_ns"] {
            quiet.setExtra(name, 1e8)
        }
        crashes.faults = milliseconds.map { time in
            var restart = FaultRecord(fault: "restart 1", afterNanoseconds: 0)
            restart.restartNanoseconds = time.map { $0 * 1_000_000 }
            return restart
        }
        return CheckpointStudy.Row(bytes: Int(seconds * 4) << 20, quiet: quiet, crashes: crashes)
    }

    private func study(failureSeconds: Double = 1_000, _ rows: CheckpointStudy.Row...) -> CheckpointStudy {
        var study = CheckpointStudy(failureNanoseconds: failureSeconds * 1e9)
        study.rows = rows
        return study
    }

    @Test("the fitted interval has the least overhead on the line through the restart times")
    func fitted() throws {
        // R = 50 ms + T / 10, so 0.1 s / T + R / 1,000 s is least at T = √1,000 s.
        let found = study(row(every: 0.5, restarts: [99, 101]), row(every: 2.5, restarts: [299, 301]))
        #expect(abs(try #require(found.fittedNanoseconds) / 31.6228e9 - 1) < 1e-4)
        #expect(
            study(row(every: 0.5, restarts: [50, 250]), row(every: 2.5, restarts: [60, 260])).fittedNanoseconds == nil)
    }

    @Test("Daly's interval is near the optimum of his exact model, and nearer than Young's", arguments: [0.2, 1, 10])
    func daly(failure: Double) throws {
        let found = study(failureSeconds: failure, row(every: 1, restarts: []))
        // The expected time for each unit of work is proportional to (e^((T + C) / M) − 1) / T.
        func cost(_ interval: Double) -> Double { (exp((interval + 0.1) / failure) - 1) / interval }
        let best = try #require(stride(from: 0.01, to: 2, by: 1e-4).min { cost($0) < cost($1) })
        #expect(abs(try #require(found.dalyNanoseconds) / 1e9 / best - 1) < 0.01)
        let young = try #require(found.youngNanoseconds) / 1e9
        #expect(abs(young * young / (2 * 0.1 * failure) - 1) < 1e-9 && young > 1.04 * best)
    }

    @Test("restarts that didn't end aren't left out in favour of the fast ones")
    func unendedRestarts() {
        let slow = row(every: 2.5, restarts: [300, nil, nil])
        let found = study(row(every: 0.5, restarts: [100, 100, 100]), slow)
        #expect(slow.restartNanoseconds == nil && found.best == nil && found.fittedNanoseconds == nil)
        #expect(Metric.named("restart_ns")?.number(in: .whole(slow.crashes)) == nil)
        #expect(StudyReport([found]).answer.contains { $0.hasPrefix("2 of the restarts hadn't ended") })
    }

    @Test("a search that was cut short says what it has seen")
    func unfinishedSearch() {
        var found = LimitStudy(
            .init(name: "rtt", words: "a round trip", unit: .nanoseconds), until: .violated, searches: 1)
        var broken = Fixtures.raft
        broken.verdicts[0].verdict = .violated(Counterexample(summary: "lost"))
        _ = found.add(Fixtures.raft, at: 1e6)
        #expect(StudyReport(found).answer[0].hasSuffix("So far, raft broke a promise in no trial, at 1.00 ms."))
        _ = found.add(broken, at: 5e6)
        #expect(StudyReport(found).answer[0].hasSuffix("So far, raft broke a promise at 5.00 ms; not at 1.00 ms."))
    }

    @Test("a state that wasn't filled isn't named as if it had been")
    func unfilled() {
        var partial = row(every: 1, restarts: [])
        #expect(StudyReport([study(partial)]).answer[0].hasPrefix("With 1,000 keys"))
        partial.quiet.plan.workload.keyCount = 100_000
        #expect(StudyReport([study(partial)]).answer[0].hasPrefix("With some of 100,000 keys"))
    }

    @Test("the header of the snapshots' table is one line at 80 columns")
    func header() {
        let lines = StudyReport([study(row(every: 1, restarts: [100]))]).text(in: TextStyle(width: 80)).split(
            separator: "\n")
        #expect(
            lines.contains { $0.hasPrefix("interval") && $0.contains("written per byte") && $0.hasSuffix("overhead") })
    }

    @Test("the backlog after a snapshot counts as its stall, and a later slow operation doesn't")
    func backlog() {
        var (record, timeline) = (Fixtures.raft, Timeline())
        let latencies: [UInt64] = [1, 1, 1, 200, 250, 150, 60, 1, 1, 1, 1, 1]
        for (place, latency) in latencies.enumerated() {
            for own in [latency, latency, place == 10 ? 20 : latency] {
                timeline.recordCompletion(
                    atNanoseconds: .milliseconds(100 * UInt64(place)), latencyNanoseconds: .milliseconds(own))
            }
        }
        record.timeline = timeline
        record.note(snapshots: [(.milliseconds(150) ..< .milliseconds(350), 1_000)], windowStart: 0)
        #expect((245e6...255e6).contains(record.extra("snapshot_stall_ns") ?? 0))
        #expect((19e6...21e6).contains(record.extra("between_snapshots_max_ns") ?? 0))
    }

    @Test(
        "a trial that served nothing or has no verdict doesn't show that a promise holds",
        arguments: ["violated", "verdict == violated"])
    func noEvidence(text: String) throws {
        let condition = try LimitCondition(parsing: text)
        var (idle, unknown) = (Fixtures.raft, Fixtures.raft)
        idle.arrivals = ArrivalAccount(offered: 5, completed: 0, failed: 0, timedOut: 5)
        unknown.verdicts = [JudgedProperty(property: "linearizable", verdict: .unknown(reason: "no time"), basis: "")]
        #expect(try !condition.holds(in: Fixtures.raft))
        for record in [idle, unknown] {
            #expect(throws: LimitCondition.Undecided.self) { try condition.holds(in: record) }
        }
    }
}
