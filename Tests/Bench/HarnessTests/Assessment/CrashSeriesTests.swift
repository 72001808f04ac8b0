import ProtocolKit
import Testing
import Verification

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("A series of aimed crashes")
struct CrashSeriesTests {
    private func sequels(to targets: [CrashTarget], secondsEach: UInt64 = 1, focus: CrashSeries.Focus = .all)
        -> (all: [CrashRounds.Sequel], omission: CrashSeries.Omission?)
    {
        var crashes = CrashRounds(CrashSeries(faultsPerRound: 2, leastRounds: 2, focus: focus))
        let all = (1...2 * targets.count).compactMap { count in
            if !count.isMultiple(of: 2) { crashes.note(targets[count / 2]) }
            return crashes.sequel(afterFaults: count, elapsed: .seconds(secondsEach * UInt64(count / 2)))
        }
        return (all, crashes.omission)
    }

    @Test("it turns to the recovery after its least rounds, when a round finds no step")
    func recovery() {
        #expect(sequels(to: [.none, .none]).all == [.round, .recovery])
        #expect(sequels(to: [.newStep, .testedStep, .none], focus: .requests).all == [.round, .round, .end])
        let whole = sequels(to: Array(repeating: .none, count: 10))
        #expect(whole.all == [.round] + Array(repeating: .recovery, count: 8) + [.end])
    }

    @Test("a recovery counts as tested only when a restart has met no further step")
    func omissions() {
        #expect(sequels(to: Array(repeating: .none, count: 10)).omission == .recoveries)
        #expect(sequels(to: [.testedStep], secondsEach: 50).omission == .recoveries)
        #expect(sequels(to: [.none, .none], focus: .requests).omission == nil)
        var crashes = CrashRounds(CrashSeries(faultsPerRound: 2, leastRounds: 1))
        #expect(crashes.omission == .steps)
        #expect(crashes.sequel(afterFaults: 2, elapsed: 0) == .recovery)
        crashes.noteTestedRecovery()
        #expect(crashes.omission == nil)
    }

    @Test("a slow restart ends it even before its least rounds, with steps left")
    func timeLimit() {
        let slow = sequels(to: [.newStep], secondsEach: 50)
        #expect(slow.all == [.end] && slow.omission == .steps)
    }

    @Test(
        "a store repeats its crashes that end, and each round strikes the same role",
        arguments: [
            ("1s kill 0; 2s restart 0", "up+150ms kill 0; +1s restart 0"), ("1s kill 0", ""),
            ("1s pause 0; 2s resume 0", ""), ("1s wipe 0; 2s restart 0", ""),
            ("1s pause 1; 2s resume 1; 3s kill 0; 5s restart 0; 6s kill 1", "up+150ms kill 0; +2s restart 0"),
            ("1s kill leader; 2s restart former-leader", "served+500ms kill leader; +1s restart former-leader"),
        ])
    func store(planned: String, round: String) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.measured.plan.faults = try planned.split(separator: "; ").map { try TimedFault(parsing: String($0)) }
        let repeats = QuietRepeat.ofStore(after: seen)
        #expect(repeats.map(\.plan.crashSeries?.focus) == (round.isEmpty ? [] : [.requests, .rareWork]))
        let second = repeats.first?.plan.faults.dropFirst(2).prefix(2) ?? []
        #expect(second.map(\.description).joined(separator: "; ") == round)
    }

    @Test("replicas that may lag get keys that aren't written again", arguments: ["eventual", "linearizable"])
    func coldKeys(promise: String) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.history?.verdicts = [JudgedProperty(property: promise, verdict: .correct, basis: "")]
        let keys = QuietRepeat.ofStore(after: seen).first?.plan.workload.keyCount
        #expect(keys == (promise == "eventual" ? 100_000 : seen.measured.plan.workload.keyCount))
    }
}
