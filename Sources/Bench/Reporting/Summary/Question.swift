import Isolation
import Records

/// A contest as the summary shows it: its question, and the few figures that answer it.
struct Question {
    let contest: Contest
    private let topic: Topic
    /// The settings that tell it from the other contests of its group.
    private let place: String

    /// The most contests of a summary, unless there are more groups.
    private static let mostShown = 8
    private static let mostRows = 16
    private static let mostFigures = 3

    /// The questions in the order of the plan, and the number of contests that are left to the details.
    static func all(of records: [TrialRecord]) -> (shown: [Question], hidden: Int) {
        let groups = Topic.sorting(records).flatMap { topic, records in
            records.orderedGroups(by: \.plan.group).map { _, records in
                let struck = Contest.alikeStruck(in: records)
                return (
                    topic: topic, contests: Contest.all(of: records, under: records[0].plan.group).byWeight + struck
                )
            }
        }
        let each = max(1, mostShown / max(1, groups.count))
        let shown = groups.flatMap { topic, contests in
            // Faults are a question of their own, and bad news is never hidden.
            let firstStruck = contests.firstIndex { !$0.rows[0].plan.faults.isEmpty }
            return contests.indices.filter {
                $0 < each || $0 == firstStruck || contests[$0].rows.contains(where: \.hasBadNews)
            }
            .map { Question(contest: contests[$0], topic: topic, place: contests.count > 1 ? contests[$0].place : "") }
        }
        let all = groups.reduce(0) { $0 + $1.contests.count }
        return (shown.sorted { $0.plan.number < $1.plan.number }, all - shown.count)
    }

    private var plan: PlannedTrial { contest.rows[0].plan }

    /// The first fault in the past tense; nil unless it was the same in all rows.
    private var event: String? {
        let events = contest.rows.map(\.firstFault).uniqued()
        let more = FirstFault.sequel(in: contest.rows)
        return events.count == 1 ? events[0].map { $0 + more } : nil
    }

    private var title: String {
        let usual =
            if plan.faults.isEmpty {
                topic.name
                    + (plan.group.isEmpty || plan.group.lowercased() == topic.name.lowercased()
                        ? "" : ": \(plan.group)")
            } else {
                event.map { "What happened after \($0)?" }
                    ?? "What did '\(plan.faults[0].text)' do?"
            }
        let remarks = [place, contest.rows.allSatisfy(\.plan.runsInSimulator) ? "simulated" : ""].filter { !$0.isEmpty }
        // A question that its figure can't answer isn't asked.
        let isAnswered = plan.givenAnswer == nil || given != nil
        return ((isAnswered ? plan.givenQuestion : nil) ?? usual)
            + (remarks.isEmpty ? "" : " (\(remarks.uniqued().joined(separator: ", ")))")
    }

    /// The figure that the scenario names; nil if no row has it.
    private var given: Figure? {
        plan.givenAnswer.flatMap { Figure.answering($0, among: topic.figures) }.flatMap { figure in
            contest.rows.contains { figure.reading(of: $0) != nil } ? figure : nil
        }
    }

    /// The figure that answers the question, and those that say most besides.
    var figures: [Figure] {
        let latency = [Figure.p99, .p50].first { figure in
            contest.rows.allSatisfy { figure.reading(of: $0)?.certainty != .tooFewSamples }
        }
        var usual = contest.isOpenLoop ? [latency, .p50] : [contest.speed, latency]
        if !plan.subject.hasUsers { usual = [.lookup] }
        var own = topic.answers + usual.compactMap(\.self) + topic.sideFigures
        if !plan.faults.isEmpty {
            let ofOrder =
                plan.beginsWithOrder
                ? topic.faultFigures.map { $0.title == Figure.dueOverLeast.title ? .movedBytes : $0 } : []
            let isRepeated = plan.faults.allSatisfy { $0.origin != nil }
            own =
                ofOrder + (plan.retryText == nil ? [] : [.recovery])
                + (isRepeated ? Figure.ofRepeatedFaults : [.worstOutage, .usualOutage, .hold])
                + [.redundancyRestored, .blocked, .staleReads, .minorityOutage, .errors] + own
        } else if !contest.overloaded.isEmpty {
            own.insert(.throughput, at: 0)
        }
        if given?.title == Figure.staleReads.title { own.insert(.minorityOutage, at: 0) }
        if given?.title == Figure.staleWritesAccepted.title { own.insert(.staleWritesRefused, at: 0) }
        let shown = own.filter { figure in
            figure.isShown(for: contest.rows)
                && contest.rows.contains { figure.reading(of: $0)?.certainty != .tooFewSamples }
        }
        let all = ([given].compactMap(\.self) + shown).orderedGroups(by: \.title).map(\.members[0])
        return all.isEmpty ? [.throughput] : Array(all.prefix(Self.mostFigures))
    }

