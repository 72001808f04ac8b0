import ArgumentParser
import Harness
import InputFiles
import Records

/// The flag that chooses the figure which a summary ranks.
struct AnswerFlag: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The figure that the summary ranks or draws: fairness, p99, balance or any other metric.",
            valueName: "metric"))
    var answer: String?

    /// Puts the figure in the place of a scenario's question and its answer.
    func apply(to trial: inout PlannedTrial) throws {
        guard let answer else { return }
        var matrix = TrialMatrix(at: .commandLine("--answer"))
        try matrix.set(.answer, to: [Placed(answer, at: matrix.place)])
        matrix.apply(to: &trial)
        trial.givenQuestion = nil
    }
}
