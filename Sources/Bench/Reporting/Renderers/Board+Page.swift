extension Board {
    /// The board as a card of a page.
    var html: String {
        let escaped = HTMLRenderer.escaped
        let hasDrawings = rows.contains { $0.share != nil || !$0.series.isEmpty }
        let head =
            "<tr><td>\(escaped(corner))" + (hasDrawings ? "<td>\(hasSeries ? seriesTitle : "")" : "")
            + columns.map { "<th class=x>\(escaped($0))" }.joined() + "<td>"
        let body = rows.map { row in
            "\n<tr><th>\(escaped(row.label))" + (hasDrawings ? "<td class=drawn>\(row.svg)" : "")
                + row.cells.map { "<td class=x>\(escaped($0))" }.joined()
                + "<td class=\"mark \(row.tone.rawValue)\">\(escaped(row.mark))"
        }
        let table = "<table><thead>\(head)<tbody>\(body.joined())</table>"
        let sentences = ([conclusion] + remarks).filter { !$0.isEmpty }.map { "<p>\(HTMLRenderer.prose($0))</p>" }
        let style = !corner.isEmpty ? " class=sweep" : widestBar > 20 ? " class=long" : ""
        return
            "<article\(style)><h2>\(escaped(title))</h2><p class=dim>\(escaped(settings.joined(separator: ", ")))</p>"
            + (essentialColumns > 1 ? "<div class=scroll>\(table)</div>" : table)
            + "\n\(sentences.joined())\(distributions?.html ?? "")</article>\n"
    }

    /// The board as a table, for Markdown.
    var table: Table {
        let titles = [corner, hasSeries ? seriesTitle : ""] + columns.map { "#\($0)" } + [""]
        return Table(
            caption: settings.joined(separator: ", "), titles,
            rows.map { [$0.label, $0.drawing(width: 16)] + $0.cells + [$0.mark] })
    }

    static let css = """
        .boards{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(100%,460px),1fr));gap:14px;margin:14px 0}
        article{border:1px solid var(--line);border-radius:10px;padding:12px 16px 6px;min-width:0;break-inside:avoid}
        article h2{font-size:17px;line-height:1.3;margin:0}article p{margin:6px 0;font-size:15px;line-height:1.4}
        article p.dim{margin:0;font-size:13px}article table{width:100%}article .drawn{min-width:64px}
        article th,article td{position:static;border:0;padding:2px 0 2px 10px;vertical-align:middle;font-weight:400}
        article thead{color:var(--dim);font-size:12px}article thead th,article thead td{white-space:normal;vertical-align:bottom}
        article tbody th{padding-left:0;white-space:normal;overflow-wrap:anywhere;min-width:7.5em}
        article .drawn{width:32%}article svg{display:block;width:100%;height:16px}article .drawn+td{font-weight:600}
        article td:last-child{min-width:0;white-space:normal;padding-left:4px}
        article.long .drawn{width:60%}article.long tbody th{white-space:nowrap}article.sweep thead td{padding-left:0}
        article.sweep .drawn{min-width:44px}article.sweep .drawn+td{font-weight:400}article.sweep tbody th{min-width:0;white-space:nowrap}
        @media(max-width:600px){article{padding:10px 10px 4px}article .drawn{width:24%}article:has(.mark.bad)>table .x+.x{display:none}article>table .x+.x+.x{display:none}}
        """
}

extension Board.Row {
    fileprivate var svg: String {
        let shape: String
        if series.isEmpty {
            guard let share, share > 0 else { return "" }
            let style = (isWinner ? "bar best" : "bar") + (tone == .bad ? " bad" : "")
            shape = "<rect y=2 width=\(Canvas.short(max(0.5, share * 100))) height=12 class=\"\(style)\"/>"
        } else {
            let step = 100 / Double(series.count)
            let corners = series.enumerated().flatMap { place, level in
                [place, place + 1].map { "\(Canvas.short(Double($0) * step)),\(Canvas.short(15 - 15 * level))" }
            }
            shape = "<polygon class=best points=\"0,16 \(corners.joined(separator: " ")) 100,16\"/>"
        }
        return "<svg role=img aria-label=\"\(HTMLRenderer.escaped("\(label): \(cells[0])"))\" viewBox=\"0 0 100 16\" "
            + "preserveAspectRatio=none>\(shape)</svg>"
    }
}
