import Measurement
import ProtocolKit
import Testing
import Tier
import Verification
import Workload

@testable import Records

@Suite("The assessment of a trial", .takingTurns)
struct AssessmentTests {
    private typealias Change = @Sendable (inout Observations) -> Void

    private static let violation = JudgedProperty(
        property: "keys-stay", verdict: .violated(Counterexample(summary: "lost")), basis: "")

    /// Each keeps any trial from passing.
    private static let defects: [Change] = [
        { $0.history?.verdicts.append(violation) },
        { $0.history?.verdicts[0].verdict = .unknown(reason: "no reads") },
        { $0.servers?.verdicts = [violation] },
        { $0.servers?.blindSpots = ["an adapter ended"] },
        { $0.servers?.lacksSyncs = true },
        { $0.servers?.adapterLimit = "the adapter is the bottleneck" },
        { $0.servers?.incidents = [IncidentRecord(node: 0, end: "it was restarted")] },
        { $0.servers?.marks.refuse(.errors, "an outside deployment objects") },
        { $0.load?.malformedAnswers = 1 },
        { $0.load?.finalReads = .unanswered },
        { $0.load?.divergence = "the nodes disagreed" },
        { $0.load?.lacksRewrites = true },
        { $0.load?.lacksLaterService = true },
        { $0.load?.abandonedLocks = AbandonedLockTally(early: 4, late: 1, freed: 5) },
        { $0.furtherLosses = [[FaultRecord(fault: "power-off 0", afterNanoseconds: 0, failure: "node 0 was down")]] },
        { $0.quietRepeat = QuietObservation(gap: "the load didn't begin") },
        { $0.load?.earlyEnd = "the simulation reached its limit" },
        { $0.isInterrupted = true },
    ]

    /// Each keeps a trial with faults from passing.
    private static let removals: [Change] = [
        { $0.history = nil }, { $0.load = nil }, { $0.servers = nil }, { _ = $0.faults.popLast() },
        { _ = $0.load?.service.popLast() }, { $0.load?.heldAcross?.removeAll() },
    ]

    @Test("a sound trial passes, and doesn't with any defect or without any one observation")
    func eachAlone() throws {
        var sound = try ObservedTrial.refusingWrites(1_000..<2_000)
        sound.load?.heldAcross = [0]
        #expect(sound.passes, "\(sound.assessed.verdict) \(sound.assessed.validity)")
        for (number, change) in (Self.defects + Self.removals).enumerated() {
            var seen = sound
            change(&seen)
            #expect(!seen.passes, "change \(number)")
        }
        #expect(Observations(sound.measured).assessed.verdict.isUnknown)
    }

    @Test("an interrupted trial with faults isn't correct, since its last checks were cut short")
    func interruptedChecks() throws {
        var seen = try ObservedTrial.refusingWrites(1_000..<2_000)
        #expect(seen.assessed.verdict.isCorrect)
        seen.isInterrupted = true
        #expect(seen.assessed.verdict.reason?.contains("interrupted") == true)
    }

    @Test("a window with cues may end before a slow kind is answered again", arguments: [true, false])
    func answerInDrain(hasCues: Bool) throws {
        var seen = try ObservedTrial.refusingWrites(1_000..<4_000)
        if hasCues { seen.measured.plan.faults[0].cue = FaultCue(.served) }
        seen.measured.disruptions = DisruptionRecord(outages: [], leaders: [], inDoubt: 0)
        #expect(!seen.passes)
        seen.load?.service[1].lastNanoseconds = .milliseconds(4_100)
        #expect(seen.passes == hasCues, "\(seen.assessed.verdict) \(seen.assessed.validity)")
    }

    @Test("a further loss of power needs a held lock of its own", arguments: [true, false])
    func furtherLoss(isStaked: Bool) throws {
        var seen = try ObservedTrial.refusingWrites(1_000..<2_000)
        seen.furtherLosses = [[FaultRecord(fault: "power-off 0", afterNanoseconds: .seconds(9))]]
        seen.load?.heldAcross = isStaked ? [0, seen.faults.count] : [0]
        #expect(seen.passes == isStaked)
    }

