import Records

/// Documents for a terminal.
struct TextRenderer {
    var style: TextStyle

    /// Renders the document, omitting always-folded sections and HTML-only blocks.
    func text(_ document: Document) -> String {
        var parts: [String] = []
        if !document.title.isEmpty { parts.append(wrapped(document.title).map(style.bold).joined(separator: "\n")) }
        if !document.subtitle.isEmpty {
            parts = [(parts + wrapped(document.subtitle).map(style.dim)).joined(separator: "\n")]
        }
        let facts = document.facts.map { style.coloured(style.shown($0.topic), $0.tone) }
        let isNarrow = document.facts.reduce(0) { $0 + $1.topic.count + 2 } > style.width
        if !facts.isEmpty { parts.append(facts.joined(separator: isNarrow ? "\n" : ", ")) }
        parts += document.blocks.compactMap(text)
        return parts.filter { !$0.isEmpty }.joined(separator: "\n\n") + "\n"
    }

    private func text(_ block: Block) -> String? {
        switch block {
        case .sentences(let sentences): return sentences.map(text).joined(separator: "\n")
        case .paragraph(let words): return wrapped(words).joined(separator: "\n")
        case .code(let code) where code.hasPrefix("coordbench run ") && !code.contains("\n"):
            return style.command(code).joined(separator: "\n")
        case .code(let code):
            return "  " + code.split(separator: "\n").map { style.shown(String($0)) }.joined(separator: "\n  ")
        case .command(let words, let command): return (wrapped(words) + style.command(command)).joined(separator: "\n")
        case .notes(let notes): return notes.flatMap(wrapped).joined(separator: "\n")
        case .boards(let boards):
            let all = boards.map { $0.lines(in: style) }
            // Titles alone set boards apart in a long summary.
            let isLong = all.reduce(0) { $0 + $1.count + 1 } > Self.mostSpacedLines
            return all.map { $0.joined(separator: "\n") }.joined(separator: isLong ? "\n" : "\n\n")
        case .table(let table): return text(table)
        case .chart(let chart): return strips(chart)
        case .pageOnly, .frame: return nil
        case .section(let section):
            let parts = section.fold == .always ? [] : section.blocks.compactMap(text).filter { !$0.isEmpty }
            guard !parts.isEmpty else { return nil }
            return ([wrapped(section.title).map(style.bold).joined(separator: "\n")] + parts).joined(separator: "\n\n")
        }
    }

    private func wrapped(_ text: String) -> [String] {
        style.lines(of: style.shown(text), width: style.width)
    }

    private func text(_ sentence: Sentence) -> String {
        let mark =
            switch sentence.tone {
            case .plain: "•"
            case .good: "✓"
            case .doubt: "!"
            case .bad: "✗"
            }
        let words = (sentence.topic.isEmpty ? "" : "\(sentence.topic): ") + sentence.text
        let lines = style.paragraph(words, after: "  ")
        return style.coloured(style.shown(mark), sentence.tone) + lines.joined(separator: "\n").dropFirst()
    }

    // MARK: Tables

    /// Aligns the columns, first dropping the least important ones and then wrapping cells to fit the width.
    private func text(_ table: Table) -> String {
        var columns = Array(table.columns.indices)
        let titles = table.columns.map { style.shown($0.title) }
        let cells = table.rows.map { $0.map { style.shown($0.text) } }
        var widths = columns.map { column in ([titles[column]] + cells.map { $0[column] }).map(\.count).max() ?? 0 }
        func total() -> Int { columns.reduce(0) { $0 + widths[$1] } + 2 * max(0, columns.count - 1) }
        // Columns that say nothing go first. The most important figure stays, since it is the table's answer.
        func rank(_ column: Int) -> (Int, Int, Int) {
            (
                cells.allSatisfy { ["0", "–", "-", ""].contains($0[column]) } ? 1 : 0, table.columns[column].priority,
                column
            )
        }
        var expendable = columns.filter { table.columns[$0].priority > 0 }.sorted { rank($0) < rank($1) }
        if !table.columns.contains(where: { $0.isNumber && $0.priority == 0 && $0.title != "trial" }),
            let answer = expendable.first(where: { table.columns[$0].isNumber }) ?? expendable.first
        {
            expendable.removeAll { $0 == answer }
        }
        while total() > style.width, let last = expendable.popLast() { columns.removeAll { $0 == last } }
        // Cells wrap between words as long as that helps.
        let longestWords = table.columns.indices.map { column in
            ([titles[column]] + cells.map { $0[column] }).flatMap(WrappedText.words).map(\.count).max() ?? 0
        }
        for least in [longestWords, longestWords.map { _ in 6 }] where style.isWrapped {
            while total() > style.width,
                let widest = columns.filter({ widths[$0] > max(6, least[$0]) }).max(by: { widths[$0] < widths[$1] })
            {
                widths[widest] -= 1
            }
        }
        if style.isWrapped, total() > style.width { return stacked(table, columns: columns) }
        func line(_ row: [String], _ tones: [Tone]?) -> String {
            let broken = columns.map { style.lines(of: row[$0], width: widths[$0]) }
            return (0..<(broken.map(\.count).max() ?? 1)).map { number in
                var text = ""
                var gap = 0
                for (place, column) in columns.enumerated() {
                    let cell = number < broken[place].count ? broken[place][number] : ""
                    let padding = widths[column] - cell.count
                    let isNumber = table.columns[column].isNumber
                    if !cell.isEmpty {
                        text += String(repeating: " ", count: gap + (isNumber ? padding : 0))
                        text += style.coloured(cell, tones?[column] ?? .plain)
                        gap = 0
                    }
                    gap += 2 + (cell.isEmpty ? widths[column] : isNumber ? 0 : padding)
                }
                return text
            }.joined(separator: "\n")
        }
        let caption = table.caption.isEmpty ? [] : wrapped(table.caption)
        guard !table.rows.isEmpty else { return caption.joined(separator: "\n") }
        let rule = String(
            repeating: style.isUnicode ? "─" : "-", count: style.isWrapped ? min(total(), style.width) : total())
        let body = zip(cells, table.rows).map { line($0, $1.map(\.tone)) }
        let notes = table.rows.flatMap { row in columns.compactMap { row[$0].footnote } }.uniqued().flatMap(wrapped)
        return (caption + [line(titles, nil), rule] + body + notes).joined(separator: "\n")
    }

