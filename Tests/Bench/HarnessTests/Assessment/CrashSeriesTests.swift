import ProtocolKit
import Testing

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("A series of aimed crashes")
struct CrashSeriesTests {
    @Test(
        "it ends after its least rounds, when a round finds no step or its time is up",
        arguments: [
            ([CrashTarget.none, .none, .none], 1, 2, false), ([.newStep, .testedStep, .newStep, .none], 1, 4, false),
            ([.newStep, .newStep, .newStep], 20, 3, true),
        ])
    func end(targets: [CrashTarget], seconds: UInt64, rounds: Int, mayHaveMissedSteps: Bool) {
        var crashes = CrashRounds(CrashSeries(faultsPerRound: 2, leastRounds: 2))
        let last = (1...2 * targets.count).first { count in
            if !count.isMultiple(of: 2) { crashes.note(targets[count / 2]) }
            return crashes.ends(afterFaults: count, elapsed: .seconds(seconds * UInt64(count / 2)))
        }
        #expect(last == 2 * rounds && crashes.mayHaveMissedSteps == mayHaveMissedSteps)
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
