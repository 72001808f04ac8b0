import Records
import Verification

/// One table for a family of a run with real systems: a row for each system, its speed, and what each fault did to it.
enum SideBySide {
    /// A table for each family that has a real system, a group of trials without faults, and further groups.
    static func blocks(of records: [TrialRecord]) -> [Block] {
        ResultRow.all(of: records.filter { $0.plan.search == nil && $0.plan.subject.hasConnections })
            .orderedGroups { $0.plan.family }.compactMap { family, rows in
                let isLock = family == .locks
                let notes =
                    (rows.contains { !$0.plan.faults.isEmpty } ? [outages] : [])
                    + (rows.contains(where: \.hasLateHolder) ? [lateHolders] : [])
                return table(of: rows).map { table in
                    .section(
                        isLock ? "Which lock is fast and safe" : "Speed and faults side by side",
                        [.table(table), .paragraph(notes.joined(separator: " "))])
                }
            }
    }

    private static let outages =
        "Under a fault, the time is the longest without service on the majority's side. It includes the clients' "
        + "timeout, and mostly shows how long a system is set to wait for a silent leader."
    private static let lateHolders =
        "An overlap is a grant while a holder that had outlived its lease was still at work. A fenced lock gives "
        + "tokens with which a resource can refuse that holder's writes. Without an overlap, the others "
        + "waited for the holder."

    private static func table(of rows: [ResultRow]) -> Table? {
        // A group that varies a setting has no single figure for a system.
        let groups = rows.orderedGroups { $0.plan.group }.filter { Set($1.map(\.plan.variant)).count == $1.count }
        let isStruck = { (row: ResultRow) in !row.plan.faults.isEmpty || row.hasLateHolder }
        guard let speed = groups.first(where: { !$0.members.contains(where: isStruck) }), speed.members.count > 1,
            speed.members.contains(where: { $0.records[0].serverSettings != nil })
        else { return nil }
        let others = groups.filter { $1.allSatisfy(isStruck) }
        guard !others.isEmpty else { return nil }
        let figures = [Figure.throughput, .p99]
        let columns =
            [Table.Column(title: "system"), Table.Column(title: "nodes", isNumber: true, priority: 5)]
            + figures.map { Table.Column(title: $0.title, isNumber: true, priority: $0.priority * $0.priority - 1) }
            + [Table.Column(title: "verdict", priority: 2)] + others.map { Table.Column(title: $0.key, priority: 1) }
        let cells = speed.members.map { row -> [Table.Cell] in
            let mark = row.objections.isEmpty ? "" : " (not valid)"
            let speeds = figures.enumerated().map { place, figure in
                Table.Cell(
                    text: (figure.reading(of: row)?.text ?? "–") + (place == 0 ? mark : ""),
                    tone: mark.isEmpty ? .plain : .doubt)
            }
            let outcomes = others.map { group in
                group.members.first { $0.plan.variant == row.plan.variant }.map(outcome) ?? Table.Cell(text: "–")
            }
            return [Table.Cell(text: row.name), Table.Cell(text: "\(row.plan.nodes)")] + speeds + [verdict(of: row)]
                + outcomes
        }
        return Table(
            caption: "Throughput, p99 and verdict are those of \"\(speed.key)\"", columns: columns, rows: cells)
    }

    /// A row's verdict. It names a store's model if that is weaker than linearizable, and has no room for more.
    private static func verdict(of row: ResultRow) -> Table.Cell {
        let model = row.records[0].verdicts.first.flatMap { ConsistencyModel(rawValue: $0.property) } ?? .linearizable
        let isWeak = row.verdict.isCorrect && model != .linearizable
        return Table.Cell(text: row.verdict.word + (isWeak ? " (\(model.rawValue))" : ""), tone: row.verdictCell.tone)
    }

    private static func outcome(of row: ResultRow) -> Table.Cell {
        var cell = verdict(of: row)
        if row.plan.faults.isEmpty {
            let overlaps = Figure.overlaps.reading(of: row)
            guard let overlaps, overlaps.high > 0 else {
                cell.text += ", no overlap"
                return cell
            }
            let isFenced = row.records.allSatisfy {
                $0.verdicts.contains { $0.property == "fencing" && $0.verdict.isCorrect }
            }
            cell.text += isFenced ? ", fenced overlap" : ", unfenced overlap"
            if !isFenced, cell.tone == .good { cell.tone = .doubt }
        } else if row.records.contains(where: { $0.faults.contains { $0.failure != nil } }) {
            cell.text += ", but a fault missed"
            if cell.tone == .good { cell.tone = .doubt }
        } else if let outage = Figure.outage.reading(of: row) {
            cell.text += ", \(outage.text)" + (row.objections.isEmpty ? "" : " (not valid)")
        }
        return cell
    }
}

extension ResultRow {
    /// Whether some users hold a lock for longer than its lease.
    fileprivate var hasLateHolder: Bool {
        let holds = [plan.workload.holdNanoseconds] + (plan.population ?? []).compactMap(\.holdNanoseconds)
        return plan.family == .locks && holds.contains { $0 > plan.workload.leaseNanoseconds }
    }
}
