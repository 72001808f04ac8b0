import ProtocolKit
import Testing
import Verification

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("Faults that are repeated with no lock held")
struct QuietRepeatTests {
    private func faults(_ texts: String) throws -> [TimedFault] {
        try texts.split(separator: "; ").map { try TimedFault(parsing: String($0)) }
    }

    private func fencedLock() throws -> Observations {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.measured.plan.systemFile = "mine.yaml"
        seen.measured.plan.family = .locks
        seen.history?.verdicts.append(JudgedProperty(property: "fencing", verdict: .correct, basis: ""))
        return seen
    }

    @Test(
        "each fault comes once, as long as before",
        arguments: [
            ("9s kill 0; 10s restart 0; 18s kill 0; 19s restart 0", "served+500ms kill 0; +1s restart 0"),
            ("2s kill 0; 2s kill 1; 3s restart 0", "served+500ms kill 0; +0s kill 1; +1s restart 0"),
            ("1s pause 0; 2s resume 0; 5s kill leader", "served+500ms pause 0; +1s resume 0; +3s kill leader"),
            ("1s power-off 1 torn; 3s restart 1", "served+500ms kill 1; +2s restart 1"),
            ("served kill A where A leads; elected restart A", "served+500ms kill A where A leads; elected restart A"),
        ])
    func schedule(planned: String, repeated: String) throws {
        let cued = QuietRepeat.cued(QuietRepeat.withoutRepetitions(try faults(planned)))
        #expect(cued.map(\.description).joined(separator: "; ") == repeated)
    }

    @Test("a lock with leases gets some under busy holders, fenced or not")
    func busyHolders() throws {
        var seen = try fencedLock()
        seen.load?.abandonedLocks = AbandonedLockTally(early: 4, late: 1, freed: 5, contested: 5)
        let kinds = { QuietRepeat.all(after: seen, isSearch: false).map(\.plan.hasBusyHolders) }
        #expect(kinds() == [false, false, false, true, true, true, true])
        #expect(QuietRepeat.all(after: seen, isSearch: false).count { $0.idleNanoseconds > 0 && $0.crowd > 0 } == 1)
        seen.history?.verdicts.removeLast()
        #expect(kinds() == [true, true, true, true])
    }

    @Test(
        "only a crash of the same nodes comes in a quick series",
        arguments: [
            ("1s kill 0; 2s restart 0", [2, 48, 16]), ("1s kill 0; 9s restart 0", [2, 10, 6]),
            ("1s partition c0|rest; 2s heal", []),
            ("1s kill leader; 2s restart former-leader", [2, 2, 2, 2]),
            ("1s kill 0; 2s kill 1; 3s restart 0; 3s restart 1", [4, 4, 4, 4]),
            ("1s pause 0; 2s resume 0", [2, 2, 2, 2]),
        ])
    func series(planned: String, counts: [Int]) throws {
        var seen = try fencedLock()
        seen.history?.verdicts.removeLast()
        seen.load?.abandonedLocks = AbandonedLockTally(early: 4, late: 1, freed: 5, contested: 5)
        seen.measured.plan.faults = try faults(planned)
        let repeats = QuietRepeat.ofLeases(after: seen, isSearch: false)
        #expect(repeats.map(\.plan.faults.count) == counts)
        // A node may refuse to start sooner.
        #expect(repeats.last?.plan.faults.last?.cue == repeats.first?.plan.faults.last?.cue)
    }

    @Test(
        "a drill gets busy holders in a repeat if it may have one without pauses, and otherwise beside its load",
        arguments: [false, true], [UInt64(0), 1_000_000])
    func busyDrill(isAllowed: Bool, think: UInt64) throws {
        var seen = try fencedLock()
        seen.history?.verdicts.removeLast()
        seen.load?.abandonedLocks = AbandonedLockTally(early: 4, late: 1, freed: 5, contested: 5)
        seen.measured.plan.subject = .external
        seen.measured.plan.faults = try faults("1s run: restart")
        seen.measured.plan.drillEvidence = .exitCode
        seen.measured.plan.drillCheck = isAllowed ? "true" : nil
        seen.measured.plan.arrival = .closed(thinkNanoseconds: think)
        seen.faults = [FaultRecord(fault: "run: restart", afterNanoseconds: .seconds(1))]
        let isRepeated = isAllowed && think == 0
        #expect(QuietRepeat.all(after: seen, isSearch: false).count == (isRepeated ? 1 : 0))
        #expect(seen.measured.plan.hasHoldersAtCommands == !isRepeated)
        #expect(QuietRepeat.untested(in: seen)?.contains("only by chance") == true)
    }

