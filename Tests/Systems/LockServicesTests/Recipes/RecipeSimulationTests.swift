import Foundation
import Locks
import ProtocolKit
import Simulation
import Testing
import Tier

@testable import LockServices

/// The number of seeds per case, if `COORDBENCH_SEEDS` overrides the default.
private let seedCount = ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"].flatMap(UInt64.init)

@Suite("Lock recipes, simulated")
struct RecipeSimulationTests {
    /// A load that exercises particular rules.
    enum Shape: CaseIterable {
        /// Holds well within their leases, on two locks.
        case ordinary
        /// Long holds of one lock. Users time out, and connections break.
        case impatient
        /// Holders are paused and killed, and others get the lock meanwhile.
        case paused
        /// Nothing fails and no operation times out. So a client that isn't woken waits for ever.
        case patient

        func options(for system: SimulatedSystem, mutation: String? = nil) -> SimulationOptions {
            var options = SimulationOptions.chaos(for: system)
            options.mutation = mutation
            options.operations = 80
            options.thinkNanoseconds = .milliseconds(5)
            options.workload.keyCount = 1
            options.workload.leaseNanoseconds = .milliseconds(200)
            options.workload.holdNanoseconds = .milliseconds(20)
            switch self {
            case .ordinary:
                options.variant = VariantOptions([("snapshot-bytes", "4096")])
                options.workload.keyCount = 2
                options.workload.holdNanoseconds = .milliseconds(3)
            case .impatient:
                options.operationTimeoutNanoseconds = .milliseconds(120)
                options.livenessLimitNanoseconds = .seconds(4)
                options.workload.holdNanoseconds = .milliseconds(30)
                options.variesBySeed = false
                var rates = FaultRates()
                rates[.disconnect] = .init(every: .milliseconds(60))
                options.faults = .random(rates, swarm: false)
            case .paused:
                options.workload.holdNanoseconds = .milliseconds(60)
                options.variesBySeed = false
                var rates = FaultRates()
                rates[.clientPause] = .init(
                    every: .milliseconds(300), lasting: .milliseconds(100)...(.milliseconds(900)))
                rates[.clientCrash] = .init(every: .milliseconds(900), lasting: .milliseconds(5)...(.milliseconds(400)))
                options.faults = .random(rates, swarm: false)
            case .patient:
                options.operations = 50
                options.operationTimeoutNanoseconds = .seconds(60)
                options.variesBySeed = false
                options.faults = .none
                (options.network.loss, options.network.duplication, options.network.reordering) = (0, 0, 0)
                options.chaosLimitNanoseconds = .seconds(3)
                options.livenessLimitNanoseconds = .seconds(3)
            }
            return options
        }
    }

    enum Recipe: CaseIterable {
        case zookeeper, etcd

        var system: SimulatedSystem {
            switch self {
            case .zookeeper: SimulatedSystem(ZooKeeperRecipeSystem.self)
            case .etcd: SimulatedSystem(EtcdRecipeSystem.self)
            }
        }
    }

    /// The planted faults, each with a load that exposes it.
    static let faults: [(name: String, shape: Shape)] = [
        ("no-second-look", .impatient), ("late-watch", .patient), ("keep-withdrawn", .impatient),
        ("forget-lost-reply", .impatient), ("lose-watches", .patient), ("end-keys-early", .impatient),
        ("no-fence", .paused),
    ]

    @Test("every property holds under node, link and client faults", .slow, arguments: Recipe.allCases, Shape.allCases)
    func holds(recipe: Recipe, shape: Shape) throws {
        let system = recipe.system
        let summary = try SimulationCampaign.run(
            system, seeds: 1...(seedCount ?? 3), options: shape.options(for: system), workers: 2)

        #expect(summary.failureCount == 0, "\(summary.failures.first.map { "seed \($0.seed): \($0.outcome)" } ?? "")")
        #expect(summary.passed >= summary.seeds * 3 / 4, "\(summary.unknown.first?.outcome.description ?? "")")
        if shape == .ordinary { #expect(summary.coverage.crashes > 0 && summary.coverage[.snapshotTaken] > 0) }
        if shape == .paused { #expect(summary.coverage.clientsPaused > 0 && summary.coverage.clientsCrashed > 0) }
    }

    @Test("each planted fault is caught", .slow, arguments: Recipe.allCases, faults)
    func catches(recipe: Recipe, fault: (name: String, shape: Shape)) throws {
        let system = recipe.system
        let summary = try SimulationCampaign.run(
            system, seeds: 1...(seedCount ?? 40), options: fault.shape.options(for: system, mutation: fault.name),
            workers: 2, stopsAtFailure: true)

        #expect(summary.failureCount > 0, "\(fault.name) survived \(summary.seeds) seeds")
    }

    @Test("every planted fault has its test", arguments: Recipe.allCases)
    func allFaults(recipe: Recipe) {
        #expect(recipe.system.descriptor.mutations.map(\.name).sorted() == Self.faults.map(\.name).sorted())
    }

    @Test("measured costs equal the declared costs", .slow, arguments: Recipe.allCases)
    func costs(recipe: Recipe) throws {
        let rows = try CostAudit.run(recipe.system, nodes: [1, 3, 5])
        #expect(rows.count == 9)
        for row in rows { #expect(row.isEqual, "\(row)") }
    }
}
