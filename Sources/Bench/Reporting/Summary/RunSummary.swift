import Records

/// The first screen of a run: its verdict, any broken promise, and a board for each question.
struct RunSummary {
    private let results: LoadedResults
    private let rows: [ResultRow]

    /// Nil to leave out a single trial's histogram.
    var room: SingleRun.Room? = SingleRun.Room()
    /// The answers that a terminal has shown already.
    var early: EarlyAnswers?

    /// The most violations that are told with their operations. A few more get their headline.
    private static let mostStories = (told: 1, named: 5)

    init(_ results: LoadedResults) {
        self.results = results
        rows = ResultRow.all(of: results.records.filter { $0.plan.search == nil })
    }

    /// Nil unless the run is one trial or its repetitions.
    var single: SingleRun? {
        rows.count == 1 && rows[0].records.count == results.records.count ? SingleRun(row: rows[0]) : nil
    }

    /// The verdicts in a sentence.
    var verdict: Sentence {
        let records = results.records
        guard !records.isEmpty else { return Sentence(text: "No trial was measured.", tone: .doubt) }
        let (wrong, unknown) = (records.count(where: \.verdict.isViolated), records.unproved.count)
        func part(_ count: Int) -> String {
            records.count == 1
                ? "The trial" : count == records.count ? "All \(count) trials" : "\(count) of \(records.count) trials"
        }
        if wrong > 0 { return Sentence(text: "\(part(wrong)) broke a promise.", tone: .bad) }
        if records.count == 1, let reason = records[0].verdict.reason {
            return Sentence(text: "The trial can't be proved correct, which is not a pass: \(reason).", tone: .doubt)
        }
        if unknown > 0 {
            let subject = unknown == records.count && unknown > 1 ? "No trial can" : "\(part(unknown)) can't"
            return Sentence(text: "\(subject) be proved correct, which is not a pass.", tone: .doubt)
        }
        let down = records.count { $0.endsWithoutService && $0.plan.search == nil }
        if down > 0, records.count(where: \.failsBeforeFaults) == down {
            return Sentence(
                text: "\(part(down)) had failures even before the first fault. No answer was wrong.", tone: .doubt)
        }
        if down > 0, records.count(where: \.endsWithSomeFailures) == down {
            return Sentence(
                text: "\(part(down)) ended while some operations failed. No answer was wrong.", tone: .doubt)
        }
        if down > 0, records.count(where: \.isServedLate) == down {
            return Sentence(
                text: "\(part(down)) had full service again only after the window. No answer was wrong.", tone: .doubt)
        }
        if down > 0, records.count(where: \.endsInFurtherOutage) == down {
            return Sentence(
                text: "\(part(down)) served after the last fault, but ended in an outage. No answer was wrong.",
                tone: .doubt)
        }
        if down > 0 {
            return Sentence(text: "\(part(down)) ended before service was back. No answer was wrong.", tone: .doubt)
        }
        if case let notes = records.notesOnUntested, !notes.isEmpty {
            let held = records.count == 1 ? "Correct: \(rows[0].properties)." : "No trial broke a promise."
            return Sentence(text: ([held + overlaps] + notes).joined(separator: " "), tone: .doubt)
        }
        if case let contended = records.count(where: \.verdict.isCorrect), contended < records.count {
            return Sentence(text: "Every contended trial kept its promises. A lone client tests nothing.", tone: .good)
        }
        guard let row = single?.row else {
            let isFinal = rows.allSatisfy { $0.verdictCell.text == $0.verdict.word }
            let ending =
                isFinal ? differentPromises ?? "each judged on its own history" : "but not all payments were final"
            return Sentence(
                text:
                    "\(records.count == 2 ? "Both trials" : part(records.count)) kept their promises, \(ending).",
                tone: .good)
        }
        let count = row.records[0].verdicts.count
        return Sentence(
            text:
                "\(row.verdictCell.text.capitalisedSentence): \(count > 5 ? "\(count) properties held" : row.properties)."
                + overlaps, tone: .good)
    }

    /// Without it, a weak promise that was kept would seem as good as a strong one.
    private var differentPromises: String? {
        let promises = results.records.compactMap(\.promise).uniqued()
        guard promises.count > 1 else { return nil }
        return promises.count == 2 ? "which differ: \(promises[0]) against \(promises[1])" : "which differ"
    }

    /// Without it, "mutual-exclusion" would seem to rule out what a lease allows.
    private var overlaps: String {
        guard let row = single?.row, row.records.contains(where: { $0.extra("lock_overlaps") ?? 0 >= 1 }) else {
            return ""
        }
        return " But a lock had two holders after a lease or a connection had ended."
    }

    /// The table that stands for all boards and stories, if the run puts locks through failures.
    var safety: LockSafetyTable? { LockSafetyTable(results.records) }

    private var stories: [ViolationStory] { safety == nil ? results.records.compactMap(ViolationStory.init) : [] }

