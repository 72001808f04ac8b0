import Records

/// A table of one group's rows, with varying settings as columns and shared settings in the caption.
struct ResultTable {
    let rows: [ResultRow]
    /// The settings in which rows differ, the system first.
    let varying: [Setting]

    init(_ rows: [ResultRow]) {
        self.rows = rows
        varying =
            [Setting.system]
            + Setting.all.dropFirst().filter { setting in Set(rows.map { setting.cell(of: $0.records[0]) }).count > 1 }
    }

    /// The settings that all rows share, in one line.
    var caption: String {
        guard let record = rows.first?.records.first else { return "" }
        let names = Set(varying.map(\.name))
        var phrases = Setting.all.filter { !names.contains($0.name) }.compactMap { $0.phrase(of: record) }
        if rows.count > 1, rows.allSatisfy({ $0.records.allSatisfy { $0.blocks != nil } }) {
            phrases.append("measured in turns")
        }
        let repetitions = Set(rows.map(\.repetitions.count))
        if let count = repetitions.first, repetitions.count == 1, count > 1 {
            phrases.append("median of \(count) repetitions, with the lowest and the highest")
        }
        return phrases.joined(separator: ", ")
    }

    /// The name of a row among those of the group: its system, and the settings that don't follow from it.
    func name(of row: ResultRow) -> String { ([row.name] + settings(tellingApart: row)).joined(separator: ", ") }

    /// The row's settings that tell it from other rows of its system.
    func settings(tellingApart row: ResultRow) -> [String] {
        varying.dropFirst().filter(tellsApart).compactMap { $0.phrase(of: row.records[0]) ?? $0.cell(row.plan) }
    }

    /// Settings that were varied for every system, the system itself left out.
    var independent: [Setting] {
        Set(rows.map(\.name)).count > 1 ? varying.dropFirst().filter(tellsApart) : []
    }

    /// Groups the rows by their values of `settings`, with a title for each group.
    func parts(by settings: [Setting]) -> [(title: String, rows: [ResultRow])] {
        let groups = rows.orderedGroups { row -> String in
            settings.compactMap { $0.phrase(of: row.records[0]) ?? $0.cell(row.plan) }.joined(separator: ", ")
        }
        return groups.map { (title: $0.key, rows: $0.members) }
    }

    /// Whether rows of one system differ in a setting, so that its name alone doesn't tell them apart.
    func tellsApart(_ setting: Setting) -> Bool {
        Dictionary(grouping: rows, by: \.name).values.contains { rows in
            Set(rows.map { setting.cell(of: $0.records[0]) }).count > 1
        }
    }

    /// - Parameter more: figures beyond the usual ones.
    func table(with more: [Figure] = [], isBehindChart: Bool = false) -> Table {
        let figures = columns(for: Figure.usual + more)
        let settings = varying.enumerated().map { place, setting in
            Table.Column(
                title: setting.name, isNumber: setting.number(rows[0].plan) != nil,
                priority: place == 0 || tellsApart(setting) ? 0 : 5)
        }
        return Table(
            caption: caption, columns: settings + figures.map(\.column),
            rows: rows.indices.map { index in
                varying.enumerated().map { place, setting in
                    Table.Cell(text: place == 0 ? rows[index].name : setting.cell(of: rows[index].records[0]) ?? "–")
                } + figures.map { $0.cells[index] }
            }, isBehindChart: isBehindChart)
    }

