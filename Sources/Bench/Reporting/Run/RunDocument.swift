import Measurement
import Records
import UserText
import Verification

/// The report of a run: the findings, then the supporting data.
enum RunDocument {
    /// The number of trials shown in detail, which keeps the page to about a megabyte.
    private static let mostDetails = 150
    /// The number of counter-examples shown at the top; each also appears in its trial's details.
    private static let mostCounterexamples = 10

    /// The page: the summary, and all else folded away below it.
    static func document(of results: LoadedResults, remarks: [Block] = []) -> Document {
        let (records, answers, summary) = (results.records, Answers(results), RunSummary(results))
        let verdict = [Block.sentences([summary.verdict])]
        let rest =
            broken(records) + messages(records) + [
                .section("All findings, with their intervals", [.sentences(answers.summary)])
            ]
            + SideBySide.blocks(of: records) + tables(answers) { $0.plan.search == nil } + effects(of: results)
            + SaturationCurves.blocks(of: records) + audits(results.run.audits)
            + [.section("How to read this", [.sentences(howToRead)])] + machine(results) + details(records)
        return Document(
            title: title(of: records),
            blocks: (summary.verdict.tone == .bad ? summary.findings + verdict : verdict + summary.findings) + remarks
                + summary.caveats()
                + rest.map(\.folded), subtitle: summary.single?.settings ?? "")
    }

    /// The page without its folded sections.
    static func firstScreen(of page: Document) -> Document {
        var first = page
        first.blocks.removeAll { if case .section(let section) = $0 { section.fold == .always } else { false } }
        return first
    }

    /// The first screen of a terminal.
    ///
    /// - Parameter hint: the command that prints the details; nil if they follow.
    static func summary(_ summary: RunSummary, of results: LoadedResults, hint: String?) -> Document {
        let hidden = summary.safety == nil ? Question.all(of: results.records).hidden : 0
        let more = hidden == 0 ? "All tables" : "All tables, with \(hidden) more comparison\(hidden == 1 ? "" : "s")"
        let blocks = summary.findings + summary.caveats(ending: hint.map { [Sentence(text: "\(more): \($0)")] } ?? [])
        return Document(
            title: summary.single.map { "\($0.row.name): \($0.settings)" } ?? "",
            blocks: (summary.single?.row.verdict.isViolated == true ? [] : [.sentences([summary.verdict])]) + blocks)
    }

    /// All findings and tables, for a terminal. Of a search they have the best trial.
    static func details(of results: LoadedResults) -> Document {
        var shown = results
        shown.records =
            results.records.filter { $0.plan.search == nil }
            + SaturationOutcome.all(in: results.records).compactMap(\.best)
        if shown.records.isEmpty { shown = results }
        let answers = Answers(shown)
        return Document(
            title: "", facts: facts(of: results),
            blocks: [.sentences(answers.summary)] + tables(answers) { _ in true } + effects(of: shown)
                + SideBySide.blocks(of: shown.records))
    }

    private static func effects(of results: LoadedResults) -> [Block] {
        (LockSafetyTable(results.records)?.details ?? [])
            + FaultEffects.blocks(of: results.records, after: Answers.mostFaults)
            + FaultSection.blocks(of: results.records)
            + RecoverySection.blocks(of: results.records) + LockFailureTable.blocks(of: results.run.lockFailures ?? [])
            + warnings(results.records.filter(\.plan.subject.sharesServers))
    }

    /// These may say what a trial has left on a user's servers.
    private static func warnings(_ records: [TrialRecord]) -> [Block] {
        let lines = records.flatMap { record in record.warnings.map { "Trial \(record.plan.number): \($0)" } }
        return lines.isEmpty ? [] : [.section("Warnings", fold: .inMarkdown, [.notes(lines)])]
    }

    // MARK: Header

    private static func title(of records: [TrialRecord]) -> String {
        let questions = records.map(\.plan.givenQuestion).uniqued()
        if questions.count == 1, questions[0] != nil, !records[0].plan.group.isEmpty {
            return records[0].plan.group.capitalisedSentence
        }
        let systems = records.map(\.plan.systemName).uniqued()
        switch systems.count {
        case 0: return "Nothing was measured"
        case 1...4: return systems.listed()
        default:
            let topics = Topic.sorting(records).map(\.topic.name.localizedLowercase)
            return "\(systems.count) systems" + (topics.count > 3 ? " side by side" : ": \(topics.listed())")
        }
    }

