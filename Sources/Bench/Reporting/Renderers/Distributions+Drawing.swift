extension Distributions {
    private static let widest = 56
    /// Room for the label of a tick at the axis's end.
    private static let tickWidth = 6

    /// A strip for each row, below the axis. A dot is a count too small for a bar.
    func lines(in style: TextStyle) -> [String] {
        let names = ([title] + labels).map { style.shown(Canvas.cut($0, to: style.width * 2 / 5)) }
        let left = (names.map(\.count).max() ?? 0) + 2
        let width = min(Self.widest, style.width - left - 2 - Self.tickWidth)
        var scale = ""
        for tick in axis.ticks {
            let text = style.shown("|" + tick.text)
            let place = min(width - 1, Int(axis.place(tick.value) * Double(width)))
            guard scale.isEmpty || place > scale.count, 2 + left + place + text.count <= style.width else { continue }
            scale = scale.padded(after: place) + text
        }
        let strips = labels.indices.map { row in
            var strip = levels(ofRow: row, parts: width).map { level in
                level == 0 ? " " : level < 0.01 ? "." : Strip.text([(x: 0, level: level)], width: 1)
            }
            while strip.last == " " { strip.removeLast() }
            return "  " + names[row + 1].padded(after: left) + style.shown(strip.joined())
        }
        return ["  " + style.dim(names[0].padded(after: left) + scale)] + strips
    }

    var html: String {
        let (parts, rowHeight, barHeight) = (70, 40.0, 22.0)
        let bottom = Double(labels.count) * rowHeight
        var drawing = Canvas(height: bottom + 20)
        for tick in axis.ticks {
            drawing.line(axis.place(tick.value), 0, axis.place(tick.value), bottom + 3, "g")
            drawing.mark(tick.text, axis.place(tick.value), bottom + 16, "t")
        }
        for (row, label) in labels.enumerated() {
            let ground = Double(row + 1) * rowHeight
            drawing.text(label, 0, ground - barHeight - 4)
            for (part, level) in levels(ofRow: row, parts: parts).enumerated() where level > 0 {
                let height = max(1, level * barHeight)
                drawing.box(
                    Double(part) / Double(parts), ground - height, (Double(part) + 0.85) / Double(parts),
                    height: height, "best")
            }
        }
        let name = HTMLRenderer.escaped("Histograms of the \(title)")
        return
            "<p class=dim>\(name)</p><svg role=img aria-label=\"\(name)\" style=\"height:\(Canvas.short(drawing.height))px\">"
            + "\(drawing.elements.joined())</svg>"
    }
}
