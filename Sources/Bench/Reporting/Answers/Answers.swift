import Records

/// Summarises a run in sentences: violations, each family's findings, the cost of faults, and caveats.
struct Answers {
    private let results: LoadedResults
    /// Each topic with its records and all its sentences.
    let topics: [(topic: Topic, records: [TrialRecord], sentences: [String])]

    /// The most sentences that the summary has about the topics together, which fit on one screen.
    private static let mostFindings = 6
    /// The most sentences that the summary has about faults.
    static let mostFaults = 3
    /// The most sentences in a topic's own section; the tables have everything.
    private static let mostDetails = 16
    /// The maximum number of violations listed individually.
    private static let mostViolations = 5

    init(_ results: LoadedResults) {
        self.results = results
        topics = Topic.sorting(results.records).map { ($0, $1, $0.sentences(for: $1)) }
    }

    /// How many sentences each topic gets in the summary.
    private var share: Int { max(1, Self.mostFindings / max(1, topics.count)) }

    /// The summary at the top of the report, most serious first.
    var summary: [Sentence] {
        guard !results.records.isEmpty else {
            return [Sentence(topic: "Nothing", text: "No trial was measured.", tone: .doubt)]
                + Doubts.incomplete(results)
        }
        let findings = topics.flatMap { topic, _, sentences in
            sentences.prefix(share).map { Sentence(topic: topic.name, text: $0) }
        }
        let faults = FaultEffects.sentences(for: results.records).prefix(Self.mostFaults).map {
            Sentence(topic: "Faults", text: $0.text, tone: $0.tone)
        }
        return violations + findings + LockFailureTable.answer(of: results.run.lockFailures ?? [])
            + RecoverySection.sentences(for: results.records) + faults
            + Doubts.sentences(for: results)
    }

    /// Those of a topic's sentences that the summary has no room for.
    func details(among sentences: [String]) -> [Sentence] {
        sentences.dropFirst(share).prefix(Self.mostDetails).map { Sentence(text: $0) }
    }

    private var violations: [Sentence] {
        let violated = results.records.filter(\.verdict.isViolated)
        var sentences = violated.prefix(Self.mostViolations).map { record in
            let judged = record.verdicts.first { $0.verdict.isViolated }
            let summary = judged?.verdict.counterexample?.summary ?? "\(record.verdict)"
            if let breach = record.breach {
                return Sentence(
                    topic: "Beyond its model",
                    text: "\(record.plan.variant) didn't keep \(judged?.property ?? "its promise") in trial "
                        + "\(record.plan.number): \(breach).", tone: .bad)
            }
            return Sentence(
                topic: "Wrong",
                text: "\(record.plan.variant) broke its promise (\(judged?.property ?? "unnamed")) in trial "
                    + "\(record.plan.number): \(summary).", tone: .bad)
        }
        let more = violated.count - Self.mostViolations
        if more > 0 {
            sentences.append(Sentence(topic: "Wrong", text: "\(more) more trials broke a promise.", tone: .bad))
        }
        return sentences
    }
}
