import Harness
import ProtocolKit
import Records

/// Summarises a run in sentences: violations, each family's findings, the cost of faults, and caveats.
enum Answers {
    /// A section of the report, with the functions that select and describe its trials.
    struct Topic: Sendable {
        var name: String
        /// Whether a trial belongs to the topic; a trial belongs to the first that takes it.
        var takes: @Sendable (PlannedTrial) -> Bool
        var sentences: @Sendable ([TrialRecord]) -> [String] = { _ in [] }
        /// The blocks shown before the topic's groups of trials.
        var overview: @Sendable ([TrialRecord]) -> [Block] = { _ in [] }
    }

    /// The topics in the report's order. A new family adds its line here.
    static let topics = [
        Topic(name: "Replication", takes: { $0.family == .consensus }, sentences: ConsensusAnswers.sentences),
        Topic(
            name: "Locks among threads", takes: { $0.subject == .threads }, sentences: ThreadLockAnswers.sentences),
        Topic(
            name: "Locks by messages",
            takes: { $0.family == .locks && MessageLockAnswers.systems.contains($0.systemName) },
            sentences: MessageLockAnswers.sentences),
        Topic(
            name: "Lock services", takes: { $0.family == .locks }, sentences: LockServiceAnswers.sentences,
            overview: LockServiceAnswers.overview),
        Topic(
            name: "Placement", takes: { $0.family == .placement }, sentences: PlacementAnswers.sentences,
            overview: PlacementAnswers.overview),
        Topic(
            name: "Atomic commit", takes: { $0.family == .commit },
            sentences: { CommitAnswers.sentences(for: $0) + SagaAnswers.sentences(for: $0) },
            overview: CommitAnswers.overview),
    ]

    /// The records by topic; topics without any are left out.
    static func byTopic(_ records: [TrialRecord]) -> [(topic: Topic, records: [TrialRecord])] {
        topics.indices.compactMap { index in
            let own = records.filter { record in topics.firstIndex { $0.takes(record.plan) } == index }
            return own.isEmpty ? nil : (topics[index], own)
        }
    }

    /// How many sentences each topic gets in the summary. Several topics share six, which fit on one screen.
    private static func share(among topics: Int) -> Int { topics > 1 ? max(1, 6 / topics) : .max }

    /// The summary at the top of the report, most serious first.
    static func sentences(for results: LoadedResults) -> [Sentence] {
        guard !results.records.isEmpty else {
            return [Sentence(topic: "Nothing", text: "No trial was measured.", tone: .doubt)]
                + Doubts.incomplete(results)
        }
        let sound = results.records.filter(isSound)
        let topics = byTopic(sound)
        return violations(results.records)
            + topics.flatMap { topic, records in
                topic.sentences(records).prefix(share(among: topics.count)).map {
                    Sentence(topic: topic.name, text: $0)
                }
            } + LockFailureTable.answer(of: results.run.lockFailures ?? [])
            + FaultAnswers.sentences(for: sound).map { Sentence(topic: "Faults", text: $0) }
            + Doubts.sentences(for: results)
    }

    /// All sentences of a topic, for its own section; none if the summary has them all.
    static func sentences(of topic: Topic, _ records: [TrialRecord], among topics: Int) -> [Sentence] {
        let all = topic.sentences(records.filter(isSound))
        return all.count > share(among: topics) ? all.map { Sentence(text: $0) } : []
    }

    private static func isSound(_ record: TrialRecord) -> Bool {
        !record.isInterrupted && record.allOperations.completed > 0
    }

    /// The maximum number of violations listed individually.
    private static let mostViolations = 5

    private static func violations(_ records: [TrialRecord]) -> [Sentence] {
        let violated = records.filter(\.verdict.isViolated)
        var sentences = violated.prefix(mostViolations).map { record in
            let judged = record.verdicts.first { $0.verdict.isViolated }
            let summary = judged?.verdict.counterexample?.summary ?? "\(record.verdict)"
            return Sentence(
                topic: "Wrong",
                text: "\(record.plan.variant) broke its promise (\(judged?.property ?? "unnamed")) in trial "
                    + "\(record.plan.number): \(summary).", tone: .bad)
        }
        if violated.count > mostViolations {
            sentences.append(
                Sentence(
                    topic: "Wrong", text: "\(violated.count - mostViolations) more trials broke a promise.", tone: .bad)
            )
        }
        return sentences
    }
}
