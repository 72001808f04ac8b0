import Isolation
import Records

/// The tables of one load of transactions: which anomalies each system showed, what its level cost, and why it aborted.
enum IsolationTables {
    private static let columns: [(title: String, priority: Int, anomalies: [Anomaly])] = [
        ("G0, G1", 6, Anomaly.allCases.filter { $0.forbiddenFrom == .readCommitted }),
        ("lost update", 4, [.lostUpdate]),
        ("G-single", 0, [.single]), ("G-nonadjacent", 5, [.nonadjacent]), ("G2-item", 0, [.writeSkew]),
    ]
    private static let abortPrefix = "aborts_per_commit_"

    static func blocks(of contest: Contest) -> [Block] {
        let place = contest.place.isEmpty ? "" : "; \(contest.place)"
        return [anomalies(contest, place), prices(contest, place), aborts(contest, place)].compactMap {
            $0.map(Block.table)
        }
    }

    private static func anomalies(_ contest: Contest, _ place: String) -> Table? {
        Table(
            caption: "anomalies in the histories\(place)",
            columns: [Table.Column(title: "system"), Table.Column(title: "promise", priority: 7)]
                + columns.map { Table.Column(title: $0.title, priority: $0.priority) },
            rows: contest.rows.map { row in
                [Table.Cell(text: contest.shortName(of: row)), Table.Cell(text: row.records[0].promise ?? "–")]
                    + columns.map { cell(for: $0.anomalies, in: row) }
            })
    }

    private static func level(of row: ResultRow) -> IsolationLevel? {
        row.records[0].verdicts.lazy.compactMap { IsolationLevel(rawValue: $0.property) }.first
    }

    private static func cell(for anomalies: [Anomaly], in row: ResultRow) -> Table.Cell {
        let figures = row.records.flatMap { record in anomalies.map { record.extra($0.figureName) } }
        guard figures.contains(1) else { return Table.Cell(text: figures.contains(nil) ? "unknown" : "not seen") }
        let isAllowed = level(of: row).map { $0 < anomalies[0].forbiddenFrom } ?? false
        return Table.Cell(text: "seen", tone: isAllowed ? .doubt : .bad)
    }

    /// Holds each level of a system against its weakest one; nil unless a system ran at several levels.
    private static func prices(_ contest: Contest, _ place: String) -> Table? {
        guard !contest.isOpenLoop else { return nil }
        let rows = contest.rows.orderedGroups { $0.plan.systemName }.flatMap { _, rows -> [[Table.Cell]] in
            let levelled = rows.compactMap { row in level(of: row).map { (row: row, level: $0) } }.sorted {
                $0.level < $1.level
            }
            guard let weakest = levelled.first, levelled.last?.level != weakest.level else { return [] }
            return levelled.map { row, level in
                let price = level == weakest.level ? "–" : price(of: row, over: weakest, among: contest.rows.count)
                return [
                    Table.Cell(text: contest.label(of: row)), Figure.throughput.cell(of: row), Table.Cell(text: price),
                ]
            }
        }
        let titles = [
            Table.Column(title: "system"), Table.Column(title: "throughput", isNumber: true),
            Table.Column(title: "price"),
        ]
        return rows.isEmpty
            ? nil : Table(caption: "the price of each level, in commits\(place)", columns: titles, rows: rows)
    }

    private static func price(
        of row: ResultRow, over weakest: (row: ResultRow, level: IsolationLevel), among count: Int
    ) -> String {
        switch Ranking([weakest.row, row], among: count).outcome {
        case .winner(let best, _, let lead) where best.plan == row.plan:
            "none: \(lead.words(than: weakest.level.rawValue))"
        case .winner(_, _, let lead): "\(weakest.level.rawValue) was \(lead.words(than: "this"))"
        case .undecided(let close, let lead):
            "not shown (\(close.first?.plan == row.plan ? "this one" : weakest.level.rawValue)'s lead: \(lead.signedBounds))"
        case .notComparable(let reason): reason.isEmpty ? "not compared" : "not compared: \(reason)"
        }
    }

    /// Nil if no attempt aborted.
    private static func aborts(_ contest: Contest, _ place: String) -> Table? {
        let names = Set(contest.rows.flatMap(\.records).flatMap(\.extras).map(\.name)).filter {
            $0.hasPrefix(abortPrefix)
        }
        let figures = names.sorted().map { name in
            let cause = name.dropFirst(abortPrefix.count).replacing("_", with: " ")
            return Figure(String(cause), "", priority: 1, format: HumanUnits.number) { row in
                row.record.extra(name) ?? row.record.extra("aborts_per_commit").map { _ in 0 }
            }
        }
        guard !figures.isEmpty else { return nil }
        return Table(
            caption: "aborted attempts for each commit, by cause\(place)",
            columns: [Table.Column(title: "system")] + figures.map(\.column),
            rows: contest.rows.map { row in
                [Table.Cell(text: contest.shortName(of: row))] + figures.map { $0.cell(of: row) }
            })
    }
}