    @Test(
        "a bank gets a series of the faults that end, under load",
        arguments: [
            ("1s kill 0; 2s restart 0", [48, 120]), ("1s partition 0|1; 9s heal", [6]), ("1s kill 0", []),
            ("1s kill 0; 2s restart 0; 3s kill 1", [48, 120]),
            ("1s kill 0; 2s restart 0; 3s partition 0|1", [48, 120]),
            ("1s power-off 0; 2s restart 0", [48, 120]),
            ("1s pause 1; 2s resume 1; 3s kill 0; 4s restart 0", [60, 120]),
        ])
    func bank(planned: String, counts: [Int]) throws {
        var seen = try fencedLock()
        seen.measured.plan.family = .commit
        seen.measured.plan.arrival = .closed(thinkNanoseconds: 0)
        seen.measured.plan.faults = try faults(planned)
        let first = QuietRepeat.ofTransfers(after: seen, isBank: true)
        let repeats = first + first.flatMap { $0.ofResumedWork(after: seen.measured.plan) }
        #expect(first.allSatisfy { $0.plan.workload.quietAccounts == 1_648..<1_712 })
        #expect(repeats.dropFirst().allSatisfy { $0.plan.workload == seen.measured.plan.workload })
        #expect(repeats.map(\.plan.faults.count) == counts)
        #expect(repeats.compactMap(\.plan.crashSeries?.focus) == (counts.count == 2 ? [.all, .resumedWork] : []))
        #expect(repeats.first?.plan.crashSeries?.leastRounds == (counts.count == 2 ? 8 : nil))
        #expect(repeats.allSatisfy { $0.isUnderLoad && $0.plan.arrival == seen.measured.plan.arrival })
    }

    @Test(
        "a bank's series is a closed loop if its own load would let a recovery go by",
        arguments: [
            .constant(perSecond: 5), .poisson(perSecond: 20), .closed(thinkNanoseconds: .seconds(1)),
            .burst(size: 5_000, perSecond: 10_000),
        ] as [PlannedTrial.Arrival])
    func idleBank(arrival: PlannedTrial.Arrival) throws {
        var seen = try fencedLock()
        seen.measured.plan.family = .commit
        seen.measured.plan.arrival = arrival
        seen.measured.plan.faults = try faults("1s kill 0; 2s restart 0")
        let repeats = QuietRepeat.ofTransfers(after: seen, isBank: true)
        #expect(Set(repeats.map(\.plan.arrival)) == [.closed(thinkNanoseconds: .milliseconds(5))])
    }

    @Test(
        "a bank's series has so few users that each has accounts for many crashes",
        arguments: [(1, 1, "0", [1, 1]), (200, 1, "0", [32, 1]), (4, 64, "0", [4, 8]), (64, 2, "c40", [41, 1])])
    func crowdedBank(clients: Int, inFlight: Int, victim: String, expected: [Int]) throws {
        var seen = try fencedLock()
        seen.measured.plan.family = .commit
        seen.measured.plan.clients = clients
        seen.measured.plan.inFlight = inFlight
        seen.measured.plan.faults = try faults("1s pause \(victim); 2s resume \(victim); 3s kill 0; 4s restart 0")
        let plan = try #require(QuietRepeat.ofTransfers(after: seen, isBank: true).first?.plan)
        #expect([plan.clients, plan.inFlight] == expected)
    }

    @Test(
        "any doubt in a repeat under load undoes a pass",
        arguments: ["true-refusals", "atomic"])
    func doubtOfBank(property: String) throws {
        var seen = try fencedLock()
        var other = seen
        other.history?.verdicts = [JudgedProperty(property: property, verdict: .unknown(reason: "why"), basis: "")]
        seen.quietRepeat = QuietObservation(gap: nil)
        seen.add(doubtsOfLoadedRepeat: other)
        #expect(Assessment.record(of: seen).verdict.reason?.hasSuffix("why") == true)
    }

    @Test("a pass names everything that it leaves out")
    func severalGaps() throws {
        var seen = try fencedLock()
        seen.note(untested: "no-overdraft, because of this")
        seen.note(untested: "a series of faults, because of that")
        #expect([Assessment.record(of: seen)].notesOnUntested == ["Not confirmed: no-overdraft; a series of faults."])
    }

    @Test("only a user's fenced lock that would pass gets them")
    func need() throws {
        let sound = try fencedLock()
        #expect(!QuietRepeat.all(after: sound, isSearch: false).isEmpty)
        let changes: [(inout Observations) -> Void] = [
            { $0.measured.plan.systemFile = nil }, { _ = $0.history?.verdicts.popLast() }, { $0.isInterrupted = true },
        ]
        for change in changes {
            var seen = sound
            change(&seen)
            #expect(QuietRepeat.all(after: seen, isSearch: false).isEmpty)
        }
    }

