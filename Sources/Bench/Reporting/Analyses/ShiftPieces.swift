import Analysis
import Records

/// Differences between two sides as a table and as a chart; comparisons and gates show the same.
enum ShiftPieces {
    /// A row for each metric.
    static func table(_ shifts: [MetricShift]) -> Table {
        let columns = [
            Table.Column(title: "metric"), Table.Column(title: "A", isNumber: true),
            Table.Column(title: "B", isNumber: true), Table.Column(title: "shift", isNumber: true),
            Table.Column(title: "bounds", priority: 2),
            Table.Column(title: "noise", isNumber: true, priority: 5),
            Table.Column(title: "p", isNumber: true, priority: 6),
            Table.Column(title: "verdict"),
        ]
        return Table(
            columns: columns,
            rows: shifts.map { shift in
                let bounds = shift.interval.map { bounds in
                    "\(ShiftWords.signed(bounds.lower)) to \(ShiftWords.signed(bounds.upper))"
                }
                let words: [String?] = [
                    shift.title, value(shift.a, shift), value(shift.b, shift), shift.shift.map(ShiftWords.signed),
                    bounds, shift.noise.map(ShiftWords.percent),
                    shift.pValue.map(probability),
                ]
                return words.map { Table.Cell(text: $0 ?? "n/a") }
                    + [Table.Cell(text: shift.finding, tone: tone(shift.verdict))]
            })
    }

    /// Plots each shift with its bounds above A's difference from itself, and shades the margin.
    static func chart(
        _ shifts: [MetricShift], control: [MetricShift], margin: Double, title: String, file: String?
    ) -> Chart? {
        let known = shifts.enumerated().filter { $0.element.shift != nil }
        guard !known.isEmpty else { return nil }
        let marks = known.map { place, shift in
            [mark(shift)] + (place < control.count && control[place].shift != nil ? [mark(control[place])] : [])
        }
        // Values from a file can't be trusted, so clamp them to the edges of the chart.
        let ends: [Double] = marks.joined().flatMap { [$0.value, $0.low ?? $0.value, $0.high ?? $0.value] }
        let least: [Double] = [margin * 1.5, -margin * 1.5, 0.01, -0.01]
        let values = (ends + least).map { min(max($0, -0.98), 50) }
        let (low, high) = (values.min() ?? -0.01, values.max() ?? 0.01)
        let steps: [Double] = [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 4, 9, 19, 49]
        let step = steps.first { $0 >= max(high, -low) / 2.5 } ?? 49
        let ticks = [-step, 0, step].filter { $0 >= low && $0 <= high }
        let axis = Axis(
            scale: .ratios((low < -0.9 ? low : low * 1.05)...(high * 1.05)),
            ticks: ticks.map { Axis.Tick(value: $0, text: ShiftWords.signed($0)) }, text: ShiftWords.signed)
        return Chart(
            title: title, remark: "B against A with its bounds; below it A against itself; the margin is shaded.",
            drawing: .rows(
                RowChart(
                    names: known.map { $0.element.title + arrow($0.element) },
                    tracks: [
                        RowChart.Track(
                            title: "↑ more is better, ↓ less is better", style: .ranges, axis: axis, marks: marks,
                            band: -margin...margin)
                    ])), file: file)
    }

    private static func mark(_ shift: MetricShift) -> RowChart.Mark {
        let value = shift.shift ?? 0
        return RowChart.Mark(
            value: value, low: shift.interval?.lower, high: shift.interval?.upper,
            text: "\(ShiftWords.signed(value)), \(shift.finding)", tone: tone(shift.verdict))
    }

    static func tone(_ verdict: ChangeVerdict) -> Tone {
        switch verdict {
        case .regressed: .bad
        case .improved: .good
        case .inconclusive: .doubt
        case .changed, .noChangeShown: .plain
        }
    }

    private static func arrow(_ shift: MetricShift) -> String {
        switch Metric.named(shift.metric)?.direction {
        case .higher: " ↑"
        case .lower: " ↓"
        case .neither, nil: ""
        }
    }

    static func value(_ number: Double?, _ shift: MetricShift) -> String {
        guard let number else { return "n/a" }
        if let figure = Figure.usual.first(where: { $0.metric == shift.metric }) { return figure.format(number) }
        return Metric.named(shift.metric).map { HumanUnits.text(number, of: $0) } ?? HumanUnits.number(number)
    }

    private static func probability(_ value: Double) -> String {
        value < 0.0001 ? "< 0.0001" : HumanUnits.fixed(value, 4)
    }
}
