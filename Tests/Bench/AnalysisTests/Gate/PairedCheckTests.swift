import InputFiles
import Harness
import Records
import Testing

@testable import Analysis
@testable import Gates

@Suite("A paired check")
struct PairedCheckTests {
    private func report(
        _ shifts: [MetricShift]?, verdict: ComparisonVerdict = .noChangeShown, problems: [String] = [],
        more: String = ""
    ) throws -> GateReport {
        let gate = try GateFile.parse(
            "name: g\nchecks: [{name: change, kind: paired, trials: {systems: raft}, metrics: [throughput, p99]\(more)}]",
            path: "g.yaml")
        let cells = shifts.map {
            [CellComparison(title: "raft", samples: 20, shifts: $0, control: [], problems: problems, sentence: "so")]
        }
        let outcome = ComparisonOutcome(
            a: "base", b: "new", isPaired: true, margin: 0.02, level: 0.01, cells: cells ?? [], verdict: verdict,
            sentence: "as it is")
        return try GateRun(
            .init(
                catalogue: .all, baseline: .unusable("none"),
                measure: { _, _ in throw RecordError.notResults(path: "none") },
                compare: { _, _ in PairedResult(outcome, records: []) })
        ).report(on: gate)
    }

    private func shift(_ metric: String, _ verdict: ChangeVerdict) -> MetricShift {
        MetricShift(
            metric: metric, operation: "all", samples: 20, a: 100, b: 110, shift: 0.1, verdict: verdict,
            reason: "10 % more")
    }

    @Test(
        "a paired check fails on a regression, passes without one, and is inconclusive if a metric is",
        arguments: [
            (ChangeVerdict.regressed, GateOutcome.failed), (.changed, .passed), (.improved, .passed),
            (.noChangeShown, .passed), (.inconclusive, .inconclusive),
        ])
    func verdicts(verdict: ChangeVerdict, outcome: GateOutcome) throws {
        let report = try report([shift("throughput_per_s", .noChangeShown), shift("latency_p99_ns", verdict)])
        #expect(report.outcome == outcome)
        #expect(report.checks[0].findings.map(\.subject) == ["raft", "raft"])
        #expect(report.checks[0].findings[1].shift?.verdict == verdict)
    }

    @Test("a paired check is inconclusive if a metric or all cells are missing")
    func missing() throws {
        let half = try report([shift("throughput_per_s", .improved)])
        #expect(half.checks[0].findings.map(\.outcome) == [.passed, .inconclusive])
        #expect(half.outcome == .inconclusive)
        #expect(try report(nil).outcome == .inconclusive)
    }

    @Test("each metric may have its own margin and resolution")
    func margins() throws {
        func options(_ keys: String) throws -> ComparisonOptions? {
            let gate = try GateFile.parse("checks: [{kind: paired, trials: {systems: raft}, \(keys)}]", path: "g.yaml")
            guard case .paired(let check) = gate.checks[0].subject else { return nil }
            return check.options
        }
        let own = try #require(try options("margin: {throughput: 1%, p99: 20 %}, resolution: {p50: 4%}"))
        #expect(own.metrics.map { own.margin(of: $0.metric) } == [0.01, 0.02, 0.2])
        #expect(own.metrics.map { own.resolution(of: $0.metric) } == [0.1, 0.04, 0.4])
        #expect(throws: ScenarioError.self) { try options("margin: {p90: 5%}") }
        #expect(throws: ScenarioError.self) { try options("margin: {p99: [5%]}") }
    }

    @Test("a paired check reflects the comparison's overall verdict and problems")
    func whole() throws {
        let sound = [shift("throughput_per_s", .improved), shift("latency_p99_ns", .noChangeShown)]
        #expect(try report(sound).outcome == .passed)
        #expect(try report(sound, verdict: .violated).outcome == .violated)
        #expect(try report(sound, verdict: .regressed).outcome == .failed)
        #expect(try report(sound, verdict: .inconclusive).outcome == .inconclusive)
        let problem = try report(sound, verdict: .inconclusive, problems: ["3 trials are not valid"])
        #expect(problem.outcome == .inconclusive)
        #expect(problem.checks[0].findings[0].reason == "3 trials are not valid")
    }
}
