import InputFiles
import ProtocolKit
import Records
import SystemFiles
import UserText

/// The arguments of `coordbench run`: systems or scenario files, and flags.
package struct RunRequest: Sendable {
    package var scenarios: [Scenario]

    /// Reads the request.
    ///
    /// - Parameters:
    ///   - arguments: systems, by name or by file, or scenarios: paths of files (`.yaml`, `.yml`) or names of shipped ones; not both.
    ///     One more may be a workload file of YCSB.
    ///   - flags: the texts given for each field; they override a file's values.
    /// - Throws: ``ScenarioError``.
    package init(
        arguments: [String], flags: [(field: TrialSetting, values: [String])]
    ) throws(ScenarioError) {
        let workloads = arguments.filter { !Self.isFile($0) && !Self.isSystemFile($0) && WorkloadFile.isNamed($0) }
        guard workloads.count <= 1 else {
            throw ScenarioError(
                "'\(workloads[1])' is a second workload; run each by itself", at: .commandLine("arguments"))
        }
        let arguments = arguments.filter { !workloads.contains($0) }
        let files = arguments.filter(Self.isFile)
        if let file = files.first, let system = arguments.first(where: { !Self.isFile($0) }) {
            throw ScenarioError(
                "'\(system)' is a system and '\(file)' a scenario; name one or the other", at: .commandLine("arguments")
            )
        }
        scenarios =
            files.isEmpty
            ? [try Scenario(flags: [(.systems, arguments)])]
            : try files.map { path throws(ScenarioError) in try ScenarioFile.read(path) }
        let workload = try workloads.first.map(WorkloadFile.init(path:))
        for index in scenarios.indices {
            if let workload { try scenarios[index].apply(workload) }
            try scenarios[index].override(with: flags)
        }
    }

    /// The plan for the request.
    ///
    /// - Parameters:
    ///   - quick: limits of a trial, for a quick look.
    ///   - servers: the identities of external servers.
    /// - Throws: ``ScenarioError``.
    package func plan(
        catalogue: SystemCatalogue, quick: QuickLimits? = nil, servers: KnownServers = .none
    ) throws(ScenarioError) -> Plan {
        var scenarios = scenarios
        if let quick {
            for index in scenarios.indices { scenarios[index].shorten(to: quick) }
        }
        guard let only = scenarios.first, !only.workload.settings.isEmpty, only.matrices[0].systems.isEmpty,
            only.matrices[0].connect.isEmpty,
            let store = catalogue.stores(forMix: only.matrices[0].mix.map(\.value).joined()).first
        else { return try Plan(scenarios, catalogue: catalogue, servers: servers) }
        scenarios[0].matrices[0].systems = [Placed(Variant(system: store), at: .builtIn)]
        var plan = try Plan(scenarios, catalogue: catalogue, servers: servers)
        plan.notes.append("no system is named, so the workload runs on \(store)")
        return plan
    }

    /// Removes the systems whose programs aren't installed, and returns the reason for each.
    ///
    /// - Throws: the first reason if no system is left.
    package mutating func leaveOutMissingPrograms(of plan: Plan, catalogue: SystemCatalogue) throws -> [String] {
        let missing = plan.trials.compactMap { trial -> (variant: String, error: any Error)? in
            guard case .failure(let error) = Result(catching: { try catalogue.checkPrograms(of: trial) }) else {
                return nil
            }
            return (trial.variant, error)
        }
        if missing.count == plan.trials.count, let first = missing.first { throw first.error }
        for index in scenarios.indices {
            scenarios[index].matrices = scenarios[index].matrices.compactMap { matrix in
                var rest = matrix
                rest.systems.removeAll { name in
                    matrix.connect.isEmpty
                        && missing.contains { $0.variant == (try? catalogue.variant("\(name.value)"))?.description }
                }
                return rest.systems.isEmpty && !matrix.systems.isEmpty ? nil : rest
            }
        }
        scenarios.removeAll { $0.matrices.isEmpty }
        return missing.map { "\($0.variant) is left out: \($0.error)" }.uniqued()
    }

    /// Whether an argument names a scenario, and not a system.
    package static func isFile(_ argument: String) -> Bool {
        let name = argument.lowercased()
        let hasEnding = [".yaml", ".yml", ".yaml.gz", ".yml.gz", ".yaml.txt", ".json"].contains(where: name.hasSuffix)
        return hasEnding && !SystemFile.describesSystem(argument) || Distribution.current.scenarios[argument] != nil
    }

    /// Whether an argument names a system file or a Maelstrom node, with options or without.
    package static func isSystemFile(_ argument: String) -> Bool {
        let name = String(argument.prefix { $0 != "[" })
        return SystemFile.isNamed(name) && (name != argument || !isFile(name))
    }
}

extension ScenarioFile {
    /// Reads a file from disk, or the shipped scenario of that name.
    ///
    /// - Throws: ``ScenarioError`` if it can't be read or is wrong.
    package static func read(_ path: String, prefersOwnFolder: Bool = false) throws(ScenarioError) -> Scenario {
        if let shipped = Distribution.current.scenarios[path] { return try parse(shipped, path: path) }
        return try parse(try InputFile.text(of: path), path: path, prefersOwnFolder: prefersOwnFolder)
    }
}
