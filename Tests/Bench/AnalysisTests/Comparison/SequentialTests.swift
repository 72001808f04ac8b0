import Tier
import Workload
import Records
import Statistics
import Testing

@testable import Analysis

@Suite("A comparison that ends early")
struct SequentialTests {
    @Test("all looks together stay within the level, wherever the time runs out", arguments: [0.1, 0.01, 0.0003])
    func spending(alpha: Double) {
        let test = GroupSequential(alpha: alpha)
        for last in RankTestPower.fewestPairs(alpha: alpha)...200 {
            let spent = (test.looks(upTo: last - 1) + [last]).map(test.alpha)
            #expect(spent.reduce(0, +) <= alpha * 1.000_001)
            #expect(RankTestPower.fewestPairs(alpha: test.alpha(at: last)) <= last)
        }
    }

    @Test("a clear case ends at the first look, and not before", arguments: [0.7, 1, 1.3])
    func clear(ratio: Double) throws {
        let options = try ComparisonOptions(metrics: [ComparedMetric(parsing: "throughput")])
        var records = try InventedTrials.blocks(10, ratio: ratio)
        for place in records.indices { records[place].plan.pairing?.isSequential = true }
        #expect((1...10).filter { Comparison.isDecided(Array(records.prefix(3 * $0)), options: options) } == [9])
    }

    @Test("an error that only B has keeps it going, even outside the windows", arguments: [false, true])
    func newError(isShared: Bool) throws {
        let options = try ComparisonOptions(metrics: [ComparedMetric(parsing: "throughput")])
        var records = try InventedTrials.blocks(9)
        for place in records.indices {
            records[place].plan.pairing?.isSequential = true
            guard isShared || records[place].plan.pairing?.arm == .b else { continue }
            records[place].serverErrors = [ServerErrorRecord(server: "node 0", text: "reset \(place)", count: 1)]
        }
        #expect(Comparison.isDecided(records, options: options) == isShared)
        #expect(Comparison.paired(records, options: options).notes.contains { $0.hasPrefix("only B") } != isShared)
    }

    @Test("a few slow starts widen the claim of a pass, and keep it going")
    func slowStarts() throws {
        let options = try ComparisonOptions(metrics: [ComparedMetric(parsing: "throughput")], margin: 0.05)
        let a = (0..<40).map { 1_000 + Double($0) / 10 }
        let b = a.reversed().enumerated().map { $0 < 4 ? $1 / 2 : $1 }
        let cell = SortedCell(
            title: "", metrics: options.metrics, a: [a], b: [b], control: [a], soundness: TrialSoundness())
        let family = FamilyJudgement(options: options, isPaired: true, cells: [cell])
        #expect(!family.isDecided)
        #expect(family.judged()[0].shifts[0].finding == "equal within 6.7 %")
    }

    /// The verdicts of 100 gates with a margin of 5 %, on a machine with drift and outliers.
    private func verdicts(shift: Double, deviation: Double) throws -> [ChangeVerdict] {
        var options = try ComparisonOptions(metrics: [ComparedMetric(parsing: "throughput")], margin: 0.05, level: 0.05)
        options.isSequential = true
        var machine = NoisyMachine(deviation: deviation, generator: SeededGenerator(seed: 7))
        return (0..<100).map { run in
            let (a, b, control) = machine.blocks(40, shift: shift, design: UInt64(run))
            func family(_ count: Int) -> FamilyJudgement {
                let cell = SortedCell(
                    title: "", metrics: options.metrics, a: [Array(a[..<count])], b: [Array(b[..<count])],
                    control: [Array(control[..<count])], soundness: TrialSoundness())
                return FamilyJudgement(options: options, isPaired: true, cells: [cell])
            }
            let end = family(40).judge.looks.looks(upTo: 40).first { family($0).isDecided }
            return family(end ?? 40).judged()[0].shifts[0].verdict
        }
    }

    @Test("early ends keep both kinds of error within the level", .slow)
    func errorRates() throws {
        #expect(try verdicts(shift: -0.05, deviation: 0.02).count { $0 == .regressed } <= 8)
        #expect(try verdicts(shift: -0.1, deviation: 0.1).count { $0 == .noChangeShown } <= 8)
        #expect(try verdicts(shift: 0, deviation: 0.02).count { $0 == .noChangeShown } >= 95)
        #expect(try verdicts(shift: -0.1, deviation: 0.02).count { $0 == .regressed } >= 90)
    }
}
