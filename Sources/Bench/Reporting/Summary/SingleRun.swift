import Records

/// The summary of a run with one row: its figures, their course over time, their distribution, and the clients' shares.
struct SingleRun {
    let row: ResultRow
    private var record: TrialRecord { row.records.first(where: \.verdict.isViolated) ?? row.records[0] }

    private static let mostClients = 64
    private static let mostFigures = 7

    var settings: String {
        let more = Setting.all.filter {
            ["operations", "window", "servers", "round trip"].contains($0.name)
        }
        let repetitions = row.repetitions.count > 1 ? ["median of \(row.repetitions.count) repetitions"] : []
        return (RowLabels([row]).settings + more.compactMap { $0.phrase(of: record) } + repetitions).joined(
            separator: ", ")
    }

    var figures: Table {
        let topic = Topic.sorting(row.records)[0].topic
        let usual = row.plan.subject.hasUsers ? [Figure.throughput, .p50, .p99, .p999, .errors, .fairness] : [.lookup]
        let shown = (topic.answers + usual + topic.sideFigures + topic.charted.map(\.figure)).orderedGroups(by: \.title)
            .map(\.members[0]).filter { $0.isShown(for: [row]) }.prefix(Self.mostFigures)
        let columns = shown.enumerated().map {
            Table.Column(title: $1.heading ?? $1.title, isNumber: true, priority: $0)
        }
        let cells = shown.map { figure in
            var cell = figure.cell(of: row)
            cell.detail = ""
            if figure.title == Figure.throughput.title, let served = row.servedWords {
                cell.text += " (\(served)\(row.plan.faults.isEmpty ? "" : " in time"))"
            }
            return cell
        }
        return Table(columns: columns, rows: [cells])
    }

    /// The effect of the faults, an overload, and the anomalies that the promise allows.
    var findings: [Sentence] {
        func conclusion(_ figure: Figure) -> Conclusion {
            Conclusion(contest: Contest(rows: [row]), labels: RowLabels([row]), figure: figure)
        }
        let outage = conclusion(.worstOutage)
        if let missed = outage.missed { return [Sentence(text: missed, tone: .doubt)] }
        let hasAnomalies = Figure.anomalies.reading(of: row)?.high ?? 0 > 0 && !row.verdict.isViolated
        let texts = [
            row.firstFault.map { effect(of: $0, unlessHarmless: outage.noOutage) }, kindOfOutage, outage.overload,
            hasAnomalies ? conclusion(.anomalies).anomalies.map { "\($0) Its promise allows that." } : nil,
        ]
        return texts.compactMap(\.self).map { Sentence(text: $0) }
    }

    /// Says which operations had the longest outage, if others were served in it.
    private var kindOfOutage: String? {
        if let partial = record.partialOutage, FirstFault(record)?.outage != nil {
            return "In that time some operations \(partial.hasFailures ? "kept failing" : "got no answer"), "
                + "but others succeeded."
        }
        let outages = (record.sides.first ?? []).flatMap { $0.outages ?? [] }
        guard let kind = outages.max(by: { $0.nanoseconds < $1.nanoseconds })?.kind else {
            return nil
        }
        return "In that time no \(kind) succeeded, but some other operations did."
    }

    private func effect(of event: String, unlessHarmless noOutage: String?) -> String {
        if row.plan.faults.allSatisfy({ $0.origin != nil }), let repeated = Claim.fault(Contest(rows: [row])).sentence {
            return repeated
        }
        let inTable = [Figure.throughput, .p50, .p99, .errors] + (noOutage == nil ? [] : [.worstOutage])
        let figures = Question.all(of: row.records).shown[0].figures.filter { figure in
            !inTable.contains { $0.title == figure.title }
        }
        let main =
            row.records.contains(where: \.isHalved) ? "on the side of the rest, " : "on the side with most nodes, "
        let clauses = figures.compactMap { figure in
            let side = figure.title == Figure.worstOutage.title && Figure.minorityOutage.isShown(for: [row]) ? main : ""
            return figure.reading(of: row).map { "\(side)\(figure.noun) was \($0.words)" }
        }
        let story = event + FirstFault.sequel(in: [row])
        let effects =
            clauses.isEmpty ? "\(story.capitalisedSentence)." : "After \(story), \(clauses.joined(separator: "; "))."
        return effects + (noOutage.map { " \($0)" } ?? "")
    }

    var timeline: [Block] {
        let file = "\(ResultsFolder.curves)/over-time.svg"
        guard var chart = TrialTimeline.chart(of: record, title: "Over time", file: file),
            case .plot(var plot) = chart.drawing
        else { return [] }
        plot.isBrief = true
        chart.drawing = .plot(plot)
        // In a terminal, the story of a violation takes its room.
        return [row.verdict.isViolated ? .pageOnly([.chart(chart)]) : .chart(chart)]
    }

    /// The charts that a terminal doesn't show.
    var distributions: [Block] {
        let plots = [LatencyCurves.plot(of: record), shares].compactMap(\.self)
        let file = "\(ResultsFolder.curves)/distributions.svg"
        let title = shares == nil ? "Distribution of latency" : "Distribution of latency, and the clients' shares"
        return plots.isEmpty ? [] : [.chart(Chart(title: title, drawing: .plots(plots), file: file, isAside: true))]
    }

    /// Each client's operations over an even share, the best served first.
    private var shares: Plot? {
        let counts = record.completedPerClient.map { Double($0) }.sorted(by: >)
        let mean = counts.reduce(0, +) / Double(max(1, counts.count))
        guard counts.count > 1, mean > 0 else { return nil }
        let places = (0..<min(counts.count, Self.mostClients)).map {
            $0 * (counts.count - 1) / (min(counts.count, Self.mostClients) - 1)
        }
        let width = Double(counts.count) / Double(places.count)
        let points = places.enumerated().flatMap { column, place in
            let (left, right, top) = (
                (Double(column) + 0.1) * width, (Double(column) + 0.9) * width, counts[place] / mean
            )
            return [
                Plot.Point(x: left, y: 0), Plot.Point(x: left, y: top), Plot.Point(x: right, y: top),
                Plot.Point(x: right, y: 0),
            ]
        }
        let panel = Plot.Panel(
            title: "operations of each client, over an even share",
            axis: .fromZero(of: [max(1.2, counts[0] / mean)], text: { "\(HumanUnits.fixed($0 * 100, 0)) %" }),
            lines: [Plot.Line(name: "", colour: 2, stroke: .area, points: points)], height: 130)
        let label =
            "\(HumanUnits.count(counts.count)) \(record.plan.subject.hasThreads ? "threads" : "clients"), the best served first"
        return Plot(x: Axis(label: label, scale: .linear(0...Double(counts.count)), ticks: []), panels: [panel])
    }
}
