import ProtocolKit
import Records

/// Keeps ``BusyHolders`` at work while a drill's command runs.
///
/// They work beside the measured load. So they begin only just before a command, and end at their first failure.
final class DrillHolders {
    /// They begin this long before a command.
    private static let leadNanoseconds = UInt64.milliseconds(100)
    /// A command may run a server, and never end.
    private static let longestNanoseconds = UInt64.seconds(15)

    private let plan: PlannedTrial
    private let holders: BusyHolders
    private let setAlarm: (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void
    private var starts = 0
    /// Whether they have started for a command that is still to come.
    private var areWaiting = false
    private var isClosed = false

    init(_ plan: PlannedTrial, _ holders: BusyHolders, _ requests: StakedLock.Requests) {
        self.plan = plan
        self.holders = holders
        setAlarm = requests.setAlarm
    }

    func leadUp(at now: UInt64, windowStart: UInt64) {
        for fault in plan.faults where fault.command != nil && !plan.followsEvents {
            let due = windowStart + fault.afterNanoseconds
            setAlarm(max(now, due - min(due, Self.leadNanoseconds))) { [self] now in
                start(at: now)
                areWaiting = true
            }
        }
    }

    func noteCommand(at now: UInt64) {
        if !areWaiting { start(at: now) }
        areWaiting = false
    }

    func noteEndOfCommands(at now: UInt64) {
        if !areWaiting { stop(at: now + CommandObservation.graceNanoseconds) }
    }

    func close(at now: UInt64) {
        isClosed = true
        holders.close(at: now)
    }

    private func start(at now: UInt64) {
        guard !isClosed else { return }
        starts += 1
        holders.stop()
        holders.start(lease: plan.leaseOfAbandonedLocks)
        stop(at: now + Self.longestNanoseconds)
    }

    private func stop(at time: UInt64) {
        setAlarm(time) { [self, earlierStarts = starts] _ in
            if starts == earlierStarts { holders.stop() }
        }
    }
}
