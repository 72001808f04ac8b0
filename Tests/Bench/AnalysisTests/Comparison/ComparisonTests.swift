import Harness
import Measurement
import ProtocolKit
import Records
import Statistics
import Testing
import Verification

@testable import Analysis

@Suite("A comparison in pairs")
struct ComparisonTests {
    private func looking(at metrics: String...) throws -> ComparisonOptions {
        try ComparisonOptions(
            metrics: try metrics.map { text throws(ComparisonError) in try ComparedMetric(parsing: text) })
    }

    @Test("a paired comparison gives a verdict with numbers, according to the metric's direction")
    func verdicts() throws {
        let slower = Comparison.paired(
            try InventedTrials.blocks(12, ratio: 0.9), options: try looking(at: "throughput"))
        let shift = try #require(slower.cells.first?.shifts.first)
        #expect(slower.verdict == .regressed && shift.verdict == .regressed)
        let estimate = try #require(shift.shift)
        #expect(abs(estimate + 0.1) < 0.02)
        let interval = try #require(shift.interval)
        #expect(interval.lower < -0.09 && interval.upper > -0.11 && interval.upper < -0.02)
        #expect(shift.samples == 12 && (shift.pValue ?? 1) < 0.01)
        #expect(slower.cells[0].sentence.contains("B's throughput is 1"), "\(slower.cells[0].sentence)")
        #expect(slower.cells[0].sentence.contains("lower than A's"), "\(slower.cells[0].sentence)")
        #expect(slower.a == "old" && slower.b == "new")

        let faster = Comparison.paired(
            try InventedTrials.blocks(12, ratio: 1.1), options: try looking(at: "throughput"))
        #expect(faster.verdict == .improved)
        // The metric `offered` has no preferred direction, so a difference is only a change.
        let neutral = Comparison.paired(try InventedTrials.blocks(12, ratio: 1.1), options: try looking(at: "offered"))
        #expect(neutral.verdict == .changed)

        let same = Comparison.paired(try InventedTrials.blocks(12), options: try looking(at: "throughput"))
        #expect(same.verdict == .noChangeShown)
        let seen = try #require(same.cells[0].shifts[0].minimumDetectable)
        #expect(seen > 0.02 && seen < 0.06)
        #expect(same.cells[0].shifts[0].reason.contains("isn't worse by more than 10 %"))
        #expect(same.answers[0].hasPrefix("No difference in throughput"))
    }

    @Test("bounds that leave a large slowdown possible are no pass")
    func unresolved() throws {
        var records = try InventedTrials.blocks(12)
        for block in [2, 5, 8, 11] {
            records[3 * block - 2] = try InventedTrials.record(arm: .b, block: block, throughput: 5_000)
        }
        let outcome = Comparison.paired(records, options: try looking(at: "throughput"))
        #expect(outcome.verdict == .inconclusive)
        #expect(outcome.cells[0].shifts[0].reason.hasSuffix("so it may be 10 % worse"))
    }

    @Test(
        "each kind of result has its own words",
        arguments: [
            (0.8, "worse"), (0.95, "worse by at most"), (0.97, "changed by less than the margin"), (1, "equal within"),
            (1.2, "better"),
        ])
    func findings(ratio: Double, words: String) throws {
        var options = try looking(at: "throughput")
        options.margin = 0.05
        let outcome = Comparison.paired(try InventedTrials.blocks(12, ratio: ratio), options: options)
        #expect(outcome.cells[0].shifts[0].finding.replacing(/\s[0-9].*/, with: "") == words)
    }

    @Test("stalls that run out between the turns count against the throughput")
    func stalls() throws {
        var records = try InventedTrials.blocks(12)
        for place in records.indices {
            records[place].plan.pairing?.turns = 20
            if records[place].plan.pairing?.arm == .b { records[place].operations[0].latency.record(250_000_000) }
        }
        let shift = Comparison.paired(records, options: try looking(at: "throughput")).cells[0].shifts[0]
        #expect(shift.verdict == .regressed && abs((shift.shift ?? 0) + 0.2) < 0.02)
    }

    @Test("a few very slow starts are no pass, though the typical one is as fast")
    func slowStarts() throws {
        var records = try InventedTrials.blocks(40)
        for block in [10, 20, 30, 40] {
            records[3 * block - 2] = try InventedTrials.record(arm: .b, block: block, throughput: 1_000)
        }
        #expect(Comparison.paired(records, options: try looking(at: "throughput")).verdict == .inconclusive)
    }

