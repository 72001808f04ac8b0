import Isolation
import Records

/// A contest as the summary shows it: its question, and the few figures that answer it.
struct Question {
    let contest: Contest
    let topic: Topic
    /// The settings that tell it from the other contests of its group.
    private let place: String
    /// Nil unless the rows are the points of curves.
    var sweep: Sweep?
    /// The rows of its group under other loads. Their bars have the same scale.
    var neighbours: [ResultRow] = []

    /// The most contests of a summary, unless there are more groups.
    private static let mostShown = 8

    private static let mostFigures = 3

    /// The questions in the order of the plan, and the number of contests that are left to the details.
    ///
    /// - Parameter groupCount: the number of groups in the whole run, if these are only some.
    static func all(of records: [TrialRecord], groupCount: Int? = nil) -> (shown: [Question], hidden: Int) {
        let groups = Topic.sorting(records).flatMap { topic, records in
            records.orderedGroups(by: \.plan.group).map { all(inGroup: $1, topic) }
        }
        let each = max(1, mostShown / max(1, groupCount ?? groups.count))
        let shown = groups.flatMap { questions in
            // Faults are a question of their own, and bad news is never hidden.
            let firstStruck = questions.firstIndex { !$0.plan.faults.isEmpty }
            return questions.indices.filter {
                $0 < each || $0 == firstStruck || questions[$0].contest.rows.contains(where: \.hasBadNews)
            }.map { questions[$0] }
        }
        return (shown.sorted { $0.plan.number < $1.plan.number }, groups.joined().count - shown.count)
    }

    private static func all(inGroup records: [TrialRecord], _ topic: Topic) -> [Question] {
        let calm = ResultRow.all(of: records.filter { $0.plan.search == nil && $0.plan.faults.isEmpty })
        let sweep = Sweep.of(calm)
        let unstruck =
            sweep == nil ? Contest.all(among: calm, under: records[0].plan.group).byWeight : [Contest(rows: calm)]
        let contests = unstruck + Contest.alikeStruck(in: records)
        return contests.enumerated().map { index, contest in
            var question = Question(contest: contest, topic: topic, place: contests.count > 1 ? contest.place : "")
            if index < unstruck.count {
                question.sweep = sweep
                question.neighbours = calm
            }
            return question
        }
    }

    var plan: PlannedTrial { contest.rows[0].plan }

    /// The first fault in the past tense; nil unless it was the same in all rows.
    private var event: String? {
        let events = contest.rows.map(\.firstFault).uniqued()
        let more = FirstFault.sequel(in: contest.rows)
        return events.count == 1 ? events[0].map { $0 + more } : nil
    }

