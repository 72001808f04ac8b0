import Analysis
import Records

/// Formats a baseline and its changes as text.
public enum BaselineText {
    /// The machine, then a line for each figure.
    public static func text(of baseline: Baseline, in style: TextStyle = TextStyle(width: 1_000)) -> String {
        var facts: [Sentence] = []
        if let host = baseline.host {
            let words = Baseline.facts(of: host).map { "\($0.fact): \($0.value)" }
            facts.append(Sentence(topic: "Machine", text: words.joined(separator: ", ")))
        }
        if let toolchain = baseline.toolchain {
            let words = toolchain.facts.map { "\($0.fact): \($0.value)" }
            facts.append(Sentence(topic: "Toolchain for step allocations", text: words.joined(separator: ", ")))
        }
        let rows = baseline.figures.keys.sorted().compactMap { key -> [String]? in
            guard let figure = baseline.figures[key] else { return nil }
            return [
                key.isExact ? "exact" : "measured", key.subject, key.operation, key.metric, number(figure.value, key),
                spread(figure, key), figure.repetitions.map(String.init) ?? "",
            ]
        }
        let titles = ["section", "subject", "operation", "metric", "#value", "#spread", "#repetitions"]
        return text(facts, Table(titles, rows), count(rows.count), style)
    }

    /// A line for each figure that was added, removed or changed.
    public static func text(of changes: [BaselineChange], in style: TextStyle = TextStyle(width: 1_000)) -> String {
        guard !changes.isEmpty else { return "nothing changed\n" }
        let rows = changes.map { change in
            let relative = change.relative.map { ($0 < 0 ? "−" : "+") + HumanUnits.fixed(abs($0) * 100, 1) + " %" }
            return [
                change.before == nil ? "new" : change.now == nil ? "gone" : "changed", change.key.subject,
                change.key.operation, change.key.metric, change.before.map { number($0.value, change.key) } ?? "–",
                change.now.map { number($0.value, change.key) } ?? "–", relative ?? "",
            ]
        }
        let titles = ["", "subject", "operation", "metric", "#before", "#now", "#change"]
        return text([], Table(titles, rows), "\(count(rows.count)) differ", style)
    }

    private static func text(_ facts: [Sentence], _ table: Table, _ end: String, _ style: TextStyle) -> String {
        TextRenderer(style: style).text(
            Document(title: "", blocks: (facts.isEmpty ? [] : [.sentences(facts)]) + [.table(table), .paragraph(end)]))
    }

    private static func count(_ number: Int) -> String { "\(number) \(number == 1 ? "figure" : "figures")" }

    private static func number(_ value: Metric.Value, _ key: Baseline.Key) -> String {
        guard case .number(let number) = value, !key.isExact, let metric = Metric.named(key.metric) else {
            return MetricText.text(of: value)
        }
        return HumanUnits.text(number, of: metric)
    }

    private static func spread(_ figure: Baseline.Figure, _ key: Baseline.Key) -> String {
        guard let low = figure.lowest, let high = figure.highest, case .number(let middle) = figure.value, middle != 0
        else { return "" }
        return HumanUnits.fixed((high - low) / abs(middle) * 100, 1) + " %"
    }
}
