import ProtocolKit
import Testing
import Tier
import Workload

@testable import Simulation

/// Runs ``MarkSystem`` under a fault script, with tracing on.
func runMarks(_ script: String) throws -> SimulationResult {
    var options = SimulationOptions(for: MarkSystem.self)
    options.faults = .script(try FaultScript.read(script))
    options.traceLimit = 1 << 24
    return try Simulation(MarkSystem.self, options: options).run()
}

@Suite("Faults of clients")
struct ClientFaultTests {
    @Test("the users of a killed client resume after its restart", .slow)
    func crash() throws {
        let result = try runMarks("@100ms kill c1; @400ms restart c1")
        #expect(result.outcome == .passed)
        #expect(result.coverage.clientsCrashed == 1)
        #expect(result.trace.split(separator: "\n").count { $0.hasSuffix(" c1 starts") } == 2)
        #expect(result.faults.map { "\($0.fault)" } == ["kill c1", "restart c1"])
    }

    @Test("a paused client gets its events only after it resumes")
    func pause() throws {
        let result = try runMarks("@100ms pause c0; @600ms resume c0")
        #expect(result.outcome == .passed)
        #expect(result.coverage.clientsPaused == 1)
        let lines = result.trace.split(separator: "\n")
        let begin = try #require(lines.firstIndex { $0.hasSuffix("** pause c0") })
        let end = try #require(lines.firstIndex { $0.hasSuffix("** resume c0") })
        #expect(!result.events[begin..<end].contains { $0.actor == "c0" })
        #expect(result.events[end...].contains { $0.actor == "c0" })
    }

    @Test("a client's wall clock can be set and moved; its monotonic clock stays")
    func clocks() throws {
        let engine = try SimulatedSystem(MarkSystem.self).engine(SimulationOptions(for: MarkSystem.self))
        let before = engine.time(ofClient: 1)
        engine.apply(try Fault(parsing: "clock jump c1 -2s"), isScheduled: false)
        #expect(engine.time(ofClient: 1) == Now(monotonic: before.monotonic, wall: before.wall - 2_000_000_000))
        engine.apply(try Fault(parsing: "clock skew c1 50ms"), isScheduled: false)
        #expect(engine.time(ofClient: 1).wall == engine.time(ofClient: 0).wall + 50_000_000)
    }
}

@Suite("Named points of an algorithm")
struct CrashPointTests {
    @Test("a node is killed when it next reaches the scripted crash point", .slow)
    func kill() throws {
        let result = try runMarks("@100ms kill 0 at kept; @500ms restart")
        #expect(result.outcome == .passed)
        #expect(result.coverage.crashesAtPoints == 1)
        #expect(result.coverage.restarts == 1)
        #expect(result.trace.contains("n0 dies at kept"))
    }

    @Test("an unknown crash point is rejected with a list of the valid ones")
    func unknown() throws {
        let fault = try Fault(parsing: "kill 0 at lunch")
        let error = #expect(throws: FaultTextError.self) { try fault.check(against: MarkSystem.crashPoints) }
        #expect(error?.description.contains("kept") == true)
        try Fault(parsing: "kill 0 at kept").check(against: MarkSystem.crashPoints)
    }
}

@Suite("Tolerated faults")
struct FaultWorldTests {
    private func omitted(_ model: FaultModel, _ durability: Durability = .synced) -> [FaultRates.Kind] {
        let world = FaultWorld(model, nodes: 3, durability: durability)
        return FaultRates.Kind.allCases.filter { !$0.isParticular && !world.allows($0) }
    }

    @Test("random faults respect the fault model")
    func kinds() {
        #expect(omitted(FaultModel(tolerated: 1, replacesNodes: true)) == [])
        #expect(omitted(FaultModel(tolerated: 0)) == [.bitFlip, .misdirectedWrite, .wipe])
        #expect(omitted(FaultModel(tolerated: 1, clocks: .steady, replacesNodes: true)) == [.clockJump])
        let crashes: [FaultRates.Kind] = [
            .blackout, .tornWrite, .syncError, .diskFull, .bitFlip, .misdirectedWrite, .wipe,
        ]
        #expect(omitted(FaultModel(tolerated: 0, restarts: false)) == [.crash] + crashes)
        #expect(omitted(FaultModel(tolerated: 1, restarts: false)) == crashes)
        #expect(omitted(FaultModel(tolerated: 0), .memory).contains(.crash))
    }

    @Test("crash-stop nodes stay down, and no more crash than the system tolerates")
    func forGood() throws {
        let world = FaultWorld(FaultModel(tolerated: 1, restarts: false), nodes: 3, durability: .synced)
        var rates = FaultRates()
        rates[.crash] = FaultRates.Rate(every: 1_000, lasting: 1...2)
        var nemesis = Nemesis(
            rates: rates, world: world, clients: 1, clocks: ClockOptions(), random: SeededGenerator(seed: 1))
        let strikes = (0..<50).map { _ in nemesis.strike(.crash) }
        #expect(Set(strikes.flatMap { $0.faults + [$0.duringSync].compactMap { $0 } }).count == 1)
        #expect(strikes.allSatisfy { $0.endings.isEmpty })
    }
}
