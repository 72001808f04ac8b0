import Records
import UserText

/// Records as comma-separated values (RFC 4180): a column for each metric of the registry, a row for each trial and
/// kind of operation, then one with all kinds together.
public enum CSVReport {
    /// The names of the columns.
    public static var columns: [String] { Metric.all.map(\.name) }

    /// The header and all rows; lines end with CR LF.
    public static func text(of records: [TrialRecord]) -> String {
        line(columns) + records.map(lines).joined()
    }

    /// Hands the text over trial by trial.
    static func write<Failure>(_ records: [TrialRecord], to sink: (String) throws(Failure) -> Void) throws(Failure) {
        try sink(line(columns))
        for record in records { try sink(lines(of: record)) }
    }

    private static func lines(of record: TrialRecord) -> String {
        MetricRow.rows(of: record).map { row in line(Metric.all.map { $0.value(in: row).map(cell) ?? "" }) }.joined()
    }

    /// A text never becomes a formula of a spreadsheet.
    static func cell(_ value: Metric.Value) -> String {
        guard case .text(let text) = value else { return MetricText.text(of: value) }
        return SeparatedValues.quoted(Printable.cell(text))
    }

    static func line(_ cells: [String]) -> String { cells.joined(separator: ",") + "\r\n" }
}
