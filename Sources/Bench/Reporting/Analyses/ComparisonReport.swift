import Analysis
import Records

/// Renders a comparison in each output format.
public enum ComparisonReport {
    /// The names of the files in a comparison's folder.
    public static let names = (markdown: "comparison.md", json: "comparison.json", drawing: "comparison.svg")

    /// Writes `comparison.html`, `comparison.md` with its picture, and `comparison.json` into a folder.
    ///
    /// - Returns: the path of `comparison.html`.
    @discardableResult
    public static func write(_ result: ComparisonOutcome, to folder: String) throws(RecordError) -> String {
        try AtomicFile.makeFolder(folder)
        var files = try OwnFiles(in: folder)
        try files.write(try result.encoded(), to: names.json)
        return try files.write(document(of: result), as: "comparison", to: folder)
    }

    /// The comparison as Markdown.
    public static func markdown(of result: ComparisonOutcome) -> String {
        MarkdownRenderer().text(document(of: result))
    }

    /// The comparison for a terminal.
    public static func text(of result: ComparisonOutcome, in style: TextStyle) -> String {
        TextRenderer(style: style).text(document(of: result))
    }

    static func document(of result: ComparisonOutcome) -> Document {
        let isOneTable = !result.isPaired && result.cells.count > 1
        var body = result.cells.map { cell($0, margin: result.margin) }
        if isOneTable {
            let lacksTrials = result.cells.contains { $0.shifts.contains { $0.shift != nil && $0.interval == nil } }
            body =
                [.table(ChangeTable.table(of: result))]
                + (lacksTrials ? [.paragraph("For a verdict on times, run with --repetitions 10.")] : [])
                + [.section("Each trial", fold: .always, body)]
        }
        let found =
            (isOneTable ? [] : result.answers).map { Sentence(topic: "Answer", text: $0, tone: tone(result.verdict)) }
            + [
                Sentence(topic: "Verdict", text: ended(result.sentence), tone: tone(result.verdict)),
                Sentence(topic: "A", text: result.a), Sentence(topic: "B", text: result.b),
            ]
        return Document(
            title: "Comparison",
            blocks: [.sentences(found + result.notes.map { Sentence(topic: "Note", text: ended($0)) })]
                + body + [howToRead(result)])
    }

    private static func cell(_ cell: CellComparison, margin: Double) -> Block {
        var blocks: [Block] = [.paragraph(sentence(of: cell))]
        if let chart = ShiftPieces.chart(
            cell.shifts, control: cell.control, margin: margin, title: cell.title, file: names.drawing)
        {
            blocks.append(.chart(chart))
        }
        if !cell.shifts.isEmpty { blocks.append(.table(ShiftPieces.table(cell.shifts))) }
        if let waits = cell.longestWaitsNanoseconds?.map(HumanUnits.duration), waits.count == 2 {
            blocks.append(.paragraph("The longest wait was \(waits[0]) with A, and \(waits[1]) with B."))
        }
        guard !cell.control.isEmpty else { return .section(cell.title, blocks) }
        return .section(
            cell.title,
            blocks + [.section("A against itself", fold: .always, [.table(ShiftPieces.table(cell.control))])])
    }

    /// A cell's sentence with a full stop, capitalised unless it starts with a metric's name.
    private static func sentence(of cell: CellComparison) -> String {
        let isName = cell.sentence.prefix { $0 != " " }.contains { $0 == "_" || $0 == "." }
        return ended(isName ? cell.sentence : cell.sentence.prefix(1).uppercased() + cell.sentence.dropFirst())
    }

    private static func ended(_ text: String) -> String { text.hasSuffix(".") ? text : text + "." }

    private static func tone(_ verdict: ComparisonVerdict) -> Tone {
        switch verdict {
        case .violated, .regressed: .bad
        case .improved: .good
        case .inconclusive: .doubt
        case .changed, .noChangeShown: .plain
        }
    }

    private static func howToRead(_ result: ComparisonOutcome) -> Block {
        let method =
            result.isPaired
            ? "A, B and A again (the control) took turns in blocks, in an order drawn by the seed. The shift is the"
                + " Hodges–Lehmann estimate of B over A within the blocks, the bounds are those of the signed-rank test"
            : "Two runs, one after the other. The shift is the Hodges–Lehmann estimate of B over A, the bounds are those of"
                + " the Mann–Whitney test"
        return .section(
            "How to read this", fold: .always,
            [
                .sentences([
                    Sentence(
                        text:
                            "\(method); every lower bound, and every upper bound, holds for all metrics of this page together"
                            + " with \(ShiftWords.percent(1 - result.level)) confidence."),
                    Sentence(
                        text: "Margin \(ShiftWords.percent(result.margin)), chance of any false \"regressed\" at most"
                            + " \(ShiftWords.percent(result.level))."),
                    Sentence(
                        text:
                            "Worse and better: even the bound nearer to A lies beyond the margin. Undecided: the bounds leave"
                            + " too large a change for the worse possible."
                    ),
                    Sentence(
                        text:
                            "Noise is the robust standard deviation of one pair's difference; p is two-sided and adjusted for the"
                            + " number of metrics (Holm)."),
                    Sentence(
                        text:
                            "Inconclusive is never a pass: a metric is missing, trials are missing or not valid, they are too"
                            + " few, or A differs from itself."),
                ])
            ])
    }
}
