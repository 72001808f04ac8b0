import Harness
import InputFiles
import ProtocolKit
import Records
import Simulation
import Workload

/// The values of the flags of `simulate`, parsed.
struct SimulateChoices {
    let flags: SimulateFlags
    let variant: VariantOptions
    let seed: UInt64
    let mix: OperationMix?
    let faults: RequestedFaults
    let regions: RegionMatrix
    let delay: DelayDistribution?
    let runtimeMutation: RuntimeMutation?
    /// A planted fault of the system.
    let mutation: String?
}

/// The system and the options that are simulated. Each of these overrides those before it: the simulator's defaults,
/// the circumstances of the system, those of its planted fault, `--with`, the other flags.
struct SimulateSetting {
    /// The named system, or the stand-in for its planted fault.
    let system: SimulatedSystem
    /// The options shared by the runs of all seeds.
    private(set) var options: SimulationOptions
    /// The options before the flags for single values are applied.
    let usual: SimulationOptions
    /// The circumstances that no flag overrides.
    let circumstances: [String]
    private let choices: SimulateChoices
    /// Whether the planted fault's circumstances are left out, because they don't fit the flags.
    private var isPlain = false

    init(_ choices: SimulateChoices, for system: SimulatedSystem) throws {
        let planted =
            choices.mutation.map { system.type.circumstances(for: $0) } ?? choices.runtimeMutation?.circumstances ?? []
        if let fitting = try? SimulateSetting(choices, system, planted), fitting.isValid {
            self = fitting
        } else {
            self = try SimulateSetting(choices, system, [])
            isPlain = !planted.clauses.isEmpty || planted.standIn != nil
        }
    }

    private init(_ choices: SimulateChoices, _ named: SimulatedSystem, _ planted: Circumstances) throws {
        self.choices = choices
        system = planted.standIn.map { SimulatedSystem($0) } ?? named
        var usual = SimulationOptions.usual(for: system)
        let clauses = planted.clauses + choices.flags.circumstances
        do {
            for clause in planted.clauses { try usual.apply(clause, for: system) }
            for clause in choices.flags.circumstances { try usual.choose(clause, for: system) }
        } catch {
            throw ScenarioError("\(error)", at: .commandLine("--with"))
        }
        self.usual = usual
        options = usual
        let all = system.type.circumstances(for: nil).clauses + clauses
        circumstances = (planted.standIn.map { [$0.summary] } ?? []) + Self.remaining(of: all, choices, usual)
        applyFaults()
        applyValues()
    }

    private var isValid: Bool {
        guard (try? Simulation(system, options: options)) != nil,
            options.workload.mix.kinds.allSatisfy(system.kinds.contains)
        else { return false }
        guard choices.flags.fault == nil, case .script(let script) = options.faults else { return true }
        return script.allSatisfy { item in
            item.fault.nodes.allSatisfy { Int($0.rawValue) < options.nodes }
                && item.fault.clients.allSatisfy { $0 < options.clients }
        }
    }

    // MARK: Flags

    private mutating func applyFaults() {
        let plain = SimulationOptions.chaos(for: system)
        guard choices.flags.fault != nil else { return }
        options.faults = plain.faults
        let network = plain.network
        (options.network.loss, options.network.duplication) = (network.loss, network.duplication)
        options.network.reordering = network.reordering
        switch choices.faults {
        case .all: break
        case .none:
            options = options.replaying([])
            (options.faults, options.variesBySeed, options.clocks) = (.none, false, ClockOptions())
        case .kinds(let kinds, let mishaps): enableOnly(kinds, mishaps)
        case .script(let script): options = options.replaying(script)
        }
    }

    /// Enables exactly the given kinds of fault for every seed.
    private mutating func enableOnly(_ kinds: [FaultRates.Kind], _ mishaps: [String]) {
        var rates = FaultRates()
        let chaos = FaultRates.chaos
        for kind in kinds {
            rates[kind] = chaos[kind].interval > 0 ? chaos[kind] : FaultRates.Rate(every: .milliseconds(300))
        }
        options.faults = .random(rates, swarm: false)
        options.network.variesMishaps = false
        if !mishaps.contains("loss") { options.network.loss = 0 }
        if !mishaps.contains("duplicate") { options.network.duplication = 0 }
        if !mishaps.contains("reorder") { options.network.reordering = 0 }
    }

    private mutating func applyValues() {
        let flags = choices.flags
        options.choose(choices.variant)
        options.mutation = choices.mutation
        options.disk.lieAboutSync = choices.runtimeMutation == .announceBeforeSync
        options.disk.ignoresChecksums = choices.runtimeMutation == .ignoreChecksum
        options.nodes = flags.nodes ?? usual.nodes
        options.operations = flags.operations ?? usual.operations
        options.clients = flags.clients ?? usual.clients
        options.usersPerClient = flags.users ?? usual.usersPerClient
        options.workload.mix = choices.mix ?? usual.workload.mix
        options.workload.keyCount = flags.keys ?? usual.workload.keyCount
        options.durability = flags.durability ?? usual.durability
        if choices.regions != .lan { options.spread(over: choices.regions) }
        if let delay = choices.delay { (options.network.delay, options.followsPace) = (delay, true) }
        options.seed = choices.seed
    }

    // MARK: What is printed

    /// The clauses that neither a flag nor a later clause overrides. The system's options come first, in one clause.
    private static func remaining(
        of clauses: [String], _ choices: SimulateChoices, _ usual: SimulationOptions
    ) -> [String] {
        let flags = choices.flags
        var names = Set(flags.givenForRuns.map { $0.dropFirst(2) }).subtracting(["seeds", "delay"]).union(["options"])
        if flags.nodes != nil { names.insert("nodes") }
        if flags.delay != nil { names.insert("messages") }
        let kept = clauses.reversed().filter { clause in
            (flags.fault == nil || !SimulationOptions.choosesFaults(clause))
                && names.insert(clause.prefix { $0 != " " }).inserted
        }
        let options = VariantOptions(usual.variant.values.filter { choices.variant[$0.name] == nil })
        return (options.values.isEmpty ? [] : ["options \(options.text)"]) + kept.reversed()
    }

    /// Warnings about a planted fault that these runs may not show.
    func notes(_ world: FaultWorld) -> [String] {
        guard let name = choices.flags.mutation else { return [] }
        if isPlain { return ["the circumstances that expose \(name) don't fit these flags, and are left out"] }
        let objection: String? =
            switch choices.runtimeMutation {
            case .announceBeforeSync: world.durability == .synced ? nil : "nothing is synced"
            case .ignoreChecksum: choices.flags.fault?.contains("@") == true ? nil : world.objection(to: .bitFlip)
            case nil: nil
            }
        return objection.map { ["--mutation \(name) has no effect: \($0)"] } ?? []
    }
}

extension RuntimeMutation {
    /// Frequent faults of the kind that the runtime's rule guards against.
    fileprivate var circumstances: Circumstances {
        switch self {
        case .announceBeforeSync: ["faults all", "blackout every 400ms for 5ms..100ms"]
        case .ignoreChecksum: ["faults all", "bit-flip every 200ms for 5ms..100ms"]
        }
    }
}