    var title: String {
        let usual =
            if let sweep {
                (figures[0].title == Figure.fullest.title ? "Balance" : heading(of: figures[0]).capitalisedSentence)
                    + " over \(sweep.quantity.title)"
                    + (plan.group.isEmpty ? "" : ": \(plan.group)")
            } else if plan.faults.isEmpty {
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
        if !plan.subject.hasUsers { usual = (variesBalance ? [.fullest] : []) + [contest.speed] }
        let showsFairness = isUnfair || contest.rows.contains(where: \.plan.runsThreads)
        var own = topic.answers + usual.compactMap(\.self) + topic.sideFigures + (showsFairness ? [.fairness] : [])
        if !plan.faults.isEmpty {
            let ofOrder =
                plan.beginsWithOrder
                ? topic.faultFigures.map { $0.title == Figure.dueOverLeast.title ? .movedBytes : $0 } : []
            let isRepeated = plan.faults.allSatisfy { $0.origin != nil }
            own =
                ofOrder + (plan.retryText == nil ? [] : [.recovery])
                + (isRepeated ? Figure.ofRepeatedFaults : outageFigures + [.usualOutage, .hold])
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
        let asked = given?.title == Figure.worstOutage.title ? outageFigures : [given].compactMap(\.self)
        let all = (asked + shown).orderedGroups(by: \.title).map(\.members[0])
        let chosen = all.isEmpty ? [essentialFigures.first ?? .throughput] : all.prefix(Self.mostFigures)
        // A count of broken exclusions outranks the family's own figures.
        let first = [chosen[0]] + (essentialFigures.isEmpty ? [] : chosen.filter(\.hidesZero))
        return (first + essentialFigures + chosen).orderedGroups(by: \.title).map(\.members[0])
    }

    /// A single row has sentences that tell the parts of its outage apart. A comparison needs columns.
    private var outageFigures: [Figure] {
        let rows = contest.rows
        guard rows.count > 1 else { return [.worstOutage] }
        if SyncHold.objection(toRanking: rows, RowLabels(rows)) != nil {
            let areBack = rows.allSatisfy { row in
                row.repetitions.allSatisfy { Figure.outageAfterLoss.reading(of: ResultRow(repetitions: [$0])) != nil }
            }
            let withHold = Figure.worstOutage.with { $0.heading = Figure.outageWithHold.title }
            return areBack ? [.outageAfterLoss, withHold] : [.worstOutage]
        }
        let isPartial = rows.contains { $0.records.contains { $0.partialOutage != nil } }
        return isPartial ? [.outageOfSome, .outageOfAll] : [.worstOutage]
    }

    /// The figures that no width drops, besides the answer.
    private var essentialFigures: [Figure] {
        plan.faults.isEmpty ? topic.ownFigures.filter { $0.isShown(for: contest.rows) } : []
    }

    /// The number of first figures that no width drops. One part of an outage would mislead without the other.
    var essentialCount: Int {
        let titles = figures.map(\.title)
        let outages = plan.faults.isEmpty ? [] : outageFigures.map(\.title)
        if titles.starts(with: outages), outages.count > 1 { return outages.count }
        return 1 + (titles.lastIndex(where: essentialFigures.map(\.title).contains) ?? 0)
    }

    /// Below this index, the clients' shares are worth a word.
    static let unfair = 0.9

    /// Whether equal clients got unequal shares. In an open loop the arrivals decide those.
    var isUnfair: Bool {
        plan.isClosedLoop && plan.population == nil
            && contest.rows.contains { Figure.fairness.value(of: $0) ?? 1 < Self.unfair }
    }

    /// Whether an option was swept that changes how evenly keys are placed.
    private var variesBalance: Bool {
        sweep?.quantity.isOption == true
            && sweep?.lines.contains { Set($0.rows.map(Figure.fullest.value)).count > 1 } == true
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
        timeline?.count ?? 0 > 1 && arrivals.offered >= 100 && plan.isSteadyLoad && hasKeptUp == false
    }

    /// Whether the window answered about as many operations as arrived in it; nil with too few to tell.
    ///
    /// An abort is an answer, and the release of a lock is no arrival.
    var hasKeptUp: Bool? {
        let work = operations.filter(\.addsToThroughput)
        let followUps = operations.filter { !$0.addsToThroughput }.reduce(0) {
            $0 + Double($1.completed) + Double($1.errorCount)
        }
        let arrived = Double(arrivals.offered) - followUps
        let answered = work.reduce(0) { $0 + Double($1.completedInWindow ?? $1.completed) }
        return arrived < 20 ? nil : answered >= 0.95 * arrived
    }
}

extension ResultRow {
    /// The kind of operation whose outage was the worst in every repetition, while others were served.
    var kindWithoutService: String? {
        let kinds = records.map { FirstFault($0)?.kindOfWorstOutage }.uniqued()
        return kinds.count == 1 ? kinds[0] : nil
    }

    fileprivate var hasBadNews: Bool {
        verdict.isViolated || isUnproved || gravestDoubt?.isOfMachine == false
            || records.contains(where: \.hasExplainedErrors)
    }
}

extension Figure {
    /// The figure that a scenario names as its answer.
    static func answering(_ name: String, among more: [Figure]) -> Figure? {
        let own = ["outage": worstOutage, "blocked": blocked, "anomalies": anomalies, "recovery_ns": recovery]
        if let known = own[name]
            ?? (usual + more + ofFaults + [staleReads, meanLatency, p90, longest]).first(where: { $0.metric == name })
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
