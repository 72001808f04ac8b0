extension Board {
    private static let bars = (least: 8, usual: 12)

    /// The board for a terminal. If it is too wide it loses settings, then further figures, then the bars.
    func lines(in style: TextStyle) -> [String] {
        var lines = title.isEmpty ? [] : style.lines(of: style.shown(title), width: style.width).map(style.bold)
        if !corner.isEmpty, !settings.isEmpty, let last = lines.popLast() {
            let shared = fittingSettings(in: style.width - style.shown(title).count - 1, style)
            lines.append(last + (shared.isEmpty ? "" : "  " + style.dim(shared)))
        }
        let sentences = ([conclusion] + remarks).filter { !$0.isEmpty }.flatMap {
            style.lines(of: style.shown($0), width: style.width - 2)
        }
        return lines + tableLines(in: style) + sentences.map { "  " + $0 } + (distributions?.lines(in: style) ?? [])
    }

    /// The essential columns after the first few, as a board of their own.
    private func continued(after count: Int) -> Board {
        var rest = self
        rest.columns = Array(columns[count..<essentialColumns])
        rest.essentialColumns -= count
        rest.settings = []
        rest.rows = rows.map { Row(label: $0.label, cells: Array($0.cells[count..<essentialColumns])) }
        return rest
    }

    private func tableLines(in style: TextStyle) -> [String] {
        let labels = rows.map { style.shown($0.label) }
        let table = ([columns] + rows.map(\.cells)).map { $0.map(style.shown) }
        let widths = columns.indices.map { column in table.map { $0[column].count }.max() ?? 0 }
        let marks = rows.map { style.shown($0.mark) }
        let markWidth = marks.map { $0.isEmpty ? 0 : $0.count + 1 }.max() ?? 0
        func needed(_ count: Int) -> Int { 2 + widths.prefix(count).reduce(0) { $0 + $1 + 2 } + markWidth }

        // A longer label is wrapped.
        let labelWidth = max(8, min((labels + [corner]).map(\.count).max() ?? 0, style.width - needed(1)))
        let hasBars = rows.contains { $0.share != nil || !$0.series.isEmpty }
        let reserved = labelWidth + (hasBars ? Self.bars.usual + 2 : 0)
        let count =
            (1...columns.count).last { ($0 <= essentialColumns ? labelWidth : reserved) + needed($0) <= style.width }
            ?? 1
        let room = min(widestBar, style.width - labelWidth - needed(count) - 2)
        let barWidth = hasBars && room >= min(widestBar, Self.bars.least) ? room : 0
        let left = labelWidth + (barWidth > 0 ? barWidth + 2 : 0)

        func figures(_ cells: [String]) -> String {
            let filled = (cells.lastIndex { !$0.isEmpty } ?? 0) + 1
            return zip(cells, widths).prefix(min(count, filled)).map { "  " + $0.padded(before: $1) }.joined()
        }
        var lines = ["  " + style.dim(heading(width: left, barWidth: barWidth, style) + figures(table[0]))]
        for (place, row) in rows.enumerated() {
            let label = WrappedText.lines(of: labels[place], width: labelWidth)
            let bar = barWidth > 0 ? "  " + style.shown(row.drawing(width: barWidth)).padded(after: barWidth) : ""
            let mark = marks[place].isEmpty ? "" : " " + style.coloured(marks[place], row.tone)
            lines.append("  " + label[0].padded(after: labelWidth) + bar + figures(table[place + 1]) + mark)
            lines += label.dropFirst().map { "  " + $0 }
        }
        return lines + (count < essentialColumns ? continued(after: count).tableLines(in: style) : [])
    }

    /// The settings that fit above the labels and bars, and the title of the series.
    private func heading(width: Int, barWidth: Int, _ style: TextStyle) -> String {
        guard corner.isEmpty else { return String(style.shown(corner).prefix(width)).padded(after: width) }
        let series = hasSeries && barWidth >= seriesTitle.count ? seriesTitle.padded(after: barWidth) : ""
        let room = width - series.count
        return fittingSettings(in: room, style).padded(after: room) + series
    }

    private func fittingSettings(in room: Int, _ style: TextStyle) -> String {
        settings.indices.map { style.shown(settings[...$0].joined(separator: ", ")) }.last { $0.count < room } ?? ""
    }
}

extension Board.Row {
    /// The bar or the series in block characters.
    func drawing(width: Int) -> String {
        guard series.isEmpty else {
            let points = series.enumerated().map { (x: (Double($0) + 0.5) / Double(series.count), level: $1) }
            return Strip.text(points, width: min(width, series.count))
        }
        guard let share, share > 0 else { return "" }
        let eighths = max(1, Int((min(1, share) * Double(width) * 8).rounded()))
        return String(repeating: "█", count: eighths / 8) + ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"][eighths % 8]
    }
}

extension String {
    func padded(before width: Int) -> String { String(repeating: " ", count: Swift.max(0, width - count)) + self }
    func padded(after width: Int) -> String { self + String(repeating: " ", count: Swift.max(0, width - count)) }
}
