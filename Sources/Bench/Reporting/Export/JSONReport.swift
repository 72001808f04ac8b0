import Records

/// Records as one JSON document: `rows` as in the CSV, by column name and without what was not measured, and the full
/// `records`.
public enum JSONReport {
    /// The name and version of the file format.
    public static let currentSchema = "coordbench.report/1"

    private struct Cell: Encodable {
        var value: Metric.Value

        func encode(to encoder: any Encoder) throws {
            var container = encoder.singleValueContainer()
            switch value {
            case .text(let text): try container.encode(text)
            case .number(let number):
                if let whole = Int64(exactly: number) {
                    try container.encode(whole)
                } else {
                    try container.encode(number)
                }
            }
        }
    }

    /// The document, keys sorted and indented.
    ///
    /// - Throws: `RecordError.wrongField` if a record holds a number that is not finite.
    public static func text(of results: LoadedResults) throws(RecordError) -> String {
        var text = ""
        try write(results) { text += $0 }
        return text
    }

    /// Hands the document over record by record, since all of it may not fit into memory.
    static func write(_ results: LoadedResults, to sink: (String) throws(RecordError) -> Void) throws(RecordError) {
        func nested(_ value: some Encodable, depth: Int) throws(RecordError) -> String {
            try JSONText.of(value, path: results.path, depth: depth)
        }
        func list(_ name: String, _ elements: (TrialRecord) throws(RecordError) -> [String]) throws(RecordError) {
            try sink("  \"\(name)\" : [\n")
            for (place, record) in results.records.enumerated() {
                try sink((place == 0 ? "    " : ",\n    ") + elements(record).joined(separator: ",\n    "))
            }
            try sink("\n  ],\n")
        }
        try sink("{\n  \"problems\" : \(try nested(results.problems.map(\.description), depth: 1)),\n")
        try list("records") { record throws(RecordError) in [try nested(record, depth: 2)] }
        try list("rows") { record throws(RecordError) in
            try MetricRow.rows(of: record).map { row throws(RecordError) in try nested(cells(of: row), depth: 2) }
        }
        try sink("  \"run\" : \(try nested(results.run, depth: 1)),\n  \"schema\" : \"\(currentSchema)\"\n}\n")
    }

    private static func cells(of row: MetricRow) -> [String: Cell] {
        var cells: [String: Cell] = [:]
        for metric in Metric.all { cells[metric.name] = metric.value(in: row).map(Cell.init) }
        return cells
    }
}
