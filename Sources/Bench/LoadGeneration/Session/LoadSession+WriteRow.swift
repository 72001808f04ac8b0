import Measurement

/// Writes that follow each other as fast as they are answered, while all syncs pass. Each needs a sync of its own.
///
/// Held syncs come far apart, so a store that skips one soon after another would sync each of those writes.
struct WriteRow {
    var left = 100
    let end: UInt64
}

extension LoadSession {
    package func writeInRow(for nanoseconds: UInt64) {
        loop.perform { [self] in
            blackout?.row = WriteRow(end: MonotonicClock.now() + nanoseconds)
            continueRow()
        }
    }

    func continueRow() {
        guard blackout?.row != nil else { return }
        // The bookkeeping of the last write comes first.
        loop.alarms.set(at: MonotonicClock.now()) { [unowned self] now in
            guard let row = blackout?.row else { return }
            guard row.left > 0, now < row.end, blackout?.progress?.isImpossible != true else {
                blackout?.row = nil
                return
            }
            blackout?.row?.left -= 1
            beginWrite(.alone)
        }
    }

    /// Takes a write that has just been answered.
    func noteWriteInRow(sent: UInt64) {
        guard blackout?.row != nil else { return }
        leadUp?.note(write: sent..<MonotonicClock.now())
    }
}
