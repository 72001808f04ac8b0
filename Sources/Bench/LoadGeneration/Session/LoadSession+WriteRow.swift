import Measurement
import ProtocolKit

/// Writes that follow each other as fast as they are answered, while all syncs pass. Each needs a sync of its own.
///
/// Held syncs come far apart, so a store that skips one soon after another would sync each of those writes.
package struct WriteRow: Sendable, Codable {
    package static let brief = WriteRow(left: 100, nanoseconds: .milliseconds(250), isOfUsers: false)

    fileprivate var left: Int
    package let nanoseconds: UInt64
    /// Whether the users make the writes. Staked writes are too few for a long row.
    fileprivate let isOfUsers: Bool
    fileprivate var start: UInt64 = 0

    /// One for a store that skips a sync only rarely. Under the load, the syncs of other writes hide that.
    ///
    /// - Parameter windowNanoseconds: how long the trial has run before its further losses of power.
    package static func long(after windowNanoseconds: UInt64) -> WriteRow {
        WriteRow(left: 20_000, nanoseconds: min(windowNanoseconds / 2, .seconds(10)), isOfUsers: true)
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
            guard let row = blackout?.row else { return }
            guard row.left > 0, now < row.start + row.nanoseconds, blackout?.progress?.isImpossible != true else {
                blackout?.row = nil
                return
            }
            blackout?.row?.left -= 1
            // A user's release would overlap the next grant. Staked locks never run out.
            if row.isOfUsers, plan.family != .locks { letUsersWrite(.alone) } else { beginWrite(.alone) }
        }
    }

    /// Takes a write that has just been answered.
    func noteWriteInRow(sent: UInt64) {
        guard blackout?.row != nil else { return }
        leadUp?.note(write: sent..<MonotonicClock.now())
    }
}
