import ProtocolKit
import Simulation
import Testing
import Tier

@testable import Consensus

@Suite("Every protocol")
struct EveryProtocolTests {
    @Test(
        "every protocol is safe under all faults and live once they are healed", .slow,
        arguments: Tier.sample(16, of: Subject.all.flatMap(\.survivors)))
    func survives(trial: Subject.Trial) throws {
        let (system, seeds) = (trial.subject.system, seedRange(trial.subject.seeds))
        for nodes in trial.nodes {
            var options = SimulationOptions.chaos(for: system)
            options.variant = try Variant(parsing: trial.variant).options
            options.nodes = nodes
            trial.subject.load(&options)
            let summary = try SimulationCampaign.run(system, seeds: seeds, options: options)
            #expect(summary.passed == seeds.count, summary.explanation)
            #expect(summary.coverage.crashes > 0)
            #expect(summary.answered > seeds.count * options.operations / 8)
        }
    }

    @Test("every protocol answers every operation and keeps its leader without faults", .slow, arguments: Subject.all)
    func undisturbed(subject: Subject) throws {
        let options = SimulationOptions(for: subject.system)
        let summary = try SimulationCampaign.run(subject.system, seeds: 1...2, options: options)
        #expect(summary.passed == 2, summary.explanation)
        #expect(summary.answered > options.operations && summary.indeterminate == 0)
        #expect(summary.coverage[.leaderElected] <= 2)
    }

    @Test(
        "every protocol has exactly the operation costs stated in its paper", .slow,
        arguments: Tier.sample(14, of: Subject.all.flatMap(\.audits)))
    func costs(trial: Subject.Trial) throws {
        let variant = try Variant(parsing: trial.variant).options
        let rows = try CostAudit.run(trial.subject.system, variant: variant, nodes: trial.nodes)
        for nodes in trial.nodes {
            let kinds = rows.filter { $0.nodes == nodes }.map(\.expected.kind)
            #expect(Set(kinds) == Set(trial.subject.operationKinds))
        }
        for row in rows { #expect(row.isEqual, "\(row)") }
    }

    @Test("every protocol round-trips its messages and rejects truncation and trailing bytes", arguments: Subject.all)
    func messages(subject: Subject) throws {
        try subject.checkMessages()
    }

    @Test("every protocol has an ordeal or a schedule for every planted fault", arguments: Subject.all)
    func complete(subject: Subject) {
        let shown = subject.planted.map(\.fault) + subject.byHand
        #expect(Set(shown) == Set(subject.system.descriptor.mutations.map(\.name)))
    }

    @Test(
        "every protocol fails a check when a planted fault is enabled", .slow,
        arguments: Tier.sample(27, of: Subject.all.flatMap(\.planted)))
    func caught(planted: Subject.Planted) throws {
        try planted.ordeal.expectCatch(of: planted.fault, by: planted.properties)
    }

    @Test(
        "every protocol passes the same seeds without planted faults", .enabled(if: Tier.isAll),
        arguments: Subject.all.flatMap(\.ordeals))
    func unmutated(ordeal: Ordeal) throws {
        try ordeal.expectPass()
    }
}