    /// The columns after the settings, as far as some row has something to show in them.
    private func columns(for figures: [Figure]) -> [(column: Table.Column, cells: [Table.Cell])] {
        func counts(_ title: String, _ priority: Int, above usual: UInt64, _ count: (ResultRow) -> UInt64)
            -> [(column: Table.Column, cells: [Table.Cell])]
        {
            guard rows.contains(where: { count($0) > usual }) else { return [] }
            let cells = rows.map { Table.Cell(text: count($0) > 0 ? HumanUnits.count(count($0)) : "–") }
            return [(Table.Column(title: title, isNumber: true, priority: priority), cells)]
        }
        let measured = figures.filter { $0.isShown(for: rows) }.map { figure in
            let cells = rows.map { row in
                var cell = figure.cell(of: row)
                if figure.title == Figure.throughput.title, let served = row.servedWords { cell.text += " (\(served))" }
                return cell
            }
            return (column: figure.column, cells: cells)
        }
        let validity = rows.map { row in
            if row.objections.isEmpty, row.records.contains(where: { $0.validity.has(.noiseUnchecked) }) {
                return Table.Cell(text: Validity.Reason.noiseUnchecked.rawValue, tone: .doubt)
            }
            if row.objections.isEmpty, row.records.contains(where: \.hasExplainedErrors) {
                return Table.Cell(text: "yes", detail: "its errors are a result")
            }
            return row.objections.isEmpty
                ? Table.Cell(text: "yes")
                : Table.Cell(text: "no: \(row.objections.joined(separator: ", "))", tone: .doubt)
        }
        let repetitions = counts("repetitions", 7, above: 1) { UInt64($0.repetitions.count) }
        let errors = counts("errors", 4, above: 0) { $0.repetitions.reduce(0) { $0 &+ $1.operation.errorCount } }
        return repetitions + measured + errors + [
            (Table.Column(title: "verdict"), rows.map(\.verdictCell)),
            (Table.Column(title: "valid", priority: 1), validity),
        ]
    }
}

/// A latency percentile in words.
enum PercentileText {
    static let unserved = "≥: a lower bound, because some operations weren't served within the window"

    static func hiddenStall(in plan: PlannedTrial) -> String {
        "≥: a closed loop hides a stall from its percentiles" + (OpenLoopAdvice.helps(plan) ? "; --rate shows it" : "")
    }

    /// Formats a percentile with its interval, or returns nil if there are no samples.
    ///
    /// `n/a` means too few independent samples, and `no interval` too few intervals to estimate their number. `≥ 2.97 s` means
    /// that the percentile falls among unserved operations, or that a closed loop hides a stall from it.
    static func cell(_ row: MetricRow, quantile: Double) -> Table.Cell? {
        guard let value = row.operation.latency(atQuantile: quantile) else { return nil }
        let point = HumanUnits.duration(Double(value.nanoseconds))
        if row.hidesStall(atQuantile: quantile) {
            return Table.Cell(text: "≥ \(point)", detail: "hides a stall", footnote: hiddenStall(in: row.plan))
        }
        if row.isCutShort(atQuantile: quantile) { return Table.Cell(text: "≥ \(point)", footnote: unserved) }
        switch row.operation.interval(ofQuantile: quantile) {
        case .interval(let interval):
            let upper = interval.upper.isFinite ? "– \(HumanUnits.duration(interval.upper))" : "or more"
            return Table.Cell(text: point, detail: "\(HumanUnits.duration(interval.lower)) \(upper)")
        case .tooFew where row.isDecidedByFault(atQuantile: quantile):
            return Table.Cell(text: point, detail: "no interval")
        case .tooFew(let needed):
            return Table.Cell(
                text: "n/a", detail: "needs \(HumanUnits.count(needed)) independent samples",
                footnote: "n/a: too few independent samples; use "
                    + (row.plan.requests == nil ? "a longer --duration" : "more --requests"))
        case .unbounded: return Table.Cell(text: "≥ \(point)", footnote: unserved)
        case .dependenceUnknown: return Table.Cell(text: point, detail: "no interval")
        }
    }
}

extension MetricRow {
    /// Whether a percentile lacks an interval although there are enough samples, since a fault has made them alike.
    ///
    /// A longer window wouldn't help. So the value is shown as a fact about this run.
    func isDecidedByFault(atQuantile quantile: Double) -> Bool {
        guard case .tooFew(let needed) = operation.interval(ofQuantile: quantile) else { return false }
        return !plan.faults.isEmpty && operation.completed >= UInt64(needed)
    }
}
