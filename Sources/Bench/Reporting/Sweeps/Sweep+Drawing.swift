import Records

extension Sweep {
    /// One figure, with a row for each line and a column for each value. All rows have the same scale.
    func board(of figure: Figure, title: String, _ marks: inout DoubtMarks) -> Board {
        let largest = lines.flatMap(\.rows).compactMap { figure.value(of: $0) }.max() ?? 0
        let rows = lines.map { line in
            let points = steps.map { row(of: line, at: $0) }
            let values = points.compactMap { $0.flatMap(figure.value) }
            let cells = points.map { point in
                guard let point else { return "–" }
                return [marks.mark(of: point), figure.reading(of: point)?.text ?? "–"].filter { !$0.isEmpty }.joined(
                    separator: " ")
            }
            let isWhole = values.count == steps.count && largest > 0
            return Board.Row(label: line.label, series: isWhole ? values.map { $0 / largest } : [], cells: cells)
        }
        return Board(
            title: title, settings: [], columns: steps.map(quantity.cell), rows: rows, conclusion: "",
            essentialColumns: steps.count, corner: quantity.name, seriesTitle: "", widestBar: steps.count)
    }

    /// Some figures over the quantity, and latency against throughput.
    func chart(of figures: [Figure], file: String? = nil) -> Chart {
        let values = steps.compactMap(quantity.number)
        let range = values[0]...values[values.count - 1]
        let isSpread = range.lowerBound > 0 && range.upperBound >= 8 * range.lowerBound
        var axis = Axis(label: quantity.name, scale: isSpread ? .logarithmic(range) : .linear(range))
        for (value, step) in zip(values, steps) {
            let text = quantity.cell(step)
            let isCrowded = axis.ticks.last.map {
                axis.place(value) - axis.place($0.value) < 0.028 * Double(text.count)
            }
            if isCrowded != true { axis.ticks.append(Axis.Tick(value: value, text: text)) }
        }
        var plots = figures.compactMap { figure in
            panel(of: figure) { step, _ in quantity.number(step) }.map { Plot(x: axis, panels: [$0]) }
        }
        if steps[0].subject.hasUsers || quantity.isConcurrency,
            let panel = panel(of: .p99, x: { Figure.throughput.value(of: $1) })
        {
            let rates = panel.lines.flatMap { $0.points.map(\.x) }
            plots.append(Plot(x: .fromZero("throughput", of: rates, text: HumanUnits.rate), panels: [panel]))
        }
        let isSure = plots.flatMap(\.panels).flatMap(\.lines).flatMap(\.points).allSatisfy { $0.mark != .hollow }
        return Chart(
            title: "Over \(quantity.title)",
            remark: isSure ? "" : "A hollow point isn't proved correct, isn't valid or is a lower bound.",
            drawing: .plots(plots), file: file)
    }

    private func panel(of figure: Figure, x: (_ step: PlannedTrial, ResultRow) -> Double?) -> Plot.Panel? {
        let drawn = lines.enumerated().map { place, line in
            let points = steps.compactMap { step -> Plot.Point? in
                guard let row = row(of: line, at: step), let x = x(step, row), let y = figure.value(of: row) else {
                    return nil
                }
                let isSure = row.tone == .plain && figure.reading(of: row)?.certainty == .measured
                return Plot.Point(x: x, y: y, mark: isSure ? (line.isReference ? .none : .full) : .hollow)
            }
            // The palette has eight colours.
            return Plot.Line(
                name: line.label, colour: place, stroke: line.isReference ? .dotted : place < 8 ? .solid : .dashed,
                points: points)
        }
        let values = drawn.flatMap { $0.points.map(\.y) }
        guard let least = values.min(), let most = values.max() else { return nil }
        let isWide = figure.quantile != nil || (least > 0 && most > 100 * least)
        return Plot.Panel(
            title: figure.quantile == nil ? figure.heading ?? figure.title : "\(figure.title) latency",
            axis: isWide ? .powers(of: values, text: figure.format) : .fromZero(of: values, text: figure.format),
            lines: drawn, height: 190)
    }
}
