import ProtocolKit
import Testing
import Tier
import Verification

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("The return of service after faults", .takingTurns)
struct RecoveryEvidenceTests {
    /// A store of which only one write in `every` succeeds for a span of milliseconds.
    private func failing(_ span: Range<UInt64>, every: UInt64, faults: [String] = ObservedTrial.crash) throws
        -> Observations
    {
        try ObservedTrial.observations(faults: faults) { kind, time in
            kind == "put" && span.contains(time) && (time / 20) % every != 0 ? .failed(.rejected) : .answered
        }
    }

    @Test("writes that keep failing among others are an outage to the end", arguments: [2, 4, 11] as [UInt64])
    func someWrites(every: UInt64) throws {
        let seen = try failing(1_000..<4_000, every: every)
        let record = seen.assessed
        #expect(record.verdict.reason == "some operations kept failing after 'restart 0'" && record.endsWithoutService)
        let outage = try #require(record.longestOutage)
        #expect(outage.isUnended && (.milliseconds(2_900) ... .seconds(3)).contains(outage.nanoseconds))
        #expect(seen.awaitedKinds == ["put"] && seen.neededAnswers["put"] ?? 0 > 10)
    }

    @Test("failures that end well before the window does are a result")
    func passing() throws {
        #expect(try failing(1_000..<3_000, every: 2).passes)
    }

    @Test("a product that lacks a node keeps its verdict, but no valid row, if some writes fail to the end")
    func deadShard() throws {
        var seen = try failing(1_000..<4_000, every: 2, faults: ["1s kill 0"])
        seen.load?.isShortOfNodes = true
        #expect(seen.assessed.verdict.isCorrect && seen.assessed.endsWithoutService)
        seen.measured.plan.systemFile = "mine.yaml"
        #expect(seen.assessed.verdict.isUnknown)
        seen.load?.pinsClients = true
        #expect(seen.passes)
    }

    @Test("only a kill of all nodes gets the advice to restart them", arguments: [0, 1])
    func advice(survivors: Int) throws {
        var seen = try ObservedTrial.observations(faults: ["1s kill 0"]) { _, time in
            time < 1_000 ? .answered : .failed(.rejected)
        }
        seen.measured.plan.systemFile = "mine.yaml"
        seen.load?.isShortOfNodes = true
        seen.load?.deadNodes = seen.measured.plan.nodes - survivors
        let reason = try #require(seen.assessed.verdict.reason)
        #expect(reason.hasSuffix("so that the nodes restart") == (survivors == 0))
    }

    @Test("one of our algorithms has no verdict either if it doesn't serve after its restart")
    func ownAlgorithm() throws {
        var seen = try ObservedTrial.refusingWrites(1_000..<4_000)
        seen.load?.isForeign = false
        #expect(seen.assessed.verdict.isUnknown)
        seen.measured.plan.isSimulated = true
        #expect(seen.assessed.verdict.isCorrect && seen.assessed.endsWithoutService)
    }

    @Test("service that came back after the window names a duration that is long enough")
    func duration() throws {
        var seen = try ObservedTrial.refusingWrites(1_000..<4_000)
        seen.load?.servedInOvertime = ["put"]
        seen.load?.overtimeNanoseconds = .milliseconds(7_500)
        #expect(seen.assessed.validity.notes.contains { $0.contains("--duration 14s") })
    }

    @Test(
        "an outage at the end is told from one that has lasted since the faults", arguments: [1_000, 3_000] as [UInt64])
    func furtherOutage(from: UInt64) throws {
        let record = try ObservedTrial.refusingWrites(from..<4_000).assessed
        #expect(record.endsWithoutService && record.endsInFurtherOutage == (from == 3_000), "\(record.validity)")
    }

    @Test("a checker that lacks evidence while a node is dead advises a restart")
    func advice() throws {
        var seen = try ObservedTrial.observations(faults: ["1s kill 0"]) { $1 < 1_020 ? .answered : .failed(.timedOut) }
        seen.load = LoadObservation(isForeign: false)
        seen.load?.isShortOfNodes = true
        seen.history?.verdicts[0].verdict = .unknown(reason: "no balance was read")
        let advice = "no balance was read; a killed node stayed down, so add a restart"
        seen.measured.plan.durability = .synced
        #expect(seen.assessed.verdict.reason == advice)
        seen.measured.plan.durability = .memory
        #expect(seen.assessed.verdict.reason == advice + " and --durability synced")
    }

    @Test("each kind of operation has its own outage")
    func byKind() throws {
        let record = try ObservedTrial.refusingWrites(1_000..<3_000).assessed
        #expect(try Threshold(parsing: "put.outage > 1.9s").judge(record, as: .require).hasPassed)
        #expect(try Threshold(parsing: "get.outage < 100ms").judge(record, as: .require).hasPassed)
    }

    @Test("after the window, service is back only with enough answers since the last failure")
    func answersInARow() {
        var watch = RecoveryWatch(needing: ["put": 100])
        func isBack(answered: UInt64, failed: UInt64, isIdle: Bool = true) -> Bool {
            watch.note(["put": OvertimeCount(answered: answered, failed: failed)], isIdle: isIdle)
            return watch.isOver
        }
        #expect(!isBack(answered: 150, failed: 1))
        #expect(!isBack(answered: 249, failed: 1))
        #expect(!isBack(answered: 250, failed: 1, isIdle: false))
        #expect(!isBack(answered: 400, failed: 2))
        #expect(isBack(answered: 500, failed: 2))
    }
}
