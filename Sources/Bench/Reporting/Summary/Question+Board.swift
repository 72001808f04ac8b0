import Records

// The drawn answer to a question.
extension Question {
    private static let mostRows = 16

    /// The answer, and what else a reader wants to see first.
    ///
    /// - Parameter isBrief: whether it shares the screen with several other questions.
    func boards(_ marks: inout DoubtMarks, isBrief: Bool) -> [Board] {
        var main = board(&marks)
        let figures = figures
        guard let sweep else {
            let isAsked = figures[0].quantile != nil && plan.givenAnswer != nil
            if plan.faults.isEmpty, !isBrief || isAsked { main.distributions = distributions(of: main) }
            return [main]
        }
        guard sweep.lines.count > 1, !isBrief else { return [main] }
        // A figure that the quantity doesn't move needs no table, but a lock's fairness is news either way.
        let further = figures.dropFirst().filter { figure in
            figure.title == Figure.fairness.title || sweep.lines.contains { Set($0.rows.map(figure.value)).count > 1 }
        }
        return [main]
            + further.prefix(3).map { figure in
                let title =
                    figure.quantile == nil ? heading(of: figure).capitalisedSentence : "Latency, \(figure.title)"
                return sweep.board(of: figure, title: title, &marks)
            }
    }

    /// The curves of a sweep.
    var chart: Chart? { sweep?.chart(of: [figures[0]], file: "\(ResultsFolder.curves)/sweep-\(plan.number).svg") }

    func board(_ marks: inout DoubtMarks) -> Board {
        guard let sweep else { return bars(&marks) }
        var board = sweep.lines.count > 1 ? sweep.board(of: figures[0], title: title, &marks) : bars(&marks)
        board.settings = sweep.settings
        board.conclusion = SweepConclusion(sweep: sweep, figure: figures[0]).sentence
        let step = sweep.steps[sweep.steps.count - 1]
        let cost = CostContrast.sentence(of: sweep.lines.compactMap { sweep.row(of: $0, at: step) }) { row in
            sweep.lines.first { $0.rows.contains { $0.plan == row.plan } }?.label ?? row.name
        }
        board.remarks = cost.map { ["For an operation at \(sweep.quantity.phrase(step)), \($0)."] } ?? []
        return board
    }

    /// The histograms of a board's rows, in its order.
    private func distributions(of board: Board) -> Distributions? {
        let labels = RowLabels(contest.rows)
        let rows = board.rows.compactMap { shown in
            contest.rows.first { labels[$0] == shown.label && $0.plan.isTimed }.map {
                (label: shown.label, latency: $0.latency)
            }
        }
        return Distributions(title: TrialLatency.noun(of: plan), rows)
    }

    /// Whether the answer is a percentile from which a closed loop hides a fault's outage in one of several rows.
    private var hidesStall: Bool {
        guard let quantile = figures[0].quantile, !plan.faults.isEmpty, contest.rows.count > 1 else { return false }
        return contest.rows.contains { $0.repetitions.contains { $0.hidesStall(atQuantile: quantile) } }
    }

    private var isOfLatency: Bool { figures[0].metric?.hasPrefix("latency_") == true }

    /// Says that the answer includes coordbench's own hold of syncs; nil if that is no matter.
    private var objectionOfHold: String? {
        guard figures[0].unendedWords != nil || isOfLatency else { return nil }
        return SyncHold.objection(toRanking: contest.rows, RowLabels(contest.rows))
    }

    /// Bars would rank figures that can't be compared.
    private var hasBars: Bool {
        let areBounds = contest.rows.allSatisfy { figures[0].reading(of: $0)?.certainty == .lowerBound }
        return !hidesStall && objectionOfHold == nil && !(isOfLatency && areBounds && !plan.faults.isEmpty)
    }

    /// An unfair row, and the cost that differs most.
    private func remarks(on conclusion: Conclusion) -> [String] {
        // A badly balanced ring may move the fewest keys.
        if conclusion.figure.title == Figure.keysMoved.title, contest.rows.count > 1 {
            return [Conclusion(contest: contest, labels: conclusion.labels, figure: .fullest).sentence].filter {
                $0 != conclusion.sentence
            }
        }
        if objectionOfHold != nil { return isOfLatency ? ["Compare latency in a run without a loss of power."] : [] }
        guard !hidesStall else {
            let advice = OpenLoopAdvice.flag(for: contest.rows).map { " \($0) shows the outage." } ?? ""
            return ["These can't be compared, because a waiting client sends nothing." + advice]
        }
        if figures.contains(where: { $0.title == Figure.outageOfAll.title }) {
            let longest = contest.rows.compactMap(Figure.outageOfAll.value).max() ?? 0
            guard longest > Double(OutageRecord.noteworthyNanoseconds) else { return [] }
            let ofAll = Conclusion(contest: contest, labels: conclusion.labels, figure: .outageOfAll)
            return [ofAll.sentence].filter { $0 != conclusion.sentence }
        }
        guard plan.faults.isEmpty, contest.hasSeveralSystems else { return [] }
        let isAsked = conclusion.figure.title == Figure.fairness.title
        let isSpeed = conclusion.figure.title == contest.speed.title || conclusion.figure.quantile != nil
        let cost = isSpeed ? CostContrast.sentence(of: contest.rows) { conclusion.labels.list([$0]) } : nil
        return [
            isUnfair && !isAsked ? conclusion.fairness(ifBelow: Self.unfair) : nil,
            cost.map { "For an operation, \($0)." },
        ].compactMap(\.self)
    }

