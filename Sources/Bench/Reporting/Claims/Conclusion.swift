import Isolation
import Records

/// The one sentence below a board. It says what follows from the figures, and names a winner only if ``Ranking`` does.
struct Conclusion {
    let contest: Contest
    let labels: RowLabels
    /// The figure that answers the question.
    let figure: Figure

    /// Figures within this ratio of each other are called alike.
    private static let alike = 1.1
    /// The same as a difference of Jain's index.
    private static let alikeFairness = 0.02

    /// The row that is shown to be fastest, if speed is the question.
    var winner: ResultRow? { isRanked ? Ranking(contest.rows).winner : nil }

    private var isRanked: Bool {
        figure.title == contest.speed.title && !contest.isOpenLoop && contest.rows.count > 1
            && contest.rows[0].plan.faults.isEmpty
    }

    var sentence: String {
        if let missed { return missed }
        return broken ?? overload ?? (isRanked ? ranking : nil) ?? anomalies ?? noOutage ?? fairest ?? comparison
    }

    /// Nothing is concluded from a fault that didn't happen.
    var missed: String? {
        guard let fault = contest.rows[0].plan.faults.first, contest.rows[0].firstFault == nil else { return nil }
        let hasHappened = contest.rows.contains { $0.records.contains { FirstFault($0) != nil } }
        return hasHappened
            ? "'\(fault.text)' didn't happen alike in all repetitions, so the figures mix different events."
            : "'\(fault.text)' didn't happen as planned, so nothing is said about its effect."
    }

    var overload: String? {
        // Servers that refuse some operations cause a backlog too.
        let rows = contest.overloaded.filter {
            !$0.plan.subject.sharesServers || $0.records.allSatisfy { $0.partialOutage?.hasFailures != true }
        }
        return rows.isEmpty
            ? nil : "The load was too high for \(labels.list(rows)): a backlog grew, and the latency with it."
    }

    /// Gaps as short as a slow operation are no outage, and their ratio means nothing.
    var noOutage: String? {
        let gaps = contest.rows.compactMap(figure.reading)
        guard figure.title == Figure.worstOutage.title, let longest = gaps.map(\.high).max(),
            longest <= Double(OutageRecord.noteworthyNanoseconds), gaps.allSatisfy({ $0.certainty == .measured }),
            contest.rows.allSatisfy({ $0.records.allSatisfy { $0.partialOutage == nil && !$0.endsWithFailures } }),
            !contest.rows.contains(where: { $0.records.contains(where: \.endsWithoutService) })
        else { return nil }
        let subject = Figure.minorityOutage.isShown(for: contest.rows) ? "On the main side, service" : "Service"
        return "\(subject) went on: no gap was longer than \(HumanUnits.duration(longest))."
    }

    private var broken: String? {
        let (wrong, right) = (contest.rows.filter(\.verdict.isViolated), contest.rows.filter(\.verdict.isCorrect))
        guard !wrong.isEmpty else { return nil }
        guard contest.rows.count > 1 else { return "The promise was broken (\(wrong[0].properties))." }
        let properties = wrong.map(\.properties).uniqued()
        let promise = properties.count == 1 ? " (\(properties[0]))" : ""
        return "A promise was broken with \(labels.list(wrong))\(promise)"
            + (right.isEmpty ? "." : ", but not with \(labels.list(right)).")
    }

    // MARK: Rankings

