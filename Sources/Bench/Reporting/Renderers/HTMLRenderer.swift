import Foundation
import Verification

/// Renders a document as a self-contained HTML page for desktop, mobile, dark mode and print.
struct HTMLRenderer {
    func text(_ document: Document) -> String {
        let sections = document.blocks.compactMap { block -> String? in
            if case .section(let section) = block, section.fold != .always { section.title } else { nil }
        }
        var body = "<h1>\(Self.escaped(document.title))</h1>\n"
        if !document.subtitle.isEmpty { body += "<p class=dim>\(Self.prose(document.subtitle))</p>\n" }
        if !document.facts.isEmpty {
            let facts = document.facts.map {
                "<li class=\"\(Self.style($0.tone))\"><b>\(Self.escaped($0.topic))</b>\(Self.escaped($0.text))"
            }
            body += "<ul class=facts>\(facts.joined())</ul>\n"
        }
        if sections.count > 1 {
            let links = sections.map { "<a href=\"#\(Self.anchor($0))\">\(Self.escaped($0))</a>" }
            body += "<nav aria-label=\"Sections\">\(links.joined(separator: " "))</nav>\n"
        }
        body += Self.chartFirst(document.blocks).map { html($0, level: 2) }.joined()
        return """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width,initial-scale=1">
            <title>\(Self.escaped(document.title))</title>
            <style>
            \(PageStyle.css)
            \(Board.css)
            </style>
            <main>
            \(body)</main>
            <script>
            \(PageStyle.script)
            </script>
            </html>

            """
    }

    /// Moves the first chart up behind the first sentence, so that a phone shows both.
    private static func chartFirst(_ blocks: [Block]) -> [Block] {
        guard case .sentences(let sentences)? = blocks.first, sentences.count > 1, blocks.count > 1,
            !blocks[1].charts.isEmpty
        else { return blocks }
        // A broken promise stays on top.
        let count = max(1, sentences.lastIndex { $0.tone == .bad }.map { $0 + 1 } ?? 1)
        guard count < sentences.count else { return blocks }
        return [.sentences(Array(sentences[..<count])), blocks[1], .sentences(Array(sentences[count...]))]
            + blocks.dropFirst(2)
    }

    private func html(_ block: Block, level: Int) -> String {
        switch block {
        case .sentences(let sentences): return list(sentences)
        case .paragraph(let text): return "<p>\(Self.prose(text))</p>\n"
        case .code(let code): return "<pre tabindex=0>\(Self.escaped(code))</pre>\n"
        case .command(let words, let command):
            return html(.paragraph(words), level: level) + html(.code(command), level: level)
        case .notes(let notes): return "<p class=dim>\(notes.map(Self.prose).joined(separator: "<br>"))</p>\n"
        case .boards(let boards): return "<div class=boards>\n\(boards.map(\.html).joined())</div>\n"
        case .table(let table):
            guard table.isBehindChart else { return self.table(table) }
            let count = "\(table.rows.count) \(table.rows.count == 1 ? "row" : "rows")"
            return "<details><summary>The figures: \(count)</summary>\(self.table(table))</details>\n"
        case .chart(let chart): return figure(chart)
        case .frame(let title, let page):
            return
                "<iframe title=\"\(Self.escaped(title))\" sandbox=allow-scripts style=\"width:100%;height:85vh;border:0\" "
                + "srcdoc=\"\(Self.escaped(page))\"></iframe>\n"
        case .pageOnly(let blocks): return blocks.map { html($0, level: level) }.joined()
        case .section(let section):
            let content = section.blocks.map { html($0, level: level + 1) }.joined()
            let title = Self.escaped(section.title)
            if section.fold == .always {
                let anchor = level == 2 ? " id=\"\(Self.anchor(section.title))\"" : ""
                return "<details\(anchor)><summary>\(title)</summary>\(content)</details>\n"
            }
            let tag = "h\(min(level, 6))"
            let anchor = level == 2 ? " id=\"\(Self.anchor(section.title))\"" : ""
            return "<section><\(tag)\(anchor)>\(title)</\(tag)>\n\(content)</section>\n"
        }
    }

