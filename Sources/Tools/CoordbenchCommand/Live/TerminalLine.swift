import Harness
import Records

/// Shows progress on a terminal: a line per finished trial, and a status line for the current one.
final class TerminalLine: LiveView {
    func show(_ moment: LiveMoment) {
        Terminal.status(LiveText.line(of: moment, width: Terminal.width(of: .errors) - 1))
    }

    func ended(_ moment: LiveMoment, _ record: TrialRecord) {
        Terminal.status(nil)
        Terminal.note(LiveText.line(of: moment, record, width: Terminal.width(of: .errors)))
    }

    func ended(afterNanoseconds taken: UInt64) {
        Terminal.status(nil)
        Terminal.note("took \(Quantity.describe(nanoseconds: taken))")
    }
}
