import Records

/// The charts of one group of rows: systems side by side, or lines where a number was varied.
struct ResultCharts {
    private let table: ResultTable
    /// The topic's own figures.
    private let more: [(title: String, figure: Figure)]

    /// The limit on charts per group; the table has all the data.
    private static let mostCharts = 6
    private static let mostRows = 40

    init(_ table: ResultTable, more: [(title: String, figure: Figure)] = []) { (self.table, self.more) = (table, more) }

    /// A mark's text, with the reason why it is coloured.
    private func text(_ figures: String, on row: ResultRow) -> String {
        ([figures] + row.doubts.prefix(1)).joined(separator: ", ")
    }

    /// The charts; none for a single row.
    var charts: [Chart] {
        if let sweep = Sweep.of(table.rows) {
            let contest = Contest(rows: table.rows)
            return [sweep.chart(of: (contest.isOpenLoop ? [] : [contest.speed]) + [.p99] + more.map(\.figure))]
        }
        let parts = table.parts(by: table.independent)
        guard table.rows.count > 1, parts.count <= Self.mostCharts else { return [] }
        return parts.compactMap { $0.rows.count > 1 ? sideBySide($0.rows, title: $0.title) : nil }
    }

    private func sideBySide(_ rows: [ResultRow], title: String) -> Chart? {
        let contest = Contest(rows: rows)
        let isPlaced = rows.allSatisfy { !$0.plan.subject.hasUsers }
        let order = contest.isOpenLoop ? Figure.p99 : contest.speed
        let direction = order.isHigherBetter ? -1.0 : 1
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

}