    private var ranking: String? {
        let ranking = Ranking(contest.rows)
        let ranked = contest.rows.filter { row in !ranking.excluded.contains { $0.plan == row.plan } }
        func others(than rows: [ResultRow]) -> [ResultRow] {
            ranked.filter { row in !rows.contains { $0.plan == row.plan } }.sorted { rate(of: $0) > rate(of: $1) }
        }
        let left = ranking.excluded.isEmpty ? "" : " Not ranked: \(labels.list(ranking.excluded))."
        switch ranking.outcome {
        case .winner(let best, let second, let lead):
            var text = "\(labels.list([best])) was fastest, \(lead.amount(than: labels.list([second])))"
            let isNoWeaker = Set(best.records[0].promiseParts).isSuperset(of: second.records[0].promiseParts)
            text += isNoWeaker ? "." : best.records[0].promise.map { "; it promises \($0)." } ?? "."
            if second.records.contains(where: \.hasBusyAdapters) {
                text += " But \(labels.list([second])) was held back by its adapters."
            }
            if case .undecided(let close, _) = Ranking(others(than: [best]), among: contest.rows.count).outcome {
                text += " " + tie(of: close)
            }
            return text + left
        case .undecided(let close, _):
            let behind = others(than: close)
            let ahead = close.filter { row in
                behind.allSatisfy { Ranking([row, $0], among: contest.rows.count).winner?.plan == row.plan }
            }
            guard !behind.isEmpty, !ahead.isEmpty else { return tie(of: close) + left }
            let subject = ahead.count < close.count ? labels.list(ahead) : close.count == 2 ? "Both" : "All of them"
            let lead = Ranking([ahead[0], behind[0]], among: contest.rows.count)
            if ahead.count == 1, case .winner(_, _, let lead) = lead.outcome {
                let more = behind.count > 1 ? ", and ahead of \(labels.list(Array(behind.dropFirst())))" : ""
                return "\(tie(of: close)) \(subject) was \(lead.amount(than: labels.list([behind[0]])))\(more).\(left)"
            }
            return "\(tie(of: close)) \(subject) were faster than \(labels.list(behind)).\(left)"
        case .notComparable(let reason):
            // In virtual time no machine drifts, so the figures need no turns.
            let isExact =
                contest.rows.allSatisfy(\.plan.runsInSimulator) && ranking.excluded.isEmpty
                && contest.rows.allSatisfy { $0.plan.difference(from: contest.rows[0].plan, ignoring: [.seed]) == nil }
            return reason.isEmpty || isExact ? nil : "No winner is named: \(reason)."
        }
    }

    private func rate(of row: ResultRow) -> Double { Figure.throughput.reading(of: row)?.middle ?? 0 }

    /// The first of the rows isn't shown to lead the last.
    private func tie(of rows: [ResultRow]) -> String {
        let rates = rows.map(rate)
        return (rates.max() ?? 0) <= Self.alike * (rates.min() ?? 0)
            ? "\(labels.list(rows)) are too close to call." : "\(labels.list(rows)) varied too much to be ranked."
    }

    // MARK: Other figures

    /// Names the two ends of fairness, if that is the question.
    private var fairest: String? { figure.title == Figure.fairness.title ? fairness(ifBelow: .infinity) : nil }

    /// Says which rows were fairest, and which was least fair; nil unless that one's index is below a bound.
    func fairness(ifBelow bound: Double) -> String? {
        let known = contest.rows.compactMap { row in Figure.fairness.value(of: row).map { (row: row, value: $0) } }
            .sorted { $0.value > $1.value }
        guard let most = known.first, let least = known.last, known.count > 1, least.value < bound else { return nil }
        let best = known.filter { $0.value >= most.value - Self.alikeFairness }.map(\.row)
        let lowest = Figure.fairness.format(least.value)
        guard best.count < known.count else { return "\(known.count == 2 ? "Both" : "All") were about equally fair." }
        return
            "\(labels.list(best)) \(best.count == 1 ? "was" : "were") fairest, and \(labels.list([least.row])) least fair (\(lowest); 1 is even)."
    }

    /// Names the anomalies that were seen, if they are the question.
    var anomalies: String? {
        guard figure.title == Figure.anomalies.title else { return nil }
        let seen = contest.rows.map { row in
            Anomaly.allCases.filter { anomaly in row.records.contains { $0.extra(anomaly.figureName) == 1 } }
        }
        guard let most = seen.max(by: { $0.count < $1.count }), !most.isEmpty else { return "No anomaly was seen." }
        func those(_ kinds: [Anomaly]) -> [ResultRow] { zip(contest.rows, seen).filter { $1 == kinds }.map(\.0) }
        let names = most.map {
            [.writeSkew: "write skew", .single: "read skew", .lostUpdate: "lost update"][$0] ?? $0.rawValue
        }
        let clean = those([]).filter { figure.reading(of: $0) != nil }
        return
            "\(names.listed().capitalisedSentence) \(most.count == 1 ? "was" : "were") seen with \(labels.list(those(most)))"
            + (clean.isEmpty ? "." : ", but not with \(labels.list(clean)).")
    }

