import Analysis
import Records
import Statistics
import Verification

/// The repetitions of one trial: a row of a report.
struct ResultRow: Sendable {
    /// A figure over the repetitions.
    struct Spread: Sendable {
        /// The median.
        var middle: Double
        var low: Double
        var high: Double
    }

    /// Each repetition, all kinds of operation together.
    let repetitions: [MetricRow]

    /// The records by setting, in the order in which the settings first ran. Trials under different headings stay
    /// apart.
    static func all(of records: [TrialRecord]) -> [ResultRow] {
        records.orderedGroups { $0.plan.group }.flatMap { group -> [ResultRow] in
            CellTrials.of(group.members).map { ResultRow(repetitions: $0.records.map(MetricRow.whole)) }
        }
    }

    var records: [TrialRecord] { repetitions.map(\.record) }
    var plan: PlannedTrial { repetitions[0].plan }

    /// The version that an external server reported, or else the variant.
    var name: String { repetitions[0].record.subjectVersion ?? plan.variant }

    /// The opening of a sentence, made of the row's group and table part if they have names.
    func place(_ part: String) -> String {
        let words = [plan.group, part].filter { !$0.isEmpty }.joined(separator: ", ")
        return words.isEmpty ? "" : "\(words.capitalisedSentence): "
    }

    /// A metric over the repetitions that have it; nil if none has.
    func spread(_ name: String) -> Spread? {
        guard let metric = Metric.named(name) else { return nil }
        let numbers = repetitions.compactMap(metric.number)
        guard let middle = median(numbers), let low = numbers.min(), let high = numbers.max() else { return nil }
        return Spread(middle: middle, low: low, high: high)
    }

    /// Whether a metric is a lower bound in any repetition, because operations were never served.
    func isLowerBound(_ name: String) -> Bool {
        Metric.named(name).map { metric in repetitions.contains(where: metric.isLowerBound) } ?? false
    }

    /// The worst verdict.
    var verdict: Verdict { Verdict.combined(records.map(\.verdict)) }

    /// The distinct reasons why repetitions are invalid, if any.
    var objections: [String] { records.flatMap(\.validity.refusals).map(\.rawValue).uniqued() }

    /// How bad the row's verdict and validity are.
    var tone: Tone {
        if verdict.isViolated { return .bad }
        return verdict.isCorrect && objections.isEmpty ? .plain : .doubt
    }
}

extension String {
    /// The text with its first letter capitalised.
    var capitalisedSentence: String { prefix(1).uppercased() + dropFirst() }
}
