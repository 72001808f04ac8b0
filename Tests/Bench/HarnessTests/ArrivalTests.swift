import Testing
import Tier
import Workload

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("A trial's arrivals", .takingTurns)
struct ArrivalTests {
    private func starts(_ plan: PlannedTrial, trace: ArrivalTrace? = nil) throws -> [UInt64] {
        var arrivals = try #require(try OpenArrivals.of(plan, trace: trace, from: 0))
        var starts: [UInt64] = []
        while let next = arrivals.popDue(.max - 1) { starts.append(next) }
        return starts
    }

    private func plan(_ arrival: PlannedTrial.Arrival) throws -> PlannedTrial {
        var plan = try RecordExamples.plan()
        plan.arrival = arrival
        plan.warmUpNanoseconds = 1_000_000_000
        plan.windowNanoseconds = 2_000_000_000
        return plan
    }

    @Test("bursts have the given size and keep the mean rate")
    func bursts() throws {
        let starts = try starts(plan(.burst(size: 50, perSecond: 1_000)))
        #expect(starts.count == 3_000)
        let groups = Dictionary(grouping: starts, by: { $0 })
        #expect(groups.count == 60 && groups.values.allSatisfy { $0.count == 50 })
        #expect(groups.keys.sorted().prefix(3) == [0, 50_000_000, 100_000_000])
    }

    @Test("bursts follow a rate shape")
    func shapedBursts() throws {
        var plan = try plan(.burst(size: 10, perSecond: 100))
        plan.shape = .steps([0.5, 2])
        let starts = try starts(plan)
        #expect(starts.count { $0 >= 1_000_000_000 && $0 < 2_000_000_000 } == 50)
        #expect(starts.count { $0 >= 2_000_000_000 } == 200)
    }

    @Test("a trace begins with the window, after a warm-up at its mean rate")
    func trace() throws {
        let trace = try ArrivalTrace([7, 1_000_000_007, 1_000_000_007, 1_500_000_007])
        let reference = PlannedTrial.TraceReference(
            path: "t.txt", arrivals: 4, perSecond: 2, isScaled: false, fingerprint: trace.fingerprint)
        let starts = try starts(plan(.trace(reference)), trace: trace)
        #expect(starts == [0, 500_000_000, 1_000_000_000, 2_000_000_000, 2_000_000_000, 2_500_000_000])
        #expect(throws: WorkloadError.self) { try self.starts(plan(.trace(reference))) }
    }

    @Test("a plan records a trace's length, rate and contents")
    func planned() throws {
        let folder = ScratchFolder()
        let path = "\(folder.path)/t.txt"
        try AtomicFile.write("# four\n0\n1\n1\n3\n", to: path)
        let recorded = try #require(try ScenarioFixtures.plan(of: "raft", "arrival: 'trace:\(path)'").trials.first)
        #expect(recorded.windowNanoseconds == 4_000_000_000)
        #expect(recorded.offeredPerSecond == 1)
        #expect(try TraceFile.trace(of: recorded)?.starts == [0, 1_000_000_000, 1_000_000_000, 3_000_000_000])
        let scaled = try #require(
            try ScenarioFixtures.plan(of: "raft", "arrival: 'trace:\(path)', rate: 100").trials.first)
        #expect(scaled.windowNanoseconds == 40_000_000)
        #expect(try TraceFile.trace(of: scaled)?.starts == [0, 10_000_000, 10_000_000, 30_000_000])
        let cut = try ScenarioFixtures.plan(of: "raft", "arrival: 'trace:\(path)', duration: 2s")
        #expect(cut.trials.first?.windowNanoseconds == 2_000_000_000)
        let long = ScenarioFixtures.refusal(of: "raft", "arrival: 'trace:\(path)', duration: 5s")
        #expect(long?.contains("the trace lasts 4 s, less than this") == true, "\(long ?? "")")
        try AtomicFile.write("7\n7\n7\n", to: path)
        let atOnce = try #require(try ScenarioFixtures.plan(of: "raft", "arrival: 'trace:\(path)'").trials.first)
        #expect(atOnce.offeredPerSecond == nil)
        try AtomicFile.write("0\n1\n1\n4\n", to: path)
        #expect(throws: TrialError.self) { try TraceFile.trace(of: recorded) }
    }

    @Test(
        "invalid arrival settings are refused with a hint",
        arguments: [
            ("arrival: burst", "burst:100"), ("arrival: 'burst:0', rate: 5", "from 1 to 1M"),
            ("arrival: 'burst:10'", "needs a rate"), ("arrival: 'trace:'", "a trace has a file"),
            ("arrival: 'trace:/nowhere.txt'", "can't read /nowhere.txt: no such file"),
            ("arrival: 'trace:/dev/zero'", "not a plain file"), ("arrival: 'trace:/tmp'", "not a plain file"),
            ("arrival: poison", "did you mean 'poisson'?"),
            ("arrival: 'burst:1000', rate: 1", "less than one burst"),
            ("arrival: 'burst:10', rate: 1k, think: 1ms", "think time belongs to a closed loop"),
            ("think: 'normal:1ms'", "exponential:1ms"),
        ])
    func refused(setting: String, hint: String) {
        let refusal = ScenarioFixtures.refusal(of: "raft", setting)
        #expect(refusal?.contains(hint) == true, "\(refusal ?? "accepted")")
    }

    @Test("plans and records keep the distribution of think times")
    func thinkTime() throws {
        let plans = try ScenarioFixtures.plan(
            of: "raft", "think: [1ms, 'exponential:2ms', 'uniform:1ms..3ms']"
        ).trials
        #expect(plans.map(\.arrival) == [1, 2, 2].map { .closed(thinkNanoseconds: $0 * 1_000_000) })
        #expect(plans.map(\.thinkLaw) == [nil, .exponential(2_000_000), .uniform(1_000_000, 3_000_000)])
        for plan in plans {
            var record = try RecordExamples.record()
            record.plan = plan
            #expect(try TrialRecord.decode(try record.encoded(), path: "r").plan == plan)
        }
    }
}
