import Records
import Reporting
import Synchronization

/// Prints the answer to each question of a scenario while the later ones are still measured.
final class AnswerLines: LiveView {
    private let answers: Mutex<EarlyAnswers>

    init(_ answers: EarlyAnswers) { self.answers = Mutex(answers) }

    var printed: EarlyAnswers { answers.withLock { $0 } }

    func show(_ moment: LiveMoment) {}

    func ended(_ moment: LiveMoment, _ record: TrialRecord) {
        guard let text = answers.withLock({ $0.add(record, in: Terminal.style) }) else { return }
        Terminal.status(nil)
        // The summary reports an output that can't be written.
        try? Terminal.write(text + "\n", isStyled: true)
    }

    func ended(afterNanoseconds: UInt64) {}
}
