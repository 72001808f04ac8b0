import Glibc
import Records

/// The arguments of `coordbench run`: systems or scenario files, and flags.
package struct RunRequest: Sendable {
    package var scenarios: [Scenario]

    /// Reads the request.
    ///
    /// - Parameters:
    ///   - arguments: names of systems, or scenarios: paths of files (`.yaml`, `.yml`) or names of shipped ones; not both.
    ///   - flags: the texts given for each field; they override a file's values.
    /// - Throws: ``ScenarioError``.
    package init(
        arguments: [String], flags: [(field: TrialSetting, values: [String])]
    ) throws(ScenarioError) {
        let files = arguments.filter(Self.isFile)
        guard !files.isEmpty else {
            scenarios = [try Scenario(flags: [(.systems, arguments)] + flags)]
            return
        }
        if let system = arguments.first(where: { !Self.isFile($0) }) {
            throw ScenarioError(
                "'\(system)' is a system and '\(files[0])' a scenario; name one or the other",
                at: .commandLine("arguments"))
        }
        scenarios = []
        for file in files {
            var scenario = try ScenarioFile.read(file)
            try scenario.override(with: flags)
            scenarios.append(scenario)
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
        return try Plan(scenarios, catalogue: catalogue, servers: servers)
    }

    /// Whether an argument names a scenario, and not a system.
    package static func isFile(_ argument: String) -> Bool {
        argument.hasSuffix(".yaml") || argument.hasSuffix(".yml") || Distribution.current.scenarios[argument] != nil
    }
}

extension ScenarioFile {
    /// Reads a file from disk, or the shipped scenario of that name.
    ///
    /// - Throws: ``ScenarioError`` if it can't be read or is wrong.
    package static func read(_ path: String) throws(ScenarioError) -> Scenario {
        if let shipped = Distribution.current.scenarios[path] { return try parse(shipped, path: path) }
        return try parse(try text(of: path), path: path)
    }

    /// Reads a file's text, up to one byte more than ``largestBytes``.
    package static func text(of path: String) throws(ScenarioError) -> String {
        let place = ScenarioPlace.file(path: path, line: 1, column: 1)
        guard let file = fopen(path, "r") else {
            let reason = String(cString: strerror(errno))
            throw ScenarioError(
                "can't be opened: \(reason)\(Distribution.current.question(for: path) ?? "")", at: place)
        }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: largestBytes + 1)
        let count = fread(&bytes, 1, bytes.count, file)
        if ferror(file) != 0 {
            throw ScenarioError("can't be read: \(String(cString: strerror(errno)))", at: place)
        }
        guard let text = String(validating: bytes.prefix(count), as: UTF8.self) else {
            throw ScenarioError("is not UTF-8 text", at: place)
        }
        return text
    }
}
