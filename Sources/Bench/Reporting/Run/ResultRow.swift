import Measurement
import Analysis
import Records
import Verification

/// The repetitions of one trial: a row of a report.
struct ResultRow: Sendable {
    /// Each repetition, all kinds of operation together.
    let repetitions: [MetricRow]
    /// The version that an external server reported, or else the variant.
    var name: String
    /// Whether it is the point of a sweep at which one user has a lock to itself. Its unknown verdict is then no doubt.
    private(set) var isUncontended = false

    init(repetitions: [MetricRow]) {
        self.repetitions = repetitions
        name = Self.name(of: repetitions[0].record)
    }

    /// `redis 7.0.15`, or with the variant of a real system: `etcd-lock 3.4.23`, `redis-server-lock (valkey 8.0.1)`.
    private static func name(of record: TrialRecord) -> String {
        let variant = record.plan.variant
        guard let version = record.subjectVersion else { return variant }
        guard record.serverSettings != nil else { return version }
        let program = version.prefix { $0 != " " }
        return variant.hasPrefix(program) ? variant + version.dropFirst(program.count) : "\(variant) (\(version))"
    }

    /// The records by setting, in the order in which the settings first ran. Trials under different headings stay
    /// apart.
    static func all(of records: [TrialRecord]) -> [ResultRow] {
        records.orderedGroups { $0.plan.group }.flatMap { group -> [ResultRow] in
            CellTrials.grouping(group.members).map { _, members in
                var row = ResultRow(repetitions: members.map(MetricRow.whole))
                row.isUncontended = members.allSatisfy { $0.isUncontendedBase(among: group.members) }
                return row
            }
        }
    }

    var records: [TrialRecord] { repetitions.map(\.record) }
    var plan: PlannedTrial { repetitions[0].plan }

    /// The worst verdict.
    var verdict: Verdict { Verdict.combined(records.map(\.verdict)) }

    var isUnproved: Bool { verdict.isUnknown && !isUncontended }

    /// The latencies of all repetitions together.
    var latency: LatencyHistogram { repetitions.reduce(into: .packed()) { $0.add($1.operation.latency) } }

    /// The properties that have the row's verdict: all that were tested if it is correct, else those that spoil it.
    var properties: String {
        let word = verdict.word
        return records.flatMap(\.verdicts).filter { $0.verdict.word == word }.map(\.property).uniqued()
            .joined(separator: ", ")
    }

    /// Whether each violation happened in a trial that went beyond what the system assumes.
    private var isBeyondModel: Bool {
        verdict.isViolated && records.allSatisfy { !$0.verdict.isViolated || $0.breach != nil }
    }

    var verdictCell: Table.Cell {
        Table.Cell(
            text: Finality(of: records)?.qualifying(verdict.word) ?? verdict.word,
            detail: properties + (isBeyondModel ? ", outside the fault model" : ""),
            tone: verdict.isCorrect ? .good : verdict.isViolated ? .bad : .doubt)
    }

    /// The share of operations that were served in the worst repetition, if it is below 99 %: `40 % served`.
    var servedWords: String? {
        let served = repetitions.map(\.operation.servedShare).min() ?? 1
        return served < 0.99 ? "\(Int(served * 100)) % served" : nil
    }

    /// The verdict unless it is correct, and the gravest reason why the row isn't valid.
    var doubts: [String] {
        (verdict.isViolated ? ["violated"] : isUnproved ? ["unproved"] : [])
            + (gravestDoubt.map { [$0.rawValue] } ?? [])
    }

    /// Noise must not hide a graver reason.
    var gravestDoubt: Validity.Reason? {
        let reasons = records.flatMap(\.doubts)
        let gravest: [Validity.Reason] = [.serverLost, .nothingCompleted, .faultMissed, .errors]
        return gravest.first(where: reasons.contains) ?? reasons.first { !$0.isOfMachine } ?? reasons.first
    }

    /// The distinct reasons why repetitions are invalid, if any.
    var objections: [String] { records.flatMap(\.doubts).map(\.rawValue).uniqued() }

    /// How bad the row's verdict and validity are.
    var tone: Tone {
        if verdict.isViolated { return .bad }
        return !isUnproved && objections.isEmpty ? .plain : .doubt
    }
}

extension Validity.Reason {
    /// Whether the reason is noise or drift, which trials that take turns share.
    var isOfMachine: Bool { self == .noisyHost || self == .notSteady }
}

extension String {
    /// The text with its first letter capitalised.
    var capitalisedSentence: String { prefix(1).uppercased() + dropFirst() }
}
