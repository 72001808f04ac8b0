import InputFiles
import Records
import Testing
import Workload

@testable import Harness

@Suite("Measuring until a figure is precise")
struct PrecisionTests {
    @Test("the interval covers the truth in nine of ten runs that stop early", arguments: [0.01, 0.03, 0.05])
    func coverage(spread: Double) throws {
        var random = SeededGenerator(seed: 1)
        let goal = PrecisionGoal(share: 0.02, mostWindows: 10)
        var covered = 0
        for _ in 0..<300 {
            var blocks: [Double] = []
            while blocks.count < 80, !goal.isMet(by: blocks) {
                let normal = (0..<12).reduce(-6.0) { sum, _ in sum + random.unitInterval() }
                blocks.append(1 + spread * normal)
            }
            let figure = blocks.reduce(0, +) / Double(blocks.count)
            let margin = try #require(Precision.margin(around: figure, of: blocks))
            if abs(figure - 1) <= margin * figure { covered += 1 }
        }
        #expect((270..<300).contains(covered))
    }

    @Test("one system and several get blocks and a goal", arguments: ["raft", "[raft, unreplicated]"])
    func planned(systems: String) throws {
        var plan = try ScenarioFixtures.plan(of: systems, "clients: 4")
        try plan.measure(toWithin: "2 %")
        #expect(plan.interleavings.map(\.places) == [plan.trials.indices])
        #expect(plan.interleavings.first?.goal?.share == 0.02)
        #expect(plan.interleavings.first?.blocks == 1, "each start gets the whole duration")
    }

    @Test(
        "a goal that makes no sense is refused",
        arguments: [("clients: 4", "2"), ("clients: 4", "0%"), ("rate: 100", "2%"), ("repetitions: 2", "2%")])
    func refused(settings: String, goal: String) throws {
        var plan = try ScenarioFixtures.plan(of: "raft", settings)
        #expect(throws: ScenarioError.self) { try plan.measure(toWithin: goal) }
    }

    @Test("blocks on the same servers give no margin")
    func keptServers() throws {
        var record = try RecordExamples.record()
        record.blocks = BlockRecord(firstTrial: 1, throughputs: [90, 100, 110])
        let margin = try #require(Precision.throughput.margin(around: 100, of: [.whole(record)]))
        #expect(abs(margin - 0.2484) < 0.001)
        var cut = record
        cut.isInterrupted = true
        #expect(Precision.throughput.margin(around: 100, of: [.whole(cut)]) == nil)
        record.blocks?.continued = [1, 2]
        #expect(Precision.throughput.margin(around: 100, of: [.whole(record)]) == nil)
    }
}
