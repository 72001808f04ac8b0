import Measurement
import ProtocolKit

/// Writes that follow each other as fast as they are answered, while all syncs pass. Each needs a sync of its own.
///
/// Held syncs come far apart, so a store that skips one soon after another would sync each of those writes.
package struct WriteRow: Sendable, Codable {
    package static let brief = WriteRow(left: 100, nanoseconds: .milliseconds(250)...(.milliseconds(250)))
    /// So many miss a sync that is skipped once in 100 times in under 1 % of all trials.
    private static let writesOfEachKind = 500

    private var left: Int
    /// It goes on beyond the least time while a kind has had too few writes.
    package let nanoseconds: ClosedRange<UInt64>
    /// Whether the users make the writes. Staked writes are too few for a long row.
    fileprivate var isOfUsers = false
    fileprivate var start: UInt64 = 0
    private var writesByKind: [Int: Int] = [:]

    private init(left: Int, nanoseconds: ClosedRange<UInt64>) {
        self.left = left
        self.nanoseconds = nanoseconds
    }

    /// One for a store that skips a sync only rarely. Under the load, the syncs of other writes hide that.
    ///
    /// - Parameter windowNanoseconds: how long the trial has run before its further losses of power.
    package static func long(after windowNanoseconds: UInt64) -> WriteRow {
        let least = min(windowNanoseconds / 2, .seconds(10))
        var row = WriteRow(left: 20_000, nanoseconds: least...min(3 * windowNanoseconds, .seconds(30)))
        row.isOfUsers = true
        return row
    }

    mutating func noteWrite(ofKind kind: Int) { writesByKind[kind, default: 0] += 1 }

    /// Counts a further write; false if the row is over.
    mutating func admitsWrite(at now: UInt64) -> Bool {
        let hasEnough = writesByKind.values.min() ?? 0 >= Self.writesOfEachKind
        guard left > 0, now < start + (hasEnough ? nanoseconds.lowerBound : nanoseconds.upperBound) else {
            return false
        }
        left -= 1
        return true
    }
}

extension LoadSession {
    package func write(_ row: WriteRow) {
        loop.perform { [self] in
            blackout?.row = row
            blackout?.row?.start = MonotonicClock.now()
            continueRow()
        }
    }

    func continueRow() {
        guard blackout?.row != nil else { return }
        // The bookkeeping of the last write comes first.
        loop.alarms.set(at: MonotonicClock.now()) { [unowned self] now in
            guard var row = blackout?.row else { return }
            guard row.admitsWrite(at: now), blackout?.progress?.isImpossible != true else {
                blackout?.row = nil
                return
            }
            blackout?.row = row
            // A user's release would overlap the next grant. Staked locks never run out.
            if row.isOfUsers, plan.family != .locks { letUsersWrite(.alone) } else { beginWrite(.alone) }
        }
    }

    /// Takes a write that has just been answered.
    func noteWriteInRow(ofKind kind: Int, sent: UInt64) {
        guard blackout?.row != nil else { return }
        blackout?.row?.noteWrite(ofKind: kind)
        leadUp?.note(write: sent..<MonotonicClock.now())
    }
}
