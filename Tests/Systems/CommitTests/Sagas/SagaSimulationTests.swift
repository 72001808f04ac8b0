import ProtocolKit
import Testing
import Tier

@testable import Banking
@testable import Commit
@testable import Simulation

@Suite("Long-lived transactions, simulated")
struct SagaSimulationTests {
    @Test("TCC refuses a try that its cancel has overtaken")
    func overtaken() throws {
        for mutation in [nil, "accept-late-try"] {
            var (system, options) = try CommitShape.chaos.options("tcc[step-timeout=10]", mutation: mutation)
            options.variesBySeed = false
            options.faults = .none
            options.network.delay = .exponential(
                minimum: .milliseconds(1), mean: .milliseconds(6), maximum: .milliseconds(100))
            options.network.reordering = 0.5
            let summary = try SimulationCampaign.run(
                system, seeds: 1...10, options: options, workers: 2, stopsAtFailure: true)
            #expect(
                (summary.failureCount > 0) == (mutation != nil), "\(summary.failures.first?.outcome.description ?? "")")
        }
    }

    @Test("a dead participant holds up only the transactions that need it", arguments: ["saga", "tcc", "outbox"])
    func absence(name: String) throws {
        let system = try #require(CommitSystems.all[name])
        var options = SimulationOptions(for: system)
        options.workload.keyCount = 600
        options.faults = .script([ScheduledFault(at: .milliseconds(50), .kill(NodeID(3)))])
        let result = try Simulation(system, options: options).run()
        #expect(result.outcome == .passed)
        #expect(result.answered > 120 && result.indeterminate < 30, "\(result.answered), \(result.indeterminate)")
    }

    @Test("audits see money in flight, from which the judge derives the time in flight", .slow)
    func dirtyReads() throws {
        // A message takes 1 ms and a sync almost no time. Money is in flight between the payer's step and the payee's:
        // 2 ms via the coordinator, or 1 ms with the outbox.
        #expect(try Self.halfDone(SagaSystem.self) == 2)
        #expect(try Self.halfDone(TryConfirmCancelSystem.self) == 2)
        #expect(try Self.halfDone(OutboxSystem.self) == 1)
        #expect(try Self.halfDone(TwoPhaseCommitSystem.self) == nil)
    }

    /// How long transfers are half done, as the judge derives it, in milliseconds; nil if no audit sees any.
    private static func halfDone<System: ClusterSystem>(_ type: System.Type) throws -> Double?
    where System.ProvidedService == BankService {
        var options = SimulationOptions(for: type)
        options.workload.keyCount = 600
        options.workload.mix = try .init(parsing: "transfer=50,audit=50")
        options.operations = 3_000
        options.usersPerClient = 10
        options.thinkNanoseconds = .milliseconds(5)
        options.network.delay = .constant(.milliseconds(1))
        options.disk.maximumSyncNanoseconds = options.disk.minimumSyncNanoseconds
        let run = SystemUnderTest(try System(options: VariantOptions(), mutation: nil), options: options)
        let engine = run.engine()
        engine.run()
        #expect(engine.liveness == .held)
        let figures = run.judge.figures
        guard let dirty = figures.first(where: { $0.name == "dirty_audits_share" })?.value else { return nil }
        #expect(dirty > 0.1 && dirty < 1)
        return figures.first { $0.name == "half_done_ns" }.map { ($0.value / 1e6).rounded() }
    }
}
