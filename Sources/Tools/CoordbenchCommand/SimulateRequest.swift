import Foundation
import Harness
import InputFiles
import ProtocolKit
import Records
import Simulation
import UserText
import Workload

/// The parsed value of `--fault`.
enum RequestedFaults {
    case all
    case none
    case kinds([FaultRates.Kind], mishaps: [String])
    case script([ScheduledFault])

    /// Per-message network faults, as opposed to faults injected at intervals.
    static let mishaps = ["loss", "duplicate", "reorder"]

    /// Every kind's name.
    static var names: [String] { FaultRates.Kind.allCases.map(\.name) + mishaps }

    /// Reads a script. A repeated fault is written out for the first two minutes.
    private static func script(_ text: String, nodes: Int?) throws -> [ScheduledFault] {
        let shortForms = /every | for |former leader|(kill|restart|pause|resume|wipe|power-off) +(all|followers|\w+,)/
        guard text.contains(shortForms) else { return try FaultScript.read(text) }
        let timed = try text.split(separator: ";").flatMap {
            try TimedFault(parsing: $0.trimmed).occurrences(within: .seconds(120))
        }
        if let cued = timed.first(where: { $0.cue != nil }) {
            throw FaultTextError("\(cued)", "a simulation needs a fixed time, such as 2s")
        }
        var expansion = FaultExpansion(nodes: nodes, isSimulated: true)
        let all = try timed.sorted { $0.afterNanoseconds < $1.afterNanoseconds }.flatMap { try expansion.expand($0) }
        return try FaultScript.read(
            all.map { "@\(DurationText.write($0.afterNanoseconds)) \($0.text)" }.joined(separator: "; "))
    }

    init(parsing text: String, nodes: Int?) throws {
        if text.contains("every ") || text.contains("@") || text.first?.isNumber == true {
            self = .script(try Self.script(text, nodes: nodes))
        } else if text == "all" {
            self = .all
        } else if text == "none" {
            self = .none
        } else {
            var kinds: [FaultRates.Kind] = []
            var mishaps: [String] = []
            for part in text.split(separator: ",", omittingEmptySubsequences: false).map(\.trimmed) {
                if let kind = FaultRates.Kind.allCases.first(where: { $0.name == part }) {
                    kinds.append(kind)
                } else if Self.mishaps.contains(part) {
                    mishaps.append(part)
                } else {
                    throw ScenarioError(
                        "no fault '\(part)'\(NearestName.question(for: part, among: Self.names)) There are: "
                            + "\(Self.names.joined(separator: ", ")); all, none, or a script: '@1s kill 0; @2s restart 0'",
                        at: .commandLine("--fault"))
                }
            }
            self = .kinds(kinds, mishaps: mishaps)
        }
    }
}

/// Planted faults of the runtime, which test the checkers.
enum RuntimeMutation: String, CaseIterable {
    /// Syncs are announced before they are done.
    case announceBeforeSync = "announce-before-sync"
    /// Damage on a disk isn't noticed.
    case ignoreChecksum = "ignore-checksum"
}

/// A validated simulation request, independent of the system's type.
struct SimulateRequest {
    let flags: SimulateFlags
    let variant: Variant
    let seeds: ClosedRange<UInt64>
    let faults: RequestedFaults
    let setting: SimulateSetting

    init(_ flags: SimulateFlags, _ variant: Variant, _ entry: ClusterEntry) throws {
        self.flags = flags
        self.variant = variant
        let runtimeMutation = flags.mutation.flatMap(RuntimeMutation.init)
        let mutation = runtimeMutation == nil ? flags.mutation : nil
        try Self.checkOptions(variant, mutation, entry)
        seeds = try ClosedRange<UInt64>(parsing: flags.seeds ?? "1..100")
        let mix = try flags.workload.map { try OperationMix(parsing: $0, allowedKinds: entry.service.kinds) }
        faults = try RequestedFaults(parsing: flags.fault ?? "all", nodes: flags.nodes)
        let choices = SimulateChoices(
            flags: flags, variant: variant.options, seed: seeds.lowerBound, mix: mix, faults: faults,
            regions: try flags.regionMatrix.map(RegionMatrix.init(named:)) ?? .lan,
            delay: try flags.delay.map(Self.distribution),
            runtimeMutation: runtimeMutation, mutation: mutation)
        try Self.check(flags, entry.descriptor)
        setting = try SimulateSetting(choices, for: entry.simulated)
        try checkScript()
        if case .script(let script) = setting.options.faults {
            for item in script { try item.fault.check(against: entry.simulated.crashPoints) }
            // A stand-in may have options that the named system lacks.
            let names = entry.descriptor.options.map(\.name)
            let known = VariantOptions(setting.options.variant.values.filter { names.contains($0.name) })
            let roles = ClusterRoles(of: try entry.make(known), nodes: setting.options.nodes)
            for case .order(let order) in script.map(\.fault) {
                guard let objection = Roster.objection(toKindOf: order, by: roles.roster) else { continue }
                throw ScenarioError("\(variant) can't do '\(order)': \(objection)", at: .commandLine("--fault"))
            }
            try FaultScript.check(script, against: roles)
        }
    }

