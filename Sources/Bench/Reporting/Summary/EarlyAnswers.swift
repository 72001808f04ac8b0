import Records

/// Gives the answer to each question of a scenario as soon as its trials have ended.
package struct EarlyAnswers: Sendable {
    /// The groups that have been answered.
    private(set) var groups: Set<String> = []
    private(set) var marks = DoubtMarks()
    private let plannedTrials: [String: Int]
    private var records: [TrialRecord] = []

    /// Nil unless the trials answer several questions, one after the other.
    package init?(of trials: [PlannedTrial]) {
        guard Set(trials.compactMap(\.givenQuestion)).count > 2,
            trials.allSatisfy({ $0.search == nil && $0.repetition == 1 })
        else { return nil }
        plannedTrials = Dictionary(grouping: trials, by: \.group).mapValues(\.count)
    }

    /// Takes a trial, and returns the answer that it completes, if any.
    package mutating func add(_ record: TrialRecord, in style: TextStyle) -> String? {
        records.append(record)
        let own = records.filter { $0.plan.group == record.plan.group }
        // One table at the end stands for all trials of locks under failures.
        guard own.count == plannedTrials[record.plan.group], !own.allSatisfy(LockSafetyTable.takes) else { return nil }
        groups.insert(record.plan.group)
        let boards = Question.all(of: own, groupCount: plannedTrials.count).shown.flatMap {
            $0.boards(&marks, isBrief: true)
        }
        return TextRenderer(style: style).text(Document(title: "", blocks: [.boards(boards)]))
    }
}
