import Deployments
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

// Stops a lock's library until its leases have ended. See `PausedHolders`.
extension ClusterTrial {
    /// How much of a lock's life passes before a renewal has begun. A server may keep a lock for twice its lease.
    static let percentsOfRenewals: [UInt64] = [45, 80]
    private static let busyProcesses = (wanted: 24, least: 6)
    /// How many stop together after a round without a takeover. One of many nearly always holds a database's lock.
    private static let fewProcesses = 2
    /// No round begins this long after the first of its kind.
    static let nanosecondsOfRounds = UInt64.seconds(40)
    private static let lackOfSuccessor = "a release after the lease, because no successor got that lock"

    /// Returns what has stayed untested, and why; nil if nothing has.
    func pauseHolders() -> String? {
        // The failed releases may have left the spares without connections.
        if plan.cutsClients { setHolders(.sparesKilled) }
        let gaps = [
            pauseIdleHolders() ? nil : Self.lackOfSuccessor,
            pauseBusyHolders()
                ? nil : "a client's pause within a request, because too few successors got its lock meanwhile",
            holdRequests(),
        ]
        return gaps.compactMap(\.self).first
    }

    /// The same for clients without a library, whose holders only have to wait.
    func releaseLate() -> String? {
        load.awaitTest(.startIdleHolders, environment.interruption)
        return succeedPausedHolders() ? nil : Self.lackOfSuccessor
    }

    /// Stops holders whose renewals are overdue, just after those have begun. Returns whether any had a successor.
    private func pauseIdleHolders() -> Bool {
        let end = MonotonicClock.now() + Self.nanosecondsOfRounds
        var hasTakeover = false
        // The first round has no renewal, since a stopped one may block all successors.
        for percent in [nil] + Self.percentsOfRenewals {
            guard prepareRound(before: end) else { break }
            load.awaitTest(.startIdleHolders, environment.interruption)
            setHolders(.sparesStopped(count: HolderShifts(plan).spares))
            if let percent {
                load.awaitTest(.awaitRenewals(percent: percent), environment.interruption)
                setHolders(.sparesNudged)
            }
            if succeedPausedHolders() { hasTakeover = true }
        }
        return hasTakeover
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
    func prepareRound(before end: UInt64) -> Bool {
        !environment.interruption.isRequested && MonotonicClock.now() < end && setHolders(.sparesStarted)
    }

    /// Returns whether a successor held one of their locks when they were resumed.
    @discardableResult
    func succeedPausedHolders() -> Bool {
        let earlier = load.status().abandonedLocks?.takenInPause ?? 0
        load.awaitTest(.succeedPausedHolders, environment.interruption)
        setHolders(.resumed)
        load.awaitTest(.challengeSuccessors, environment.interruption)
        return load.status().abandonedLocks?.takenInPause ?? 0 > earlier
    }
}
