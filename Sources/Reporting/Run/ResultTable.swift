import Harness
import Records
import Statistics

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
        let repetitions = Set(rows.map(\.repetitions.count))
        if let count = repetitions.first, repetitions.count == 1, count > 1 {
            phrases.append("median of \(count) repetitions, with the lowest and the highest")
        }
        return phrases.joined(separator: ", ")
    }

    /// The name of a row among those of the group: its system, and the settings that don't follow from it.
    func name(of row: ResultRow) -> String {
        let settings = varying.dropFirst().filter(tellsApart)
        return ([row.name] + settings.compactMap { $0.phrase(of: row.records[0]) ?? $0.cell(row.plan) }).joined(
            separator: ", ")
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
    private func tellsApart(_ setting: Setting) -> Bool {
        Dictionary(grouping: rows, by: \.name).values.contains { rows in
            Set(rows.map { setting.cell(of: $0.records[0]) }).count > 1
        }
    }

    func table(isBehindChart: Bool = false) -> Table {
        let figures = Self.figures.map { figure in (figure, rows.map(figure.cell)) }
            .filter { $1.contains { $0 != nil } }
        let settings = varying.enumerated().map { place, setting in
            Table.Column(
                title: setting.name, isNumber: setting.number(rows[0].plan) != nil,
                priority: place == 0 || tellsApart(setting) ? 0 : 5)
        }
        return Table(
            caption: caption, columns: settings + figures.map(\.0.column),
            rows: rows.indices.map { index in
                varying.enumerated().map { place, setting in
                    Table.Cell(text: place == 0 ? rows[index].name : setting.cell(of: rows[index].records[0]) ?? "–")
                } + figures.map { $1[index] ?? Table.Cell(text: "–") }
            }, isBehindChart: isBehindChart)
    }

    // MARK: Columns

    private struct Figure: Sendable {
        var column: Table.Column
        var cell: @Sendable (ResultRow) -> Table.Cell?
    }

    private static let figures: [Figure] = [
        Figure(column: column("repetitions", 7)) { row in
            row.repetitions.count > 1 ? Table.Cell(text: "\(row.repetitions.count)") : nil
        },
        Figure(column: column("throughput", 1), cell: throughput),
        percentile("p50", 0.5, 3), percentile("p99", 0.99, 2), percentile("p99.9", 0.999, 6),
        figure("× floor", "floor_multiple_p50", 5), figure("fairness", "fairness_jain", 6),
        figure("overtakes", "overtakes", 6), figure("locks held", "lock_time_us", 7),
        Figure(column: column("aborted", 4)) { row in
            guard let share = row.spread("aborted_share"), share.high > 0 else { return nil }
            return Table.Cell(text: "\(HumanUnits.fixed(100 * share.middle, 1)) %")
        },
        figure("lookup", "lookup_ns", 1),
        figure("fullest/mean", "balance_max_over_mean", 2), figure("keys moved", "keys_moved_fraction", 2),
        figure("server CPU/op", "server_cpu_us_per_op", 8), figure("messages/op", "messages_per_op", 8),
        figure("syncs/op", "syncs_per_op", 8),
        Figure(column: column("errors", 4)) { row in
            let errors = row.repetitions.reduce(UInt64(0)) { $0 &+ $1.operation.errorCount }
            return errors > 0 ? Table.Cell(text: HumanUnits.count(errors)) : nil
        },
        Figure(column: Table.Column(title: "verdict", priority: 0)) { row in
            let verdict = row.verdict
            let tone: Tone = verdict.isCorrect ? .good : verdict.isViolated ? .bad : .doubt
            return Table.Cell(text: verdict.word, detail: row.promise, tone: tone)
        },
        Figure(column: Table.Column(title: "valid", priority: 1)) { row in
            let objections = row.objections
            if objections.isEmpty, row.records.contains(where: { $0.validity.has(.noiseUnchecked) }) {
                return Table.Cell(text: Validity.Reason.noiseUnchecked.rawValue, tone: .doubt)
            }
            return objections.isEmpty
                ? Table.Cell(text: "yes") : Table.Cell(text: "no: \(objections.joined(separator: ", "))", tone: .doubt)
        },
    ]

    private static func column(_ title: String, _ priority: Int) -> Table.Column {
        Table.Column(title: title, isNumber: true, priority: priority)
    }

    private static func figure(_ title: String, _ name: String, _ priority: Int) -> Figure {
        guard let metric = Metric.named(name) else { preconditionFailure("no metric \(name)") }
        return Figure(column: column(title, priority)) { row in
            // An index near 1 needs a third decimal.
            row.cell(name) { metric.unit == .share ? HumanUnits.fixed($0, 3) : HumanUnits.text($0, of: metric) }
        }
    }

    /// The served share below which it is shown beside the throughput.
    private static let usualServedShare = 0.99

    private static let throughput: @Sendable (ResultRow) -> Table.Cell? = { row in
        guard var cell = row.cell("throughput_per_s", HumanUnits.rate) else { return nil }
        let served = row.repetitions.map(\.operation.servedShare).min() ?? 1
        if served < usualServedShare { cell.text += " (\(Int(served * 100)) % served)" }
        return cell
    }

    private static func percentile(_ title: String, _ quantile: Double, _ priority: Int) -> Figure {
        let name = "latency_p\(title.dropFirst().replacing(".", with: ""))_ns"
        return Figure(column: column(title, priority)) { row in
            if row.repetitions.count > 1 { return row.cell(name, HumanUnits.duration) }
            return PercentileText.cell(row.repetitions[0].operation, quantile: quantile)
        }
    }
}

extension ResultRow {
    /// Formats a metric's median and range over the repetitions.
    fileprivate func cell(_ name: String, _ text: (Double) -> String) -> Table.Cell? {
        guard let spread = spread(name) else { return nil }
        return Table.Cell(
            text: (isLowerBound(name) ? "≥ " : "") + text(spread.middle),
            detail: repetitions.count > 1 ? "\(text(spread.low)) – \(text(spread.high))" : "")
    }

    /// The properties that the verdict covers.
    fileprivate var promise: String {
        let record = repetitions[0].record
        return record.promise ?? record.verdicts.map(\.property).joined(separator: ", ")
    }
}

/// A latency percentile in words.
enum PercentileText {
    /// Formats a percentile with its interval, or returns nil if there are no samples.
    ///
    /// `n/a` means too few independent samples, and `±?` too few intervals to estimate their number. `≥ 2.97 s` means
    /// that the percentile falls among unserved operations.
    static func cell(_ operation: OperationRecord, quantile: Double) -> Table.Cell? {
        guard let value = operation.latency(atQuantile: quantile) else { return nil }
        let point = HumanUnits.duration(Double(value.nanoseconds))
        switch operation.interval(ofQuantile: quantile) {
        case .interval(let interval):
            let upper = interval.upper.isFinite ? "– \(HumanUnits.duration(interval.upper))" : "or more"
            return Table.Cell(text: point, detail: "\(HumanUnits.duration(interval.lower)) \(upper)")
        case .tooFew(let needed):
            return Table.Cell(
                text: "n/a", detail: "needs \(HumanUnits.count(needed)) samples",
                footnote: "n/a: too few independent samples; use a longer --duration")
        case .unbounded: return Table.Cell(text: "≥ \(point)")
        case .dependenceUnknown: return Table.Cell(text: point, detail: "±?")
        }
    }
}
