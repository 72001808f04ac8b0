import ProtocolKit
import Records
import SystemFiles

extension CatalogueListing {
    /// Everything about the systems, for `coordbench list NAME`.
    package var details: String { details(width: .max) { [$1 + $0] } }

    /// The same for a terminal. A table that is too wide for it becomes a paragraph for each row.
    ///
    /// - Parameter wrap: breaks a text into lines that follow a label.
    package func details(width: Int, wrap: (_ text: String, _ label: String) -> [String]) -> String {
        systems.map { SystemPage(system: $0).lines(width: width, wrap).joined(separator: "\n") + "\n" }.joined(
            separator: "\n")
    }

    /// The page of a family, such as `Documentation/reference/systems/locks.md`.
    package func markdown(of family: SystemDescriptor.Family) -> String {
        var lines = [
            "# Systems: \(family.rawValue)", "",
            "`coordbench list NAME` prints the same. Message delays include the client's request and its answer."
                + " `coordbench simulate --audit` checks the costs.",
        ]
        for system in systems where system.family == family.rawValue {
            lines += [""] + SystemPage(system: system).markdown
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// The list of all systems, with links to those pages: `Documentation/reference/systems.md`.
    package var markdown: String {
        let rows = systems.map {
            "| [`\($0.name)`](systems/\($0.family).md#\($0.name)) | \($0.family) | \($0.summary) |"
        }
        return (["# Systems", "", "| system | family | what it is |", "|---|---|---|"] + rows)
            .joined(separator: "\n") + "\n"
    }
}

/// Everything about a system: some facts, and tables under their captions. A terminal and the documentation show the
/// same.
private struct SystemPage {
    struct Table {
        var caption: String
        var header: [String]
        var rows: [[String]]
    }

    let system: CatalogueListing.System

    /// Short facts; several of a kind have a line each.
    private var facts: [(name: String, lines: [String])] {
        let operations =
            "\(system.kinds.joined(separator: ", ")) (\(system.service)); \(system.defaultMix) unless given"
        let counts = "\(system.fewestNodes) to \(system.mostNodes), \(system.defaultNodes) unless given"
        let roles = system.roles.map { role in
            let nodes = role.nodes.map(String.init).joined(separator: ", ")
            return "\(role.name): node\(role.nodes.count == 1 ? "" : "s") \(nodes)"
        }
        let facts: [(name: String, lines: [String])] = [
            ("source", [system.source]), ("family", ["\(system.family), measured as \(system.subject)"]),
            ("operations", [operations]), ("nodes", system.subject == "threads" ? [] : [counts]), ("roles", roles),
            ("promises", system.promise.map { [$0] } ?? []), ("tolerates", system.bears),
            ("relies on", system.reliesOn),
        ]
        return facts.filter { !$0.lines.isEmpty }
    }

    private var notes: [(caption: String, entries: [String])] {
        let notes = system.notes
        let all = [
            ("How it behaves", notes.behaviour), ("Its verdict", notes.verdict),
            ("What it leaves out", notes.leavesOut), ("Limits", notes.limits),
            ("Commands of the client port", notes.commands.map { "`\($0.usage)`: \($0.answer)" }),
        ]
        return all.filter { !$0.1.isEmpty }
    }

    private var tables: [Table] {
        let tables = [
            Table(
                caption:
                    "Options, as in '\(SystemFile.isNamed(system.source) ? system.source : system.name)[\(system.options.first?.name ?? "")=...]'",
                header: ["option", "unless given", "values", "what it does"],
                rows: system.options.map { [$0.name, $0.defaultValue, $0.values, $0.help] }),
            costs,
            Table(
                caption: "Points at which a fault can stop a node, as --fault '1s kill 0 at "
                    + "\(system.crashPoints.first?.name ?? "")'",
                header: ["point", "what has happened"], rows: system.crashPoints.map { [$0.name, $0.meaning] }),
            Table(
                caption: "Rules that can be disabled to test the checkers"
                    + (system.subject == "cluster" ? ", as 'coordbench simulate \(system.name) --mutation NAME'" : ""),
                header: ["planted fault", "the rule that it breaks"],
                rows: system.mutations.map { [$0.name, $0.breaks] }),
        ]
        return tables.filter { !$0.rows.isEmpty }
    }

    /// Kinds of the same cost share a row. Uninformative columns are omitted.
    private var costs: Table {
        var rows: [(kinds: [String], cost: OperationCost)] = []
        for cost in system.costs {
            var plain = cost
            plain.kind = ""
            if let place = rows.firstIndex(where: { $0.cost == plain }) {
                rows[place].kinds.append(cost.kind)
            } else {
                rows.append(([cost.kind], plain))
            }
        }
        var columns: [(name: String, value: (OperationCost) -> String)] = [
            ("message delays", { "\($0.messageDelays)" }), ("messages", { "\($0.messages)" }),
            ("sync delays", { "\($0.syncDelays)" }), ("syncs", { "\($0.syncs)" }),
        ]
        if system.costs.contains(where: { $0.clientMessages != nil }) {
            columns.insert(("messages of the client", { "\($0.clientMessages ?? 2)" }), at: 2)
        }
        if system.costs.contains(where: { $0.outcome != nil }) {
            columns.insert(("outcome", { $0.outcome ?? "any" }), at: 0)
        }
        return Table(
            caption:
                "Costs of one operation by the paper, on \(system.defaultNodes) node\(system.defaultNodes == 1 ? "" : "s")"
                + " without faults or contention",
            header: ["operation"] + columns.map { $0.name },
            rows: rows.map { row in [row.kinds.joined(separator: ", ")] + columns.map { $0.value(row.cost) } })
    }

    func lines(width: Int, _ wrap: (String, String) -> [String]) -> [String] {
        var lines = wrap("\(system.name): \(system.summary)", "") + [""]
        for fact in facts {
            let names = [fact.name] + Array(repeating: "", count: fact.lines.count - 1)
            lines += zip(names, fact.lines).flatMap {
                wrap($1, "  " + $0 + String(repeating: " ", count: 13 - $0.count))
            }
        }
        for table in tables {
            lines += [""] + wrap("\(table.caption):", "") + [""]
            let rows: [[String]] = table.rows.map { ["  " + $0[0]] + $0.dropFirst() }
            let aligned = TextTable(header: ["  " + table.header[0]] + table.header.dropFirst(), rows: rows).text
                .split(separator: "\n").map(String.init)
            guard aligned.contains(where: { $0.count > width }) else {
                lines += aligned
                continue
            }
            for row in table.rows {
                // A long last column is a description, and the others are values.
                let isDescribed = table.header.count == 2 || table.rows.contains { $0[$0.count - 1].contains(" ") }
                let values = zip(table.header, row).dropFirst().dropLast(isDescribed ? 1 : 0).map { "\($0): \($1)" }
                lines += wrap(row[0] + (values.isEmpty ? "" : " (\(values.joined(separator: "; ")))"), "  ")
                if isDescribed { lines += wrap(row[row.count - 1], "      ") }
            }
        }
        for (caption, entries) in notes {
            lines += ["", "\(caption):", ""] + entries.flatMap { wrap($0.replacing("`", with: "'"), "  - ") }
        }
        return lines
    }

    var markdown: [String] {
        var lines = [
            "## `\(system.name)`", "", "\(system.summary.prefix(1).uppercased())\(system.summary.dropFirst()).",
        ]
        lines += [""] + facts.map { "- \($0.name): \($0.lines.joined(separator: "; "))" }
        for table in tables {
            let isNumeric = table.header.indices.map { column in table.rows.allSatisfy { Int($0[column]) != nil } }
            lines += ["", "\(table.caption):", "", "| \(table.header.joined(separator: " | ")) |"]
            lines.append("|" + isNumeric.map { $0 ? "--:|" : "---|" }.joined())
            lines += table.rows.map { row in
                "| `\(row[0])` | " + row.dropFirst().map { $0.replacing("|", with: "\\|") }.joined(separator: " | ")
                    + " |"
            }
        }
        for (caption, entries) in notes { lines += ["", "\(caption):", ""] + entries.map { "- \($0)" } }
        return lines
    }
}