    @Test("the answer doesn't deny a difference that lies within the margin")
    func withinMargin() throws {
        var options = try looking(at: "throughput")
        options.margin = 0.2
        let outcome = Comparison.paired(try InventedTrials.blocks(12, ratio: 1.1), options: options)
        #expect(outcome.verdict == .noChangeShown)
        #expect(outcome.answers[0].hasSuffix("higher), which isn't shown to exceed the margin of 20 %."))
    }

    @Test("a paired comparison never claims a detectable change smaller than its interval allows")
    func outliers() throws {
        let judge = ShiftJudge(options: try looking(at: "throughput"), count: 1)
        let metric = try ComparedMetric(parsing: "throughput")
        // Nine quiet pairs and two in which B was far lower.
        let b: [Double] = [1_000, 1_001, 999, 1_002, 998, 1_000, 1_001, 999, 1_000, 700, 690]
        let shift = judge.paired(metric, a: b.map { _ in 1_000 }, b: b).shift
        let interval = try #require(shift.interval)
        #expect(shift.verdict == .noChangeShown && interval.lower < -0.1, "\(shift)")
        #expect(try #require(shift.minimumDetectable) >= -interval.lower)
    }

    @Test("a comparison defaults to the load's usual metrics, omitting unmeasured ones")
    func usual() throws {
        let result = Comparison.paired(try InventedTrials.blocks(12))
        #expect(result.cells[0].shifts.map(\.metric) == ["throughput_per_s", "server_cpu_us_per_op"])
        var open = try InventedTrials.record(arm: .a, block: 1).plan
        open.arrival = .poisson(perSecond: 10)
        #expect(
            ComparedMetric.usual(for: open).map(\.description) == [
                "latency_p50_ns", "latency_p99_ns", "server_cpu_us_per_op", "fairness_jain",
            ])
    }

    @Test("a paired comparison is inconclusive if the control differs from A, whatever B does")
    func control() throws {
        let result = Comparison.paired(
            try InventedTrials.blocks(12, ratio: 0.5, control: 0.9), options: try looking(at: "throughput"))
        #expect(result.verdict == .inconclusive)
        #expect(result.cells[0].control[0].verdict == .regressed)
        #expect(result.cells[0].shifts[0].verdict == .inconclusive)
        #expect(result.cells[0].sentence.contains("A differs from itself"))

        var records = try InventedTrials.blocks(12, ratio: 0.5)
        records[2].server.processorNanoseconds = nil
        let blind = Comparison.paired(records, options: try looking(at: "server_cpu_us_per_op"))
        #expect(blind.verdict == .inconclusive)
        #expect(blind.cells[0].shifts[0].reason.contains("but the control is inconclusive"))
    }

    @Test("a comparison with too few pairs for the level is inconclusive and says how many would do")
    func tooFew() throws {
        let few = Comparison.paired(try InventedTrials.blocks(6, ratio: 0.5), options: try looking(at: "throughput"))
        #expect(few.verdict == .inconclusive)
        #expect(few.cells[0].shifts[0].reason.contains("at least 7 are needed"), "\(few.cells[0].shifts[0].reason)")
        let enough = Comparison.paired(try InventedTrials.blocks(7, ratio: 0.5), options: try looking(at: "throughput"))
        #expect(enough.verdict == .regressed)
        // Two metrics and two cells halve the level twice: 2⁻⁷ is above a quarter of 1 %.
        let cells = try InventedTrials.blocks(7, ratio: 0.5) + InventedTrials.blocks(7, ratio: 0.5, cell: 2)
        let family = Comparison.paired(cells, options: try looking(at: "throughput", "p99"))
        #expect(family.cells.count == 2 && family.verdict == .inconclusive)
        #expect(family.cells[0].shifts[0].reason.contains("at least 9 are needed"))
        #expect(Comparison.paired([]).verdict == .inconclusive)
    }

    @Test("a comparison with a value that is missing or zero is inconclusive, never a pass")
    func missing() throws {
        var records = try InventedTrials.blocks(12)
        records[4].server.processorNanoseconds = nil
        let missing = Comparison.paired(records, options: try looking(at: "throughput", "server_cpu_us_per_op"))
        #expect(missing.verdict == .inconclusive)
        #expect(missing.cells[0].shifts.map(\.verdict) == [.noChangeShown, .inconclusive])
        #expect(missing.cells[0].shifts[1].reason.contains("missing in 1 of 24 trials"))

        records[4].server.processorNanoseconds = 0
        let zero = Comparison.paired(records, options: try looking(at: "server_cpu_us_per_op"))
        #expect(zero.verdict == .inconclusive && zero.cells[0].shifts[0].reason.contains("no ratio"))
        let never = Comparison.paired(records, options: try looking(at: "lookup_ns"))
        #expect(never.verdict == .inconclusive && never.cells[0].shifts[0].reason == "lookup_ns was not measured")
    }

    @Test("a comparison lacking a trial of a block is inconclusive")
    func cutOff() throws {
        let records = try InventedTrials.blocks(12, ratio: 0.9).dropLast()
        let result = Comparison.paired(Array(records), options: try looking(at: "throughput"))
        #expect(result.verdict == .inconclusive)
        #expect(result.cells[0].problems == ["1 of 12 blocks are incomplete: block 12 lacks A'"])
        #expect(result.cells[0].samples == 11)

        // A run that was stopped between two blocks may have been stopped because of its results.
        var options = try looking(at: "throughput")
        options.isCutOff = true
        #expect(Comparison.paired(try InventedTrials.blocks(12), options: options).verdict == .inconclusive)
        #expect(Comparison.paired(try InventedTrials.blocks(12, ratio: 0.8), options: options).verdict == .regressed)
    }

    @Test("a comparison with a violated trial is violated, even if it only warmed the machine up")
    func violated() throws {
        var records = try InventedTrials.blocks(12)
        var first = try InventedTrials.record(arm: .b, block: 0)
        first.verdicts = [
            JudgedProperty(
                property: "linearizable", verdict: .violated(Counterexample(summary: "stale", events: [])), basis: "x")
        ]
        let early = Comparison.paired(records + [first], options: try looking(at: "throughput"))
        #expect(early.verdict == .violated)
        #expect(early.sentence == "violated: B broke a promise in trial \(first.plan.number) (stale)")
        records[7].verdicts = first.verdicts
        let result = Comparison.paired(records, options: try looking(at: "throughput"))
        #expect(result.verdict == .violated)
        #expect(result.cells[0].problems.first?.contains("1 of 12 trials of B violated") == true)
        #expect(result.cells[0].shifts[0].verdict == .inconclusive)
    }

    @Test("a comparison says why a side's correctness is unknown")
    func unproved() throws {
        var records = try InventedTrials.blocks(12)
        records[7].verdicts = [JudgedProperty(property: "atomic", verdict: .unknown(reason: "no read"), basis: "x")]
        let result = Comparison.paired(records, options: try looking(at: "throughput"))
        #expect(result.cells[0].problems == ["the correctness of 1 of 12 trials of B is unknown (no read)"])
    }

    @Test("a comparison of locks has the longest wait of each side")
    func longestWaits() throws {
        var records = try InventedTrials.blocks(12)
        let options = try looking(at: "throughput")
        #expect(Comparison.paired(records, options: options).cells[0].longestWaitsNanoseconds == nil)
        for place in records.indices {
            let wait: Double = records[place].plan.pairing?.arm == .b ? 7 : 2
            records[place].setExtra("longest_wait_ns", records[place].plan.pairing?.block == 5 ? wait : 1)
        }
        #expect(Comparison.paired(records, options: options).cells[0].longestWaitsNanoseconds == [2, 7])
    }

    @Test("a paired comparison tolerates a few disturbed trials, but no other invalid trial")
    func validity() throws {
        func verdict(_ marked: Int, _ reason: Validity.Reason, allowing isDebug: Bool = false) throws
            -> ComparisonVerdict
        {
            var records = try InventedTrials.blocks(20)
            for index in 0..<marked { records[3 * index].validity.refuse(reason, "x") }
            var options = try looking(at: "throughput")
            options.allowsDebugBuild = isDebug
            return Comparison.paired(records, options: options).verdict
        }
        #expect(try verdict(2, .noisyHost) == .noChangeShown)
        #expect(try verdict(3, .noisyHost) == .inconclusive)
        #expect(try verdict(3, .notSteady) == .inconclusive)
        #expect(try verdict(1, .unbalanced) == .inconclusive)
        #expect(try verdict(1, .nothingCompleted) == .inconclusive)
        #expect(try verdict(20, .debugBuild) == .inconclusive)
        #expect(try verdict(20, .debugBuild, allowing: true) == .noChangeShown)
        #expect(try verdict(1, .unbalanced, allowing: true) == .inconclusive)
    }

    @Test("a paired comparison tolerates and reports machine-wide noise if the trials took turns")
    func shared() throws {
        func outcome(_ reasons: [Validity.Reason]) throws -> ComparisonOutcome {
            var records = try InventedTrials.blocks(20)
            for index in records.indices {
                records[index].plan.pairing?.turns = 10
                for reason in reasons where index % 2 == 0 { records[index].validity.refuse(reason, "x") }
            }
            return Comparison.paired(records, options: try looking(at: "throughput"))
        }
        let noisy = try outcome([.noisyHost, .notSteady])
        #expect(noisy.verdict == .noChangeShown)
        #expect(noisy.notes == ["the machine was disturbed during 30 of 60 trials, which affected all sides equally"])
        #expect(try outcome([]).notes.isEmpty)
        // A generator at its limit hides differences between the sides, in either side's trials.
        #expect(try outcome([.generatorLimited]).verdict == .inconclusive)
        #expect(try outcome([.noisyHost, .generatorLimited]).verdict == .inconclusive)
        #expect(try outcome([.errors]).verdict == .inconclusive)
    }

    @Test("a comparison of unchecked trials can regress but never pass")
    func unjudged() throws {
        func verdict(_ ratio: Double, isJudged: Bool) throws -> ComparisonVerdict {
            var records = try InventedTrials.blocks(12, ratio: ratio)
            for index in records.indices {
                records[index].plan.isJudged = isJudged
                records[index].verdicts = []
            }
            return Comparison.paired(records, options: try looking(at: "throughput")).verdict
        }
        #expect(try verdict(0.8, isJudged: false) == .regressed)
        #expect(try verdict(1, isJudged: false) == .inconclusive)
        #expect(try verdict(1.2, isJudged: false) == .inconclusive)
        #expect(try verdict(0.8, isJudged: true) == .inconclusive, "a vacuous trial is no trial")
    }

    @Test("a paired comparison ignores warm-up trials")
    func warmUp() throws {
        let warm = try PairedPlace.Arm.allCases.map {
            try InventedTrials.record(arm: $0, block: 0, throughput: $0 == .b ? 1 : 1_000_000)
        }
        let records = try InventedTrials.blocks(12)
        let options = try looking(at: "throughput")
        #expect(Comparison.paired(warm + records, options: options) == Comparison.paired(records, options: options))
    }

    @Test("a paired comparison parses metric names with an optional kind, and suggests a correction for typos")
    func metrics() throws {
        #expect(try ComparedMetric(parsing: "put.p99").description == "put.latency_p99_ns")
        #expect(try ComparedMetric(parsing: "all.throughput") == ComparedMetric(parsing: "throughput_per_s"))
        let record = try InventedTrials.record(arm: .a, block: 1)
        let rows = MetricRow.rows(of: record)
        #expect(try ComparedMetric(parsing: "put.throughput").value(in: rows) == 10_000)
        #expect(try ComparedMetric(parsing: "get.throughput").value(in: rows) == nil)
        func refusal(_ text: String) -> String {
            do throws(ComparisonError) {
                _ = try ComparedMetric(parsing: text)
                return ""
            } catch {
                return "\(error)"
            }
        }
        #expect(refusal("thruput").contains("did you mean throughput?"))
        #expect(refusal("clients").contains("not a figure"))
        #expect(refusal("verdict").contains("not a figure"))
        #expect(throws: ComparisonError.margin(1)) { try ComparisonOptions(metrics: [], margin: 1) }
        #expect(throws: ComparisonError.level(0)) { try ComparisonOptions(metrics: [], level: 0) }
    }

    @Test("a paired comparison reads back from its own JSON")
    func roundTrip() throws {
        let result = Comparison.paired(try InventedTrials.blocks(12, ratio: 0.9))
        #expect(try ComparisonOutcome.decode(try result.encoded(), path: "x") == result)
    }
}