    private static func facts(of results: LoadedResults) -> [Sentence] {
        let records = results.records
        func fact(_ count: Int, _ word: String, _ text: String, _ tone: Tone) -> [Sentence] {
            count == 0 ? [] : [Sentence(topic: "\(HumanUnits.count(count)) \(word)", text: text, tone: tone)]
        }
        let planned = results.run.plannedTrials
        let missing = planned > records.count ? "of \(HumanUnits.count(planned)) planned" : "measured"
        var facts = [
            Sentence(topic: records.count == 1 ? "1 trial" : "\(HumanUnits.count(records.count)) trials", text: missing)
        ]
        facts += fact(records.count(where: \.verdict.isViolated), "violated", "a promise was broken", .bad)
        facts += fact(records.count(where: \.verdict.isCorrect), "correct", "proved on their own histories", .good)
        facts += fact(records.unproved.count, "unproved", "which is not a pass", .doubt)
        let invalid = records.filter { !$0.doubts.isEmpty }
        let reasons = invalid.flatMap(\.doubts).map(\.rawValue)
        let counts = Set(reasons).map { reason in (-reasons.count { $0 == reason }, reason) }
        let common = counts.sorted(by: <).map(\.1)
        return facts + fact(invalid.count, "not valid", common.prefix(2).joined(separator: ", "), .doubt)
    }

    // MARK: Supporting data

    private static func broken(_ records: [TrialRecord]) -> [Block] {
        let violated = records.filter(\.verdict.isViolated).prefix(mostCounterexamples)
        guard !violated.isEmpty else { return [] }
        return [
            .section(
                "Broken promises", fold: .inMarkdown,
                violated.map { .section("\($0.plan.number). \($0.plan.variant)", TrialDetails.verdicts($0)) })
        ]
    }

    /// The messages of Maelstrom nodes around each violation.
    private static func messages(_ records: [TrialRecord]) -> [Block] {
        records.filter { $0.verdict.isViolated && $0.messages != nil }.prefix(mostCounterexamples).compactMap {
            record in
            let page = SpaceTimePage(
                title: "\(record.plan.variant), trial \(record.plan.number)",
                verdict: "VIOLATED: \(record.verdict.counterexample?.summary ?? "").", isViolated: true,
                isCorrect: false,
                command: ReproduceCommand.text(of: record.plan), events: record.messages ?? [])
            let title = "The messages around the violation of trial \(record.plan.number)"
            return (try? page.html()).map { .pageOnly([.section(title, [.frame(title: title, html: $0)])]) }
        }
    }

    /// A section for each topic: for each group its charts and the table.
    private static func tables(_ answers: Answers, showing isShown: (TrialRecord) -> Bool) -> [Block] {
        var index = 0
        return answers.topics.compactMap { topic, records, all in
            let rows = ResultRow.all(of: records.filter(isShown))
            guard !rows.isEmpty else { return nil }
            let groups = rows.map(\.plan.group).uniqued()
            let sections = groups.flatMap { group -> [Block] in
                let members = rows.filter { $0.plan.group == group }
                let table = ResultTable(members)
                let charts = ResultCharts(table, more: topic.charted).charts
                let curve = LatencyCurves.chart(of: members, index: index)
                index += 1
                let blocks =
                    charts.map(Block.chart) + (curve.map { [.chart($0)] } ?? [])
                    + [.table(table.table(with: topic.figures, isBehindChart: !charts.isEmpty))]
                let repeatsTopic = groups.count == 1 && group.lowercased() == topic.name.lowercased()
                return group.isEmpty || repeatsTopic ? blocks : [.section(group, blocks)]
            }
            let sentences = answers.details(among: all)
            return .section(
                topic.name, fold: .inMarkdown,
                (sentences.isEmpty ? [] : [.sentences(sentences)]) + topic.overview(Contest.all(among: rows).byWeight)
                    + sections)
        }
    }

    private static func audits(_ audits: [CostAuditRecord]) -> [Block] {
        guard !audits.isEmpty else { return [] }
        return [
            .section(
                "What an operation costs by itself", fold: .always,
                [
                    .paragraph(
                        "\(AuditTable.sentence(of: audits)). Counted in a simulation without faults, one operation at a time,"
                            + " the client's two messages among the delays; heartbeats aren't counted."),
                    .table(Table(AuditTable.titles, AuditTable.rows(of: audits))),
                ])
        ]
    }

