/// Lays out a dependency cycle: a box for each transaction, an arrow with its reason down to the next, and one from the
/// last back to the first.
struct CycleDrawing {
    private typealias Page = CounterexampleDrawing

    private static let width = 720.0
    private static let boxLeft = 48.0
    private static let arrowX = 72.0
    private static let reasonLeft = 88.0

    private let example: Counterexample
    private let links: [Counterexample.Link]

    init(_ example: Counterexample, _ links: [Counterexample.Link]) {
        self.example = example
        self.links = links
    }

    var text: String {
        let headline = Self.lines(example.summary, from: Page.margin)
        var top = Page.margin + Double(headline.count) * Page.lineHeight + 16
        let entry = top + 15
        var body: [String] = []
        for (place, link) in links.enumerated() {
            let steps = Self.lines(link.transaction, from: Self.boxLeft + 16)
            let height = Double(steps.count) * Page.lineHeight + 12
            body.append(
                "<rect class=\"bar\" x=\"\(Self.boxLeft.short)\" y=\"\(top.short)\" "
                    + "width=\"\((Self.width - Self.boxLeft - Page.margin).short)\" height=\"\(height.short)\" rx=\"5\"/>"
            )
            body += Self.texts(steps, x: Self.boxLeft + 8, top: top + 5, style: "label")
            top += height
            let reason = Self.lines("\(link.dependency): \(link.reason)", from: Self.reasonLeft)
            body += Self.texts(reason, x: Self.reasonLeft, top: top + 10, style: "label")
            let bottom = top + Double(reason.count) * Page.lineHeight + 24
            body += Self.arrow(from: top, to: bottom, returningTo: place == links.count - 1 ? entry : nil)
            top = bottom
        }
        let notes = example.notes.flatMap { Self.lines($0, from: Page.margin) }
        body += Self.texts(notes, x: Page.margin, top: top + 12, style: "note")
        let height = top + 12 + Double(notes.count) * Page.lineHeight + Page.margin
        let opening = Page.opening(title: example.summary, headline: headline, width: Self.width, height: height)
        return ([opening] + body + ["</svg>", ""]).joined(separator: "\n")
    }

    private static func lines(_ text: String, from left: Double) -> [String] {
        Page.wrapped(text, to: Int((width - left - Page.margin) / Page.characterWidth))
    }

    private static func texts(_ lines: [String], x: Double, top: Double, style: String) -> [String] {
        lines.enumerated().map { Page.text($1, x: x, y: top + 14 + Double($0) * Page.lineHeight, style: style) }
    }

    /// - Parameter entry: the height at which the arrow enters the first box; nil if it ends at `bottom`.
    private static func arrow(from top: Double, to bottom: Double, returningTo entry: Double?) -> [String] {
        let start = "M\(arrowX.short) \(top.short)V\(bottom.short)"
        let line = entry.map { "\(start)H\((Page.margin + 4).short)V\($0.short)H\(boxLeft.short)" } ?? start
        let head =
            entry.map { "M\(boxLeft.short) \($0.short)l-10 -5v10z" } ?? "M\(arrowX.short) \(bottom.short)l-5 -10h10z"
        return [
            "<path class=\"offender\" style=\"fill:none\" d=\"\(line)\"/>", "<path class=\"blame\" d=\"\(head)\"/>",
        ]
    }
}
