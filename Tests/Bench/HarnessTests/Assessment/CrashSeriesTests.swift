import ProtocolKit
import Testing
import Verification
import Workload

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("A series of aimed crashes")
struct CrashSeriesTests {
    /// Returns the rounds, with `c` for a crash in service and `r` for one in a recovery.
    ///
    /// - Parameters:
    ///   - targets: what the crashes in service meet. Further ones meet no step.
    ///   - recoveries: whether each restart meets an untested step. Further ones don't.
    private func series(
        _ targets: [CrashTarget], recoveries: [Bool] = [], secondsEach: UInt64 = 1, focus: CrashSeries.Focus = .all
    ) -> (rounds: String, omission: CrashSeries.Omission?) {
        var crashes = CrashRounds(CrashSeries(faultsPerRound: 2, leastRounds: 2, focus: focus))
        var targets = targets[...]
        var recoveries = recoveries[...]
        var rounds = ""
        var isInRecovery = false
        while true {
            rounds += isInRecovery ? "r" : "c"
            if !isInRecovery { crashes.note(targets.popFirst() ?? .none) }
            #expect(crashes.sequel(afterFaults: 2 * rounds.count - 1, elapsed: 0) == nil)
            let elapsed = UInt64.seconds(secondsEach * UInt64(rounds.count))
            let sequel = crashes.sequel(afterFaults: 2 * rounds.count, elapsed: elapsed)
            isInRecovery = sequel?.aimsAtRecovery == true && recoveries.popFirst() == true
            if sequel?.aimsAtRecovery == true { crashes.note(inRecovery: isInRecovery ? .newStep : .none) }
            if !isInRecovery, sequel?.goesOn != true { return (rounds, crashes.omission) }
        }
    }

    @Test("it ends after its least rounds, when a round finds no step")
    func end() {
        #expect(series([]) == ("cc", nil))
        #expect(series([.newStep, .testedStep], focus: .requests) == ("ccc", nil))
    }

    @Test("a series for requests turns to recoveries when it has met all their steps")
    func spareRounds() {
        #expect(series([.newStep, .testedStep], recoveries: [true, true], focus: .requests) == ("cccrr", nil))
    }

    @Test("each crash in service may be followed by some within its recovery, fourteen in all")
    func recovery() {
        #expect(series([.newStep, .newStep], recoveries: [true, false, true, true]) == ("crcrrc", nil))
        #expect(series([], recoveries: Array(repeating: true, count: 20)) == ("crrrrrrrrrrrrrrc", .recoveries))
    }

    @Test("resumed work gets crashes for as long as some step needs one")
    func resumedWork() {
        #expect(series([], focus: .resumedWork) == ("cc", nil))
        let targets: [CrashTarget] = [.newStep, .testedStep, .testedStep]
        #expect(series(targets, recoveries: [true, true, false, true], focus: .resumedWork) == ("crrcrcc", nil))
        let many = [CrashTarget](repeating: .testedStep, count: 9)
        #expect(series(many, secondsEach: 50, focus: .resumedWork) == ("ccc", .recoveries))
    }

    @Test("resumed work gets at most ten crashes in a row, three times, and the pass says so")
    func endlessResumedWork() {
        let targets = [CrashTarget](repeating: .testedStep, count: 9)
        let chain = "crrrrrrrrrr"
        let recoveries = [Bool](repeating: true, count: 50)
        #expect(series(targets, recoveries: recoveries, focus: .resumedWork) == (chain + chain + chain, .recoveries))
        #expect(series([], recoveries: Array(recoveries[..<10]), focus: .resumedWork) == (chain + "c", .recoveries))
    }