    @Test("a lock that outlives its dead holder's lease is named")
    func unfreedLock() throws {
        var seen = try ObservedTrial.observations(faults: ["1s kill holder"]) { $1 < 1_000 ? .answered : nil }
        seen.load?.lacksRewrites = true
        #expect(seen.assessed.verdict.reason?.contains("although its lease was") == true)
    }

    @Test("a lone writer passes only while another node is up", arguments: [false, true])
    func loneWriter(isKilled: Bool) throws {
        for up in [1, 2] {
            var seen = try ObservedTrial.observations()
            let down = seen.measured.plan.nodes - up
            seen.load?.hasLoneWriter = true
            seen.load?.deadNodes = isKilled ? down : 0
            seen.servers?.losses = Array(repeating: "it is down", count: isKilled ? 0 : down)
            #expect(seen.assessed.verdict.isCorrect == (up == 2))
        }
    }

    @Test("a property that a verdict leaves out reaches the reports")
    func untested() throws {
        var seen = try ObservedTrial.observations()
        let whole = seen.assessed
        var doubted = seen
        doubted.history?.verdicts[0].verdict = .unknown(reason: "an account was nearly empty")
        doubted.note(untested: "no-overdraft, because nothing aborted")
        #expect(doubted.assessed.untestedProperty == nil)
        seen.note(untested: "no-overdraft, because nothing aborted")
        #expect([whole].notesOnUntested.isEmpty)
        #expect([seen.assessed].notesOnUntested == ["Not confirmed: no-overdraft."])
        let three = [seen.assessed, whole, seen.assessed]
        #expect(three.notesOnUntested == ["Not confirmed: no-overdraft, in 2 of 3 trials of \(whole.plan.variant)."])
        let explanation = "the verdict on \(whole.plan.variant) leaves out no-overdraft, because nothing aborted"
        #expect(three.explanationsOfUntested == [explanation])
    }

    @Test("removing observations never turns another outcome into a pass", arguments: 1...20 as ClosedRange<UInt64>)
    func removal(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var seen = try ObservedTrial.refusingWrites(1_000..<1_000 + random.below(4_000 as UInt64))
        if random.chance(0.5) { seen.load?.heldAcross = random.chance(0.5) ? [0] : [] }
        if random.chance(0.2) { seen.faults[1].failure = "it missed" }
        for defect in Self.defects where random.chance(0.1) { defect(&seen) }
        var removals = Self.removals
        random.shuffle(&removals)
        var hasPassed = seen.passes
        for remove in removals {
            remove(&seen)
            let passes = seen.passes
            #expect(hasPassed || !passes)
            hasPassed = passes
        }
    }

    @Test("the same observations give the same findings in one block or in eight", arguments: 0..<140 as Range<UInt64>)
    func blocks(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var whole = try ObservedTrial.observations()
        var blocks = Array(repeating: whole, count: 8)
        let note: Change = { $0.servers?.notes = ["a primary was replaced"] }
        for change in [Self.defects[Int(seed) % Self.defects.count], note]
            + Self.defects.filter({ _ in random.chance(0.05) })
        {
            change(&whole)
            change(&blocks[random.below(8)])
        }
        // An interruption explains the unanswered reads of the block that it ends, so both belong to one block.
        for place in blocks.indices where whole.isInterrupted && blocks[place].load?.finalReads == .unanswered {
            blocks[place].isInterrupted = true
        }
        let one = whole.assessed
        let eight = try #require(Assessment.record(of: blocks, in: .init(of: one.plan, firstTrial: 1)))
        #expect(one.verdict.word == eight.verdict.word && one.warnings == eight.warnings)
        #expect(Set(one.validity.notes) == Set(eight.validity.notes) && one.validity.isValid == eight.validity.isValid)
    }

    @Test("a block with missing evidence is never discarded")
    func discarding() throws {
        var seen = try ObservedTrial.observations()
        #expect(!seen.showsFailure(after: nil))
        seen.load?.malformedAnswers = 1
        #expect(seen.showsFailure(after: nil))
    }

