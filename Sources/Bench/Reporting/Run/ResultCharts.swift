import Records

/// The charts of one group of rows: systems side by side, or lines where a number was varied.
struct ResultCharts {
    private let table: ResultTable
    /// The topic's own figures.
    private let more: [(title: String, figure: Figure)]

    /// The limit on charts per group; the table has all the data.
    private static let mostCharts = 6
    private static let mostRows = 40
    /// A line needs a few points.
    private static let fewestPoints = 3

    init(_ table: ResultTable, more: [(title: String, figure: Figure)] = []) { (self.table, self.more) = (table, more) }

    /// A mark's text, with the reason why it is coloured.
    private func text(_ figures: String, on row: ResultRow) -> String {
        ([figures] + row.doubts.prefix(1)).joined(separator: ", ")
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
        let contest = Contest(rows: rows)
        let isPlaced = rows.allSatisfy { !$0.plan.subject.hasUsers }
        let order = contest.isOpenLoop ? Figure.p99 : contest.speed
        let direction = isPlaced || contest.isOpenLoop ? 1.0 : -1
        let shown = rows.compactMap { row in order.reading(of: row).map { (row, direction * $0.middle) } }
            .sorted { $0.1 < $1.1 }.prefix(Self.mostRows).map(\.0)
        guard shown.count > 1 else { return nil }
        let winner = contest.isOpenLoop ? nil : Ranking(rows).winner
        var tracks: [RowChart.Track?] = []
        if isPlaced {
            tracks = [
                bars("time of a lookup", .lookup, shown, winner: winner),
                bars("keys on the fullest node, over the mean", .fullest, shown),
                bars("keys that move when a node joins", .keysMoved, shown),
            ]
        } else {
            if !contest.isOpenLoop { tracks.append(bars(Self.unit(of: rows), .throughput, shown, winner: winner)) }
            tracks.append(latencies(shown))
            if shown.allSatisfy({ $0.plan.clients * $0.plan.inFlight == 1 }) {
                tracks.append(bars("median latency over this machine's lower bound", .floorMultiple, shown))
            }
            if shown.contains(where: { $0.plan.family == .locks && $0.plan.clients > 1 }) {
                tracks.append(bars("fairness: 1 is even (Jain's index)", .fairness, shown))
            }
        }
        tracks += more.map { bars($0.title, $0.figure, shown) }
        let names = shown.map { ResultTable(shown).name(of: $0) }
        return Chart(
            title: title.isEmpty ? "Side by side" : title.capitalisedSentence,
            remark: contest.isOpenLoop ? "The lowest 99th percentile first." : "",
            drawing: .rows(RowChart(names: names, tracks: tracks.compactMap { $0 })))
    }

    private static func unit(of rows: [ResultRow]) -> String {
        let nouns = rows.map(\.plan.profile.work).uniqued()
        return "\((nouns.count == 1 ? nouns[0] : nil) ?? "useful operations") a second"
    }

    /// - Parameter winner: the row that a ranking has shown to be best in this figure.
    private func bars(
        _ title: String, _ figure: Figure, _ rows: [ResultRow], winner: ResultRow? = nil
    ) -> RowChart.Track? {
        let readings = rows.map(figure.reading)
        guard readings.contains(where: { $0 != nil }) else { return nil }
        let marks = zip(rows, readings).map { row, reading -> [RowChart.Mark] in
            guard let reading else { return [] }
            return [
                RowChart.Mark(
                    value: reading.middle, low: reading.low, high: reading.high, text: text(reading.text, on: row),
                    tone: row.tone, isWinner: row.plan == winner?.plan)
            ]
        }
        var axis = Axis.fromZero(of: readings.compactMap { $0?.high }, text: figure.format)
        axis.ticks = []
        return RowChart.Track(title: title, style: .bars, axis: axis, marks: marks)
    }

    private func latencies(_ rows: [ResultRow]) -> RowChart.Track {
        let marks = rows.map { row -> [RowChart.Mark] in
            guard let median = Figure.p50.reading(of: row), let high = Figure.p99.reading(of: row),
                median.certainty != .tooFewSamples
            else { return [] }
            return [
                RowChart.Mark(
                    value: median.middle, low: median.middle,
                    high: high.certainty == .tooFewSamples ? nil : high.middle,
                    text: text("\(median.text) – \(high.text)", on: row), tone: row.tone)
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
            let systems = part.rows.orderedGroups { $0.name }
            func panel(_ title: String, _ figure: Figure, isPower: Bool) -> Plot.Panel? {
                let lines = systems.enumerated().map { colour, system in
                    let points = system.members.compactMap { row -> Plot.Point? in
                        guard let x = axis.number(row.plan), let y = figure.reading(of: row),
                            y.certainty != .tooFewSamples
                        else { return nil }
                        let isSure = row.tone == .plain && y.certainty == .measured
                        return Plot.Point(x: x, y: y.middle, mark: isSure ? .full : .hollow)
                    }
                    return Plot.Line(name: system.key, colour: colour, points: points.sorted { $0.x < $1.x })
                }
                let values = lines.flatMap { $0.points.map(\.y) }
                guard !values.isEmpty else { return nil }
                let text = figure.format
                return Plot.Panel(
                    title: title, axis: isPower ? .powers(of: values, text: text) : .fromZero(of: values, text: text),
                    lines: lines, height: 170)
            }
            let panels =
                [
                    isOffered || (!more.isEmpty && Contest(rows: part.rows).isOpenLoop)
                        ? nil : panel(Self.unit(of: part.rows), .throughput, isPower: isWide(part.rows)),
                    panel("99th percentile of latency", .p99, isPower: true),
                ] + more.map { panel($0.title, $0.figure, isPower: false) }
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
                remark: "A hollow point isn't proved correct, isn't valid or is a lower bound.",
                drawing: .plot(
                    Plot(x: Axis(label: axis.title, scale: scale, ticks: ticks), panels: panels.compactMap { $0 })))
        }
    }

    /// Whether the throughputs span enough to need a logarithmic scale.
    private func isWide(_ rows: [ResultRow]) -> Bool {
        let rates = rows.compactMap { Figure.throughput.reading(of: $0)?.middle }.filter { $0 > 0 }
        return (rates.max() ?? 1) > 20 * (rates.min() ?? 1)
    }
}

extension Setting {
    /// The setting's axis label.
    fileprivate var title: String { name == "offered" ? "operations offered a second" : name }
}