    @Test(
        "they come once more without grants between them, if a node runs then",
        arguments: [
            (1, "1s kill 0; 2s restart 0", [2]), (3, "1s kill 0", [1]), (3, "1s pause 0; 2s resume 0", [2]),
            (3, "1s kill 0; 2s restart 0", [2, 2]),
            (1, "1s kill 0; 2s restart 0; 3s kill 0; 4s restart 0; 5s kill 0; 6s restart 0", [2, 4]),
            (3, "served kill 0; served restart 0", [2]),
            (3, "1s partition 0|rest; 1s kill 1; 2s heal", [3]),
            (1, "1s run: restart", [1]), (1, "1s run: restart; 2s run: restart; 3s run: restart", [3, 3]),
        ])
    func spans(nodes: Int, planned: String, counts: [Int]) throws {
        var plan = try fencedLock().measured.plan
        plan.nodes = nodes
        plan.faults = try faults(planned)
        #expect(QuietRepeat.all(of: plan).map(\.plan.faults.count) == counts)
    }

    @Test("the users wait for as long as no node runs", arguments: [1, 3])
    func blackout(nodes: Int) throws {
        var plan = try fencedLock().measured.plan
        plan.nodes = nodes
        #expect(QuietRepeat.all(of: plan).first?.keepsUsers(after: 0) == (nodes == 1))
    }

    @Test("a drill is repeated only if the user allows that, and otherwise has no pass", arguments: [false, true])
    func drill(isAllowed: Bool) throws {
        var seen = try fencedLock()
        seen.measured.plan.subject = .external
        seen.measured.plan.faults = try faults("1s run: restart")
        seen.measured.plan.drillEvidence = .exitCode
        seen.measured.plan.drillCheck = isAllowed ? "true" : nil
        seen.faults = [FaultRecord(fault: "run: restart", afterNanoseconds: .seconds(1))]
        #expect(QuietRepeat.all(after: seen, isSearch: false).count == (isAllowed ? 1 : 0))
        #expect((seen.assessed.verdict.reason?.contains("--repeat-drill") == true) != isAllowed)
    }

    @Test("the repeat of a drill keeps to its rate", arguments: [5.0, 200])
    func rate(perSecond: Double) throws {
        var plan = try fencedLock().measured.plan
        plan.subject = .external
        plan.faults = try faults("1s run: restart")
        plan.clients = 16
        plan.arrival = .constant(perSecond: perSecond)
        #expect(QuietRepeat.all(of: plan).map(\.plan.arrival) == [.closed(thinkNanoseconds: UInt64(16e9 / perSecond))])
    }

    @Test("only a clear outage after a command must come again", arguments: [100, 600] as [UInt64])
    func outage(milliseconds: UInt64) throws {
        let seen = try ObservedTrial.observations(faults: ["1s run: restart"]) { _, time in
            (1_500..<1_500 + milliseconds).contains(time) ? .failed(.rejected) : .answered
        }
        #expect(seen.commandOutage?.delayNanoseconds == (milliseconds == 600 ? .milliseconds(500) : nil))
    }

    @Test("a repeat that looks for an outage is followed by one that asks for no lock")
    func unprobed() throws {
        var plan = try fencedLock().measured.plan
        plan.faults = try faults("1s run: restart")
        #expect(QuietRepeat.all(of: plan, isProbed: true).map(\.span) == [.eachFault, .throughout])
    }

    @Test("a pass needs them to strike while no lock is held, and to break nothing")
    func verdict() throws {
        func verdict(disturbance: String? = nil, _ change: (inout Observations) -> Void = { _ in }) throws -> Verdict {
            var seen = try fencedLock()
            var other = seen
            change(&other)
            seen.add(quietRepeat: other, disturbance: disturbance)
            return seen.assessed.verdict
        }
        #expect(try verdict().isCorrect)
        #expect(try verdict(disturbance: "some locks were never released").isUnknown)
        #expect(try verdict { $0.faults[0].failure = "node 0 was down" }.isUnknown)
        #expect(try verdict { $0.load?.lacksRewrites = true }.isUnknown)
        for found in [Verdict.violated(Counterexample(summary: "two holders")), .unknown(reason: "odd lists")] {
            let ofDriver = JudgedProperty(property: "of a driver", verdict: found, basis: "")
            let judged = try verdict { $0.servers?.verdicts = [ofDriver] }
            #expect(found.isViolated ? judged.isViolated : judged.isUnknown)
        }
        #expect(try verdict { $0.history?.verdicts[0].verdict = .violated(Counterexample(summary: "fell")) }.isViolated)
    }
}
