import Deployments
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

// Stops a lock's library until its leases have ended. See `PausedHolders`.
extension ClusterTrial {
    /// How much of a lock's life passes before its renewal may begin. A server may keep a lock for twice its lease.
    /// Steps need a server to wait for, and the other rounds meet a library between two requests only by chance.
    private static let roundsOfIdleHolders: [(percent: UInt64, hasSteps: Bool)] = [
        (45, true), (80, true), (70, false), (55, false),
    ]
    private static let millisecondsOfStep = 25
    private static let busyProcesses = (wanted: 24, least: 6)
    /// How many stop together after a round without a takeover. One of many nearly always holds a database's lock.
    private static let fewProcesses = 2
    /// No round begins this long after the first of its kind.
    private static let nanosecondsOfRounds = UInt64.seconds(40)

    /// Returns what has stayed untested, and why; nil if nothing has.
    func pauseHolders() -> String? {
        guard pauseIdleHolders() else { return "a release after the lease, because no successor got that lock" }
        guard pauseBusyHolders() else {
            return "a client's pause within a request, because too few successors got its lock meanwhile"
        }
        return nil
    }

    /// Stops holders whose renewals are overdue, just after those have begun. Returns whether any had a successor.
    private func pauseIdleHolders() -> Bool {
        let end = MonotonicClock.now() + Self.nanosecondsOfRounds
        var hasTakeover = false
        for (number, round) in Self.roundsOfIdleHolders.enumerated() {
            guard prepareRound(before: end) else { break }
            load.awaitTest(.startIdleHolders, environment.interruption)
            setHolders(.sparesStopped(count: HolderShifts(plan).spares))
            // A stopped renewal may block all successors.
            if number == 0 || hasTakeover {
                load.awaitTest(.awaitRenewals(percent: round.percent), environment.interruption)
                if round.hasSteps { advanceSparesInSteps() } else { setHolders(.sparesNudged) }
            }
            if succeedPausedHolders() { hasTakeover = true }
        }
        return hasTakeover
    }

    /// Leaves each stopped spare just after its first, second or third request. No node answers while a spare runs.
    private func advanceSparesInSteps() {
        let spares = HolderShifts(plan).spares
        for count in [spares, spares * 2 / 3, spares / 3] {
            deployment.abilities.holdNodes? {
                setHolders(.sparesResumed(count: count))
                Pause.milliseconds(Self.millisecondsOfStep)
                setHolders(.sparesStopped(count: count))
            }
            Pause.milliseconds(Self.millisecondsOfStep / 3)
        }
    }

    /// Stops holders within their requests. Returns whether enough of them had successors.
    private func pauseBusyHolders() -> Bool {
        let end = MonotonicClock.now() + Self.nanosecondsOfRounds
        var count = HolderShifts(plan).spares
        var tested = 0
        while tested < Self.busyProcesses.wanted, prepareRound(before: end) {
            load.awaitTest(.startHoldersForPause, environment.interruption)
            setHolders(.sparesStopped(count: count))
            if succeedPausedHolders() { tested += count } else { count = Self.fewProcesses }
        }
        return tested >= Self.busyProcesses.least
    }

    /// A library may end its process when it has lost a lock. So each round first replaces the spares that have ended.
    private func prepareRound(before end: UInt64) -> Bool {
        !environment.interruption.isRequested && MonotonicClock.now() < end && setHolders(.sparesStarted)
    }

    /// Returns whether a successor held one of their locks when they were resumed.
    private func succeedPausedHolders() -> Bool {
        let earlier = load.status().abandonedLocks?.takenInPause ?? 0
        load.awaitTest(.succeedPausedHolders, environment.interruption)
        setHolders(.resumed)
        load.awaitTest(.challengeSuccessors, environment.interruption)
        return load.status().abandonedLocks?.takenInPause ?? 0 > earlier
    }
}