    @Test("writes that never come back are an outage to the end, although reads go on")
    func readOnly() throws {
        for ending in [Ending.failed(.rejected), .indeterminate(.timedOut), .declined] {
            let record = try ObservedTrial.refusingWrites(1_000..<4_000, with: ending).assessed
            #expect(record.verdict.reason == "no put succeeded after 'restart 0'" && record.endsWithoutService)
            let outage = try #require(record.longestOutage)
            #expect(outage.isUnended && outage.nanoseconds > .milliseconds(2_950))
        }
        #expect(try ObservedTrial.refusingWrites(2_500..<4_000).assessed.endsWithoutService)
        #expect(try ObservedTrial.refusingWrites(3_980..<4_000).passes)
    }

    @Test("failures from before the fault get no advice to wait longer", arguments: [0, 1_000])
    func earlyFailures(start: UInt64) throws {
        var seen = try ObservedTrial.refusingWrites(start..<4_000)
        seen.load?.servedInOvertime = ["get", "put"]
        #expect("\(seen.assessed.validity)".contains("also before the first fault") == (start == 0))
    }

    @Test("writes that come back only after the window give a verdict, but no valid row")
    func overtime() throws {
        var seen = try ObservedTrial.refusingWrites(1_000..<4_000)
        #expect(seen.awaitedKinds == ["put"])
        seen.load?.servedInOvertime = ["get"]
        #expect(seen.assessed.verdict.isUnknown)
        seen.load?.servedInOvertime = ["get", "put"]
        #expect(seen.assessed.verdict.isCorrect && seen.assessed.validity.refusals == [.errors])
        #expect(seen.assessed.isServedLate)
    }

