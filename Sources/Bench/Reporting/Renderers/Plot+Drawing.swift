import Verification

extension Plot {
    /// The width of the coordinate space for lines, which is stretched to the drawing's width.
    private static let plane = 1_000.0
    private static let (head, gap, lineHeight) = (20.0, 10.0, 17.0)
    /// Room for half the text of a tick above the highest line.
    private static let tickHeight = 8.0

    /// All panels, with the axis below the last.
    var drawn: Canvas {
        let legends = panels.map { Self.legend(of: $0) }
        let heights = zip(panels, legends).map { Self.head + Double($1.count) * Self.lineHeight + $0.height + Self.gap }
        let ruleHeight = Double(rules.count + bands.count { !$0.text.isEmpty }) * 15
        let bottom = ruleHeight + heights.reduce(0, +)
        var drawing = Canvas(height: bottom + (x.label.isEmpty ? 16 : 32))
        drawing.gutter = 6 + (panels.flatMap(\.axis.ticks).map { Canvas.width(of: $0.text) }.max() ?? 0)
        for band in bands {
            drawing.box(
                x.place(band.range.lowerBound), ruleHeight, x.place(band.range.upperBound), height: bottom - ruleHeight,
                "gap")
        }
        var y = ruleHeight
        for (panel, (legend, height)) in zip(panels, zip(legends, heights)) {
            draw(panel, legend, from: y, to: y + height - Self.gap, in: &drawing)
            y += height
        }
        for tick in x.ticks {
            let place = x.place(tick.value)
            drawing.line(place, bottom - Self.gap, place, bottom - Self.gap + 4, "z")
            drawing.mark(tick.text, place, bottom + 8, "t")
        }
        if !x.label.isEmpty { drawing.text(x.label, 1, bottom + 25, "t e") }
        drawRules(height: ruleHeight, to: bottom - Self.gap, in: &drawing)
        return drawing
    }

    /// Lays out the legend in rows that fit a phone's screen.
    private static func legend(of panel: Panel) -> [[(index: Int, x: Double)]] {
        let named = panel.lines.indices.filter { !panel.lines[$0].name.isEmpty }
        var rows: [[(index: Int, x: Double)]] = []
        var free = Double.infinity
        for index in named {
            let width = 30 + Canvas.width(of: panel.lines[index].name)
            if free + width > 300 {
                rows.append([])
                free = 0
            }
            rows[rows.count - 1].append((index, free))
            free += width + 12
        }
        return rows
    }

    private func draw(
        _ panel: Panel, _ legend: [[(index: Int, x: Double)]], from top: Double, to bottom: Double,
        in drawing: inout Canvas
    ) {
        drawing.text(panel.title, 0, top + 13, "t")
        for (row, entries) in legend.enumerated() {
            let y = top + Self.head + Double(row) * Self.lineHeight + 10
            for (index, left) in entries { Self.drawLegend(panel.lines[index], left, y, in: &drawing) }
        }
        let ground = bottom - panel.height
        func y(_ value: Double) -> Double { bottom - panel.axis.place(value) * (panel.height - Self.tickHeight) }
        for tick in panel.axis.ticks { drawing.line(0, y(tick.value), 1, y(tick.value), "g") }
        drawing.add(
            "<svg y=\"\(Canvas.short(ground))\" width=\"100%\" height=\"\(Canvas.short(panel.height))\" "
                + "viewBox=\"0 0 \(Canvas.short(Self.plane)) \(Canvas.short(panel.height))\" preserveAspectRatio=\"none\">"
        )
        for line in panel.lines where line.stroke != .none && !line.points.isEmpty {
            var corners = line.points.map { (x.place($0.x) * Self.plane, y($0.y) - ground) }
            if line.stroke == .area {
                corners = [(corners[0].0, panel.height)] + corners + [(corners[corners.count - 1].0, panel.height)]
            }
            let text = corners.map { "\(Canvas.short($0)),\(Canvas.short($1))" }.joined(separator: " ")
            let colour = line.colour % 8
            drawing.add(
                line.stroke == .area
                    ? "<polygon class=\"f\(colour)\" points=\"\(text)\"/>"
                    : "<polyline class=\"c\(colour) \(line.stroke.rawValue)\" points=\"\(text)\"/>")
        }
        drawing.add("</svg>")
        for line in panel.lines {
            for point in line.points where point.mark != .none {
                let colour = line.colour % 8
                let style = point.mark == .full ? "f\(colour)" : "c\(colour) hollow"
                drawing.dot(x.place(point.x), y(point.y), radius: 4, style)
            }
        }
        for rule in panel.rules {
            drawing.line(0, y(rule.value), 1, y(rule.value), "rule")
            drawing.text(rule.text, 1, y(rule.value) - 4, "t e")
        }
        for tick in panel.axis.ticks {
            drawing.add(
                "<text x=\"-7\" y=\"\(Canvas.short(y(tick.value) + 4))\" class=\"t e\">\(XMLText.escaped(tick.text))</text>"
            )
        }
    }

    private static func drawLegend(_ line: Line, _ left: Double, _ y: Double, in drawing: inout Canvas) {
        let colour = line.colour % 8
        let (from, to) = (Canvas.short(left), Canvas.short(left + 22))
        switch line.stroke {
        case .area:
            drawing.add(
                "<rect class=\"f\(colour)\" x=\"\(from)\" y=\"\(Canvas.short(y - 9))\" width=\"22\" height=\"9\"/>")
        case .none:
            drawing.add(
                "<circle class=\"c\(colour) hollow\" cx=\"\(Canvas.short(left + 11))\" cy=\"\(Canvas.short(y - 4))\" r=\"4\"/>"
            )
        default:
            let middle = Canvas.short(y - 4)
            drawing.add(
                "<polyline class=\"c\(colour) \(line.stroke.rawValue)\" points=\"\(from),\(middle) \(to),\(middle)\"/>")
        }
        drawing.add(
            "<text x=\"\(Canvas.short(left + 28))\" y=\"\(Canvas.short(y))\" class=\"t\">\(XMLText.escaped(line.name))</text>"
        )
    }

    /// Draws vertical rules and band labels, with each label on its own line to avoid overlaps.
    private func drawRules(height: Double, to bottom: Double, in drawing: inout Canvas) {
        let texts =
            rules.map { (place: x.place($0.value), text: $0.text, isRule: true) }
            + bands.filter { !$0.text.isEmpty }.map {
                (place: x.place($0.range.lowerBound), text: $0.text, isRule: false)
            }
        for (row, entry) in texts.sorted(by: { $0.place < $1.place }).enumerated() {
            let y = Double(row) * 15 + 11
            if entry.isRule { drawing.line(entry.place, y - 9, entry.place, bottom, "rule") }
            let isLeft = entry.place > 0.55
            let style = entry.isRule ? "doubt" : "bad"
            drawing.add(
                "<text x=\"\(Canvas.percent(entry.place))\" dx=\"\(isLeft ? -5 : 5)\" y=\"\(Canvas.short(y))\" "
                    + "class=\"\(style)\(isLeft ? " e" : "")\">\(XMLText.escaped(entry.text))</text>")
        }
    }
}
