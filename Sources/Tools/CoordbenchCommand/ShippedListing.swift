import Analysis
import Gates
import Harness
import InputFiles
import Records
import Reporting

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

    var text: String {
        let command = gates == nil ? "run" : "gate"
        return Self.text(
            of: scenarios ?? gates ?? [],
            hint: "'coordbench \(command) NAME' runs one, and 'coordbench list NAME' prints its file.")
    }

    static func text(of files: [File], hint: String) -> String {
        files.isEmpty
            ? "This program has none built in."
            : (lines(of: files) + [""] + Terminal.listStyle.paragraph(hint)).joined(separator: "\n")
    }

    /// Names in one column, and their descriptions wrapped beside them.
    static func lines(of files: [File], indent: String = "") -> [String] {
        let width = (files.map(\.name.count).max() ?? 0) + 2
        return files.flatMap { file in
            Terminal.listStyle.paragraph(
                file.description, after: indent + file.name + String(repeating: " ", count: width - file.name.count))
        }
    }
}

extension Terminal {
    /// Lists are wrapped in a pipe too, where a pager shows them.
    static var listStyle: TextStyle { TextStyle(width: width) }
}