    @Test("failures that last beside served operations don't ask for a longer window", arguments: [false, true])
    func lastingFailures(isNodeDown: Bool) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash) { _, time in
            time >= 1_000 && time % 30 == 0 ? .failed(.rejected) : .answered
        }
        seen.load?.isShortOfNodes = isNodeDown
        seen.load?.servedInOvertime = ["get", "put"]
        let notes = seen.assessed.validity.notes.joined()
        #expect(seen.assessed.endsWithSomeFailures && !notes.contains("--duration"), "\(notes)")
        #expect(notes.contains("add a restart") == isNodeDown, "\(notes)")
    }

    @Test(
        "lasting failures are put down to a fault that never ended",
        arguments: [
            (["1s partition 0|rest"], true), (["1s pause 0"], true), (["1s pause 0", "2s resume 0"], false),
        ] as [([String], Bool)])
    func unendedFault(faults: [String], isNamed: Bool) throws {
        var seen = try ObservedTrial.observations(faults: faults) { _, time in
            time >= 1_000 && time % 30 == 0 ? .failed(.rejected) : .answered
        }
        seen.load?.servedInOvertime = ["get", "put"]
        let notes = seen.assessed.validity.notes.joined()
        #expect(notes.contains("never ended") == isNamed, "\(notes)")
    }

    @Test(
        "only a rare kind of operation may miss a window that ends at an event", arguments: [UInt64(1), 3],
        [false, true])
    func overtimeAfterEvents(seconds: UInt64, isRare: Bool) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash) { kind, time in
            guard kind == "put", time >= 1_000 else { return .answered }
            return isRare && time >= 2_000 ? nil : .failed(.rejected)
        }
        seen.measured.plan.faults = try ["served+1s kill 0", "+1s restart 0"].map { try TimedFault(parsing: $0) }
        seen.load?.servedInOvertime = ["put"]
        seen.load?.overtimeNanoseconds = .seconds(seconds)
        #expect(seen.assessed.validity.has(.errors) == (seconds == 3 || !isRare))
    }

    @Test("the longest outage is that of the worst kind of operation")
    func worstKind() throws {
        let record = try ObservedTrial.refusingWrites(1_000..<3_000).assessed
        #expect(record.longestOutage?.nanoseconds == .microseconds(2_000_100) && record.validity.isValid)
        #expect(Set(record.availability.flatMap { $0.outages ?? [] }.compactMap(\.kind)) == ["put"])
    }

    @Test("a lease that ends while the only server is down puts nothing at stake", arguments: [1, 10] as [UInt64])
    func shortLease(seconds: UInt64) throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.measured.plan.nodes = 1
        seen.measured.plan.workload.leaseNanoseconds = .seconds(seconds)
        seen.load?.heldAcross = [0]
        #expect(seen.passes == (seconds == 10))
    }

    @Test("a lease that is too long to wait for is named before the service that it holds up")
    func longLease() throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash) {
            $1 < 1_020 ? .answered : .failed(.unreachable)
        }
        seen.measured.plan.systemFile = "mine.yaml"
        seen.measured.plan.workload.leaseNanoseconds = .seconds(90)
        seen.load?.heldAcross = []
        #expect(seen.assessed.verdict.reason?.contains("use a --lease of at most") == true)
    }

    @Test("a user's system that stays dead after a kill has no verdict")
    func dead() throws {
        var seen = try ObservedTrial.observations(faults: ["1s kill 0"]) {
            $1 < 1_020 ? .answered : .failed(.unreachable)
        }
        seen.measured.plan.systemFile = "mine.yaml"
        seen.load?.isShortOfNodes = true
        #expect(seen.assessed.verdict.isUnknown)
    }

    @Test("a cut that leaked is a missed fault, and proves nothing")
    func leak() throws {
        var seen = try ObservedTrial.observations(faults: ["1s partition 0|rest", "2s heal"])
        #expect(seen.passes)
        seen.servers?.leak = "nodes 0 and 1 are connected"
        #expect(seen.assessed.verdict.isUnknown && seen.assessed.validity.refusals == [.faultMissed])
    }

    @Test("a fault that finds no leader says first that the question for it failed", arguments: ["leader", "0"])
    func unknownRoles(node: String) throws {
        var seen = try ObservedTrial.observations(faults: ["1s kill 0"])
        seen.faults = [FaultRecord(fault: "kill \(node)", afterNanoseconds: .seconds(1), failure: "it missed")]
        let doubt = "the command under leader: didn't end within 5s"
        seen.servers?.doubtOfRoles = doubt
        let expected = node == "leader" ? "\(doubt), which may be why it missed" : "it missed"
        #expect(seen.assessed.faults.map(\.failure) == [expected])
    }

    @Test("a restart after a kill says that unsynced data was kept")
    func unsynced() throws {
        var seen = try ObservedTrial.observations(faults: ObservedTrial.crash)
        seen.measured.plan.durability = .synced
        #expect(seen.assessed.warnings.contains { $0.contains("unsynced") })
        seen.measured.plan.isSimulated = true
        #expect(seen.assessed.warnings.isEmpty)
    }

    @Test("an outside deployment's review still changes the record")
    func review() throws {
        var seen = try ObservedTrial.observations()
        seen.observeServers { record in
            record.warnings.append("reviewed")
            record.verdicts.append(Self.violation)
            record.validity.refuse(.serverLost, "gone")
            record.setExtra("own", 2)
            record.subjectVersion = "mine 1"
        }
        let record = seen.assessed
        #expect(
            record.warnings == ["reviewed"] && record.verdict.isViolated && record.validity.refusals == [.serverLost])
        #expect(record.extra("own") == 2 && record.subjectVersion == "mine 1")
    }

    @Test(
        "a threshold passes only if its percentile could be estimated",
        arguments: [("p50", true), ("p999", false), ("service_p999", false), ("put.p99", false)])
    func threshold(metric: String, passes: Bool) throws {
        let record = try ObservedTrial.observations().assessed
        #expect(try Threshold(parsing: "\(metric) > 5ms").judge(record, as: .failIf).hasPassed == passes)
        #expect(try Threshold(parsing: "\(metric) < 5ms").judge(record, as: .require).hasPassed == passes)
    }

    @Test(
        "a pass after a loss of some nodes' power says what it leaves untested",
        arguments: [[[0]], [[0], [1, 2]], [[0, 1, 2]]])
    func partialPowerLoss(groups: [[Int]]) throws {
        let faults = groups.enumerated().flatMap { place, nodes in
            nodes.map { "1.\(place)s power-off \($0)" } + nodes.map { "1.\(place)5s restart \($0)" }
        }
        var seen = try ObservedTrial.observations(faults: faults)
        seen.measured.plan.nodes = 3
        seen.measured.plan.durability = .synced
        for place in faults.indices where faults[place].contains("power-off") {
            seen.faults[place].wasReached = true
            seen.faults[place].reachedAfterNanoseconds = .seconds(1)
        }
        #expect(seen.assessed.verdict.isCorrect)
        #expect(seen.assessed.warnings.contains { $0.contains("'1s power-off all for 1s'") } == (groups[0].count == 1))
    }
}
