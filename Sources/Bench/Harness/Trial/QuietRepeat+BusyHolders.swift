import ProtocolKit
import Records

// The load releases each lock in doubt, which hides one that a crash has left without a lease. Busy holders don't.
extension QuietRepeat {
    /// A fault meets a request at the wrong moment only by chance, so there are several repeats.
    private static let mostWithBusyHolders = 4
    /// A series has fewer crashes if the nodes would be down for longer.
    private static let crashesInSeries = UInt64(2)...8
    private static let downtimeOfSeries = UInt64.seconds(24)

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
        guard let series = busy.series else { return Array(repeating: busy, count: mostWithBusyHolders) }
        return [busy, series, series]
    }

    /// Such a cut can stop only a library between two steps, as the kills of busy adapters have done.
    private static func cutsOnlyClients(_ fault: TimedFault, in trial: PlannedTrial) -> Bool {
        guard case .partition(let nodes, _)? = fault.form else { return false }
        return nodes.isEmpty || trial.nodes == 1
    }

    /// The same crash again as soon as it has ended. Nil unless the faults only kill the same nodes together and
    /// restart them, since a system may not tolerate other overlaps.
    private var series: QuietRepeat? {
        let kills = plan.faults.prefix { if case .kill? = $0.form { true } else { false } }
        let restarts = plan.faults.dropFirst(kills.count)
        guard !kills.isEmpty, restarts.count == kills.count, restarts.allSatisfy({ $0.form?.isRestart == true }),
            kills.dropFirst().allSatisfy({ $0.cue == .atOnce }),
            plan.faults.allSatisfy({ FaultResolver.roles(in: $0.text).isEmpty && $0.cue?.leaderLetter == nil })
        else { return nil }
        var cycle = plan.faults
        // The other nodes serve before these are back.
        cycle[0].cue = FaultCue(kills.count == plan.nodes ? .served : .up, plus: .milliseconds(150))
        return repeating(cycle)
    }

    /// The same repeat with these faults several times.
    func repeating(_ cycle: [TimedFault]) -> QuietRepeat {
        let downtime = max(1, cycle[cycle.count - 1].afterNanoseconds - cycle[0].afterNanoseconds)
        let times = min(
            max(Self.crashesInSeries.lowerBound, Self.downtimeOfSeries / downtime), Self.crashesInSeries.upperBound)
        var series = self
        series.plan.faults = Self.cued(Array(repeatElement(cycle, count: Int(times)).joined()))
        return series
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
