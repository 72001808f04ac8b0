import ProtocolKit
import Records

/// Rows in which a number was varied: a line for each system, with a point for each value.
struct Sweep {
    /// A setting, or an option of the systems.
    struct Quantity {
        let name: String
        var isOption = false
        let number: (PlannedTrial) -> Double?
        /// The value alone, and with its name.
        let cell: (PlannedTrial) -> String
        let phrase: (PlannedTrial) -> String

        /// Whether it is the number of operations at a time.
        var isConcurrency: Bool { !isOption && ["clients", "threads", "in flight"].contains(name) }
        var isRate: Bool { !isOption && name == "offered" }
        var title: String { isRate ? "the offered rate" : name }
    }

    struct Line {
        let label: String
        /// By rising value.
        let rows: [ResultRow]
        /// Whether it is one row that lacks the option, and stands at every value for comparison.
        let isReference: Bool
    }

    let quantity: Quantity
    let lines: [Line]
    /// A plan for each value, rising.
    let steps: [PlannedTrial]
    /// The settings that all rows share.
    let settings: [String]

    private static let fewestPoints = 3
    private static let mostLines = 16
    /// With more, the rows are a comparison of systems, of which one has a few variants.
    private static let mostReferences = 2
    /// The settings whose defaults follow from others.
    private static let derived = ["timeouts", "timeout", "lease", "load from", "keys"]

    /// The sweep over the quantity that has the most values; nil if the rows aren't one.
    static func of(_ rows: [ResultRow]) -> Sweep? {
        guard rows.count >= fewestPoints else { return nil }
        let table = ResultTable(rows)
        let varied = table.varying.dropFirst().filter(table.tellsApart)
        let options = rows.flatMap { $0.plan.system?.options.values.map(\.name) ?? [] }.uniqued()
        let quantities = varied.map(Quantity.init(_:)) + options.map(Quantity.init(option:))
        return quantities.compactMap { Sweep(rows, over: $0, varied: varied) }.max { $0.steps.count < $1.steps.count }
    }

    private init?(_ rows: [ResultRow], over quantity: Quantity, varied: [Setting]) {
        let byValue = rows.filter { quantity.number($0.plan) != nil }.orderedGroups { quantity.number($0.plan) ?? 0 }
        guard byValue.count >= Self.fewestPoints else { return nil }
        let others = varied.filter { setting in
            let follows = byValue.allSatisfy { !ResultTable($0.members).tellsApart(setting) }
            return (quantity.isOption || setting.name != quantity.name)
                && !(follows && Self.derived.contains(setting.name))
        }
        let groups = rows.map(quantity.withoutOption).orderedGroups { row in
            [row.name, "\(quantity.number(row.plan) == nil)"] + others.map { $0.cell(of: row.records[0]) ?? "" }
        }.map { $0.members.sorted { quantity.number($0.plan) ?? 0 < quantity.number($1.plan) ?? 0 } }
        let references = groups.filter { quantity.number($0[0].plan) == nil }
        let curves = groups.filter { quantity.number($0[0].plan) != nil }
        guard groups.count <= Self.mostLines, references.count <= (quantity.isOption ? Self.mostReferences : 0),
            references.allSatisfy({ $0.count == 1 }), curves.contains(where: { $0.count >= Self.fewestPoints }),
            curves.allSatisfy({ $0.count > 1 && Set($0.map { quantity.number($0.plan) }).count == $0.count })
        else { return nil }
        self.quantity = quantity
        steps = byValue.sorted { $0.key < $1.key }.map { $0.members[0].plan }
        let heads = groups.map { rows in
            var head = rows[0]
            if quantity.number(head.plan) == nil, curves.contains(where: { $0[0].name == head.name }) {
                head.name += " by default"
            }
            return head
        }
        let labels = RowLabels(heads)
        lines = groups.map { Line(label: labels[$0[0]], rows: $0, isReference: quantity.number($0[0].plan) == nil) }
        settings = labels.settings.filter(RowLabels(groups.compactMap(\.last)).settings.contains)
    }

    /// A line's row at one of the ``steps``; nil if it wasn't measured.
    func row(of line: Line, at step: PlannedTrial) -> ResultRow? {
        line.rows.first { line.isReference || quantity.number($0.plan) == quantity.number(step) }
    }
}

extension Sweep.Quantity {
    fileprivate init(_ setting: Setting) {
        // A report leaves out a time that has its default.
        let cell = { (plan: PlannedTrial) in setting.cell(plan) ?? HumanUnits.duration(setting.number(plan) ?? 0) }
        self.init(name: setting.name, number: setting.number, cell: cell) {
            setting.phrase($0) ?? "\(setting.name) \(cell($0))"
        }
    }

    fileprivate init(option name: String) {
        let cell = { (plan: PlannedTrial) in plan.system?.options[name] ?? "" }
        let number = { (plan: PlannedTrial) in Double(cell(plan)).flatMap { $0.isFinite ? $0 : nil } }
        self.init(name: name, isOption: true, number: number, cell: cell) { "\(name)=\(cell($0))" }
    }

    /// The row under the name that it shares with the others of its line.
    fileprivate func withoutOption(_ row: ResultRow) -> ResultRow {
        guard isOption, number(row.plan) != nil, var variant = row.plan.system else { return row }
        variant.options.values.removeAll { $0.name == name }
        var renamed = row
        renamed.name = "\(variant)"
        return renamed
    }
}