    /// A line for each cell, for a terminal that is too narrow for the columns that the answer needs.
    private func stacked(_ table: Table, columns: [Int]) -> String {
        let rows = table.rows.map { row in columns.flatMap { wrapped("\(table.columns[$0].title): \(row[$0].text)") } }
        let parts = (table.caption.isEmpty ? [] : [wrapped(table.caption)]) + rows
        return parts.map { $0.joined(separator: "\n") }.joined(separator: "\n\n")
    }

    // MARK: Charts

    /// Lines over time as strips of characters, with marks below them; other charts have their figures in a table.
    private func strips(_ chart: Chart) -> String? {
        guard case .plot(let plot) = chart.drawing, plot.isOverTime else { return nil }
        let lines = plot.panels.flatMap { panel in
            panel.lines.filter { !$0.points.isEmpty }.prefix(plot.isBrief ? 1 : .max).map { (panel: panel, line: $0) }
        }
        guard !lines.isEmpty else { return nil }
        let names = lines.map { style.shown($0.line.name.isEmpty ? $0.panel.title : $0.line.name) }
        let left = min(names.map(\.count).max() ?? 0, style.width / 3) + 2
        let largest = lines.map { entry in
            if style.width < 60 { return "" }
            let most = entry.line.points.max { $0.y < $1.y }?.y ?? 0
            if entry.line.stroke == .area, let full = Strip.fullRate(of: entry.line.points.map(\.y)), full < most {
                return style.shown("cut at \(entry.panel.axis.text(full))")
            }
            return style.shown("max \(entry.panel.axis.text(most))")
        }
        let room = max(8, style.width - left - 2 - (largest.map(\.count).max() ?? 0))
        // More characters than points would leave holes that look like outages.
        let width = min(room, lines.map(\.line.points.count).max() ?? room)
        var text =
            plot.isBrief ? [] : wrapped([chart.title, chart.remark].filter { !$0.isEmpty }.joined(separator: ": "))
        for (index, entry) in lines.enumerated() {
            let values = entry.line.points.map(\.y)
            let levels = entry.line.stroke == .area ? Strip.levels(of: values) : values.map(entry.panel.axis.place)
            let points = zip(entry.line.points, levels).map { (x: plot.x.place($0.x), level: $1) }
            let name = names[index].prefix(left - 2)
            text.append(
                name + String(repeating: " ", count: left - name.count) + style.shown(Strip.text(points, width: width))
                    + "  " + largest[index])
        }
        // Short gaps must not take the places of the faults and of the longest outage.
        let bands = plot.bands.filter { !$0.text.isEmpty }.sorted {
            $0.range.upperBound - $0.range.lowerBound > $1.range.upperBound - $1.range.lowerBound
        }
        .map { ($0.range.lowerBound, $0.text) }
        let rules = plot.rules.filter { !$0.text.isEmpty }.sorted { $0.value < $1.value }.map { ($0.value, $0.text) }
        let told = Array(rules.prefix(Self.mostMarks - 1)) + bands + Array(rules.dropFirst(Self.mostMarks - 1))
        for (value, words) in told.prefix(Self.mostMarks).sorted(by: { $0.0 < $1.0 }) {
            let place = left + min(width - 1, Int(plot.x.place(value) * Double(width)))
            let shown = style.shown(words)
            if place + 2 + shown.count <= style.width {
                text.append(String(repeating: " ", count: place) + "^ " + shown)
            } else if shown.count < place {
                text.append(String(repeating: " ", count: place - shown.count - 1) + shown + " ^")
            } else {
                text += [String(repeating: " ", count: place) + "^"] + wrapped(words)
            }
        }
        let untold = told.count - Self.mostMarks
        if untold > 0 { text.append("The page marks \(untold) more \(untold == 1 ? "event" : "events").") }
        return text.joined(separator: "\n")
    }

    private static let mostMarks = 5
    /// With its verdict and caveats, a summary of this length has at most a hundred lines.
    private static let mostSpacedLines = 86
}
