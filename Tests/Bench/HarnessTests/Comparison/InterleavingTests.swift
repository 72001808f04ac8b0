import Foundation
import Measurement
import ProtocolKit
import Systems
import Testing
import Tier
import Verification

@testable import Harness
@testable import Records

@Suite("Trials that a run interleaves", .takingTurns, .serialized)
struct InterleavingTests {
    @Test(
        "systems under one closed loop share blocks, as far as the window has room for them",
        arguments: [
            ("clients: 4", [8]), ("clients: [1, 2]", [8, 8]), ("repetitions: 3", [3, 3, 3]), ("duration: 500ms", [5]),
            ("duration: 300ms", []), ("think: 1s", []), ("rate: 1000", []), ("requests: 100", []),
            ("faults: [1s kill 0]", []),
        ])
    func planned(settings: String, blocks: [Int]) throws {
        let plan = try ScenarioFixtures.plan(of: "[raft, unreplicated]", settings)
        #expect(plan.interleavings.map(\.blocks) == blocks)
        #expect(plan.interleavings.map(\.places) == blocks.indices.map { 2 * $0..<2 * $0 + 2 })
        #expect(try ScenarioFixtures.plan(of: "raft", settings).interleavings.isEmpty)
    }

    @Test(
        "each trial gets one record of its whole window, with a throughput for each block", .slow,
        arguments: Tier.sample(
            1, of: ["[unreplicated, raft], isolation: shared, clients: 2", "[mcs, ttas], clients: 2"]))
    func measured(systems: String) async throws {
        let text = "trials: [{systems: \(systems), duration: 1600ms, warm-up: 40ms}]"
        let trials = try Plan([try ScenarioFile.parse(text, path: "s.yaml")], catalogue: .all).trials
        let (records, left) = try await inTrialEnvironment { environment in
            let scheduler = BlockScheduler(catalogue: .all, environment: environment)
            let outcome = InterleavedTrials(trials, blocks: 2, on: scheduler).run()
            if let failure = outcome.failures.first { throw failure.error }
            return (outcome.records, try FileManager.default.contentsOfDirectory(atPath: environment.dataFolder))
        }
        #expect(records.map(\.plan) == trials && left.isEmpty)
        for record in records {
            let blocks = try #require(record.blocks)
            #expect(blocks.firstTrial == 1 && blocks.throughputs.count == 2 && blocks.throughputs.allSatisfy { $0 > 0 })
            #expect(record.windowNanoseconds >= 1_600_000_000 && record.arrivals.isBalanced && !record.isInterrupted)
            let whole = try #require(Metric.named("throughput_per_s")?.number(in: .whole(record)))
            #expect(blocks.throughputs.min() ?? 0 <= whole + 1 && whole - 1 <= blocks.throughputs.max() ?? 0)
            #expect(
                record.verdicts.allSatisfy { $0.basis.hasPrefix("judged in 2 of 2 blocks") && !$0.verdict.isViolated })
        }
    }

    @Test(
        "users in step are counted without bias, whatever their latency", arguments: [7, 16, 20, 45, 140] as [UInt64])
    func inStep(milliseconds: UInt64) {
        let (round, window) = (UInt64.milliseconds(milliseconds), UInt64.milliseconds(50))
        let counted = (0..<1_000).reduce(UInt64(0)) { sum, draw in
            let start = TurnTaking.runUp(window, round: round, phase: Double(draw) / 1_000)
            return sum + (start + window) / round - start / round
        }
        let expected = Double(1_000 * window) / Double(round)
        let bias = Double(counted) / expected - 1
        #expect(abs(bias) < 0.01)
    }

    @Test("trials whose users end too few operations in a block aren't interleaved, unless a violation was found")
    func tooSlow() throws {
        var slow = try Self.block([3, 3])
        slow.measured.plan = try ScenarioFixtures.plan(of: "raft", "clients: 2").trials[0]
        var fast = try Self.block([4, 4])
        fast.measured.plan = slow.measured.plan
        #expect(InterleavedTrials.areTooSlow([fast, slow]) && !InterleavedTrials.areTooSlow([fast, fast]))
        #expect(
            !InterleavedTrials.areTooSlow([slow, try Self.block([9, 9], .violated(Counterexample(summary: "x")))]))
    }

    @Test("systems with different default mixes run one that all support")
    func sharedMix() throws {
        let scenario = try ScenarioFile.parse("trials: [{systems: [lock-server, redlock]}]", path: "s.yaml")
        let trials = try Plan([scenario], catalogue: .all).trials
        #expect(trials[0].difference(from: trials[1]) == nil)
    }

    /// A one-second block of a thread lock.
    private static func block(_ completed: [UInt64], _ verdict: Verdict = .correct) throws -> Observations {
        var record = TrialRecord(
            plan: try ScenarioFixtures.plan(of: "mcs", "clients: 2").trials[0], programVersion: "0", started: .now(),
            windowNanoseconds: 1_000_000_000)
        let count = completed.reduce(0, +)
        record.operations = [OperationRecord(kind: "acquire", completed: count, latency: LatencyHistogram())]
        record.arrivals = ArrivalAccount(offered: count, completed: count)
        record.setCompletedPerClient(completed)
        record.setExtra("overtakes", 3)
        record.setExtra("longest_wait_ns", Double(count))
        var seen = Observations(Measurements(record))
        seen.history = HistoryObservation([
            JudgedProperty(property: "mutual-exclusion", verdict: verdict, basis: "\(count) holds")
        ])
        seen.load = LoadObservation(isForeign: false)
        seen.load?.finalReads = .answered
        seen.servers = ServerObservation()
        return seen
    }

    private static func record(of blocks: [Observations]) throws -> TrialRecord {
        try #require(Assessment.record(of: blocks, in: .init(of: blocks[0].measured.plan, firstTrial: 1)))
    }

    @Test("a disturbed window is measured again twice at most, and never one with a violation")
    func remeasured() throws {
        let quiet = try Self.block([10, 10])
        var noisy = quiet
        noisy.measured.hostActivity = try HostActivity.now()
        noisy.measured.hostActivity?.throttledNanoseconds = 500_000_000
        var broken = noisy
        broken.history?.verdicts[0].verdict = .violated(Counterexample(summary: "both inside"))
        var strict = Remeasuring()
        strict.meetsBounds = { _ in false }
        var both = [noisy, quiet]
        let kept = strict.record(of: quiet.measured.plan) { _ in both.removeFirst() }
        #expect(kept?.validity.has(.noisyHost) == true)
        for windows in [[quiet], [noisy, quiet], [noisy, noisy, noisy], [noisy, broken]] {
            var rest = windows + [quiet]
            var remeasuring = Remeasuring()
            let record = remeasuring.record(of: quiet.measured.plan) { _ in rest.removeFirst() }
            #expect(rest.count == 1)
            #expect(record?.validity == windows.last.map(Assessment.record)?.validity)
        }
    }

    @Test("joining blocks keeps the worst verdict, and doesn't average unfairness away")
    func joined() throws {
        let broken = Verdict.violated(Counterexample(summary: "both inside"))
        let parts = try [Self.block([1_000, 0]), Self.block([0, 2_000], broken), Self.block([1_000, 0])]
        let record = try Self.record(of: parts)
        #expect(record.blocks?.throughputs == [1_000, 2_000, 1_000] && record.windowNanoseconds == 3_000_000_000)
        #expect(record.verdict == broken && record.verdicts[0].basis == "judged in 3 of 3 blocks; block 2: 2000 holds")
        #expect(record.completedPerClient == [2_000, 2_000] && record.fairness?.jainIndex == 0.5)
        #expect(record.extra("overtakes") == 9 && record.extra("longest_wait_ns") == 2_000)
    }

    @Test(
        "a service says how blocks join its figure, whatever the name",
        arguments: [(ServiceFigure.Joining.sum, 12.0), (.maximum, 9), (.mean, 4), (.median, 2)])
    func declaredFigure(joining: ServiceFigure.Joining, expected: Double) throws {
        var (blocks, part) = ([Observations](), try Self.block([10, 10]))
        part.measured.plan.profile.figures = [
            ServiceFigure("longest_gap", title: "gap", noun: "the gap", joining: joining)
        ]
        for value in [1.0, 9, 2] {
            part.measured.extras["longest_gap"] = value
            blocks.append(part)
        }
        #expect(try Self.record(of: blocks).extra("longest_gap") == expected)
    }

    @Test("an anomaly or an abort in one block of three isn't lost")
    func rareFindings() throws {
        var blocks: [Observations] = []
        let usual = ["anomaly_g0": 0.0, "anomaly_g1a": 0, "anomaly_g2_item": 0, "aborts_per_commit": 0]
        let rare = ["anomaly_g0": 0.0, "anomaly_g2_item": 1, "aborts_per_commit": 6, "aborts_per_commit_wounded": 6]
        for extras in [usual, rare, usual] {
            var part = try Self.block([10, 10])
            for (name, value) in extras { part.measured.extras[name] = value }
            blocks.append(part)
        }
        let record = try Self.record(of: blocks)
        #expect(["anomaly_g0", "anomaly_g1a", "anomaly_g2_item"].map(record.extra) == [0, nil, 1])
        #expect(record.extra("aborts_per_commit") == 2 && record.extra("aborts_per_commit_wounded") == 2)
    }

    @Test("blocks that share a start of either side's servers count as one pair")
    func starts() throws {
        var blocks = try (1...4).map { try Self.block([$0, 0]) }
        let fresh = try #require(try Self.record(of: blocks).blocks)
        for place in 1...3 { blocks[place].servers?.staysUp = true }
        let kept = try #require(try Self.record(of: blocks).blocks)
        #expect(fresh.continued == nil && kept.continued == [2, 3])
        #expect(fresh.independentPairs(with: fresh).map(\.0) == [1, 2, 3, 4])
        #expect(fresh.independentPairs(with: kept).map(\.0) == [1, 9])
    }

    @Test("a disturbed block is repeated, unless that would hide a failure")
    func disturbed() throws {
        let quiet = try Self.block([10, 10])
        var stopped = quiet
        stopped.measured.generator.stoppedNanoseconds = 100_000_000
        var (failing, lost) = (quiet, quiet)
        failing.measured.arrivals.offered += 1
        lost.measured.incidents = [IncidentRecord(node: 0, end: "it crashed")]
        #expect(!InterleavedTrials.isWorthRepeating([quiet, quiet], after: [nil, nil]))
        #expect(InterleavedTrials.isWorthRepeating([stopped, quiet], after: [nil, nil]))
        #expect(!InterleavedTrials.isWorthRepeating([stopped, quiet], after: [nil, nil], hasThresholds: true))
        var silent = quiet
        silent.measured.disruptions = DisruptionRecord(
            outages: [OutageRecord(0..<900_000_000, hasFailures: true)], partialOutages: [], leaders: [], inDoubt: 0)
        for bad in [
            failing, lost, silent, try Self.block([10, 10], .violated(Counterexample(summary: "both inside"))),
        ] {
            #expect(!InterleavedTrials.isWorthRepeating([stopped, bad], after: [nil, nil]))
        }
    }

    @Test(
        "under a threshold, only trials without servers keep their blocks",
        arguments: [("[raft, unreplicated]", 0), ("[ring, 'ring[vnodes=16]']", 1)])
    func wholeWindows(systems: String, interleavings: Int) throws {
        let scenario = try ScenarioFile.parse("trials: [{systems: \(systems)}]", path: "s.yaml")
        var plan = try Plan([scenario], catalogue: .all)
        #expect(plan.interleavings.count == 1)
        plan.keepWindowsWhole()
        #expect(plan.interleavings.count == interleavings)
    }

    @Test("a trial whose stalls outlast its turns is marked", arguments: [false, true])
    func overrun(stalls: Bool) throws {
        var block = try Self.block([500, 500])
        block.measured.plan = try ScenarioFixtures.plan(of: "raft", "clients: 2").trials[0]
        block.measured.operations[0].latency.record(2_000_000, count: 999)
        block.measured.operations[0].latency.record(stalls ? 500_000_000 : 2_000_000)
        #expect(try Self.record(of: [block]).validity.has(.stoodStill) == stalls)
    }
}
