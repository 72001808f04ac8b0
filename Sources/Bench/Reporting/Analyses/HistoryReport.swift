import Analysis
import Records

/// An output format for a history.
public enum HistoryFormat: String, Sendable, Hashable, CaseIterable {
    /// A table for a terminal.
    case human
    /// For programs.
    case json
    /// For pull requests.
    case markdown
    /// A page with charts.
    case html
    /// The charts alone.
    case svg
}

/// Renders the history of a metric.
public enum HistoryReport {
    /// Renders the history; `style` applies only to terminal output.
    public static func text(
        of history: ResultsHistory, format: HistoryFormat, in style: TextStyle = TextStyle()
    ) throws(RecordError) -> String {
        switch format {
        case .human: TextRenderer(style: style).text(document(of: history))
        case .markdown: MarkdownRenderer().text(document(of: history))
        case .html: HTMLRenderer().text(document(of: history))
        case .svg: ChartPicture.svg(of: [chart(history)])
        case .json: try JSONText.of(Form(history), path: "the history")
        }
    }

    private static func document(of history: ResultsHistory) -> Document {
        var found = [Sentence(text: history.sentence)]
        found += history.series.flatMap(\.changes).map {
            Sentence(topic: "Change", text: "\($0.sentence).", tone: .doubt)
        }
        if history.leftOut > 0 {
            let trials = history.leftOut == 1 ? "trial is" : "trials are"
            found.append(Sentence(text: "\(history.leftOut) \(trials) left out: not correct or not valid."))
        }
        return Document(
            title: title(history),
            blocks: [.sentences(found)]
                + (history.series.isEmpty ? [] : [.chart(chart(history)), .table(table(history))]))
    }

    private static func title(_ history: ResultsHistory) -> String {
        "\(history.operation.map { "\($0)." } ?? "")\(history.metric.name) over \(history.runs) "
            + (history.runs == 1 ? "run" : "runs")
    }

    private static func table(_ history: ResultsHistory) -> Table {
        func number(_ value: Double?) -> String { value.map { HumanUnits.text($0, of: history.metric) } ?? "–" }
        return Table(
            columns: [
                Table.Column(title: "cell"), Table.Column(title: "runs", isNumber: true, priority: 3),
                Table.Column(title: "first", isNumber: true), Table.Column(title: "last", isNumber: true),
                Table.Column(title: "last step", isNumber: true, priority: 4),
                Table.Column(title: "changes", isNumber: true, priority: 1),
                Table.Column(title: "course", priority: 5, isStrip: true),
            ],
            rows: history.series.map { series in
                [
                    series.cell, "\(series.points.count)", number(series.points.first?.value),
                    number(series.points.last?.value), series.lastStep.map(signed) ?? "–",
                    series.isJudged ? "\(series.changes.count)" : "too few runs",
                    Strip.text(series.points.map(\.value), width: 24),
                ].map { Table.Cell(text: $0) }
            })
    }

    /// A small plot for each cell, from 0, so that a small change looks small.
    private static func chart(_ history: ResultsHistory) -> Chart {
        let plots = history.series.map { series in
            let points = series.points.enumerated().map { Plot.Point(x: Double($0), y: $1.value, mark: .full) }
            let last = Double(max(1, points.count - 1))
            let ends = [series.points.first, series.points.last].compactMap { $0.map { "\($0.started)".prefix(10) } }
            let metric = history.metric
            return Plot(
                x: Axis(
                    scale: .linear(0...last),
                    ticks: zip([0, last], ends).map { Axis.Tick(value: $0, text: String($1)) }),
                panels: [
                    Plot.Panel(
                        title: Canvas.cut(series.cell, to: 52),
                        axis: .fromZero(of: points.map(\.y)) { HumanUnits.text($0, of: metric) },
                        lines: [Plot.Line(name: "", colour: 0, points: points)], height: 110)
                ],
                rules: series.changes.map { change in
                    let share = change.before == 0 ? "" : signed(change.after / change.before - 1)
                    return Plot.Rule(value: Double(change.index) - 0.5, text: "\(share) at \(change.run)")
                })
        }
        return Chart(title: title(history), drawing: .plots(plots), file: "history.svg")
    }

    private static func signed(_ share: Double) -> String {
        (share < 0 ? "−" : "+") + HumanUnits.fixed(abs(share) * 100, 1) + " %"
    }

    /// The JSON representation.
    private struct Form: Encodable {
        var schema = "coordbench.history/1"
        var metric: String
        var operation: String?
        var alpha: Double
        var runs: Int
        var leftOut: Int
        var summary: String
        var series: [ResultsHistory.Series]

        init(_ history: ResultsHistory) {
            metric = history.metric.name
            operation = history.operation
            alpha = history.alpha
            runs = history.runs
            leftOut = history.leftOut
            summary = history.sentence
            series = history.series
        }
    }
}
