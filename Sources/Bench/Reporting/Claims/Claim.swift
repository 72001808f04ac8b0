import Records

/// Something that a report may say about some rows. A family chooses its claims; whether the records back a claim, and
/// how it reads, is decided here for all families.
enum Claim {
    /// Which row is fastest, among those that meet a condition. Without a winner, the figures and the reason.
    case ranking(Contest, among: Condition? = nil)
    /// The rows' figures, each with the direction of its bound, and without a winner.
    case figures([Figure], Contest, among: Condition? = nil)
    /// Which rows meet a condition, such as having kept a promise.
    case kept(Condition, Contest)
    /// The effect of the rows' first fault, or that it didn't happen.
    case fault(Contest)

    /// The claim in words; nil if the records don't back it, or there is nothing to say.
    var sentence: String? {
        switch self {
        case .ranking(let contest, let condition): Self.ranking(in: contest, condition)
        case .figures(let figures, let contest, let condition):
            Self.listing(figures, of: contest.rows(meeting: condition), in: contest).map { contest.sentence($0) }
        case .kept(let condition, let contest): Self.members(of: condition, in: contest)
        case .fault(let contest): Self.repeatedFaults(in: contest) ?? Self.fault(in: contest)
        }
    }

    // MARK: Rankings

    private static func ranking(in contest: Contest, _ condition: Condition?) -> String? {
        let rows = contest.rows(meeting: condition)
        guard let first = rows.first else { return nil }
        let speed = contest.speed
        if let condition, rows.count == 1, contest.rows.count > 1, let reading = speed.reading(of: first) {
            return contest.sentence(
                "of the systems that \(condition.words), only \(contest.label(of: first)) was measured: "
                    + "\(speed.noun) was \(reading.words)")
        }
        let scope = condition.map { "of the systems that \($0.words), " } ?? ""
        if rows.count == 1 || contest.isOpenLoop {
            let figures = rows.count > 1 ? [.p99] : !first.plan.subject.hasUsers ? [speed] : [speed, .p99]
            return listing(figures, of: rows, in: contest).map { contest.sentence(scope + $0) }
        }
        let ranking = Ranking(rows, among: contest.rows.count)
        func label(_ row: ResultRow) -> String { contest.label(of: row, withPromise: true) }
        func number(_ row: ResultRow) -> String { speed.reading(of: row)?.words ?? "" }
        let text: String
        switch ranking.outcome {
        case .winner(let best, let second, let lead):
            let unit = speed.title == Figure.lookup.title ? " a lookup" : ""
            text = "\(label(best)) was fastest at \(number(best))\(unit): \(lead.words(than: label(second)))"
        case .undecided(let close, let lead):
            let named = close.prefix(mostListed).map { "\(contest.label(of: $0)) at \(number($0))" }
            let more = close.count > mostListed ? ["\(close.count - mostListed) more"] : []
            let pair = close.count == 2 ? "the first one's lead" : "the first one's lead over the last"
            text = "no winner is shown among \((named + more).listed()) (\(pair): \(lead.signedBounds))"
        case .notComparable(let reason):
            guard let figures = listing([speed], of: rows, in: contest) else { return nil }
            return contest.sentence(scope + figures) + (reason.isEmpty ? "" : " No winner is named: \(reason).")
        }
        let left = ranking.excluded.map { contest.label(of: $0) }
        let startsWithName = scope.isEmpty && ranking.winner != nil
        return contest.sentence(scope + text, startsWithName: startsWithName)
            + (left.isEmpty ? "" : " Not ranked: \(left.listed()).")
    }

    // MARK: Figures

    /// The most rows that a sentence names one by one.
    private static let mostListed = 4

    /// The figures of the rows, as clauses.
    private static func listing(_ figures: [Figure], of rows: [ResultRow], in contest: Contest) -> String? {
        var mentioned: Set<PlannedTrial> = []
        let clauses = figures.filter { $0.isShown(for: rows) }.compactMap { figure in
            clause(figure, of: rows, in: contest) { row in
                mentioned.insert(row.plan).inserted ? contest.label(of: row) : contest.shortName(of: row)
            }
        }
        guard !clauses.isEmpty else { return nil }
        return (rows.count == 1 ? "with \(contest.label(of: rows[0])), " : "") + clauses.joined(separator: "; ")
    }

    private static func clause(
        _ figure: Figure, of rows: [ResultRow], in contest: Contest, name: (ResultRow) -> String
    ) -> String? {
        let known = rows.compactMap { row in figure.reading(of: row).map { (row: row, reading: $0) } }
            .sorted { $0.reading.middle < $1.reading.middle }
        func those(_ certainty: Figure.Reading.Certainty) -> [(row: ResultRow, reading: Figure.Reading)] {
            known.filter { $0.reading.certainty == certainty }
        }
        func words(_ entry: (row: ResultRow, reading: Figure.Reading)) -> String {
            "\(entry.reading.words) with \(name(entry.row))"
        }
        let (measured, bounded, unknown) = (those(.measured), those(.lowerBound), those(.tooFewSamples))
        guard let first = (measured + bounded).first else {
            return unknown.isEmpty ? nil : "there were too few samples for \(figure.noun)"
        }
        if rows.count == 1 { return "\(figure.noun) was \(first.reading.words)" }
        if known.count == rows.count, known.allSatisfy({ $0.reading.text == first.reading.text }),
            rows.allSatisfy({ contest.ownDoubts(about: $0).isEmpty })
        {
            return "\(figure.noun) was \(first.reading.words) with \(rows.count == 2 ? "both" : "all \(rows.count)")"
        }
        var parts: [String]
        if measured.count + bounded.count <= mostListed {
            parts = (measured + bounded).map(words)
        } else {
            // A lower bound says nothing about a row's place among the others, so it stays out of the range.
            parts =
                measured.count > 2
                ? ["from \(words(measured[0])) to \(words(measured[measured.count - 1]))"] : measured.map(words)
            if let least = bounded.first {
                parts.append("\(least.reading.words) with \(contest.names(of: bounded.map(\.row)))")
            }
        }
        if !unknown.isEmpty { parts.append("unknown with \(contest.names(of: unknown.map(\.row)))") }
        return "\(figure.noun) was \(parts.listed())"
    }