    /// Lists sentences beside their topics, without repeating a topic on consecutive lines.
    private func list(_ sentences: [Sentence]) -> String {
        var last = ""
        let items = sentences.map { sentence in
            let topic = sentence.topic == last ? "" : sentence.topic
            last = sentence.topic
            let heading = sentences.contains { !$0.topic.isEmpty } ? "<b>\(Self.escaped(topic))</b>" : ""
            return "<li class=\"\(Self.style(sentence.tone))\">\(heading)<span>\(Self.prose(sentence.text))</span>\n"
        }
        let isVerdict = sentences.count == 1 && sentences[0].tone != .plain && sentences[0].topic.isEmpty
        return "<ul class=\(isVerdict ? "\"said verdict\"" : "said")>\n\(items.joined())</ul>\n"
    }

    private func figure(_ chart: Chart) -> String {
        if case .finished(let svg) = chart.drawing {
            // Embed it as an image, so that its styles don't affect the page.
            let data = Data(svg.utf8).base64EncodedString()
            return
                "<figure><img alt=\"\(Self.escaped(chart.title))\" src=\"data:image/svg+xml;base64,\(data)\"></figure>\n"
        }
        let parts = chart.drawn.map { part in
            "<svg role=img aria-label=\"\(Self.escaped(chart.title))\" width=\"100%\" height=\"\(Canvas.short(part.height))\""
                + (part.gutter > 0 ? " style=\"margin-left:\(Canvas.short(part.gutter))px\">" : ">")
                + "\(part.elements.joined())</svg>"
        }
        let remark = chart.remark.isEmpty ? "" : "<span>\(Self.escaped(chart.remark))</span>"
        return
            "<figure\(chart.isAside ? " class=aside" : "")><figcaption><b>\(Self.escaped(chart.title))</b>\(remark)</figcaption>"
            + "<div class=\"parts\(parts.count == 1 ? " one" : "")\">\(parts.joined())</div></figure>\n"
    }

    /// End tags that HTML doesn't need are left out: a large run has thousands of cells.
    private func table(_ table: Table) -> String {
        let columns = table.columns.indices.filter { !table.columns[$0].isStrip }
        let caption = table.caption.isEmpty ? "" : "<p class=dim>\(Self.escaped(table.caption))</p>"
        guard !table.rows.isEmpty else { return caption }
        let head = columns.map { column in
            "<th\(table.columns[column].isNumber ? " class=x" : "")><button>\(Self.escaped(table.columns[column].title))</button>"
        }
        let rows = table.rows.map { row in
            "\n<tr>" + columns.map { cell(row[$0], isNumber: table.columns[$0].isNumber) }.joined()
        }
        return
            "\(caption)<div class=scroll tabindex=0 role=region aria-label=\"Table\"><table><thead><tr>\(head.joined())"
            + "<tbody>\(rows.joined())</table></div>\n"
    }

    private func cell(_ cell: Table.Cell, isNumber: Bool) -> String {
        let styles = [isNumber ? "x" : "", Self.style(cell.tone)].filter { !$0.isEmpty }.joined(separator: " ")
        let text = cell.isCode ? "<code>\(Self.escaped(cell.text))</code>" : Self.escaped(cell.text)
        let detail = cell.detail.isEmpty ? "" : " <small>\(Self.escaped(cell.detail))</small>"
        return "<td\(styles.isEmpty ? "" : " class=\"\(styles)\"")>\(text)\(detail)"
    }

    static func escaped(_ text: String) -> String {
        // XML escaping encodes line breaks for attributes; keep them literal here.
        XMLText.escaped(text).replacing("&#10;", with: "\n")
    }

    /// Escapes running text, and keeps each number on the same line as its unit.
    static func prose(_ text: String) -> String {
        escaped(text).replacingOccurrences(
            of: #"(\d) (%|[kM]?/s|[nµm]?s\b|([KMG]i)?B\b)"#, with: "$1&nbsp;$2", options: .regularExpression)
    }

    private static func anchor(_ title: String) -> String {
        title.lowercased().split { !($0.isASCII && ($0.isLetter || $0.isNumber)) }.joined(separator: "-")
    }

    private static func style(_ tone: Tone) -> String { tone == .plain ? "" : tone.rawValue }
}

