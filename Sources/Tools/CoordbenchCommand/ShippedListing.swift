import Analysis
import Gates
import Harness
import Records

/// The scenarios or the gates that are built into the program, for `coordbench list`.
struct ShippedListing: Encodable {
    struct File: Encodable {
        var name: String
        var description: String
    }

    var scenarios: [File]?
    var gates: [File]?

    /// The listing that a word asks for; nil for any other word.
    init?(_ word: String?) throws(ScenarioError) {
        let shipped = Distribution.current
        switch word {
        case "scenarios":
            scenarios = try shipped.scenarios.keys.sorted().map { name throws(ScenarioError) in
                File(name: name, description: try ScenarioFile.read(name).summary)
            }
        case "gates":
            gates = try shipped.gates.keys.sorted().map { name throws(ScenarioError) in
                File(name: name, description: try GateFile.read(name, catalogue: .offered).summary)
            }
        default: return nil
        }
    }

    func text(width: Int) -> String {
        let files = scenarios ?? gates ?? []
        guard !files.isEmpty else { return "This program has none built in." }
        let indent = (files.map(\.name.count).max() ?? 0) + 2
        var lines: [String] = []
        for file in files {
            var line = file.name + String(repeating: " ", count: indent - file.name.count - 1)
            for word in file.description.split(whereSeparator: \.isWhitespace) {
                if line.count >= indent, line.count + 1 + word.count > width {
                    lines.append(line)
                    line = String(repeating: " ", count: indent - 1)
                }
                line += " \(word)"
            }
            lines.append(line)
        }
        return lines.joined(separator: "\n")
            + "\n\n'coordbench \(gates == nil ? "run" : "gate") NAME' runs one, and 'coordbench list NAME' prints its file."
    }
}
