import Records

/// The summary of a run with one row: its figures, their course over time, their distribution, and the clients' shares.
struct SingleRun {
    /// The part of a screen that is left for the latency.
    struct Room {
        var buckets = 12
        var hasPercentiles = true

        /// From the largest to none.
        static let all: [Room?] =
            [12, 10, 9, 8, 7, 6, 4].map { Room(buckets: $0) }
            + [12, 8, 4].map { Room(buckets: $0, hasPercentiles: false) } + [nil]
    }

    let row: ResultRow
    private var record: TrialRecord { row.records.first(where: \.verdict.isViolated) ?? row.records[0] }

    private static let mostFigures = 7

    var settings: String {
        let more = Setting.all.filter {
            ["operations", "servers", "round trip"].contains($0.name)
                || ($0.name == "window" && record.blocks == nil && row.plan.isTimed)
        }
        let length = Quantity.describe(nanoseconds: record.windowNanoseconds)
        let blocks = record.blocks.map { ["\(length) in \($0.throughputs.count) blocks"] } ?? []
        let repetitions = row.repetitions.count > 1 ? ["median of \(row.repetitions.count) repetitions"] : []
        return (RowLabels([row]).settings + more.compactMap { $0.phrase(of: record) } + blocks + repetitions).joined(
            separator: ", ")
    }

    var figures: Table {
        let topic = Topic.sorting(row.records)[0].topic
        let speed = Contest(rows: [row]).speed
        let given = row.plan.givenAnswer.flatMap { Figure.answering($0, among: topic.figures) }.map { [$0] } ?? []
        let usual =
            [speed] + (row.plan.subject.hasUsers ? [.p50, .p99, .errors] : [.lookup]) + topic.ownFigures + [.fairness]
        let shown = (given + topic.answers + usual + topic.sideFigures + topic.charted.map(\.figure)).orderedGroups(
            by: \.title
        )
        .map(\.members[0]).filter { $0.isShown(for: [row]) }.prefix(Self.mostFigures)
        let columns = shown.enumerated().map {
            Table.Column(title: $1.heading ?? $1.title, isNumber: true, priority: $0)
        }
        let cells = shown.map { figure in
            var cell = figure.cell(of: row)
            cell.detail = ""
            cell.text += figure.marginText(of: row)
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
            row.firstFault.map { effect(of: $0, unlessHarmless: outage.noOutage) }, kindOfOutage, outageAfterEnding,
            lostRequests,
            hiddenStall, laterFaults, outage.overload,
            hasAnomalies ? conclusion(.anomalies).anomalies.map { "\($0) Its promise allows that." } : nil,
            wrongSums, leaseOfViolation,
        ]
        return texts.compactMap(\.self).map { Sentence(text: $0) }
    }

    private var outageAfterEnding: String? {
        FirstFault(record)?.endingBeforeWholeOutage.map {
            "The longest time without any service began only after '\($0.fault)'."
        }
    }

    private var hidesStall: Bool { row.repetitions.contains { $0.hidesStall(atQuantile: 0.99) } }

    /// Explains a tail of the latency that is far shorter than the outage.
    private var hiddenStall: String? {
        guard hidesStall else { return nil }
        let advice = OpenLoopAdvice.flag(for: [row]).map { " \($0) shows it." } ?? ""
        return "p99 leaves the outage out, because a waiting client sends nothing." + advice
    }

    /// Explains a tail of the latency that is far longer than the outage.
    private var lostRequests: String? {
        guard !record.plan.faults.isEmpty, let wait = record.waitForLostRequests else { return nil }
        return
            "Some requests from an outage got no answer, and their users waited \(HumanUnits.duration(Double(wait)))."
    }

    /// A hold's length looks harmless without it.
    private var leaseOfViolation: String? {
        guard row.plan.family == .locks, row.plan.isUsersOwn, row.verdict.isViolated else { return nil }
        let lease = HumanUnits.duration(Double(row.plan.workload.leaseNanoseconds))
        return "The load asked for leases of \(lease). A hold counts only until its lease ends."
    }

    private var wrongSums: String? {
        guard let share = Figure.dirtyAudits.reading(of: row), share.middle > 0, row.verdict.isCorrect else {
            return nil
        }
        return "\(share.number) of the audits saw a half-done transfer. Its promise allows that."
    }

    private var laterFaults: String? {
        if record.hasQuietRepeat {
            guard !record.isInterrupted else { return "The trial was interrupted while its faults were repeated." }
            return "After the window, \(record.wordsOfQuietRepeat). The figures leave that out."
        }
        let losses = (record.laterFaults ?? []).count { $0.form?.powerLoss != nil } / max(1, row.plan.nodes)
        guard losses > 0 else { return nil }
        let times = losses == 1 ? "once more" : "\(losses) more times"
        return "After the window, all nodes lost power \(times). Throughput, latency and outages leave that out."
    }

    private var partialOutage: OutageRecord? { FirstFault(record)?.outage == nil ? nil : record.partialOutage }

    /// Whether other operations were served during the longest outage.
    var isOutagePartial: Bool { partialOutage != nil && outageAtWindowEnd == nil }

    /// A request that waited through a fault may have been sent just before it.
    private var isOutageOlderThanFaults: Bool {
        guard let partial = partialOutage, let first = record.faults.compactMap(\.happenedAfterNanoseconds).min() else {
            return false
        }
        return partial.fromNanoseconds + .milliseconds(500) < first
    }

    /// The outage of all operations, if ``partialOutage`` is only longer because it was followed beyond the window.
    private var outageAtWindowEnd: OutageRecord? {
        guard let partial = partialOutage, partial.toNanoseconds > record.windowNanoseconds else { return nil }
        return (record.sides.first ?? []).flatMap { $0.outages ?? [] }.first {
            $0.kind == nil && $0.end == .window
                && $0.fromNanoseconds <= partial.fromNanoseconds + OutageRecord.noteworthyNanoseconds
        }
    }

