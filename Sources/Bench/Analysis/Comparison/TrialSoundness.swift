import Records
import Verification

/// The facts of a trial that decide the soundness of a comparison.
struct TrialMark {
    var number: Int
    var isViolated: Bool
    var isCorrect: Bool
    var isJudged: Bool
    /// The reasons why the trial is invalid, if any.
    var reasons: [Validity.Reason]
    /// Whether the trial took turns with the others in its block.
    var isInTurns: Bool
    /// Why the verdict is unknown.
    var doubt: String?
}

extension TrialMark {
    init(_ record: TrialRecord) {
        self.init(
            number: record.plan.number, isViolated: record.verdict.isViolated, isCorrect: record.verdict.isCorrect,
            isJudged: record.plan.isJudged, reasons: record.validity.refusals,
            isInTurns: record.plan.pairing?.turns != nil, doubt: record.verdict.reason)
    }
}

extension [TrialRecord] {
    /// Says what a side did wrong first; nil if nothing.
    func firstViolation(of side: String) -> String? {
        for record in self {
            guard let example = record.verdict.counterexample else { continue }
            return
                "\(side) broke a promise in trial \(record.plan.number) (\(example.symptom?.words ?? example.summary))"
        }
        return nil
    }
}

/// Whether a cell's trials are fit for comparison.
struct TrialSoundness {
    /// The reasons why the trials can't be compared.
    var problems: [String] = []
    /// Reasons that prevent a pass but leave the estimates usable.
    var doubts: [String] = []
    /// Trials on a disturbed machine whose disturbance affected all sides equally.
    var sharedDisturbances = 0
    /// Whether a checker found a violation in any trial.
    var isViolated = false
    /// Whether a problem will stay, however many trials follow.
    var isHopeless = false

    /// The maximum fraction of a side's trials that may be disturbed.
    ///
    /// Disturbed trials are kept: dropping them would cause selection bias, and rank tests tolerate a few.
    static let mostDisturbed = 0.1

    /// Marks that a short trial on a busy machine may have. Every other mark means that figures are wrong.
    private static let disturbances: Set<Validity.Reason> = [.notSteady, .noisyHost, .generatorLimited, .errors]

    /// Machine-wide disturbances, which affect all sides about equally when they take short turns. Any remaining effect
    /// shows up as noise in the pairs.
    private static let ofTheMachine: Set<Validity.Reason> = [.notSteady, .noisyHost]

    mutating func examine(_ records: [TrialRecord], of side: String, _ options: ComparisonOptions) {
        examine(records.map(TrialMark.init), of: side, options)
    }

    /// Examines one side's trials, ignoring the debug-build mark if the options allow it.
    mutating func examine(_ marks: [TrialMark], of side: String, _ options: ComparisonOptions) {
        let violated = marks.filter(\.isViolated)
        if let first = violated.first {
            isViolated = true
            problems.append(
                "\(Self.count(violated.count, of: marks.count)) of \(side) violated its guarantees, first in trial "
                    + "\(first.number)")
        }
        let unknown = marks.filter { !$0.isViolated && !$0.isCorrect }
        if let first = unknown.first {
            let words =
                "the correctness of \(Self.count(unknown.count, of: marks.count)) of \(side) is unknown"
                + (first.doubt.map { " (\($0))" } ?? "")
            if unknown.contains(where: \.isJudged) { problems.append(words) } else { doubts.append(words) }
        }
        if !violated.isEmpty || unknown.contains(where: \.isJudged) { isHopeless = true }
        var disturbed: [String: Int] = [:]
        for mark in marks {
            let reasons = mark.reasons.filter { $0 != .debugBuild || !options.allowsDebugBuild }
            if let wrong = reasons.first(where: { !Self.disturbances.contains($0) }) {
                isHopeless = true
                // Report each reason only once.
                guard !problems.contains(where: { $0.hasPrefix("trial ") && $0.hasSuffix(wrong.rawValue) }) else {
                    continue
                }
                problems.append("trial \(mark.number) of \(side) is not valid: \(wrong.rawValue)")
            } else if mark.isInTurns, !reasons.isEmpty, Self.ofTheMachine.isSuperset(of: reasons) {
                sharedDisturbances += 1
            } else if let reason = reasons.first(where: { !Self.ofTheMachine.contains($0) }) ?? reasons.first {
                disturbed[reason.rawValue, default: 0] += 1
            }
        }
        let sum = disturbed.values.reduce(0, +)
        guard Double(sum) > Self.mostDisturbed * Double(marks.count) else { return }
        if sum == marks.count { isHopeless = true }
        let words = disturbed.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { "\($0.key) \($0.value)" }
        problems.append(
            "\(Self.count(sum, of: marks.count)) of \(side) were not valid (\(words.joined(separator: ", ")))")
    }

    private static func count(_ part: Int, of all: Int) -> String { "\(part) of \(all) trials" }
}