    func board(_ marks: inout DoubtMarks) -> Board {
        let (figures, labels) = (figures, RowLabels(contest.rows))
        let conclusion = Conclusion(contest: contest, labels: labels, figure: figures[0])
        let winner = conclusion.winner
        func order(_ row: ResultRow) -> (Int, Double) {
            guard let reading = figures[0].reading(of: row) else { return (2, 0) }
            return (row.verdict.isViolated ? 1 : 0, figures[0].isHigherBetter ? -reading.middle : reading.middle)
        }
        // One system under several loads keeps the order of its loads.
        let isSweep = !contest.hasSeveralSystems && plan.faults.isEmpty
        let rows = (isSweep ? contest.rows : contest.rows.sorted { order($0) < order($1) }).prefix(Self.mostRows)
        let largest = rows.compactMap { figures[0].reading(of: $0)?.middle }.max() ?? 0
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
        let hasSeries = figures[0].unendedWords != nil || (rows.count == 1 && plan.subject.hasConnections)
        let more = contest.rows.count - rows.count
        return Board(
            title: title, settings: labels.settings,
            columns: adding("promise", to: figures.map(heading)),
            rows: rows.map { row in
                let reading = figures[0].reading(of: row).flatMap { $0.certainty == .tooFewSamples ? nil : $0 }
                let served = row.plan.faults.isEmpty ? row.servedWords : nil
                return Board.Row(
                    label: labels[row],
                    share: rows.count > 1 && largest > 0 ? reading.map { $0.middle / largest } : nil,
                    series: !hasSeries
                        ? [] : Strip.levels(of: TrialTimeline.steps(of: row.records[0], most: 100).map(\.perSecond)),
                    cells: adding(row.records[0].promise ?? "–", to: figures.map { Self.text(of: $0, in: row) }),
                    mark: ([marks.mark(of: row)] + [served].compactMap(\.self)).filter { !$0.isEmpty }.joined(
                        separator: " "),
                    tone: row.tone, isWinner: row.plan == winner?.plan)
            }, conclusion: conclusion.sentence + (more > 0 ? " The details have \(more) more rows." : ""))
    }

    private static func text(of figure: Figure, in row: ResultRow) -> String {
        guard let reading = figure.reading(of: row) else { return "–" }
        if figure.title == Figure.worstOutage.title, let kind = row.kindWithoutService {
            return "\(reading.text) (\(kind))"
        }
        let isUnrecovered = figure.title == Figure.recovery.title && reading.certainty == .lowerBound
        return isUnrecovered ? "not in \(reading.number)" : reading.text
    }

    private func heading(of figure: Figure) -> String {
        figure.title == Figure.throughput.title ? plan.profile.work ?? figure.title : figure.heading ?? figure.title
    }
}

extension Contest {
    /// The trials with faults, by their schedule, the role that it hit, and the settings that were varied for every system.
    fileprivate static func alikeStruck(in records: [TrialRecord]) -> [Contest] {
        let alike = struck(in: records).flatMap(\.rows).orderedGroups {
            "\($0.plan.faults) \($0.firstFault?.filter { !$0.isNumber } ?? "")"
        }
        return alike.flatMap { _, rows in
            let table = ResultTable(rows)
            let event = alike.count > 1 && rows[0].plan.givenQuestion != nil ? rows[0].firstFault : nil
            return table.parts(by: table.independent).map { part in
                Contest(
                    place: [event ?? "", part.title].filter { !$0.isEmpty }.joined(separator: ", "), rows: part.rows)
            }
        }
    }

    /// The rows of an open loop that didn't keep up with their arrivals, so that their latency is that of a backlog.
    var overloaded: [ResultRow] {
        rows.filter { row in
            row.plan.faults.isEmpty && row.plan.offeredPerSecond != nil && row.records.contains(where: \.fellBehind)
        }
    }
}

extension TrialRecord {
    /// Whether over a twentieth of the window's arrivals were still unanswered at its end.
    fileprivate var fellBehind: Bool {
        guard let timeline, arrivals.offered >= 100, timeline.intervalNanoseconds > 0 else { return false }
        let answered = timeline.completedPerInterval.prefix(Int(windowNanoseconds / timeline.intervalNanoseconds))
        let share = Double(answered.count) * Double(timeline.intervalNanoseconds) / Double(max(1, windowNanoseconds))
        return answered.count > 1 && plan.isSteadyLoad
            && Double(answered.reduce(0, +)) < 0.95 * share * Double(arrivals.offered)
    }
}

extension ResultRow {
    /// The kind of operation whose outage was the worst in every repetition, while others were served.
    fileprivate var kindWithoutService: String? {
        let kinds = records.map { FirstFault($0)?.kindOfWorstOutage }.uniqued()
        return kinds.count == 1 ? kinds[0] : nil
    }

    fileprivate var hasBadNews: Bool {
        !verdict.isCorrect || gravestDoubt?.isOfMachine == false || records.contains(where: \.hasExplainedErrors)
    }
}

extension Figure {
    /// The figure that a scenario names as its answer.
    static func answering(_ name: String, among more: [Figure]) -> Figure? {
        let own = ["outage": worstOutage, "blocked": blocked, "anomalies": anomalies, "recovery_ns": recovery]
        if let known = own[name]
            ?? (usual + more + ofFaults + [staleReads, meanLatency]).first(where: { $0.metric == name })
        {
            return known
        }
        return Metric.named(name).map { metric in
            let words = metric.name.split(separator: "_").filter { !["ns", "us"].contains($0) }.joined(separator: " ")
            return Figure(words, "the figure '\(words)'", priority: 1, metric: metric.name)
        }
    }

    static let errors = Figure("errors", "the number of errors", priority: 4, metric: "errors").with {
        $0.hidesZero = true
    }

    static let anomalies = Figure(
        "kinds of anomaly", "the number of kinds of anomaly", priority: 1, format: HumanUnits.number
    ) { row in
        let seen = Anomaly.allCases.compactMap { row.record.extra($0.figureName) }
        return seen.isEmpty ? nil : seen.reduce(0, +)
    }.with { $0.isRatio = false }
}
