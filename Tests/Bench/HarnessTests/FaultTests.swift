import ProtocolKit
import Systems
import Testing
import Tier

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("Faults of a trial", .takingTurns)
struct FaultTests {
    private static let three = ClusterRoles(fixed: [[], [], []], hasLeader: true)

    private static func scenario(_ fault: String, systems: String = "raft", more: String = "") -> String {
        "name: s\ntrials:\n  - systems: \(systems)\n    duration: 4s\n    faults: '\(fault)'\n\(more)"
    }

    @Test("faults are planned in chronological order")
    func planned() throws {
        let plan = try ScenarioFixtures.plan(
            "name: s\ntrials:\n  - systems: raft\n    duration: 4s\n    faults:\n      - 2s heal\n"
                + "      - 1s partition leader,c0|rest\n")
        let faults = try #require(plan.trials.first).faults
        #expect(faults.map(\.afterNanoseconds) == [1_000_000_000, 2_000_000_000])
        #expect(try faults[0].fault(leader: NodeID(2)) == .partition([NodeID(2)], clients: [0]))
        #expect(faults[0].separatedClients == [0])
    }

    @Test(
        "invalid faults are refused with the reason",
        arguments: [
            ("heal", "doesn't say when"), ("1s explode", "list faults"), ("1s loss 0.1", "simulator"),
            ("5s heal", "after the window's end"), ("1s kill 3", "there are 3"),
            ("1s partition 0,c99|rest", "c99"), ("1s kill 0 at lunch", "names no crash point of this system"),
        ])
    func refused(fault: String, hint: String) {
        #expect(ScenarioFixtures.refusal(Self.scenario(fault))?.contains(hint) == true)
    }

    @Test(
        "faults beyond a system's fault model get a warning",
        arguments: [
            ("1s kill leader", FaultModel(tolerated: 1), nil),
            ("1s kill leader, 2s kill 0", FaultModel(tolerated: 1), "leave 2 down"),
            ("1s kill 0, 2s restart", FaultModel(tolerated: 1, replacesNodes: true), nil),
            ("1s kill 0, 2s kill 1, 3s restart", FaultModel(tolerated: 1, replacesNodes: true), "nodes 0, 1 restarted"),
            ("1s kill 0, 2s restart", FaultModel(tolerated: 1), "node 0 restarted without a log"),
            ("1s kill 0, 2s restart", FaultModel(tolerated: 1, restarts: false), "stays down"),
            ("1s clock jump 0 5s, 2s pause 0", FaultModel(tolerated: 1), nil),
            ("1s clock jump 0 5s", FaultModel(tolerated: 1, clocks: .steady), "clocks are steady"),
            ("1s pause 0", FaultModel(tolerated: 1, delays: .bounded), "delays are bounded"),
            ("1s partition 0|rest", FaultModel(tolerated: 1, links: .reliable), "no message is lost"),
        ] as [(String, FaultModel, String?)])
    func beyondModel(faults: String, model: FaultModel, hint: String?) throws {
        let plan = try ScenarioFixtures.plan(
            "name: s\ntrials:\n  - systems: raft\n    durability: memory\n    duration: 4s\n    faults: [\(faults)]\n")
        let trial = try #require(plan.trials.first)
        var resolver = FaultResolver(Self.three, firstLeader: NodeID(2))
        var record = TrialRecord(plan: trial, programVersion: "", started: .now(), windowNanoseconds: 1)
        record.faults = try trial.faults.map {
            FaultRecord(fault: "\(try resolver.rehearse($0.text))", afterNanoseconds: 0)
        }
        var missed = record
        var assumptions = try TrialAssumptions(SystemCatalogue.all.resolve(trial), of: trial)
        assumptions.model = model
        let notes = assumptions.observe(record).notes
        if let hint { #expect(notes.first?.contains(hint) == true) } else { #expect(notes.isEmpty) }
        // A fault that didn't happen explains nothing.
        for place in missed.faults.indices { missed.faults[place].failure = "it missed" }
        #expect(assumptions.observe(missed).notes.isEmpty)
    }

    @Test("a bare 'restart' starts the node that was killed last")
    func restartOfTheKilled() throws {
        let texts = ["1s kill leader", "2s kill 0", "3s restart", "4s restart"]
        let list = texts.map { "      - \($0)\n" }.joined()
        let plan = try ScenarioFixtures.plan(
            "name: s\ntrials:\n  - systems: raft\n    duration: 5s\n    faults:\n\(list)")
        var resolver = FaultResolver(Self.three, firstLeader: NodeID(2))
        let faults = try #require(plan.trials.first).faults.map { try resolver.rehearse($0.text) }
        #expect(faults == [.kill(NodeID(2)), .kill(NodeID(0)), .restart(NodeID(0)), .restart(NodeID(2))])
        #expect(ScenarioFixtures.refusal(Self.scenario("1s restart"))?.contains("none is down") == true)
    }

    @Test("faults need nodes, and pauses need separate processes")
    func subjects() {
        #expect(
            ScenarioFixtures.refusal(Self.scenario("1s heal", systems: "mcs"))?.contains("no servers") == true)
        let shared = Self.scenario("1s pause 0", more: "    isolation: shared\n")
        #expect(ScenarioFixtures.refusal(shared)?.contains("processes") == true)
    }

