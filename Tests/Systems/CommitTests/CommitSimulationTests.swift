import Foundation
import ProtocolKit
import Simulation
import Testing
import Tier

@testable import Commit

@Suite("Commit protocols, simulated")
struct CommitSimulationTests {
    @Test(
        "every property holds under faults", .slow,
        arguments: [
            ("2pc", CommitShape.chaos), ("2pc", .crowded), ("2pc", .crashes), ("2pc[locking=no-wait]", .crowded),
            ("2pc[presumed=nothing]", .chaos), ("2pc[presumed=commit]", .chaos), ("2pc[presumed=commit]", .crashes),
            ("2pc[last-agent=on]", .chaos), ("2pc[last-agent=on]", .crashes), ("3pc", .chaos), ("3pc", .crashes),
            ("paxos-commit", .chaos), ("paxos-commit[learn=direct]", .crashes), ("paxos-commit[faults=0]", .chaos),
            ("paxos-commit[faults=2]", .crashes), ("saga", .chaos), ("saga", .crowded), ("saga", .crashes),
            ("saga[first=payees]", .chaos), ("saga[first=payees]", .crashes), ("tcc", .chaos), ("tcc", .crowded),
            ("tcc", .crashes), ("outbox", .chaos), ("outbox", .crowded), ("outbox", .crashes),
        ])
    func holds(variant: String, shape: CommitShape) throws {
        var (system, options) = try shape.options(variant)
        if variant.contains("faults=2") { (options.nodes, options.operations) = (8, 60) }
        let summary = try SimulationCampaign.run(system, seeds: 1...Self.seeds, options: options, workers: 2)
        #expect(summary.failureCount == 0, "\(summary.failures.first.map { "seed \($0.seed): \($0.outcome)" } ?? "")")
        #expect(summary.unknownCount <= summary.seeds / 100, "\(summary.unknown.first?.outcome.description ?? "")")
        let coverage = summary.coverage
        #expect(coverage.crashes > 0 && coverage.unsyncedBytesLost > 0 && coverage.convergences > 0)
        #expect(coverage[.transactionCommitted] > 0 && coverage[.transactionAborted] > 0)
        #expect(coverage[.snapshotTaken] > 0 && coverage[.recovered] > 0)
        switch system.descriptor.name {
        case "saga", "tcc": #expect(coverage[.duplicateIgnored] > 0 && coverage[.stepCompensated] > 0)
        case "outbox": #expect(coverage[.duplicateIgnored] > 0)
        default: #expect(coverage[.outcomeInquired] > 0)
        }
    }

    /// Seeds that are run without a planted fault.
    static let seeds = UInt64(ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"] ?? "") ?? 4

    @Test(
        "a participant that is down stops only transactions that need it, and learns every outcome",
        arguments: UInt64(1)...4)
    func absence(seed: UInt64) throws {
        var options = SimulationOptions(for: TwoPhaseCommitSystem.self, seed: seed)
        options.variant = VariantOptions([("vote-timeout", "200"), ("checkpoint", "50")])
        options.workload.keyCount = 600
        options.operations = 1_000
        options.faults = .script([ScheduledFault(at: .milliseconds(300), .kill(NodeID(3)))])
        let result = try Simulation(TwoPhaseCommitSystem.self, options: options).run()
        #expect(result.outcome == .passed)
        #expect(result.failed > 100, "transactions that need the participant fail at once")
        #expect(result.answered > 200)
        #expect(result.coverage[.snapshotTaken] > 0)
    }

    @Test("a wrong presumption is detected under presumed commit too")
    func wrongPresumption() throws {
        let (system, options) = try CommitShape.crashes.options("2pc[presumed=commit]", mutation: "wrong-presumption")
        let summary = try SimulationCampaign.run(
            system, seeds: 1...300, options: options, workers: 2, stopsAtFailure: true)
        #expect(summary.failureCount > 0)
    }

    @Test("a partition breaks three-phase commit, and a few faults are enough", .slow)
    func partition() throws {
        var (system, options) = try CommitShape.chaos.options("3pc[timing=any]")
        var rates = FaultRates()
        rates[.partition] = .init(every: .milliseconds(200), lasting: .milliseconds(800)...(.seconds(2)))
        options.faults = .random(rates, swarm: false)
        options.operations = 300
        let summary = try SimulationCampaign.run(
            system, seeds: 1...200, options: options, workers: 2, stopsAtFailure: true)
        let failure = try #require(summary.failures.first, "no partition did any harm")
        #expect(failure.brokenProperty == "one outcome", "\(failure.outcome)")
        options.seed = failure.seed
        let shrunk = try #require(try FailureShrinker.shrink(system, options: options, failure: failure))
        #expect(shrunk.script.count <= 4, "\(shrunk.script)")
    }
}