    private func bars(_ marks: inout DoubtMarks) -> Board {
        let (figures, labels) = (figures, RowLabels(contest.rows))
        let conclusion = Conclusion(contest: contest, labels: labels, figure: figures[0])
        let objection = objectionOfHold
        let winner = objection == nil ? conclusion.winner : nil
        func order(_ row: ResultRow) -> (Int, Double) {
            guard let reading = figures[0].reading(of: row) else { return (2, 0) }
            return (row.verdict.isViolated ? 1 : 0, figures[0].isHigherBetter ? -reading.middle : reading.middle)
        }
        // One system under several loads keeps the order of its loads.
        let keepsOrder = !contest.hasSeveralSystems && plan.faults.isEmpty
        let ordered = keepsOrder ? contest.rows : contest.rows.sorted { order($0) < order($1) }
        let rows = sweep?.lines[0].rows ?? Array(ordered.prefix(Self.mostRows))
        let largest = hasBars ? (rows + neighbours).compactMap(figures[0].value).max() ?? 0 : 0
        // A long promise has no room here. The sentence names it if the winner's is weaker.
        let made = Set(rows.compactMap { $0.records[0].promise })
        let promises =
            made.count > 1 && made.allSatisfy { promise in promise.count <= 20 }
            && rows.count { labels[$0].contains($0.records[0].promise ?? "") } < 2
        // A count of events means little without the promise, so that then comes next.
        func adding(_ promise: String, to texts: [String]) -> [String] {
            guard promises else { return texts }
            return figures[0].eventWords == nil ? texts + [promise] : [texts[0], promise] + texts.dropFirst()
        }
        let isOutage = figures[0].unendedWords != nil || figures[0].title == Figure.outageAfterLoss.title
        let hasSeries = isOutage || (rows.count == 1 && plan.subject.hasConnections)
        let more = contest.rows.count - rows.count
        let marginWidth = rows.map { figures[0].marginText(of: $0).count }.max() ?? 0
        return Board(
            title: title, settings: labels.settings,
            columns: adding("promise", to: figures.map(heading)),
            rows: rows.map { row in
                let reading = figures[0].reading(of: row).flatMap { $0.certainty == .tooFewSamples ? nil : $0 }
                let served = row.plan.faults.isEmpty ? row.servedWords : nil
                var cells = figures.map { Self.text(of: $0, in: row) }
                cells[0] += figures[0].marginText(of: row).padded(before: marginWidth)
                return Board.Row(
                    label: sweep?.quantity.phrase(row.plan) ?? labels[row],
                    share: rows.count > 1 && largest > 0 ? reading.map { $0.middle / largest } : nil,
                    series: !hasSeries
                        ? [] : Strip.levels(of: TrialTimeline.steps(of: row.records[0], most: 100).map(\.perSecond)),
                    cells: adding(row.records[0].promise ?? "–", to: cells),
                    mark: ([marks.mark(of: row)] + [served].compactMap(\.self)).filter { !$0.isEmpty }.joined(
                        separator: " "),
                    tone: row.tone, isWinner: row.plan == winner?.plan)
            },
            conclusion: (objection ?? conclusion.sentence) + (more > 0 ? " The details have \(more) more rows." : ""),
            remarks: remarks(on: conclusion), essentialColumns: essentialCount)
    }

    private static func text(of figure: Figure, in row: ResultRow) -> String {
        guard let reading = figure.reading(of: row) else { return "–" }
        if figure.title == Figure.worstOutage.title, let kind = row.kindWithoutService {
            return "\(reading.text) (\(kind))"
        }
        let isUnrecovered = figure.title == Figure.recovery.title && reading.certainty == .lowerBound
        return isUnrecovered ? "not in \(reading.number)" : reading.text
    }

    func heading(of figure: Figure) -> String {
        figure.title == Figure.throughput.title ? plan.profile.work ?? figure.title : figure.heading ?? figure.title
    }
}