    @Test("fault times scale with the window in a quick run")
    func shortened() throws {
        var scenario = try ScenarioFile.parse(Self.scenario("2s heal"), path: "s.yaml")
        scenario.shorten(to: QuickLimits())
        #expect(scenario.matrices[0].faults[0].value.afterNanoseconds == 150_000_000)
    }
}

@Suite("The ledger of availability", .takingTurns)
struct AvailabilityLedgerTests {
    private static let second: UInt64 = 1_000_000_000

    private static func ledger() throws -> AvailabilityLedger {
        var plan = try RecordExamples.plan()
        plan.clients = 2
        plan.faults = [try TimedFault(parsing: "1s partition leader,c0|rest"), try TimedFault(parsing: "2s heal")]
        return AvailabilityLedger(plan, kinds: ["get", "put"])
    }

    @Test("an operation counts for its side in the period in which it began")
    func sides() throws {
        var ledger = try Self.ledger()
        let start = 10 * Self.second
        ledger.begin(at: start)
        ledger.ended(
            kind: 1, client: 0, ending: .answered, sent: start + 1, received: start + 2)
        ledger.strike(.partition([NodeID(1)], clients: [0]), at: start + Self.second)
        ledger.ended(
            kind: 1, client: 0, ending: .indeterminate(.timedOut), sent: start + Self.second + 1,
            received: start + Self.second * 3 / 2)
        ledger.ended(
            kind: 0, client: 1, ending: .answered, sent: start + Self.second + 1,
            received: start + Self.second + 2)
        ledger.strike(.heal, at: start + 2 * Self.second)
        let records = ledger.records(windowEnd: start + 3 * Self.second)
        #expect(records.map(\.side) == ["minority", "majority", "minority", "majority", "minority", "majority"])
        #expect(records.map(\.fromNanoseconds) == [0, 0, Self.second, Self.second, 2 * Self.second, 2 * Self.second])
        #expect(records[0].kinds == [KindAvailability(kind: "put", attempted: 1, answered: 1)])
        #expect(records[2].kinds == [KindAvailability(kind: "put", attempted: 1, indeterminate: 1)])
        #expect(records[2].longestSilenceNanoseconds == Self.second)
        #expect(records[2].servedShare == 0)
        #expect(records[3].kinds == [KindAvailability(kind: "get", attempted: 1, answered: 1)])
        #expect(records[3].servedShare == 0.02)
        #expect(records[3].kinds[0].availability == 1)
    }

    @Test("a kill leaves one side, and is charged with the operations that it cut off")
    func oneSide() throws {
        var plan = try RecordExamples.plan()
        plan.faults = [try TimedFault(parsing: "1s kill leader")]
        var ledger = AvailabilityLedger(plan, kinds: ["get"])
        ledger.begin(at: 0)
        ledger.strike(.kill(NodeID(0)), at: Self.second)
        ledger.ended(kind: 0, client: 0, ending: .indeterminate(.disconnected), sent: 1, received: Self.second + 1)
        let records = ledger.records(windowEnd: 2 * Self.second)
        #expect(records.map(\.side) == ["all", "all"])
        #expect(records.map(\.kinds) == [[], [KindAvailability(kind: "get", attempted: 1, indeterminate: 1)]])
    }
}