    /// The first broken promise, and the answers.
    var findings: [Block] {
        if let safety { return safety.blocks }
        let told = stories.prefix(Self.mostStories.told).flatMap(\.blocks)
        if let single {
            let fault = single.findings
            let latency = room.map(single.latency) ?? []
            // After a fault, the course over time is the answer.
            let body = fault.isEmpty ? latency + single.timeline : [.sentences(fault)] + single.timeline + latency
            return told + [.table(single.figures)] + body + single.distributions
        }
        var marks = early?.marks ?? DoubtMarks()
        let all = Question.all(of: results.records).shown
        let questions = all.filter { early?.groups.contains($0.plan.group) != true }
        let boards = questions.flatMap { $0.boards(&marks, isBrief: all.count > 2) }
        return told + SaturationCurves.answers(in: results.records) + (boards.isEmpty ? [] : [.boards(boards)])
            + marks.legend + questions.compactMap(\.chart).map(Block.chart)
    }

    /// Says that the chosen answer wasn't measured, and where else rings can be measured.
    private var pointers: [Sentence] {
        var texts: [String] = []
        if let plan = rows.first?.plan, plan.givenQuestion == nil, let name = plan.givenAnswer,
            let figure = Figure.answering(name, among: []), rows.allSatisfy({ figure.reading(of: $0) == nil })
        {
            texts.append("No trial has measured \(name).")
        }
        if !rows.isEmpty, rows.allSatisfy({ !$0.plan.subject.hasUsers && !$0.plan.isFromFile }) {
            texts.append("For a ring that serves over sockets: coordbench run sharded-store")
        }
        return texts.map { Sentence(text: $0) }
    }

    /// Says why the first trial that ended without service did so, and how many did.
    private var unrecovered: [Sentence] {
        let records = results.records.filter { $0.hasExplainedErrors && !$0.plan.faults.isEmpty }
        let opening = "\(Validity.Reason.errors.rawValue): "
        guard let note = records.first?.validity.notes.first(where: { $0.hasPrefix(opening) }) else { return [] }
        let reason = String(note.split(separator: ": ")[1])
        guard single == nil else { return [Sentence(text: "\(reason.capitalisedSentence).")] }
        let count =
            results.records.allSatisfy(\.verdict.isCorrect)
            ? nil : "\(records.count) of \(results.records.count) trials ended without service."
        let advice = reason.contains(" --") ? "With \(records[0].plan.variant), \(reason)." : nil
        return [count, advice].compactMap(\.self).map { Sentence(text: $0) }
    }

    /// A doubt in the trial's own words, if the general ones would mislead.
    private func ownWords(for reason: Validity.Reason) -> String? {
        let note = results.records.flatMap(\.validity.notes).first { $0.hasPrefix("\(reason.rawValue): ") }
        let sentence = note.map { "\($0.capitalisedSentence)." }
        if reason == .errors, results.records.contains(where: \.hasErrorsAfterWindow) { return sentence }
        // The verdict of a single trial has said so.
        let isSaid = results.records.count == 1 && results.records[0].verdict.reason?.contains(" missed: ") == true
        return reason == .faultMissed && !isSaid ? sentence : nil
    }

    /// Further broken promises, events that no figure shows, and the limits of the results.
    func caveats(ending: [Sentence] = []) -> [Block] {
        guard safety == nil else { return [.sentences(Doubts.incomplete(results) + ending)] }
        // An outage is a result, and has a sentence of its own.
        let isOutage = single?.row.records.contains { !$0.unplannedOutages.isEmpty } == true
        let doubt = single?.row.gravestDoubt.flatMap {
            isOutage && [.errors, .stoodStill, .notSteady].contains($0) ? nil : $0
        }
        let isInvalid = results.records.contains { !$0.validity.isValid }
        let doubts = doubt.map {
            let effect = isInvalid && [.noisyHost, .generatorLimited].contains($0) ? " The figures aren't valid." : ""
            return [Sentence(text: (ownWords(for: $0) ?? $0.sentence) + effect, tone: .doubt)]
        }
        let sentences =
            stories.dropFirst(Self.mostStories.told).prefix(Self.mostStories.named).map(\.headline)
            + unrecovered + RecoverySection.events(in: results.records)
            + LockFailureTable.untestedPromises(of: results.records)
            + LockFailureTable.briefAnswer(of: results.run.lockFailures ?? [])
            + (doubts ?? []) + Doubts.besidesValidity(for: results, explainsVerdicts: results.records.count > 1)
            + Doubts.brief(for: results.records).map { Sentence(text: $0) } + pointers + ending
        let invitation = "To run the \(stories.count > 1 ? "first " : "")violated trial again:"
        return (sentences.isEmpty ? [] : [.sentences(sentences)])
            + stories.prefix(Self.mostStories.told).map { .command(invitation, $0.command) }
    }
}