    @Test(
        "each crash of a commit protocol has a series for resumed work, and the widest one of a store",
        arguments: [
            ("1s kill 0; 2s restart 0; 3s kill 1; 4s restart 1; 5s kill 0; 6s restart 0", ["0", "1"], ["0"]),
            ("1s kill 2; 2s restart 2; 3s kill 0; 3s kill 1; 4s restart 0; 4s restart 1", ["2", "01"], ["01"]),
            ("1s kill 0; 2s kill 1; 3s restart 0; 3s kill 2; 4s restart 1; 4s restart 2", [], []),
            ("1s kill 0; 2s run: true; 3s restart 0", [], []),
        ] as [(String, [String], [String])])
    func crashesForResumedWork(planned: String, ofCommit: [String], ofStore: [String]) throws {
        var plan = try ObservedTrial.observations().measured.plan
        plan.faults = try planned.split(separator: "; ").map { try TimedFault(parsing: String($0)) }
        for isCommit in [false, true] {
            plan.family = isCommit ? .commit : .consensus
            let repeats = QuietRepeat(of: plan, .eachFault).ofResumedWork(after: plan)
            let killed = repeats.map { series in
                let kills = series.plan.faults.prefix { $0.form?.isPlainKill == true }
                return String(kills.compactMap(\.text.last))
            }
            #expect(killed == (isCommit ? ofCommit : ofStore))
            #expect(repeats.allSatisfy { $0.needsRequestsInParts == !isCommit })
        }
    }

    @Test("a repeat doesn't multiply a window that is only a limit", arguments: [("1s", 10), ("served+1s", 1)])
    func windowOfRepeat(time: String, windows: Int) throws {
        var plan = try ObservedTrial.observations().measured.plan
        plan.faults = [try TimedFault(parsing: "\(time) kill 0")]
        let window = QuietRepeat(of: plan, .eachFault).plan.windowNanoseconds
        #expect(window == FaultCue.usualWindowNanoseconds + UInt64(windows) * plan.windowNanoseconds)
    }

