import Harness
import Records
import Systems
import Testing
import Verification

@testable import Analysis
@testable import Gates

@Suite("A gate judges the change")
struct ChangeJudgementTests {
    /// Lets a share of a trial's operations fail.
    private static func fail(_ share: Double, in record: inout TrialRecord) {
        let count = UInt64(share * Double(record.allOperations.completed))
        record.operations[0].errors = [NamedCount(name: "failed", count: count)]
        record.arrivals.failed = count
        record.serverErrors = [ServerErrorRecord(server: "node 0", text: "500 the log is closed", count: count)]
        if share > 0.01 { record.validity.refuse(.errors, "many") }
    }

    /// A paired check in which the trials of some arms are changed.
    private func report(
        _ keys: String = "", arms: [PairedPlace.Arm], alone: Verdict = .correct, _ change: (inout TrialRecord) -> Void
    ) throws -> GateReport {
        let gate = try GateFile.parse(
            "checks: [{kind: paired, systems: {a: raft, b: raft}, metrics: throughput, \(keys)}]", path: "g.yaml")
        var records = try InventedTrials.blocks(12)
        for place in records.indices where arms.contains(where: { $0 == records[place].plan.pairing?.arm }) {
            change(&records[place])
        }
        let instruments = GateRun.Instruments(
            catalogue: .all, baseline: .unusable("none"),
            measure: { _, scenario in
                try GateFixtures.results(
                    of: try #require(scenario), path: "r", started: 0, latency: { _ in 1_000_000 },
                    change: { $0.verdicts[0].verdict = alone })
            },
            compare: { _, check in PairedResult(Comparison.paired(records, options: check.options), records: records) })
        return try GateRun(instruments).report(on: gate)
    }

    @Test("its own errors fail it with the server's answer, even rare ones", arguments: [0.2, 0.002])
    func errors(share: Double) throws {
        let report = try report(arms: [.b]) { Self.fail(share, in: &$0) }
        #expect(report.outcome == .failed)
        #expect(report.checks[0].objections[0].reason.hasSuffix("500 the log is closed"))
    }

    @Test("errors that the base has too fail it only if they are many")
    func sharedErrors() throws {
        #expect(try report(arms: [.a, .b, .control]) { Self.fail(0.2, in: &$0) }.outcome == .failed)
        #expect(try report(arms: [.a, .b, .control]) { Self.fail(0.002, in: &$0) }.outcome == .passed)
    }

    @Test("a bound on errors fails, unless a noisy host may have caused them", arguments: [false, true])
    func storedErrors(areTimeouts: Bool) throws {
        let gate = try GateFile.parse(
            "checks: [{kind: stored, trials: {systems: raft}, require: error_share < 1%}]", path: "g.yaml")
        let results = try GateFixtures.results(
            of: gate,
            change: { record in
                Self.fail(0.2, in: &record)
                record.validity.refuse(.noisyHost, "busy")
                if areTimeouts { record.arrivals.timedOut = 1 }
            })
        #expect(try GateFixtures.report(on: gate, results).outcome == (areTimeouts ? .inconclusive : .failed))
    }

    private static func violate(_ record: inout TrialRecord) { record.verdicts[0].verdict = GateFixtures.violation }

    @Test("a base with a bug needn't block its mend, but the change must be correct")
    func brokenBase() throws {
        let warn = "on-broken-base: warn"
        #expect(try report(arms: [.a], Self.violate).outcome == .violated)
        #expect(try report(warn, arms: [.a], Self.violate).sentence.contains("passed with a warning"))
        #expect(try report(warn, arms: [.a, .control]) { Self.fail(0.2, in: &$0) }.outcome == .passed)
        #expect(try report(warn, arms: [.a, .b], Self.violate).outcome == .violated)
        #expect(try report(warn, arms: [.a], alone: GateFixtures.violation, Self.violate).outcome == .violated)
    }

    @Test("a check that only warns still stops a violation")
    func warning() throws {
        let failing = try report("on-failure: warn", arms: [.b]) { Self.fail(0.2, in: &$0) }
        #expect(failing.outcome == .passed && failing.sentence.hasSuffix("warning: 'paired' failed."))
        #expect(try report("on-failure: warn", arms: [.b], Self.violate).outcome == .violated)
    }

    @Test("errors in a few blocks of the change alone are no pass")
    func rareErrors() throws {
        let report = try report(arms: [.b]) { if $0.plan.pairing?.block ?? 0 > 9 { Self.fail(0.001, in: &$0) } }
        #expect(report.outcome == .inconclusive && report.checks[0].objections[0].reason.contains("the log is closed"))
    }
}
