import UserText

/// Columns of text, padded with spaces to line up.
public struct TextTable: Sendable {
    /// The headings.
    public var header: [String]
    /// The rows, each as long as the header.
    public var rows: [[String]]

    /// Creates a table.
    public init(header: [String], rows: [[String]]) {
        self.header = header
        self.rows = rows
    }

    /// The header and rows as newline-terminated lines, with numbers right-aligned.
    public var text: String {
        let rows = rows.map { $0.map(Printable.line) }
        let columns = header.indices
        let widths = columns.map { column in ([header] + rows).map { $0[column].count }.max() ?? 0 }
        let isNumeric = columns.map { column in
            !rows.isEmpty && rows.allSatisfy { $0[column].allSatisfy { $0.isNumber || $0 == "." } }
        }
        return ([header] + rows).map { row in
            let cells = columns.map { column in
                let space = String(repeating: " ", count: widths[column] - row[column].count)
                return isNumeric[column] ? space + row[column] : row[column] + space
            }
            let line = cells.joined(separator: "  ")
            return String(line.reversed().drop { $0 == " " }.reversed()) + "\n"
        }.joined()
    }
}
