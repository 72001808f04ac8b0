import Analysis
import Harness
import InputFiles
import ProtocolKit
import Records
import Yams

/// Reads gate files in YAML.
///
///     name: protocols
///     checks:
///       - name: costs
///         kind: exact
///         systems: [raft, 2pc]
///         require: [messages_per_op == audit, put.message_delays == 4]
///       - name: raft under load
///         kind: stored
///         trials: {systems: raft, clients: 8, repetitions: 5}
///         require: [latency_p99 <= baseline * 1.5, verdict == correct]
///       - name: this change
///         kind: paired
///         scenario: ../Scenarios/consensus.yaml
///         metrics: [throughput, latency_p99]
///         margin: 2%
///         budget: 5m
///
/// Paths are relative to the gate file's folder.
package struct GateFile {
    package static let mostChecks = 200

    static let topKeys = ["name", "description", "checks"]

    let path: String
    let catalogue: SystemCatalogue
    let yaml: YAMLFile

    init(path: String, catalogue: SystemCatalogue) {
        self.path = path
        self.catalogue = catalogue
        yaml = YAMLFile(path: path, prefersOwnFolder: true)
    }

    /// Reads a file from disk, or the shipped gate of that name.
    ///
    /// - Throws: `ScenarioError` if it can't be read or is wrong, with line and column.
    package static func read(_ path: String, catalogue: SystemCatalogue) throws(ScenarioError) -> Gate {
        let text = try isShipped(path) ? Distribution.current.gates[path] : InputFile.text(of: path)
        return try parse(text ?? "", path: path, catalogue: catalogue)
    }

    /// Whether a path is the name of a shipped gate. A file of that name comes first.
    package static func isShipped(_ path: String) -> Bool {
        Distribution.current.gates[path] != nil && AtomicFile.size(of: path) == nil
    }

    /// Reads a file's text; `path` is used in error messages and to resolve scenario paths.
    ///
    /// - Throws: `ScenarioError` with line and column.
    package static func parse(
        _ text: String, path: String, catalogue: SystemCatalogue
    ) throws(ScenarioError) -> Gate {
        let file = GateFile(path: path, catalogue: catalogue)
        guard text.utf8.count <= ScenarioFile.largestBytes else {
            throw ScenarioError("the file has more than \(ScenarioFile.largestBytes) bytes", at: file.yaml.start)
        }
        return try file.gate(try file.yaml.compose(text, needs: "checks"))
    }

    private func gate(_ root: Node) throws(ScenarioError) -> Gate {
        let top = try yaml.mapping(root, what: "a gate file")
        for (key, _) in top where !Self.topKeys.contains(key.value) { throw yaml.unknown(key, valid: Self.topKeys) }
        guard let list = top.first(where: { $0.key.value == "checks" })?.node else {
            throw ScenarioError("checks: is missing; expected a list of checks", at: yaml.place(root))
        }
        guard let entries = list.sequence else {
            throw ScenarioError("checks must be a list, each entry beginning with '- '", at: yaml.place(list))
        }
        guard !entries.isEmpty else {
            throw ScenarioError("checks is empty: a gate that checks nothing can't pass", at: yaml.place(list))
        }
        guard entries.count <= Self.mostChecks else {
            throw ScenarioError("checks has more than \(Self.mostChecks) entries", at: yaml.place(list))
        }
        var checks: [PlannedCheck] = []
        for entry in entries {
            let check = try GateCheckReader(self, entry).check()
            guard !checks.contains(where: { $0.name == check.name }) else {
                throw ScenarioError(
                    "there are two checks '\(check.name)'; give each a name: of its own", at: check.place)
            }
            checks.append(check)
        }
        return Gate(
            name: try yaml.word(top, "name") ?? yaml.stem, summary: try yaml.word(top, "description") ?? "",
            checks: checks)
    }
}