    /// The kind of operation that had the longest outage; nil if all had it, or a part of one kind.
    private var kindWithoutService: String? {
        guard partialOutage == nil else { return nil }
        let outages = (record.sides.first ?? []).flatMap { $0.outages ?? [] }
        return outages.max { $0.nanoseconds < $1.nanoseconds }?.kind
    }

    /// Says which operations had the longest outage, if others were served in it.
    private var kindOfOutage: String? {
        let whole = FirstFault(record)?.longestWholeOutage?.nanoseconds ?? 0
        let silence =
            whole > OutageRecord.noteworthyNanoseconds
            ? " The longest time without any service was \(HumanUnits.duration(Double(whole)))." : ""
        if let rest = outageAtWindowEnd {
            return "The window ended \(HumanUnits.duration(Double(rest.nanoseconds))) into that outage."
        }
        if let partial = partialOutage {
            // Under repeated faults, it has a sentence of its own.
            guard record.plan.faults.contains(where: { $0.origin == nil }) else { return nil }
            let fate = partial.hasFailures ? "failed or waited" : "got no answer"
            let cause = isOutageOlderThanFaults ? " That began before any fault." : ""
            return "Those operations \(fate) while others succeeded." + cause + silence
        }
        guard let kind = kindWithoutService else { return nil }
        return "In that time no '\(kind)' operation succeeded"
            + (silence.isEmpty ? ", but some other operations did." : "." + silence)
    }

    private func effect(of event: String, unlessHarmless noOutage: String?) -> String {
        if row.plan.faults.allSatisfy({ $0.origin != nil }), let repeated = Claim.fault(Contest(rows: [row])).sentence {
            return repeated
        }
        let inTable = [Figure.throughput, .p50, .p99, .errors] + (noOutage == nil ? [] : [.worstOutage])
        // After a loss of writes, the stale reads may all be final reads, which no user saw.
        let omitted = inTable + (row.verdict.isViolated ? [.staleReads] : [])
        let figures = Question.all(of: row.records).shown[0].figures.filter { figure in
            !omitted.contains { $0.title == figure.title }
        }
        let main =
            row.plan.nodes == 1 || row.records.contains(where: \.isHalved)
            ? "on the side of the rest, " : "on the side with most nodes, "
        let clauses = figures.compactMap { figure in
            let side = figure.title == Figure.worstOutage.title && Figure.minorityOutage.isShown(for: [row]) ? main : ""
            let scope =
                figure.title == Figure.worstOutage.title && (isOutagePartial || kindWithoutService != nil)
                ? " for some operations" : ""
            return figure.reading(of: row).map { "\(side)\(figure.noun)\(scope) was \($0.words)" }
        }
        let story = event + FirstFault.sequel(in: [row])
        if clauses.isEmpty, let noOutage {
            return "After \(story), \(noOutage.prefix(1).lowercased())\(noOutage.dropFirst())"
        }
        guard !clauses.isEmpty else { return "\(story.capitalisedSentence)." }
        let effects = clauses.joined(separator: "; ")
        if isOutagePartial, isOutageOlderThanFaults {
            return "\(story.capitalisedSentence). \(effects.capitalisedSentence)."
        }
        if let noOutage { return "After \(story), \(effects). \(noOutage)" }
        guard let own = SyncHold(in: record, partialOutage: partialOutage)?.outageOfLoss else {
            return "After \(story), \(effects)." + holdOfSyncs
        }
        return "After \(story), full service returned in \(HumanUnits.duration(Double(own))). "
            + "\(effects.capitalisedSentence)." + holdOfSyncs
    }

    /// Says how much of the longest outage is coordbench's own doing.
    private var holdOfSyncs: String {
        guard let hold = SyncHold(in: record, partialOutage: partialOutage) else { return "" }
        let isNamed = partialOutage.map { $0.nanoseconds == hold.outage.nanoseconds } ?? true
        let outage = isNamed ? "that outage" : "the longest time without any service"
        let time = HumanUnits.duration(Double(hold.nanoseconds))
        let isWhole = hold.nanoseconds >= hold.outage.nanoseconds && hold.outageOfLoss != nil
        let part = isWhole ? "All of \(outage)" : "Of \(outage), \(time)"
        let tail = hidesStall ? "" : " The percentiles include that hold."
        return " \(part) came before the loss, while coordbench held syncs back." + tail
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
        let shares = ClientShares(record)?.plot
        let plots = [LatencyCurves.plot(of: record), shares].compactMap(\.self)
        let file = "\(ResultsFolder.curves)/distributions.svg"
        let title = shares == nil ? "Distribution of latency" : "Distribution of latency, and the clients' shares"
        return plots.isEmpty ? [] : [.chart(Chart(title: title, drawing: .plots(plots), file: file, isAside: true))]
    }

    /// The histogram, the percentiles and the clients' shares.
    ///
    /// - Parameter room: how much of them fits.
    func latency(in room: Room) -> [Block] {
        let latency = TrialLatency(row: row)
        guard let histogram = latency.histogram(mostBuckets: room.buckets) else { return [] }
        let shares = ClientShares(record).map { [Block.paragraph($0.line)] } ?? []
        guard room.hasPercentiles else { return [.boards([histogram])] }
        // The table of figures has explained its own marks.
        let explained = figures.rows[0].map(\.footnote)
        var table = latency.table
        for row in table.rows.indices {
            for column in table.columns.indices where explained.contains(table.rows[row][column].footnote) {
                table.rows[row][column].footnote = nil
            }
        }
        return [.boards([histogram]), .table(table)] + shares
    }
}
