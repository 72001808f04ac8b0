struct Table: Sendable {
    struct Column: Sendable {
        var title: String
        var isNumber = false
        /// The order in which a narrow terminal drops columns, highest first; 0 is never dropped.
        var priority = 0
        /// Whether the cells are sparklines, which HTML omits.
        var isStrip = false
    }

    struct Cell: Sendable {
        var text: String
        /// Extra text shown if there is room, such as an interval.
        var detail = ""
        var tone = Tone.plain
        /// Whether the text is formatted as code.
        var isCode = false
        /// Explains the text below the table in a terminal, which has no room for details.
        var footnote: String?
    }

    /// The settings that all rows share.
    var caption = ""
    var columns: [Column]
    var rows: [[Cell]]
    /// Whether a chart shows the same data, so that HTML collapses the table.
    var isBehindChart = false
}

extension Table {
    /// Creates a table of plain text. A `#` before a title marks a numeric column.
    init(caption: String = "", _ titles: [String], _ rows: [[String]], isBehindChart: Bool = false) {
        self.init(
            caption: caption,
            columns: titles.map { title in
                title.hasPrefix("#") ? Column(title: String(title.dropFirst()), isNumber: true) : Column(title: title)
            }, rows: rows.map { $0.map { Cell(text: $0) } }, isBehindChart: isBehindChart)
    }
}
