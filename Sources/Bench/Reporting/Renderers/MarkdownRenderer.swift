import Records
import UserText

/// Documents as Markdown with GitHub's tables, as pull requests and job summaries show them.
struct MarkdownRenderer {
    /// Whether charts appear, which refer to files beside the text.
    var hasPictures = true

    /// Renders the document, with folded sections as `<details>` elements.
    func text(_ document: Document) -> String {
        var shown: Set<String> = []
        var lines = ["# \(MarkdownText.plain(document.title))", ""]
        if !document.subtitle.isEmpty { lines += [MarkdownText.plain(document.subtitle), ""] }
        if !document.facts.isEmpty {
            lines += ["**\(document.facts.map { MarkdownText.plain($0.topic) }.joined(separator: ", "))**", ""]
        }
        for block in document.blocks { lines += self.lines(of: block, level: 2, &shown) }
        while lines.last == "" { lines.removeLast() }
        return lines.joined(separator: "\n") + "\n"
    }

    /// The lines of a block, with an empty one at the end.
    private func lines(of block: Block, level: Int, _ shown: inout Set<String>) -> [String] {
        switch block {
        case .sentences(let sentences): return sentences.map(text) + [""]
        case .paragraph(let text): return [MarkdownText.plain(text), ""]
        case .code(let code): return MarkdownText.fenced(code) + [""]
        case .command(let words, let command):
            return [MarkdownText.plain(words), ""] + MarkdownText.fenced(command) + [""]
        case .notes(let notes): return notes.flatMap { [MarkdownText.plain($0), ""] }
        case .boards(let boards):
            return boards.flatMap { board in
                let sentences = ([board.conclusion] + board.remarks).filter { !$0.isEmpty }.map(Block.paragraph)
                let strips = board.distributions.map {
                    [Block.code($0.lines(in: TextStyle(width: 90)).joined(separator: "\n"))]
                }
                return lines(
                    of: .section(board.title, [.table(board.table)] + sentences + (strips ?? [])), level: level, &shown)
            }
        case .table(let table): return MarkdownText.table(table)
        case .pageOnly, .frame: return []
        case .chart(let chart):
            // Charts that share a file are one picture.
            guard hasPictures, let file = chart.file, shown.insert(file).inserted else { return [] }
            return ["![\(MarkdownText.plain(chart.title))](\(file))", ""]
        case .section(let section):
            let content = section.blocks.flatMap { lines(of: $0, level: level + 1, &shown) }
            guard !content.isEmpty else { return [] }
            let title = MarkdownText.plain(section.title)
            if section.fold == .never {
                return [String(repeating: "#", count: min(level, 6)) + " \(title)", ""] + content
            }
            return ["<details><summary>\(MarkdownText.html(section.title))</summary>", ""] + content + [
                "</details>", "",
            ]
        }
    }

    private func text(_ sentence: Sentence) -> String {
        let text = MarkdownText.plain(sentence.text)
        return sentence.topic.isEmpty ? "- \(text)" : "- **\(MarkdownText.plain(sentence.topic)):** \(text)"
    }
}

/// Markdown escaping and formatting.
enum MarkdownText {
    /// Escapes Markdown syntax, including table separators.
    static func plain(_ text: String) -> String {
        var escaped = ""
        for character in text {
            switch character {
            case "|", "*", "_", "`", "[", "]", "<", ">", "\\", "#", "&", "~": escaped += "\\\(character)"
            case _ where character.isNewline: escaped += " "
            default: escaped.append(character)
            }
        }
        return Printable.line(escaped.replacing("\t", with: " "))
    }

    /// Escapes text for use between HTML tags, where Markdown syntax is not interpreted.
    static func html(_ text: String) -> String {
        Printable.line(text.replacing("\n", with: " ")).replacing("&", with: "&amp;").replacing("<", with: "&lt;")
            .replacing(">", with: "&gt;")
    }

    /// Formats inline code.
    private static func code(_ text: String) -> String {
        "`\(Printable.line(text.replacing("`", with: "'").replacing("|", with: "\\|").replacing("\n", with: " ")))`"
    }

    private static func cell(_ cell: Table.Cell) -> String {
        let text = cell.isCode ? code(cell.text) : plain(cell.text)
        return cell.detail.isEmpty ? text : "\(text) (\(plain(cell.detail)))"
    }

    static func table(_ table: Table) -> [String] {
        func line(_ cells: [String]) -> String { "| \(cells.joined(separator: " | ")) |" }
        let caption = table.caption.isEmpty ? [] : [plain(table.caption), ""]
        guard !table.rows.isEmpty else { return caption }
        let notes = table.rows.joined().filter(\.detail.isEmpty).compactMap(\.footnote).uniqued()
        let rule = "|" + table.columns.map { $0.isNumber ? "--:|" : "---|" }.joined()
        return caption + [line(table.columns.map { plain($0.title) }), rule]
            + table.rows.map { line($0.map(cell)) } + [""] + notes.flatMap { [plain($0), ""] }
    }

    /// Wraps text in a code fence longer than any that it contains.
    static func fenced(_ text: String) -> [String] {
        var fence = "```"
        while text.contains(fence) { fence += "`" }
        return [fence] + Printable.lines(text).split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
            + [fence]
    }
}
