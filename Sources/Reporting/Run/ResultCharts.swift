import Records

/// The charts of one group of rows: systems side by side, or lines where a number was varied.
struct ResultCharts {
    private let table: ResultTable

    /// The limit on charts per group; the table has all the data.
    private static let mostCharts = 6
    private static let mostRows = 40
    /// A line needs a few points.
    private static let fewestPoints = 3

    /// Whether every row is invalid, as on a busy machine, so that colouring them would convey nothing.
    private let isAllDoubtful: Bool

    init(_ table: ResultTable) {
        self.table = table
        isAllDoubtful = table.rows.allSatisfy { !$0.objections.isEmpty }
    }

    private func tone(of row: ResultRow) -> Tone {
        row.verdict.isCorrect && isAllDoubtful ? .plain : row.tone
    }

    /// Why a mark is coloured.
    private func remark(on row: ResultRow) -> String {
        if row.verdict.isViolated { return ", violated" }
        if !row.verdict.isCorrect { return ", unproved" }
        return isAllDoubtful ? "" : row.objections.first.map { ", \($0)" } ?? ""
    }

    /// The charts; none for a single row.
    var charts: [Chart] {
        if let axis = table.varying.first(where: isAxis) { return lines(over: axis) }
        let parts = table.parts(by: table.independent)
        guard table.rows.count > 1, parts.count <= Self.mostCharts else { return [] }
        return parts.compactMap { $0.rows.count > 1 ? sideBySide($0.rows, title: $0.title) : nil }
    }

    private func isAxis(_ setting: Setting) -> Bool {
        guard setting.name != Setting.system.name else { return false }
        return Dictionary(grouping: table.rows, by: \.name).values.contains { rows in
            Set(rows.compactMap { setting.number($0.plan) }).count >= Self.fewestPoints
        }
    }

    // MARK: Side by side

    private func sideBySide(_ rows: [ResultRow], title: String) -> Chart? {
        let isTimed = rows.allSatisfy { $0.plan.offeredPerSecond != nil }
        let isPlaced = rows.allSatisfy { $0.plan.subject == .function }
        let order: (name: String, isHigherBetter: Bool) =
            isPlaced ? ("lookup_ns", false) : isTimed ? ("latency_p99_ns", false) : ("throughput_per_s", true)
        let sorted = rows.filter { $0.spread(order.name) != nil }.sorted {
            let (a, b) = ($0.spread(order.name)?.middle ?? 0, $1.spread(order.name)?.middle ?? 0)
            return order.isHigherBetter ? a > b : a < b
        }.prefix(Self.mostRows)
        guard sorted.count > 1 else { return nil }
        let shown = Array(sorted)
        var tracks: [RowChart.Track?] = []
        if isPlaced {
            tracks = [
                bars("time of a lookup", "lookup_ns", shown),
                bars("keys on the fullest node, over the mean", "balance_max_over_mean", shown),
                bars("keys that move when a node joins", "keys_moved_fraction", shown),
            ]
        } else {
            if !isTimed { tracks.append(bars("operations a second", "throughput_per_s", shown)) }
            tracks.append(latencies(shown))
            if shown.allSatisfy({ $0.plan.clients * $0.plan.inFlight == 1 }) {
                tracks.append(bars("median latency over this machine's lower bound", "floor_multiple_p50", shown))
            }
            if shown.contains(where: { $0.plan.family == .locks && $0.plan.clients > 1 }) {
                tracks.append(bars("fairness: 1 is even (Jain's index)", "fairness_jain", shown))
            }
        }
        let names = shown.map { ResultTable(shown).name(of: $0) }
        return Chart(
            title: title.isEmpty ? "Side by side" : title.prefix(1).uppercased() + title.dropFirst(),
            remark: isTimed ? "The lowest 99th percentile first." : "",
            drawing: .rows(RowChart(names: names, tracks: tracks.compactMap { $0 })))
    }