    @Test("the final reads' wait counts from the last restart")
    func waitForFinalReads() throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.windowStart = .seconds(100)
        #expect(seen.waitForFinalReads == 0)
        seen.load?.endOfRepeatedReads = .seconds(117)
        #expect(seen.waitForFinalReads == .seconds(15))
    }

    @Test("each lock in doubt is asked for once, the oldest first")
    func locksInDoubt() {
        var cutShort = CutShort()
        for (lock, sent) in [(7, 20), (8, 10)] as [(UInt16, UInt64)] {
            cutShort.note(.lock(lock, lease: 1), sent: sent)
        }
        let asked = (0..<3).map { _ in if case .lock(let lock, _)? = cutShort.nextToChange() { Int(lock) } else { -1 } }
        #expect(asked == [8, 7, -1])
    }

    @Test("takeovers end when each node has died in vain in a row")
    func endOfTakeovers() {
        #expect(series([.none, .newStep, .none, .newStep], focus: .takeovers(among: [0, 1])) == ("cccccc", nil))
        #expect(series([], secondsEach: 50, focus: .takeovers(among: [0, 1])) == ("c", .steps))
    }

    @Test(
        "only nodes that the faults kill together get crashes in takeovers",
        arguments: [
            ("1s kill 0; 2s restart 0; 3s kill 1; 4s restart 1", nil),
            ("1s kill 0; 2s kill 2; 3s restart 0; 3s restart 2", nil),
            ("1s power-off 0; 1s power-off 2; 2s restart 0; 2s restart 2", [0, 2]),
            ("1s kill 0; 1s kill 2; 2s restart 0; 2s restart 2; 3s kill 1; 3s kill 0", [0, 2]),
        ] as [(String, [Int]?)])
    func takeovers(planned: String, nodes: [Int]?) throws {
        let seen = try ObservedTrial.observations(faults: planned.split(separator: "; ").map(String.init))
        let plan = QuietRepeat.ofTakeovers(after: seen, like: nil).first?.plan
        #expect(plan?.crashSeries?.focus.nodesOfTakeovers == nodes)
        let kills = plan?.faults.prefix(8).map(\.text).filter { $0.hasPrefix("kill") }
        #expect(kills == nodes.map { _ in ["kill 0", "kill 0", "kill 2", "kill 2"] })
    }

    @Test(
        "takeovers strike the leader only if the faults have",
        arguments: [("leader", "follower", [0, 1, 2]), ("follower", "follower", nil), ("leader", "1", nil)]
            as [(String, String, [Int]?)])
    func rolesOfTakeovers(first: String, second: String, nodes: [Int]?) throws {
        var seen = try ObservedTrial.observations(faults: ["1s kill 0", "1s kill 1", "2s restart 0", "2s restart 1"])
        seen.measured.plan.nodes = 3
        seen.measured.plan.faults[0].text = "kill \(first)"
        seen.measured.plan.faults[1].text = "kill \(second)"
        #expect(
            QuietRepeat.ofTakeovers(after: seen, like: nil).first?.plan.crashSeries?.focus.nodesOfTakeovers == nodes)
    }

    @Test(
        "a defect in the repeat with a longer timeout undoes the pass, and a late return of service doesn't",
        arguments: ["divergence", "absence", "undecided", "late"])
    func defectOfPatientRepeat(kind: String) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        var repetition = kind == "late" ? try ObservedTrial.refusingWrites(1_000..<4_000) : seen
        if kind == "divergence" { repetition.load?.divergence = "the replicas differ" }
        if kind == "absence" { repetition.servers?.absence = "node 0 serves no more" }
        if kind == "undecided" {
            let verdict = Verdict.unknown(reason: "a token went back")
            repetition.history?.verdicts = [JudgedProperty(property: "fencing", verdict: verdict, basis: "")]
        }
        seen.add(patientRepeat: repetition)
        #expect(seen.assessed.verdict.isCorrect == (kind == "late"))
        #expect((seen.assessed.untested != nil) == (kind == "late"))
    }

    @Test("slow restarts end it even before its least rounds, and it names what is left")
    func timeLimit() {
        #expect(series([.newStep], secondsEach: 50) == ("c", .steps))
        #expect(series([.testedStep], secondsEach: 50) == ("c", .recoveries))
        #expect(series([.newStep, .testedStep], secondsEach: 30) == ("cc", nil))
    }

    @Test(
        "a cut or a pause that outlasts the timeout comes again with a longer one",
        arguments: [
            ("1s partition 2|rest; 3s heal", 3), ("1s pause 0; 1200ms pause 1; 1500ms resume 0", 3.8),
            ("1s pause 0; 2500ms resume 0", nil), ("1s kill 0; 3500ms restart 0", nil),
        ] as [(String, Double?)])
    func patience(planned: String, seconds: Double?) throws {
        var plan = try ObservedTrial.observations().measured.plan
        plan.nodes = 3
        plan.repetition = 1
        plan.timeoutNanoseconds = .seconds(1)
        plan.faults = try planned.split(separator: "; ").map { try TimedFault(parsing: String($0)) }
        let timeout = QuietRepeat.ofPatience(in: plan, hasErrors: true).first?.plan.timeoutNanoseconds
        #expect(timeout.map { Double($0) / 1e9 } == seconds)
        #expect(QuietRepeat.ofPatience(in: plan, hasErrors: false).isEmpty)
        plan.faults.append(try TimedFault(parsing: "3900ms run: true"))
        #expect(
            QuietRepeat.ofPatience(in: plan, hasErrors: true).map(\.plan.hasCommands) == (seconds == nil ? [] : [false])
        )
    }

    @Test(
        "a store's checkpoints come among keys that aren't written again", arguments: [(400, 2_000), (5_000, 10_000)])
    func keysOfCheckpoints(operations: Int, expected: Int) throws {
        let seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        let keys = QuietRepeat.ofStore(after: seen, operations: UInt64(operations)).last?.plan.workload.keyCount
        #expect(keys == expected)
    }

    @Test(
        "a store repeats its crashes that end, and each round strikes the same role",
        arguments: [
            ("1s kill 0; 2s restart 0", "up+150ms kill 0; +1s restart 0"), ("1s kill 0", ""),
            ("1s power-off 0 torn; 2s restart 0", "up+150ms kill 0; +1s restart 0"),
            ("1s pause 0; 2s resume 0", ""), ("1s wipe 0; 2s restart 0", ""),
            ("1s pause 1; 2s resume 1; 3s kill 0; 5s restart 0; 6s kill 1", "up+150ms kill 0; +2s restart 0"),
            ("1s kill leader; 2s restart former-leader", "served+500ms kill leader; +1s restart former-leader"),
        ])
    func store(planned: String, round: String) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.measured.plan.faults = try planned.split(separator: "; ").map { try TimedFault(parsing: String($0)) }
        let repeats = QuietRepeat.ofStore(after: seen, operations: 400)
        #expect(repeats.map(\.plan.crashSeries?.focus) == (round.isEmpty ? [] : [.requests, .rareWork]))
        let second = repeats.first?.plan.faults.dropFirst(2).prefix(2) ?? []
        #expect(second.map(\.description).joined(separator: "; ") == round)
    }

    @Test("a pass says so if a command has kept its kills from being repeated", arguments: [false, true])
    func command(isPresent: Bool) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash + (isPresent ? ["3s run: true"] : []))
        seen.measured.plan.systemFile = "mine.yaml"
        seen.measured.plan.drillEvidence = .exitCode
        try #require(seen.assessed.verdict == .correct)
        #expect(QuietRepeat.ofStore(after: seen, operations: 400).isEmpty == isPresent)
        #expect((QuietRepeat.untestedBesideCommands(in: seen) != nil) == isPresent)
    }

    @Test("the time that the user leaves between two crashes lies between two rounds too")
    func pauseBetweenRounds() throws {
        let seen = try ObservedTrial.observations(faults: ["1s kill 0", "2s restart 0", "7s kill 1", "8s restart 1"])
        let faults = QuietRepeat.ofStore(after: seen, operations: 400).first?.plan.faults
        #expect(faults?.dropFirst(4).first?.description == "served+5s kill 0")
    }

    @Test(
        "a series leaves out a write that can't create its keys, or else keeps the trial's",
        arguments: [("get=50,put=30,cas=20", ["get", "put"], true), ("get=50,cas=50", ["get", "cas"], false)])
    func refusedKeys(mix: String, kinds: [String], hasColdKeys: Bool) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.measured.plan.workload.mix = try OperationMix(parsing: mix)
        let trial = seen.measured.plan
        let series = try #require(QuietRepeat.ofStore(after: seen, operations: 400).last)
        let fitted = series.fitted(to: { $0.workload.mix.kinds.contains("cas") ? "no" : nil }, after: trial)
        #expect(fitted.plan.workload.mix.shares.map(\.kind) == kinds)
        #expect(fitted.plan.workload.keyCount == (hasColdKeys ? 2_000 : trial.workload.keyCount))
    }

    @Test("a series keeps the trial's load if no other write has a share")
    func onlyWrite() throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.measured.plan.workload.mix = try OperationMix(parsing: "get=0,put=100,cas=0")
        let trial = seen.measured.plan
        let series = try #require(QuietRepeat.ofStore(after: seen, operations: 400).last)
        #expect(series.fitted(to: { _ in "no" }, after: trial).plan.workload == trial.workload)
    }

    @Test(
        "a wrong answer is no violation once a round may have come too early",
        arguments: [(nil, true), (10, false), (30, true)] as [(UInt64?, Bool)])
    func guessedReadiness(time: UInt64?, isViolated: Bool) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        var repetition = seen
        let event = Counterexample.Event(actor: "c0", label: "get", startNanoseconds: 15, endNanoseconds: 20)
        let verdict = Verdict.violated(Counterexample(summary: "a write was lost", events: [event]))
        repetition.history?.verdicts = [JudgedProperty(property: "linearizable", verdict: verdict, basis: "")]
        seen.add(quietRepeat: repetition, disturbance: nil, guessedAt: time)
        #expect(seen.assessed.verdict.isViolated == isViolated)
        #expect((seen.assessed.verdict.reason?.contains("'ready'") == true) == !isViolated)
    }

    @Test("only a restart after the death of all nodes shows that they need no memory", arguments: [2, 3])
    func deathOfAll(killed: Int) throws {
        let faults = (0..<killed).map { "1s kill \($0)" } + (0..<killed).map { "2s restart \($0)" }
        var seen = try ObservedTrial.observations(faults: faults)
        seen.measured.plan.systemFile = "mine.yaml"
        seen.measured.plan.nodes = 3
        let series = QuietRepeat.all(after: seen, isSearch: false).compactMap(\.plan.crashSeries)
        #expect(Set(series.map(\.haveAllNodesDied)) == [killed == 3])
    }

    @Test("replicas that may lag get keys that aren't written again", arguments: ["eventual", "linearizable"])
    func coldKeys(promise: String) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.history?.verdicts = [JudgedProperty(property: promise, verdict: .correct, basis: "")]
        let keys = QuietRepeat.ofStore(after: seen, operations: 400).first?.plan.workload.keyCount
        #expect(keys == (promise == "eventual" ? 100_000 : seen.measured.plan.workload.keyCount))
    }
}
