/// The format-independent content of a report: sentences, tables and charts under headings.
///
/// ``TextRenderer``, ``MarkdownRenderer`` and ``HTMLRenderer`` render it.
///
/// A report builds one document for all three formats. It doesn't write a format's text itself.
struct Document: Sendable {
    var title: String
    /// The few figures that a reader looks for first, each a topic with a remark.
    var facts: [Sentence] = []
    var blocks: [Block]
    /// A line below the title.
    var subtitle = ""

    /// The drawings that Markdown refers to, by file name. Charts that name the same file share it, one below the
    /// other.
    var pictures: [(file: String, svg: String)] {
        var files: [String] = []
        var charts: [String: [Chart]] = [:]
        for chart in blocks.flatMap(\.charts) {
            guard let file = chart.file else { continue }
            if charts[file] == nil { files.append(file) }
            charts[file, default: []].append(chart)
        }
        return files.map { ($0, ChartPicture.svg(of: charts[$0] ?? [])) }
    }
}

/// A piece of a document.
indirect enum Block: Sendable {
    /// Sentences as a list, one below the other.
    case sentences([Sentence])
    /// Running text.
    case paragraph(String)
    /// A verbatim command or program output.
    case code(String)
    /// A command to copy, below a few words.
    case command(String, String)
    /// Remarks in small print, one below the other.
    case notes([String])
    case boards([Board])
    case table(Table)
    case chart(Chart)
    /// A whole page within the page. Other formats leave it out.
    case frame(title: String, html: String)
    case section(Section)
    /// Blocks that appear only in HTML.
    case pageOnly([Block])

    static func section(_ title: String, fold: Section.Fold = .never, _ blocks: [Block]) -> Block {
        .section(Section(title: title, fold: fold, blocks: blocks))
    }

    /// The block with its section closed at first, on a page and in Markdown.
    var folded: Block {
        switch self {
        case .section(let section): .section(section.title, fold: .always, section.blocks)
        case .pageOnly(let blocks): .pageOnly(blocks.map(\.folded))
        default: self
        }
    }

    var charts: [Chart] {
        switch self {
        case .chart(let chart): [chart]
        case .section(let section): section.blocks.flatMap(\.charts)
        case .pageOnly(let blocks): blocks.flatMap(\.charts)
        default: []
        }
    }
}

/// Pieces under a heading.
struct Section: Sendable {
    /// The formats in which a section is initially collapsed.
    enum Fold: Sendable {
        case never
        /// In Markdown, where a summary has to fit a pull request.
        case inMarkdown
        /// In Markdown and HTML. Terminal output omits the section.
        case always
    }

    var title: String
    var fold: Fold
    var blocks: [Block]
}

/// The severity of an item, which selects its colour and mark. The raw value is its CSS class.
enum Tone: String, Sendable, Hashable {
    case plain, good, doubt, bad
}

/// A sentence with an optional topic.
struct Sentence: Sendable, Hashable {
    var topic = ""
    var text: String
    var tone = Tone.plain
}