    private func bars(_ title: String, _ name: String, _ rows: [ResultRow]) -> RowChart.Track? {
        guard let metric = Metric.named(name) else { return nil }
        let spreads = rows.map { $0.spread(name) }
        guard spreads.contains(where: { $0 != nil }) else { return nil }
        let marks = zip(rows, spreads).map { row, spread -> [RowChart.Mark] in
            guard let spread else { return [] }
            let text = (row.isLowerBound(name) ? "≥ " : "") + HumanUnits.text(spread.middle, of: metric)
            return [
                RowChart.Mark(
                    value: spread.middle, low: spread.low, high: spread.high, text: text + remark(on: row),
                    tone: tone(of: row))
            ]
        }
        var axis = Axis.fromZero(of: spreads.compactMap { $0?.high }) { HumanUnits.text($0, of: metric) }
        axis.ticks = []
        return RowChart.Track(title: title, style: .bars, axis: axis, marks: marks)
    }

    private func latencies(_ rows: [ResultRow]) -> RowChart.Track {
        let marks = rows.map { row -> [RowChart.Mark] in
            guard let median = row.spread("latency_p50_ns")?.middle, let high = row.spread("latency_p99_ns")?.middle
            else { return [] }
            let bound = row.isLowerBound("latency_p99_ns") ? "≥ " : ""
            return [
                RowChart.Mark(
                    value: median, low: median, high: high,
                    text: "\(HumanUnits.duration(median)) – \(bound)\(HumanUnits.duration(high))", tone: tone(of: row))
            ]
        }
        return RowChart.Track(
            title: "latency: median ●━ 99th percentile", style: .ranges,
            axis: .powers(
                of: marks.flatMap { $0.flatMap { [$0.value, $0.high ?? $0.value] } }, text: HumanUnits.duration),
            marks: marks)
    }

    // MARK: Lines

    /// Throughput and latency over a number that was varied, a line for each system.
    private func lines(over axis: Setting) -> [Chart] {
        let others = table.independent.filter { $0.name != axis.name }
        let isOffered = axis.name == "offered"
        return table.parts(by: others).prefix(Self.mostCharts).map { part in
            let names = part.rows.map(\.name).uniqued()
            func panel(_ title: String, _ metricName: String, isPower: Bool) -> Plot.Panel? {
                guard let metric = Metric.named(metricName) else { return nil }
                let lines = names.enumerated().map { colour, name in
                    let points = part.rows.filter { $0.name == name }.compactMap { row -> Plot.Point? in
                        guard let x = axis.number(row.plan), let y = row.spread(metricName)?.middle else { return nil }
                        return Plot.Point(x: x, y: y, mark: tone(of: row) == .plain ? .full : .hollow)
                    }
                    return Plot.Line(name: name, colour: colour, points: points.sorted { $0.x < $1.x })
                }
                let values = lines.flatMap { $0.points.map(\.y) }
                guard !values.isEmpty else { return nil }
                let text: @Sendable (Double) -> String = { HumanUnits.text($0, of: metric) }
                return Plot.Panel(
                    title: title, axis: isPower ? .powers(of: values, text: text) : .fromZero(of: values, text: text),
                    lines: lines, height: 170)
            }
            let panels = [
                isOffered ? nil : panel("operations a second", "throughput_per_s", isPower: isWide(part.rows)),
                panel("99th percentile of latency", "latency_p99_ns", isPower: true),
            ]
            let values = Set(part.rows.compactMap { axis.number($0.plan) }).sorted()
            let ticks = values.map { value in
                Axis.Tick(value: value, text: isOffered ? HumanUnits.rate(value) : HumanUnits.number(value))
            }
            let isSpread = (values.last ?? 1) > 8 * (values.first ?? 1)
            let (low, high) = (values.first ?? 0, values.last ?? 1)
            let scale: Axis.Scale = isSpread && low > 0 ? .logarithmic(low...high) : .linear(low...high)
            return Chart(
                title: part.title.isEmpty
                    ? "Over \(axis.title)"
                    : "\(part.title.prefix(1).uppercased())\(part.title.dropFirst()), over \(axis.title)",
                remark: "A hollow point isn't proved correct or isn't valid.",
                drawing: .plot(
                    Plot(x: Axis(label: axis.title, scale: scale, ticks: ticks), panels: panels.compactMap { $0 })))
        }
    }

    /// Whether the throughputs span enough to need a logarithmic scale.
    private func isWide(_ rows: [ResultRow]) -> Bool {
        let rates = rows.compactMap { $0.spread("throughput_per_s")?.middle }.filter { $0 > 0 }
        return (rates.max() ?? 1) > 20 * (rates.min() ?? 1)
    }
}

extension Setting {
    /// The setting's axis label.
    fileprivate var title: String { name == "offered" ? "operations offered a second" : name }
}