    /// Validates the options, adding the runtime's planted faults to the suggestions for an unknown one.
    private static func checkOptions(
        _ variant: Variant, _ mutation: String?, _ entry: ClusterEntry
    ) throws(OptionError) {
        do throws(OptionError) {
            try entry.make(variant.options, mutation: mutation)
        } catch {
            guard case .unknownMutation(let name, let valid) = error else { throw error }
            throw .unknownMutation(name, valid: valid + RuntimeMutation.allCases.map(\.rawValue))
        }
    }

    private static func check(_ flags: SimulateFlags, _ descriptor: SystemDescriptor) throws(ScenarioError) {
        if let nodes = flags.nodes { try descriptor.check(nodes: nodes) }
        if flags.fault != nil, let clause = flags.circumstances.first(where: SimulationOptions.choosesFaults) {
            throw ScenarioError("'\(clause)' has no effect with --fault; give one of them", at: .commandLine("--with"))
        }
        let bounds = [
            ("--operations", flags.operations, 1...100_000), ("--clients", flags.clients, 1...64),
            ("--users", flags.users, 1...64), ("--keys", flags.keys, 1...1_000_000),
        ]
        for case (let flag, let value?, let range) in bounds where !range.contains(value) {
            throw ScenarioError(
                "\(value) \(flag.dropFirst(2)); \(range.lowerBound) to \(range.upperBound) are possible",
                at: .commandLine(flag))
        }
    }

    private func checkScript() throws(ScenarioError) {
        guard case .script(let script) = setting.options.faults else { return }
        let (nodes, clients) = (setting.options.nodes, setting.options.clients)
        for item in script {
            if let stranger = item.fault.nodes.first(where: { Int($0.rawValue) >= nodes }) {
                throw ScenarioError(
                    "'\(item.fault)' names node \(stranger); there are 0 to \(nodes - 1)", at: .commandLine("--fault"))
            }
            if let stranger = item.fault.clients.first(where: { $0 >= clients }) {
                throw ScenarioError(
                    "'\(item.fault)' names client c\(stranger); there are c0 to c\(clients - 1)",
                    at: .commandLine("--fault"))
            }
        }
    }

    private static func distribution(_ text: String) throws(ScenarioError) -> DelayDistribution {
        if let known = DelayDistribution(parsing: text) { return known }
        let forms = DelayDistribution.forms.map { "'\($0)'" }.joined(separator: ", ")
        throw ScenarioError("no delay '\(text)'; write it as \(forms)", at: .commandLine("--delay"))
    }

    /// Explains which requested faults are omitted or behave differently for this system.
    func notes(_ world: FaultWorld) -> [String] {
        let wanted: [FaultRates.Kind]
        let mishaps: [String]
        switch faults {
        case .none, .script: return setting.notes(world)
        case .all:
            guard case .random(let rates, _) = setting.options.faults else { return setting.notes(world) }
            wanted = FaultRates.Kind.allCases.filter {
                rates[$0].interval > 0 && (!$0.isParticular || rates[$0] != FaultRates.chaos[$0])
            }
            mishaps = RequestedFaults.mishaps
        case .kinds(let kinds, let others): (wanted, mishaps) = (kinds, others)
        }
        var notes = setting.notes(world)
        if world.durability == .memory, world.allows(.crash) {
            notes.append("durability memory: a node that crashes forgets everything, so it is started as a replacement")
        }
        var omitted = wanted.compactMap { kind in world.objection(to: kind).map { (name: kind.name, reason: $0) } }
        if let reason = world.objectionToMishaps { omitted += mishaps.map { ($0, reason) } }
        let reasons = omitted.map { $0.reason }.uniqued()
        return notes
            + reasons.map { reason in
                let names = omitted.filter { $0.reason == reason }.map(\.name)
                return "left out: \(names.joined(separator: ", ")); \(reason)"
            }
    }
}

extension SystemDescriptor {
    /// Checks the value of `--nodes`.
    func check(nodes: Int) throws(ScenarioError) {
        guard !nodeRange.contains(nodes) else { return }
        throw ScenarioError(
            "\(name) can't run on \(nodes) nodes; it takes \(nodeRange.lowerBound) to \(nodeRange.upperBound)",
            at: .commandLine("--nodes"))
    }
}

extension ClosedRange<UInt64> {
    /// The maximum number of seeds in a campaign.
    static var mostSeeds: UInt64 { 10_000_000 }

    /// Parses a seed or a range of seeds: `7` or `1..100`.
    init(parsing text: String) throws(ScenarioError) {
        let parts = text.split(separator: "..", omittingEmptySubsequences: false).map { UInt64($0) }
        guard let first = parts.first ?? nil, parts.count <= 2, let last = parts.last ?? nil, first <= last,
            last - first < Self.mostSeeds
        else {
            throw ScenarioError(
                "seeds can't be '\(text)': a number or a range of at most \(Self.mostSeeds); for example 7, 1..100",
                at: .commandLine("--seeds"))
        }
        self = first...last
    }
}
