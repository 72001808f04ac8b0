import Harness
import Measurement
import Records

/// Reports a comparison's current block and remaining time on standard error.
///
/// A terminal gets one line that is updated in place. Other output gets a line now and then.
final class CompareProgress: PairedProgress {
    private let isTerminal: Bool
    private var start: UInt64 = 0
    private var told = -1
    private var isSequential = false

    init(isShown: Bool) { isTerminal = isShown }

    func began(_ design: PairedDesign) {
        start = MonotonicClock.now()
        isSequential = design.isSequential
    }

    func began(_ trial: PlannedTrial, ofBlocks blocks: Int, leftNanoseconds: UInt64) {
        guard let place = trial.pairing else { return }
        let block = place.isWarmUp ? "warming up" : "block \(place.block)" + (isSequential ? "" : "/\(blocks)")
        let seconds = leftNanoseconds / 1_000_000_000
        let time = Quantity.describe(nanoseconds: seconds * 1_000_000_000)
        let left = seconds == 0 ? "nearly done" : "\(isSequential ? "at most" : "about") \(time) left"
        guard isTerminal else {
            guard place.block != told, place.block % (isSequential ? 5 : max(1, blocks / 10)) == 0 else { return }
            told = place.block
            return Terminal.note("[\(block)] \(left)")
        }
        let room = Terminal.width(of: .errors) - block.count - left.count - 8
        Terminal.status("[\(block)] \(trial.line.prefix(max(0, room)))  \(left)")
    }

    func ended(_ trial: PlannedTrial, _ record: TrialRecord) {
        if record.verdict.isViolated { Terminal.note("trial \(trial.number), \(trial.line): violated") }
    }

    func ended() {
        Terminal.status(nil)
        if isTerminal { Terminal.note("took \(Quantity.describe(nanoseconds: MonotonicClock.now() - start))") }
    }
}
