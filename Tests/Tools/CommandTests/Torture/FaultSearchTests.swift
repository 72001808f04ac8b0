import Analysis
import Harness
import LoadGeneration
import Records
import Systems
import Testing

@testable import Torture

@Suite("The logic of the search for defects")
struct FaultSearchTests {
    private static let round = Round(system: "any", flags: [.timeout: ["300ms"]])

    /// Expects that every step has an effect, that few enough nodes are struck, and that the cluster ends whole.
    private func expectSound(_ steps: [FaultStep], mostDown: Int) {
        var state = FaultState()
        for step in steps {
            let applied = state.apply(step.action)
            #expect(
                applied == step.action && state.struck.count <= mostDown, "\(steps.map { $0.text(withLetters: true) })")
        }
        #expect(state == FaultState())
    }

    @Test("episodes and their reductions stay within what a system tolerates", arguments: 1...5, [1, 5])
    func episodes(nodes: Int, mostDown: Int) throws {
        let all: [FaultKind] = [.kill, .powerOff, .pause] + (nodes > 1 ? [.partition, .oneWay, .delay] : [])
        for seed in UInt64(1)..<1 << all.count {
            let kinds = all.indices.filter { seed >> $0 & 1 == 1 }.map { all[$0] }
            let setting = EpisodeWriter.Setting(
                nodes: nodes, kinds: kinds, mostDown: mostDown, showsLeader: seed % 3 > 0, hasSlowLinks: seed % 7 > 2,
                readers: [0], writers: [1, 2])
            for tactic in Tactic.allCases where tactic.weight(in: setting) > 0 {
                var round = Self.round
                round.episodes = [tactic.episode(in: setting, seed: seed)]
                expectSound(round.steps, mostDown: mostDown)
                guard seed % 5 == 0 else { continue }
                for step in round.steps {
                    let fault = try TimedFault(parsing: step.text(withLetters: true)).fault(leader: .init(0))
                    #expect(FaultKind(of: fault).map(kinds.contains) ?? fault.isEnding)
                }
                for smaller in round.reductions(mostDown: mostDown) {
                    expectSound(smaller.steps, mostDown: mostDown)
                    #expect(smaller.strikes < round.strikes)
                }
            }
        }
    }

    private func rounds(of system: String, flags: Round.Flags = [:]) throws -> [Round] {
        var options = TortureOptions(
            catalogue: .all, systems: [system], nanoseconds: 180_000_000_000, folder: "", executable: "")
        options.flags = flags
        let subject = try TortureSubject(system, at: 0, options)
        var draw = RoundDraw(subject, options)
        return try (0..<16).map { _ in try draw.next(with: subject.kinds) }
    }

    @Test("some rounds leave a leader alone with the readers, and some strike a new one over slow links")
    func emphases() throws {
        let rounds = try rounds(of: "raft")
        let parting = FaultStep.Action.partition([0], clients: [0, 1, 2])
        #expect(rounds.contains { $0.flags[.population] != nil && $0.steps.contains { $0.action == parting } })
        #expect(rounds.contains { $0.flags[.rtt] != nil && $0.steps.contains { $0.cue.event == .elected } })
    }

    @Test("an early round keeps a node out for long", arguments: ["raft", "raft-lock", "2pc"])
    func longOutage(system: String) throws {
        let steps = try rounds(of: system).prefix(8).flatMap(\.steps)
        #expect(steps.contains { $0.action.isEnding && $0.cue.event == nil && $0.cue.delayNanoseconds > 9_000_000_000 })
    }

    @Test("no emphasis overrides the user's flags and options")
    func givenSettings() throws {
        for round in try rounds(of: "raft[batch=9]", flags: [.keyCount: ["7"], .valueSize: ["100"]]) {
            #expect(round.flags[.keyCount] == ["7"] && round.flags[.valueSize] == ["100"])
            #expect(round.system.matches(of: /batch=\d+/).map(\.output) == ["batch=9"])
        }
    }

    private func outcome(_ kind: Defect.Kind, of round: Round = round, isStarved: Bool = false) -> RoundOutcome {
        RoundOutcome(round: round, defect: Defect(kind, "trouble"), wasStarved: isStarved)
    }

    @Test(
        "on a starved machine only a wrong answer is a finding, and nothing is a pass",
        arguments: [Defect.Kind.wrongAnswer, .deadNode, .noService])
    func starved(kind: Defect.Kind) {
        var suspicions = Suspicions()
        suspicions.note(outcome(kind, isStarved: true))

        suspicions.note(outcome(kind, of: Self.round.patient, isStarved: true))
        #expect((suspicions.finding != nil) == (kind == .wrongAnswer))
        #expect((suspicions.doubt != nil) == (kind != .wrongAnswer))
    }

    @Test("a standstill forbids a pass, and is a finding once it comes again with long timeouts")
    func standstill() throws {
        var suspicions = Suspicions()
        suspicions.note(outcome(.noService))
        #expect(suspicions.finding == nil && suspicions.doubt != nil)
        let again = try #require(suspicions.repeats.first)
        #expect(again.flags[.timeout] == ["2s"])
        suspicions.note(outcome(.noService, of: again))
        #expect(suspicions.finding != nil)
    }

    @Test("a pass needs rounds, each kind of fault, and a change of leader")
    func evidence() {
        var proved = RoundOutcome(
            round: Self.round, faults: [FaultRecord(fault: "kill 0", afterNanoseconds: 0)], isProved: true)
        proved.tally[.command] = 200
        var account = SearchAccount()
        for _ in 0..<5 {
            #expect(account.gap(needing: [.kill], changeOfLeader: false) != nil)
            account.add(proved)
        }
        #expect(account.gap(needing: [.kill], changeOfLeader: false) == nil)
        #expect(account.gap(needing: [.kill], changeOfLeader: true) != nil)
        #expect(account.gap(needing: [], changeOfLeader: false) != nil)
        account.add(
            RoundOutcome(
                round: Self.round, faults: [FaultRecord(fault: "pause 0", afterNanoseconds: 0, failure: "it escaped")]))
        #expect(account.gap(needing: [.kill, .pause], changeOfLeader: false) == "pause never landed: it escaped")
    }

    @Test("rounds on a starved machine are counted, whether proved or not")
    func starvedRounds() {
        var account = SearchAccount()
        account.add(RoundOutcome(round: Self.round, isProved: true))
        account.add(RoundOutcome(round: Self.round, isProved: true, wasStarved: true))
        account.add(RoundOutcome(round: Self.round, wasStarved: true))
        #expect(account.starvedRounds == 2)
    }

    @Test("syncs get slower only while rounds stay short")
    func slowSyncs() {
        var allowance = SyncAllowance()
        #expect(allowance.milliseconds == 2)
        allowance.note(milliseconds: 2, roundNanoseconds: 5_000_000_000, isProved: true)
        #expect(allowance.milliseconds == 10)
        allowance.note(milliseconds: 10, roundNanoseconds: 50_000_000_000, isProved: true)
        #expect(allowance.milliseconds == 5)
        for _ in 0..<4 { allowance.note(milliseconds: 5, roundNanoseconds: 1, isProved: false) }
        #expect(allowance.milliseconds == 0)
    }

    private struct StartFailure: Error { let text: String }

    @Test(
        "a failed start forbids a pass, unless another round had the port",
        arguments: ["Aborted", "Address already in use"])
    func failedStart(text: String) {
        var suspicions = Suspicions()
        suspicions.note(RoundOutcome(round: Self.round, error: StartFailure(text: text), hadCompany: true))
        #expect((suspicions.doubt != nil) == (text == "Aborted"))
        suspicions.note(RoundOutcome(round: Self.round, defect: Defect(.deadNode, "trouble"), hadCompany: true))
        #expect(suspicions.finding == nil)
        suspicions.note(outcome(.deadNode))
        #expect(suspicions.finding != nil)
    }

    @Test("repeats that go well don't clear a cluster that never answered its first writes")
    func silentStart() {
        var suspicions = Suspicions()
        suspicions.note(
            RoundOutcome(
                round: Self.round, error: TrialError.preparationFailed(operation: 1, of: 4, error: "timed out")))
        for round in suspicions.repeats { suspicions.note(RoundOutcome(round: round, isProved: true)) }
        #expect(suspicions.doubt != nil)
    }

    @Test("a search of all systems needs a correct round of each")
    func survey() {
        var tried = TortureSummary(system: "one", nodes: 3)
        tried.rounds = 2
        tried.provedRounds = 2
        let untried = TortureSummary(system: "other", nodes: 3)
        #expect(TortureResult([tried, tried], isSurvey: true, isInterrupted: false).outcome == .passed)
        #expect(TortureResult([tried, untried], isSurvey: true, isInterrupted: false).outcome == .inconclusive)
    }
}
