import Harness
import Records
import Synchronization

/// Writes a line per finished trial, and one a minute during a long trial so that the log shows activity.
final class PlainLines: LiveView {
    private static let silenceNanoseconds: UInt64 = 60_000_000_000
    /// A generous width, since the output is not a terminal.
    private static let width = 160

    /// The current trial's elapsed time when it was last reported.
    private let told = Mutex(UInt64(0))

    func show(_ moment: LiveMoment) {
        let isDue = told.withLock { told in
            guard moment.elapsedNanoseconds - min(moment.elapsedNanoseconds, told) >= Self.silenceNanoseconds else {
                return false
            }
            told = moment.elapsedNanoseconds
            return true
        }
        if isDue { Terminal.note(LiveText.line(of: moment, width: Self.width)) }
    }

    func ended(_ moment: LiveMoment, _ record: TrialRecord) {
        told.withLock { $0 = 0 }
        Terminal.note(LiveText.line(of: moment, record, width: Self.width))
    }

    func ended(afterNanoseconds: UInt64) {}
}
