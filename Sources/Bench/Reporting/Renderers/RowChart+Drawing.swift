import Verification

extension RowChart {
    private static let (top, foot, nameHeight, markHeight) = (22.0, 20.0, 18.0, 15.0)

    /// One track: for each row its name and figure, and the marks below them.
    func drawn(track index: Int) -> Canvas {
        let track = tracks[index]
        let depth = Double(max(1, track.marks.map(\.count).max() ?? 1))
        let rowHeight = Self.nameHeight + depth * Self.markHeight
        let bottom = Self.top + Double(names.count) * rowHeight
        var drawing = Canvas(height: bottom + (track.axis.ticks.isEmpty ? 4 : Self.foot))
        drawing.text(track.title, 0, 12, "t")
        if let band = track.band {
            let (from, to) = (track.axis.place(band.lowerBound), track.axis.place(band.upperBound))
            drawing.box(from, Self.top, to, height: bottom - Self.top, "band")
        }
        var free = -1.0
        for tick in track.axis.ticks {
            let place = track.axis.place(tick.value)
            drawing.line(place, Self.top, place, bottom, tick.value == 0 ? "z" : "g")
            // Skip a label that would overlap the previous one.
            guard place >= free else { continue }
            drawing.mark(tick.text, place, bottom + 15, "t")
            free = place + 0.16
        }
        for (row, name) in names.enumerated() where row < track.marks.count {
            let y = Self.top + Double(row) * rowHeight
            let marks = track.marks[row]
            drawing.add("<g><title>\(XMLText.escaped("\(name): \(marks.map(\.text).joined(separator: "; "))"))</title>")
            let shown = marks.first?.text ?? "–"
            drawing.text(Canvas.cut(name, to: max(12, 46 - shown.count)), 0, y + 13, "n")
            drawing.text(shown, 1, y + 13, "e" + Self.style(marks.first?.tone ?? .plain))
            for (place, mark) in marks.enumerated() {
                let middle = y + Self.nameHeight + (Double(place) + 0.4) * Self.markHeight
                draw(mark, track, middle, isFirst: place == 0, in: &drawing)
            }
            drawing.add("</g>")
        }
        return drawing
    }

    private func draw(
        _ mark: Mark, _ track: Track, _ y: Double, isFirst: Bool, in drawing: inout Canvas
    ) {
        let place = track.axis.place(mark.value)
        let tone = Self.style(mark.tone)
        switch track.style {
        case .bars:
            drawing.box(
                0, y - 5, max(place, 0.002), height: 10, (mark.isWinner ? "bar best" : "bar") + tone, " rx=\"2\"")
            guard let low = mark.low, let high = mark.high, high > low else { return }
            drawing.line(track.axis.place(low), y, track.axis.place(high), y, "w")
        case .ranges:
            let (low, high) = (mark.low ?? mark.value, mark.high ?? mark.value)
            let style = isFirst ? "r" + tone : "r thin"
            drawing.line(track.axis.place(low), y, track.axis.place(high), y, style)
            drawing.dot(place, y, radius: isFirst ? 5 : 3, isFirst ? "d" + tone : "t")
        }
    }

    private static func style(_ tone: Tone) -> String { tone == .plain ? "" : " \(tone.rawValue)" }
}
