import ProtocolKit
import Records

/// Short names for rows that are shown together. A label has only the words in which the row differs from the others.
struct RowLabels {
    private let labels: [PlannedTrial: String]
    /// The labels without the number of nodes and the storage, for sentences.
    private let shortLabels: [PlannedTrial: String]
    /// The settings of all rows but those whose label says otherwise, the most telling first.
    let settings: [String]

    init(_ rows: [ResultRow]) {
        let table = ResultTable(rows)
        let names = Self.names(of: rows)
        let told = table.varying.dropFirst().filter(table.tellsApart)
        let phrases = told.map { setting in rows.map { setting.phrase(of: $0.records[0]) ?? setting.cell($0.plan) } }
        // The number of nodes and the storage make rows unequal, even where they follow from the system.
        let traits = Self.traits.filter { trait in !told.contains { $0.name == trait.setting } }.map {
            rows.map($0.words)
        }
        .filter { Set($0.compactMap(\.self)).count > 1 }
        /// The phrase of most rows, which then stands above them.
        func common(_ column: [String?]) -> String? {
            column.first { phrase in 2 * column.count { $0 == phrase } > rows.count } ?? nil
        }
        func texts(_ traits: [[String?]]) -> [PlannedTrial: String] {
            var texts = rows.indices.map { place in
                let own =
                    phrases.compactMap { $0[place] == common($0) ? nil : $0[place] } + traits.compactMap { $0[place] }
                let words = (Set(names).count > 1 ? [names[place]] : []) + own
                return words.isEmpty
                    ? phrases.compactMap { $0[place] }.first ?? names[place] : words.joined(separator: ", ")
            }
            for place in rows.indices where rows[place].plan.pairing?.arm == .control { texts[place] += " again" }
            if Set(texts).count < rows.count { texts = zip(texts, rows).map { "\($0), trial \($1.plan.number)" } }
            return Dictionary(zip(rows.map(\.plan), texts)) { first, _ in first }
        }
        (labels, shortLabels) = (texts(traits), texts([]))
        let usual = phrases.compactMap(common)
        let shared = (Self.traits.map(\.words) + [Self.load]).compactMap { words -> String? in
            let all = rows.compactMap(words).uniqued()
            return all.count == 1 ? all[0] : nil
        }
        let system =
            Set(rows.map(\.plan.systemName)).count == 1
            && labels[rows[0].plan]?.hasPrefix(rows[0].plan.systemName) != true
        settings = ((system ? [Set(names).count > 1 ? rows[0].plan.systemName : rows[0].name] : []) + usual + shared)
            .uniqued()
    }

    subscript(row: ResultRow) -> String { labels[row.plan] ?? row.name }

    /// The labels as a list; the number of rows if there are many.
    func list(_ rows: [ResultRow]) -> String {
        let names = rows.map { shortLabels[$0.plan] ?? $0.name }.map { $0.contains(", ") ? "'\($0)'" : $0 }
        return names.count > 3 ? "\(names[0]) and \(names.count - 1) others" : names.listed()
    }

    /// The systems without the options that all have, and without their name if all are one system.
    private static func names(of rows: [ResultRow]) -> [String] {
        let variants = rows.map { try? Variant(parsing: $0.name) }
        let options = rows.map { $0.name.drop { $0 != "[" }.dropFirst().prefix { $0 != "]" }.split(separator: ",") }
        guard variants.allSatisfy({ $0 != nil }), Set(rows.map(\.name)).count > 1 else { return rows.map(\.name) }
        func name(_ option: Substring) -> Substring { option.prefix { $0 != "=" } }
        let isOneSystem = Set(rows.map(\.plan.systemName)).count == 1
        return zip(rows, options).map { row, all in
            let differing = all.filter { option in !options.allSatisfy { $0.contains(option) } }
            // A word that only one option has, in all rows of a system, speaks for itself.
            let siblings = zip(rows, options).filter { $0.0.plan.systemName == row.plan.systemName }.map(\.1)
            if differing.count == 1, siblings.count > 1, siblings.allSatisfy({ $0.map(name) == all.map(name) }),
                case let word = differing[0].dropFirst(name(differing[0]).count + 1), word.count > 3,
                word.first?.isLetter == true
            {
                return isOneSystem ? String(word) : "\(row.plan.systemName) \(word)"
            }
            let own = differing.joined(separator: ",")
            return own.isEmpty ? row.plan.systemName : isOneSystem ? own : "\(row.plan.systemName)[\(own)]"
        }
    }

    private static let traits: [(setting: String, words: @Sendable (ResultRow) -> String?)] = [
        (
            "nodes",
            {
                $0.plan.subject.takes(.nodes)
                    ? "\(HumanUnits.count($0.plan.nodes)) node\($0.plan.nodes == 1 ? "" : "s")" : nil
            }
        ),
        ("durability", { $0.plan.subject.hasConnections ? $0.records[0].storage.words : nil }),
    ]

    @Sendable private static func load(_ row: ResultRow) -> String? {
        let plan = row.plan
        if let rate = plan.offeredPerSecond { return "\(HumanUnits.rate(rate)) offered" }
        if plan.runsThreads {
            let processors = row.records[0].host.flatMap { $0.processorCount < plan.clients ? $0.processorCount : nil }
            return "\(plan.clients) thread\(plan.clients == 1 ? "" : "s")"
                + (processors.map { " on \($0) processor\($0 == 1 ? "" : "s")" } ?? "")
        }
        return plan.subject.hasUsers ? "\(HumanUnits.count(plan.clients * plan.inFlight)) in flight" : nil
    }
}
