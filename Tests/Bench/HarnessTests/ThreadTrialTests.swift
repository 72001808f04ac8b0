import ProtocolKit
import Records
import Systems
import Testing
import Tier
import Workload

@testable import Harness
@testable import ThreadLocks

@Suite("Trials of threads", .takingTurns)
struct ThreadTrialTests {
    private func plan(_ settings: String) throws -> PlannedTrial {
        try #require(try ScenarioFixtures.plan(of: "mcs", settings).trials.first)
    }

    @Test("the default load has one lock, a short critical section and some work outside it")
    func usual() throws {
        let load = ThreadLockRun.load(of: try plan("clients: 3"))
        #expect(load.threads == 3 && load.lockCount == 1 && load.sharedCacheLines == 1)
        #expect(load.behaviour == ThreadBehaviour())
        #expect(load.exceptions.isEmpty)
    }

    @Test("settings determine locks, guarded bytes, readers and times")
    func settings() throws {
        let load = ThreadLockRun.load(
            of: try plan(
                "key-count: 64, keys: zipfian:0.99, value-size: 300, mix: 'read=3,acquire=1', hold: 1us, think: 2us"))
        #expect(load.lockCount == 64)
        #expect(load.keys == .zipfian(theta: 0.99, scrambled: true))
        #expect(load.sharedCacheLines == 5)
        #expect(
            load.behaviour
                == ThreadBehaviour(criticalSectionNanoseconds: 1_000, thinkNanoseconds: 2_000, readShare: 0.75))
    }

    @Test("a population can include a greedy thread")
    func greedy() throws {
        let load = ThreadLockRun.load(
            of: try plan("population: [1 mix acquire hold 5us, 2 mix acquire think 1us]"))
        let greedy = ThreadBehaviour(criticalSectionNanoseconds: 5_000, thinkNanoseconds: 0)
        let other = ThreadBehaviour(criticalSectionNanoseconds: 100, thinkNanoseconds: 1_000)
        #expect(load.threads == 3)
        #expect(load.exceptions == [greedy, other, other])
    }

    @Test(
        "invalid thread settings are refused with the reason",
        arguments: [
            ("clients: 0", "clients"), ("clients: 1000000", "clients"), ("clients: 2000", "at most 1024"),
            ("hold: 6s", "doesn't fit into a window of 5 s"), ("key-count: 2000", "at most 1024"),
            ("value-size: 64..128", "has one size"), ("rate: 5k", "closed loop of threads"),
            ("think: 'exponential:1ms'", "already random"),
            ("population: ['2 mix acquire think exponential:1ms']", "already random"),
            ("population: ['2 mix acquire keys uniform']", "leave keys out"),
            ("population: ['2 mix acquire hold 9s']", "doesn't fit into a window"),
        ])
    func refused(settings: String, hint: String) {
        let refusal = ScenarioFixtures.refusal(of: "mcs", settings)
        #expect(refusal?.contains(hint) == true, "\(refusal ?? "accepted")")
    }

    @Test("no property is correct with one thread, and exclusion isn't correct without a writer")
    func withoutEvidence() throws {
        let load = ThreadLockLoad(threads: 1, window: .acquisitions(100), auditedAcquisitions: 10)
        var (result, _) = try ThreadLockTrial.run(lock: "ticket", load: load) { _ in ThreadLockRun.HistogramSink() }
        #expect(ThreadLockRun.verdicts(on: result).allSatisfy { $0.verdict.isUnknown })
        result.threads[0].contendedAcquisitions = 50
        #expect(ThreadLockRun.verdicts(on: result)[0].verdict.isCorrect)
        (result.exclusion.acquisitions, result.exclusion.sharedCounter) = (0, 0)
        #expect(ThreadLockRun.verdicts(on: result)[0].verdict.reason?.contains("--mix") == true)
    }

    @Test("counterexamples name the overlapping threads and a violated reader bound")
    func counterexamples() throws {
        var load = ThreadLockLoad(threads: 4, window: .acquisitions(400), auditedAcquisitions: 100)
        load.behaviour.readShare = 0.5
        load.holderNapInterval = 4
        var (result, _) = try ThreadLockTrial.run(lock: "phase-fair", load: load) { _ in ThreadLockRun.HistogramSink() }
        func reason(_ property: String) -> String? {
            ThreadLockRun.verdicts(on: result).first { $0.property == property }?.verdict.counterexample?.summary
        }
        #expect(reason("mutual-exclusion") == nil && reason("phase-fairness") == nil)
        result.exclusion.overlap = ExclusionEvidence.Overlap(thread: 3, other: 1)
        result.readers?.mostWritersBefore = 7
        #expect(reason("mutual-exclusion")?.hasPrefix("threads 1 and 3 were inside at once") == true)
        #expect(reason("phase-fairness") == "a reader let 7 writers pass; the lock promises 1 at most")
    }
}
