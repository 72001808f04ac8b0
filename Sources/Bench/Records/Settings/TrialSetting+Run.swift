import ProtocolKit
import Workload

extension TrialSetting {
    /// Searches, judging, and the trials of a run.
    static let ofRun: [TrialSetting] = [findMax, findMaxTolerance, judge, seed, repetitions, group, question, answer]

    /// The settings of reports, which aren't among the flags of a load.
    package static let ofFiles = [group, question, answer]

    package static let findMax = TrialSetting(
        name: "find-max", appliesTo: \.hasConnections, reading: .init { $0.objective },
        help:
            "Find the highest rate that meets an objective, such as 'p99 < 5ms'. The search starts at "
            + "--rate, or at 1000/s.",
        example: "p99 < 5ms", number: .several, keepsCommas: true)

    package static let findMaxTolerance = TrialSetting(
        name: "find-max-tolerance", appliesTo: \.hasConnections, reading: .init { $0.tolerance },
        help: "The precision of --find-max, such as 5%.", usual: "10%", example: "5%, 0.01",
        number: .one)

    package static let judge = TrialSetting(
        name: "judge", reading: .init(into: \.isJudged) { $0.toggle },
        help: "Skip recording and checking the history. The verdict is then unknown.", example: "on, off",
        values: { $0.isJudged ? [] : ["off"] }, cell: { $0.isJudged ? [] : ["not judged"] })

    package static let seed = TrialSetting(
        name: "seed", reading: .init(into: \.seed) { $0.seed },
        help: "The seed of all random choices.", usual: "1", example: "1", isLoad: true,
        values: { ["\($0.seed)"] },
        column: .text("seed", .setting, "The seed of all random choices in the trial.") {
            "\($0.plan.seed)"
        })

    package static let repetitions = TrialSetting(
        name: "repetitions", reading: .init { $0.count(1...1000) },
        help: "How often every trial is run; repetitions are interleaved.", usual: "1", example: "1, 10",
        number: .one)

    package static let group = TrialSetting(
        name: "group", reading: .text,
        help: "The heading of the rows in reports.", example: "a heading", number: .one, keepsCommas: true)

    package static let question = TrialSetting(
        name: "question", reading: .init(into: \.givenQuestion) { _ in { $0 } },
        help: "The title of the group in the summary.", example: "Which lock is fastest?", number: .one,
        keepsCommas: true)

    package static let answer = TrialSetting(
        name: "answer", reading: .init(into: \.givenAnswer) { $0.answer },
        help: "The figure that answers the question.", example: "p99, moved_bytes, outage", number: .one)

    /// The figures that can answer a question and are no metrics.
    package static let ownAnswers = ["outage", "blocked", "anomalies"]
}

extension FieldReader {
    fileprivate func answer(_ text: String) throws(Refusal) -> String {
        if TrialSetting.ownAnswers.contains(text) { return text }
        guard let metric = Metric.named(text), metric.unit != .text else {
            throw refuse(
                text,
                "a metric with numbers is needed, such as fairness, or one of \(TrialSetting.ownAnswers.joined(separator: ", "))"
            )
        }
        return metric.name
    }
}
