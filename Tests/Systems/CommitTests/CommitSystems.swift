import ProtocolKit
import Simulation

@testable import Commit

/// The commit protocols as simulations take them, by name.
struct CommitSystems: SystemRegistry {
    private var systems: [String: SimulatedSystem] = [:]

    static let all: [String: SimulatedSystem] = {
        var registry = CommitSystems()
        registerCommit(&registry)
        return registry.systems
    }()

    mutating func add<System: ClusterSystem>(_ system: System.Type) {
        systems[System.descriptor.name] = SimulatedSystem(system)
    }
}

/// A combination of load and faults that exercises particular rules.
enum CommitShape: String, CaseIterable {
    /// Every kind of fault, with enough accounts for the balances to reveal which unanswered transfers happened.
    case chaos
    /// The same on a few accounts: many lock conflicts, and empty accounts.
    case crowded
    /// Crashes only, with slow disks so that many happen during a sync.
    case crashes

    func options(_ text: String, mutation: String? = nil) throws -> (system: SimulatedSystem, SimulationOptions) {
        let variant = try Variant(parsing: text)
        guard let system = CommitSystems.all[variant.system] else { throw OptionError.malformed(text) }
        var options = SimulationOptions.chaos(for: system)
        let isLongLived = ["saga", "tcc", "outbox"].contains(variant.system)
        let usual = isLongLived ? [("step-timeout", self == .crashes ? "20" : "40")] : [("vote-timeout", "200")]
        options.variant = VariantOptions([("checkpoint", "50")] + usual + variant.options.values)
        options.mutation = mutation
        options.operations = 150
        options.workload.keyCount = self != .crowded ? 600 : isLongLived ? 40 : 8
        options.workload.mix = try .init(parsing: "transfer=70,local=5,payout=5,overdraft=5,audit=15")
        options.operationTimeoutNanoseconds = .seconds(10)
        options.thinkNanoseconds = .milliseconds(10)
        if self == .crashes {
            var rates = FaultRates()
            rates[.crash] = .init(every: .milliseconds(40), lasting: .milliseconds(1)...(.milliseconds(60)))
            rates[.crashPoint] = .init(every: .milliseconds(60), lasting: .milliseconds(1)...(.milliseconds(60)))
            options.faults = .random(rates, swarm: false)
            options.disk.minimumSyncNanoseconds = .milliseconds(1)
            options.disk.maximumSyncNanoseconds = .milliseconds(10)
        }
        return (system, options)
    }
}
