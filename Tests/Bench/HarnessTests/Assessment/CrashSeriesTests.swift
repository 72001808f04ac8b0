import ProtocolKit
import Testing

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("A series of aimed crashes")
struct CrashSeriesTests {
    private func sequels(to targets: [CrashTarget], secondsEach: UInt64 = 1, focus: CrashSeries.Focus = .all)
        -> (all: [CrashRounds.Sequel], mayHaveMissedSteps: Bool)
    {
        var crashes = CrashRounds(CrashSeries(faultsPerRound: 2, leastRounds: 2, focus: focus))
        let all = (1...2 * targets.count).compactMap { count in
            if !count.isMultiple(of: 2) { crashes.note(targets[count / 2]) }
            return crashes.sequel(afterFaults: count, elapsed: .seconds(secondsEach * UInt64(count / 2)))
        }
        return (all, crashes.mayHaveMissedSteps)
    }

    @Test("it turns to the recovery after its least rounds, when a round finds no step")
    func recovery() {
        #expect(sequels(to: [.none, .none]).all == [.round, .recovery])
        #expect(sequels(to: [.newStep, .testedStep, .none], focus: .requests).all == [.round, .round, .end])
        let whole = sequels(to: Array(repeating: .none, count: 10))
        #expect(whole.all == [.round] + Array(repeating: .recovery, count: 8) + [.end] && !whole.mayHaveMissedSteps)
    }

    @Test("a slow restart ends it even before its least rounds, with steps left")
    func timeLimit() {
        let slow = sequels(to: [.newStep], secondsEach: 50)
        #expect(slow.all == [.end] && slow.mayHaveMissedSteps)
    }

    @Test(
        "a store repeats its widest crash that ends",
        arguments: [
            (["1s kill 0", "2s restart 0"], "up+150ms kill 0; +1s restart 0"), (["1s kill 0"], ""),
            (["1s pause 0", "2s resume 0"], ""),
            (
                ["1s kill 2", "2s restart 2", "3s kill 0", "3s kill 1", "5s restart 0", "5s restart 1"],
                "up+150ms kill 0; +0s kill 1; +2s restart 0; +0s restart 1"
            ),
        ])
    func store(planned: [String], round: String) throws {
        let seen = try ObservedTrial.observations(faults: planned)
        let plan = QuietRepeat.ofStore(after: seen).first?.plan
        let length = plan?.crashSeries?.faultsPerRound ?? 0
        let second = plan?.faults.dropFirst(length).prefix(length) ?? []
        #expect(second.map(\.description).joined(separator: "; ") == round)
    }

    @Test("only the leader's role is as good as any node", arguments: ["leader", "follower"])
    func role(name: String) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.faults[0].role = name
        #expect(QuietRepeat.ofStore(after: seen).isEmpty == (name == "follower"))
    }
}
