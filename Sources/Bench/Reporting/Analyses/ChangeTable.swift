import Analysis
import Statistics

/// Two runs in one table, with the largest change for the worse first.
enum ChangeTable {
    /// A row for each load's first metric, and for any other with a verdict of change.
    static func table(of result: ComparisonOutcome) -> Table {
        let all = result.cells.flatMap { cell in
            let others = cell.shifts.dropFirst().filter { ![.inconclusive, .noChangeShown].contains($0.verdict) }
            return (cell.shifts.prefix(1) + others).map { (cell: cell, shift: $0) }
        }
        func worsening(_ shift: MetricShift) -> Double { shift.shift.map(shift.worsening) ?? 0 }
        var table = Table(["trial", "metric", "#A", "#B", "#change", "#spread", "verdict"], [])
        table.columns[2].priority = 2
        table.columns[3].priority = 1
        table.rows = all.sorted { worsening($0.shift) > worsening($1.shift) }.map { cell, shift in
            let words = [
                label(of: cell, in: result), shift.title, ShiftPieces.value(shift.a, shift),
                ShiftPieces.value(shift.b, shift), shift.shift.map(ShiftWords.signed) ?? "n/a", spread(of: shift),
            ]
            return words.map { Table.Cell(text: $0) } + [verdict(on: shift, in: cell)]
        }
        return table
    }

    /// The system, and the settings in which it differs from its other rows.
    private static func label(of cell: CellComparison, in result: ComparisonOutcome) -> String {
        let parts = cell.title.split(separator: ", ")
        let siblings = result.cells.map { $0.title.split(separator: ", ") }.filter { $0.first == parts.first }
        let own = parts.dropFirst().filter { part in !siblings.allSatisfy { $0.contains(part) } }
        return (parts.prefix(1) + own).joined(separator: ", ")
    }

    private static func spread(of shift: MetricShift) -> String {
        if let bounds = shift.interval, bounds.lower == bounds.upper { return "exact" }
        let reach = shift.interval.map { ($0.upper - $0.lower) / 2 } ?? shift.spread
        return reach.map { "±" + ShiftWords.percent($0) } ?? "–"
    }

    private static func verdict(on shift: MetricShift, in cell: CellComparison) -> Table.Cell {
        if cell.isViolated == true {
            return Table.Cell(text: "VIOLATED", tone: .bad)
        }
        if shift.verdict == .inconclusive, !cell.problems.isEmpty { return Table.Cell(text: "not valid", tone: .doubt) }
        return shift.interval == nil
            ? Table.Cell(text: "–") : Table.Cell(text: shift.finding, tone: ShiftPieces.tone(shift.verdict))
    }
}
