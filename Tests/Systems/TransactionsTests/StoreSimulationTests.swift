import Foundation
import Isolation
import ProtocolKit
import Simulation
import Testing
import Tier
import Transactions

@Suite("Transactional stores in the simulator")
struct StoreSimulationTests {
    private static let seeds = UInt64(ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"] ?? "") ?? 3
    private static let systems: [String: SimulatedSystem] = [
        "2pl": SimulatedSystem(TwoPhaseLockingSystem.self), "occ": SimulatedSystem(OptimisticSystem.self),
        "mvcc": SimulatedSystem(MultiVersionSystem.self), "percolator": SimulatedSystem(PercolatorSystem.self),
    ]
    static let variants = [
        "2pl[locking=wait-die]", "2pl[locking=wound-wait]", "2pl[locking=no-wait]", "occ", "mvcc[level=read-committed]",
        "mvcc[level=snapshot-isolation]", "mvcc[level=serializable]", "percolator",
    ]

    private func setting(_ text: String, _ clauses: [String]) throws -> (SimulatedSystem, SimulationOptions) {
        let variant = try Variant(parsing: text)
        let system = try #require(Self.systems[variant.system])
        var options = SimulationOptions.usual(for: system)
        options.choose(variant.options)
        for clause in clauses { try options.apply(clause, for: system) }
        return (system, options)
    }

    @Test("under faults each keeps its level, makes progress and leaves no lock", .slow, arguments: variants, [1, 4])
    func faults(variant: String, nodes: Int) throws {
        let (system, options) = try setting(variant, ["nodes \(nodes)", "operations 100"])
        let summary = try SimulationCampaign.run(system, seeds: 1...Self.seeds, options: options)
        let explanation = (summary.failures + summary.unknown).prefix(2).map { "seed \($0.seed): \($0.outcome)" }
        #expect(
            summary.passed == summary.seeds,
            "\(summary.failureCount) violated, \(summary.unknownCount) unknown: \(explanation)")
    }

    @Test(
        "each level of mvcc shows the anomalies that it allows, and no others",
        arguments: [
            ("read-committed", [Anomaly.lostUpdate, .single, .writeSkew], Anomaly.nonadjacent),
            ("snapshot-isolation", [.writeSkew], .realTime), ("serializable", [], .realTime),
        ])
    func anomalies(level: String, expected: [Anomaly], possible: Anomaly) throws {
        let (system, options) = try setting("mvcc[level=\(level)]", ["seeds alike", "faults none", "think 1ms"])
        let figures = try Simulation(system, options: options).run().figures
        let seen = Anomaly.allCases.filter { anomaly in figures.contains { $0 == (anomaly.figureName, 1) } }
        #expect(seen.filter { $0 != possible } == expected)
        #expect(figures.contains { $0.name == "dirty_audits_share" && ($0.value > 0) == (level == "read-committed") })
    }

    @Test(
        "transfers and audits cost exactly what is declared", .slow, arguments: variants,
        [1, 2, 4])
    func costs(variant: String, nodes: Int) throws {
        let (system, options) = try setting(variant, [])
        let rows = try CostAudit.run(system, variant: options.variant, nodes: [nodes])
        #expect(rows.count == 2)
        for row in rows { #expect(row.isEqual, "\(row)") }
    }
}