    /// States the two ends of the figure's range. They are facts about this run, and no ranking.
    private var comparison: String {
        let known = contest.rows.compactMap { row in figure.reading(of: row).map { (row: row, reading: $0) } }
            .filter { $0.reading.certainty != .tooFewSamples }.sorted { $0.reading.middle < $1.reading.middle }
        let (measured, bounded) = (
            known.filter { $0.reading.certainty == .measured }, known.filter { $0.reading.certainty != .measured }
        )
        let noun = (figure.shortNoun ?? figure.noun).capitalisedSentence
        guard let least = measured.first ?? bounded.first else { return "" }
        func those(like entry: (row: ResultRow, reading: Figure.Reading)) -> String {
            labels.list(known.filter { $0.reading.text == entry.reading.text }.map(\.row))
        }
        if let unended = figure.unendedWords, !bounded.isEmpty {
            let rest =
                measured.isEmpty ? "" : " The shortest time was \(least.reading.number), with \(those(like: least))."
            return "With \(labels.list(bounded.map(\.row))), \(unended).\(rest)"
        }
        if let event = figure.eventWords, contest.rows.count > 1 {
            let (with, without) = (
                known.filter { $0.reading.high > 0 }.map(\.row), known.filter { $0.reading.high == 0 }.map(\.row)
            )
            guard !with.isEmpty else { return "\(noun) was zero with \(labels.list(without))." }
            return "\(event.capitalisedSentence) with \(labels.list(with))"
                + (without.isEmpty ? "." : ", but not with \(labels.list(without)).")
        }
        guard contest.rows.count > 1 else {
            if let event = figure.eventWords, least.reading.high > 0 { return "\(event.capitalisedSentence)." }
            let isKept = least.row.verdict.isCorrect && !least.row.plan.faults.isEmpty
            return (isKept ? "The promise was kept. " : "") + "\(noun) was \(least.reading.words)."
        }
        guard known.count > 1 else {
            let lacksSamples = contest.rows.contains { figure.reading(of: $0)?.certainty == .tooFewSamples }
            let only = labels.list([least.row])
            return lacksSamples
                ? "Only \(only) has enough samples of \(figure.noun)." : "\(noun) was measured only with \(only)."
        }
        guard let most = measured.last else { return "Only lower bounds of \(figure.noun) are known." }
        if let bound = bounded.first {
            return
                "\(noun) was \(least.reading.number) with \(those(like: least)), and at least \(bound.reading.number) "
                + "with \(labels.list(bounded.map(\.row)))."
        }
        let all =
            known.count < contest.rows.count
            ? labels.list(known.map(\.row)) : known.count == 2 ? "both" : "all \(known.count)"
        if most.reading.text == least.reading.text { return "\(noun) was \(least.reading.number) with \(all)." }
        guard least.reading.middle > 0, figure.isRatio else {
            if measured.count > 2, case let second = measured[measured.count - 2].reading,
                most.reading.middle > 2 * second.middle
            {
                return
                    "\(noun) was \(most.reading.number) with \(those(like: most)), and at most \(second.number) with the others."
            }
            return
                "\(noun) was \(most.reading.number) with \(those(like: most)), and \(least.reading.number) with \(those(like: least))."
        }
        let ratio = most.reading.middle / least.reading.middle
        guard ratio > Self.alike else { return "\(noun) was about the same with \(all)." }
        return
            "\(noun) was \(HumanUnits.fixed(ratio, ratio < 9.95 ? 1 : 0)) times as \(figure.adjective) with \(those(like: most)) "
            + "as with \(those(like: least))."
    }
}
