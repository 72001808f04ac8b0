import ProtocolKit
import Records

// The load releases each lock in doubt, which hides one that a crash has left without a lease. Busy holders don't.
extension QuietRepeat {
    /// A fault meets a request at the wrong moment only by chance, so there are several repeats.
    private static let mostWithBusyHolders = 4

    /// Whether a further repeat may begin. The second always does, since it may be the first series.
    static func hasTimeForBusyHolders(after repeats: Int, nanoseconds: UInt64) -> Bool {
        repeats < 2 || nanoseconds < .seconds(30)
    }

    static func ofLeases(after seen: Observations, isSearch: Bool) -> [QuietRepeat] {
        let trial = seen.measured.plan
        guard seen.load?.abandonedLocks?.hasLeases == true, !isSearch || trial.seed % 4 == 2,
            !trial.hasHoldersAtCommands
        else {
            return []
        }
        guard trial.faults.contains(where: { $0.threatensState && !cutsOnlyClients($0, in: trial) }) else { return [] }
        var busy = QuietRepeat(of: trial, .eachFault)
        busy.plan.hasBusyHolders = true
        guard !isSearch, !trial.isDrill else { return [busy] }
        // A library's own steps can't be aimed at, so some crashes come by the clock.
        guard let aimed = busy.series(), let timed = busy.series(aimedAt: nil) else {
            return (0..<mostWithBusyHolders).map { $0.isMultiple(of: 2) ? busy : busy.aimedOnce }
        }
        return [busy, aimed, timed]
    }

    /// Such a cut can stop only a library between two steps, as the kills of busy adapters have done.
    private static func cutsOnlyClients(_ fault: TimedFault, in trial: PlannedTrial) -> Bool {
        guard case .partition(let nodes, _)? = fault.form else { return false }
        return nodes.isEmpty || trial.nodes == 1
    }

    /// What a pass of a drill leaves out for want of a series of crashes; nil if it leaves out nothing.
    static func untested(in seen: Observations) -> String? {
        let trial = seen.measured.plan
        guard trial.isDrill, trial.isFromFile, seen.load?.abandonedLocks != nil else { return nil }
        guard Assessment.record(of: seen).verdict.isCorrect else { return nil }
        return "a server's crash between two steps of one request, because a drill meets that only by chance; "
            + "with start: in the file and a kill instead of --connect, the crash is repeated many times"
    }
}