    private static func details(_ records: [TrialRecord]) -> [Block] {
        guard !records.isEmpty else { return [] }
        let left = records.count - mostDetails
        let rest = left > 0 ? [Block.paragraph("See results.json for the other \(left) trials.")] : []
        return [.pageOnly([.section("Each trial", records.prefix(mostDetails).map(TrialDetails.section) + rest)])]
    }

    private static func machine(_ results: LoadedResults) -> [Block] {
        let run = results.run
        let end = run.ended.map { " to \($0)" } ?? ", never ended"
        var blocks: [Block] = [
            .paragraph("Run from \(run.started)\(end), coordbench \(run.programVersion):"),
            .code(ShellText.text(of: run.launcher + run.commandLine)),
        ]
        if let host = run.host ?? results.records.lazy.compactMap(\.host).first {
            let governor = host.frequencyGovernor.map { ", governor \($0)" } ?? ""
            blocks.append(
                .paragraph(
                    (results.records.contains { $0.ranks != nil } ? "Rank 0: " : "")
                        + "\(host.processorModel), \(host.processorCount) processors\(governor), "
                        + "\(HumanUnits.bytes(Double(host.memoryBytes))) of memory, \(host.operatingSystem), "
                        + "Linux \(host.kernel), logs on \(host.fileSystem), Swift \(host.swiftVersion), "
                        + "\(host.isOptimizedBuild ? "release" : "debug") build."))
        }
        blocks += RankTables.hosts(of: results.records)
        let spread = results.records.first { $0.plan.ranks?.nodes.isEmpty == false }?.floor
        if let floor = spread ?? run.floor ?? results.records.lazy.compactMap(\.floor).first {
            let steps: [(String, MachineFloor.Cost)] = [
                ("\(spread == nil ? "loopback" : "shortest") round trip, 64 bytes", floor.loopbackRoundTrip),
                ("sync of one log", floor.sync),
                ("sync of one log among three", floor.syncAmongThree), ("thread hand-over", floor.threadHandOver),
                ("timer lateness", floor.timerLateness), ("clock reading", floor.clockRead),
            ]
            blocks.append(
                .table(
                    Table(
                        ["lower bound of \(spread == nil ? "this machine" : "the nodes' hosts")", "#median", "#p99"],
                        steps.map { name, cost in
                            [
                                name, HumanUnits.duration(cost.medianNanoseconds),
                                HumanUnits.duration(cost.p99Nanoseconds),
                            ]
                        })))
        }
        return [.section("The run and its machine", fold: .always, blocks)]
    }

    private static let howToRead = [
        Sentence(
            topic: "Latency",
            text:
                "It counts from the moment an operation was due by the schedule, so a stall shows in every operation "
                + "that it delayed. In a closed loop nothing is due before the last answer: its latencies say "
                + "how fast a saturated system answers, not what users would see."),
        Sentence(
            topic: "Fastest",
            text:
                "A winner is named only among systems that were measured in turns under one load, in several blocks with new"
                + " processes each; the servers of a real system stay up. It leads every other system by more than 2 %, with 99 % confidence for all pairs together."
                + " What else sets the systems apart, or puts a row in doubt, stands in parentheses after its name."),
        Sentence(
            topic: "In parentheses",
            text:
                "The 95 % interval, dependence between neighbouring operations accounted for, or the lowest and the highest"
                + " repetition. \"needs N independent samples\": neighbouring operations are alike, so even many can count as few. \"no interval\": it was too short"
                + " to tell how many it held."),
        Sentence(
            topic: "≥",
            text:
                "The percentile falls among operations that were offered and never served. Each counts with the time from its"
                + " intended start to the window's end at least; in a closed loop, so do the operations that its user would"
                + " have begun meanwhile. Or a fault has stalled a closed loop, whose users have one slow operation each."
        ),
        Sentence(
            topic: "× floor",
            text:
                "The median latency divided by the lower bound that the algorithm's message and sync delays impose "
                + "on this machine. It is more comparable across machines than the latency itself."
        ),
        Sentence(
            topic: "Fairness", text: "Jain's index: 1 when all clients got the same, 1/n when one of n got everything."),
        Sentence(
            topic: "Verdict",
            text: "\"correct\" was checked and held, \"violated\" has a counter-example, \"unknown\" is not a pass."),
    ]
}
