import Testing
import Tier
import Workload

@testable import Harness
@testable import LoadGeneration

@Suite("Shapes of a trial's rate", .takingTurns)
struct ShapeTests {
    @Test("a shape is planned together with its rate")
    func planned() throws {
        let plan = try ScenarioFixtures.plan(of: "raft", "rate: 5k/s, shape: 'ramp:0.1..1'")
        #expect(plan.trials.map(\.shape) == [.ramp(from: 0.1, to: 1)])
    }

    @Test(
        "a shape is refused if it is malformed or has no rate",
        arguments: [("shape: 'sine:0.5x3'", "needs a rate"), ("shape: wave", "ramp:0.1..1")])
    func refused(setting: String, hint: String) {
        #expect(ScenarioFixtures.refusal(of: "raft", setting)?.contains(hint) == true)
    }

    @Test("a shape begins with the window, and the warm-up runs at its initial rate")
    func warmUp() throws {
        var plan = try RecordExamples.plan()
        plan.warmUpNanoseconds = 1_000_000_000
        plan.windowNanoseconds = 2_000_000_000
        plan.shape = .steps([0.5, 2])
        plan.arrival = .constant(perSecond: 100)
        var arrivals = try #require(try OpenArrivals.of(plan, from: 7))
        var counts = [0, 0, 0]
        while let start = arrivals.popDue(.max - 1) { counts[Int((start - 7) / 1_000_000_000)] += 1 }
        #expect(counts == [50, 50, 200])
    }
}