    // MARK: What was kept

    private static func members(of condition: Condition, in contest: Contest) -> String? {
        let rows = contest.rows(meeting: condition)
        guard !rows.isEmpty else { return nil }
        return contest.sentence("\(contest.names(of: rows)) \(condition.words)", startsWithName: true)
    }

    // MARK: Faults

    /// The effect of repeated faults; nil unless all faults repeat and happened in every trial.
    private static func repeatedFaults(in contest: Contest) -> String? {
        let counts = contest.rows.flatMap(\.records).map(\.outages.count)
        guard let plan = contest.rows.first?.plan, plan.faults.allSatisfy({ $0.origin != nil }), !plan.beginsWithOrder,
            let least = counts.min(), let most = counts.max(), least > 0,
            let effects = listing(Figure.ofRepeatedFaults, of: contest.rows, in: contest)
        else { return nil }
        let (names, planned) = (
            plan.faults.asGiven.map { "'\($0.repeatedText ?? $0.text)'" }, Set(plan.faults.filter(\.isOccurrence)).count
        )
        let times =
            least == planned
            ? RecoverySection.times(least) : "\(least)\(least < most ? " to \(most)" : "") of \(planned) times"
        return contest.sentence("\(names.listed()) happened \(times); \(effects)") + " \(verdicts(of: contest.rows))"
    }

    /// Rows are described together only if the same thing happened to all of them.
    private static func fault(in contest: Contest) -> String? {
        let events = contest.rows.map(\.firstFault).uniqued()
        guard events.count == 1, let planned = contest.rows.first?.plan.faults.first else { return nil }
        guard let event = events[0] else {
            let some = contest.rows.contains { $0.records.contains { FirstFault($0) != nil } }
            return contest.sentence(
                "with \(contest.names(of: contest.rows)), '\(planned.text)' "
                    + (some ? "didn't happen alike in all repetitions" : "never happened")
                    + ", so nothing is said about its effect")
        }
        let own =
            contest.rows[0].plan.beginsWithOrder
            ? Topic.sorting(contest.rows[0].records).first?.topic.faultFigures : nil
        let isHeld = contest.rows.flatMap(\.records).contains {
            SyncHold(in: $0, partialOutage: $0.partialOutage) != nil
        }
        let hasShare = !isHeld && contest.rows.contains { $0.plan.retryText == nil }
        let outage: [Figure] = isHeld ? [.outageAfterLoss, .outageWithHold] : [.outage]
        let usual: [Figure] =
            outage + [.usualOutage, .hold] + (hasShare ? [.servedAfterFault] : [])
            + [.minorityOutage, .blockedTime]
            + (contest.rows.count == 1 ? [.failedOperations] : [])
        let figures = own?.contains { $0.isShown(for: contest.rows) } == true ? own ?? [] : usual
        let isHalved = contest.rows.contains { $0.records.contains(where: \.isHalved) }
        let main = isHalved ? "on the side of the rest, " : "on the side with most nodes, "
        let side = Figure.minorityOutage.isShown(for: contest.rows) ? main : ""
        let effects = listing(figures + [.laterOutage], of: contest.rows, in: contest).map {
            "after \(event), \(side)\($0)"
        }
        let sentence = contest.sentence(effects ?? "with \(contest.names(of: contest.rows)), \(event)")
        let scope = figures.contains { $0.title == Figure.outage.title } ? partialOutages(in: contest) : nil
        return [sentence, scope, verdicts(of: contest.rows)].compactMap(\.self).joined(separator: " ")
    }

    private static func partialOutages(in contest: Contest) -> String? {
        let rows = contest.rows.filter {
            FirstFault($0.records[0])?.laterOutage == nil && SingleRun(row: $0).isOutagePartial
        }
        guard !rows.isEmpty else { return nil }
        guard contest.rows.count > 1 else { return "That outage hit only some operations." }
        return "With \(contest.names(of: rows)), that outage hit only some operations."
    }

    /// Names the properties that were checked, or counts the verdicts of several rows.
    private static func verdicts(of rows: [ResultRow]) -> String {
        guard rows.count > 1 else {
            let row = rows[0]
            return "The verdict is \(row.verdict.word)" + (row.properties.isEmpty ? "." : " (\(row.properties)).")
        }
        let counts = rows.orderedGroups { $0.verdict.word }
        if counts.count == 1 { return "\(rows.count == 2 ? "Both" : "All") verdicts are \(counts[0].key)." }
        return "Verdicts: \(counts.map { "\($0.members.count) \($0.key)" }.listed())."
    }
}

extension ResultRow {
    /// The first fault in the past tense; nil unless the same thing happened in every repetition.
    var firstFault: String? {
        let events = records.map { FirstFault($0)?.words }.uniqued()
        return events.count == 1 ? events[0] : nil
    }
}