/// The page's style sheet and its script for sorting tables.
enum PageStyle {
    static let css = """
        \(DrawingStyle.colours(on: ":root"))
        \(DrawingStyle.elements)
        *{box-sizing:border-box}html{color-scheme:light dark}
        body{margin:0;background:var(--bg);color:var(--ink);font:16px/1.55 system-ui,"Segoe UI","DejaVu Sans",sans-serif}
        main{max-width:1120px;margin:auto;padding:28px 20px 80px}
        h1{font-size:27px;line-height:1.25;margin:0 0 10px}h2{font-size:21px;margin:44px 0 6px}h3{font-size:17px;margin:30px 0 4px}
        h4{font-size:16px;margin:22px 0 4px}p{margin:8px 0}.dim,figcaption span,small{color:var(--dim);font-size:14px}small{font-size:12px}
        .facts,.said{list-style:none;padding:0;margin:16px 0}.facts{display:flex;gap:10px;flex-wrap:wrap}
        .facts li{background:var(--card);border:1px solid var(--line);border-radius:10px;padding:9px 15px;color:var(--dim);font-size:14px}
        .facts b{font-size:21px;display:block;line-height:1.25;color:var(--ink)}
        .facts .good b,td.good{color:var(--good)}.facts .doubt b,td.doubt{color:var(--doubt)}.facts .bad b,td.bad{color:var(--bad)}
        h1+.verdict li,h1+p+.verdict li{font-size:19px;font-weight:600;background:var(--card);border-bottom:0;border-radius:6px}
        .said{margin:10px 0}.said li{display:flex;gap:14px;padding:8px 0 8px 12px;border-bottom:1px solid var(--line);border-left:4px solid transparent}
        .said b{flex:0 0 128px;color:var(--dim);font-size:14px;line-height:25px}
        .said .good{border-left-color:var(--good)}.said .doubt{border-left-color:var(--doubt)}.said .bad{border-left-color:var(--bad)}
        nav{display:flex;flex-wrap:wrap;gap:4px 18px;font-size:15px;margin:18px 0}a{color:var(--accent)}
        img{max-width:100%}figure{margin:16px 0 26px;break-inside:avoid}figcaption{margin-bottom:8px}figcaption b,figcaption span{display:block}
        .parts{display:flex;flex-wrap:wrap;gap:16px 34px}.parts>svg{flex:1 1 320px;min-width:0;width:auto;overflow:visible}
        .parts.one>svg{flex-basis:100%}
        details{border:1px solid var(--line);border-radius:9px;padding:0 14px;margin:10px 0}details[open]{padding-bottom:10px}
        summary{cursor:pointer;font-weight:600;padding:9px 0}
        .scroll{overflow:auto}details .scroll{max-height:560px}table{border-collapse:collapse;font-size:14px;font-variant-numeric:tabular-nums}
        th,td{padding:4px 16px 4px 0;border-bottom:1px solid var(--line);text-align:left;vertical-align:top;white-space:nowrap}
        td:last-child{white-space:normal;min-width:9em}.x{text-align:right}
        th{position:sticky;top:0;background:var(--bg)}th button{font:inherit;font-weight:600;color:inherit;background:none;border:0;padding:0;cursor:pointer}
        th[aria-sort] button{color:var(--accent)}code,pre{font:13px ui-monospace,"DejaVu Sans Mono",monospace}
        pre{background:var(--card);border-radius:8px;padding:10px 12px;overflow:auto;white-space:pre-wrap;overflow-wrap:anywhere}
        :focus-visible{outline:2px solid var(--accent);outline-offset:2px}
        @media(min-width:900px){figure:has(+.aside){float:left;width:54%;margin:0 4% 16px 0}.aside{display:flow-root}.aside+*{clear:both}}
        @media(max-width:600px){main{padding:18px 14px 60px}h1{font-size:23px}.said li{display:block}.said b{display:block}
        main>.scroll table{font-size:12px}main>.scroll td,main>.scroll th{padding:2px 8px 2px 0}
        .facts{gap:6px}.facts li{flex:1;padding:7px 9px;font-size:12px}.facts b{font-size:16px;white-space:nowrap}}
        @media print{nav,details:not([open]){display:none}main{max-width:none;padding:0;zoom:.75}h2{margin-top:24px}
        h2,h3,h4,.dim{break-after:avoid}li,tr{break-inside:avoid}.scroll{overflow:visible}th{position:static}th,td{white-space:normal}td.x{white-space:nowrap}}
        """

    /// Sorts a table by the clicked column, taking the units of numbers into account.
    static let script = """
        const units={ns:1e-9,'µs':1e-6,ms:1e-3,'k/s':1e3,'M/s':1e6,KiB:1024,MiB:1048576,GiB:1073741824};
        const size=t=>{const m=t.replace(/[,≥±+]/g,'').replace('−','-').match(/-?[\\d.]+/);
        return m?m[0]*(units[(t.match(/[\\d.]\\s*([A-Za-zµ\\/]+)/)||[])[1]]||1):null};
        document.addEventListener('click',e=>{const b=e.target.closest('th button');if(!b)return;
        const h=b.parentNode,i=h.cellIndex,t=h.closest('table'),up=h.getAttribute('aria-sort')!='ascending';
        t.querySelectorAll('th').forEach(x=>x.removeAttribute('aria-sort'));h.setAttribute('aria-sort',up?'ascending':'descending');
        const k=r=>r.cells[i].textContent.trim(),n=h.className=='x';
        const rows=[...t.tBodies[0].rows].sort((a,b)=>{const x=k(a),y=k(b);
        if(!n)return x.localeCompare(y);const p=size(x),q=size(y);return p==null?1:q==null?-1:p-q});
        if(!up)rows.reverse();t.tBodies[0].append(...rows)});
        """
}
