import Deployments
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

extension ClusterTrial {
    /// How many processes are killed. Each kill meets a request between two of its steps only by chance.
    private static let killsOfBusyHolders = 18
    /// The same for pauses. Each round takes a lease, and none begins after this time.
    private static let pausesOfBusyHolders = (processes: 24, mostRounds: 8, nanoseconds: UInt64.seconds(40))

    /// Is called when a fault strikes. See ``HolderShifts``.
    func relieveHolders() {
        guard plan.abandonsLocks, HolderShifts(plan).changes.contains(strikes.count) else { return }
        setHolders(.relieved)
    }

    /// Returns false if the processes that it needs have failed to start.
    @discardableResult
    func setHolders(_ state: HolderState) -> Bool {
        do {
            try deployment.abilities.setHolders?(state)
            return true
        } catch {
            failureOfHolders = "\(error)"
            return false
        }
    }

    /// Tests that the locks which their holders never released go to others.
    func testLeases() {
        guard plan.abandonsLocks, load.status().abandonedLocks != nil else { return }
        // They release the locks that are left.
        defer { setHolders(.resumed) }
        // Otherwise the row has no pass.
        guard seen.awaitedKinds.isEmpty, seen.load?.lacksLaterService == false else { return }
        guard seen.load?.isShortOfNodes == false || load.status().isServing else {
            untested = "the end of leases, because the nodes that were left served nothing"
            return
        }
        if killsBusyHolders { killBusyHolders() }
        load.awaitTest(.abandonLastLocks, environment.interruption)
        if plan.hasBusyHolders { setHolders(.sparesKilled) }
        if !setHolders(.allStopped) || plan.hasBusyHolders { seen.load?.failureOfHolders = failureOfHolders }
        load.awaitTest(.testLeases, environment.interruption)
        if releasesLate { releaseLate() }
        if pausesBusyHolders, load.status().abandonedLocks?.hasHeldLock == false { pauseBusyHolders() }
        guard !environment.interruption.isRequested else { return }
        seen.load?.abandonedLocks = load.status().abandonedLocks
        if let gap = seen.load?.abandonedLocks.flatMap(untestedPart) { untested = gap }
    }

    /// The first test that has found no chance to show a defect; nil if all have.
    private func untestedPart(of tally: AbandonedLockTally) -> String? {
        guard !tally.hasHeldLock, !plan.hasBusyHolders else { return nil }
        if killsBusyHolders, tally.halfDone == 0 {
            return "a client's death within a request, because \(failureOfHolders ?? "no further adapter got a lock")"
        }
        if plan.isFromFile, tally.raced == 0 {
            return "a race for a lock after its lease, because no rival won one in time"
        }
        if releasesLate, tally.releasedLate == 0 {
            return "a release after the lease, because no successor got that lock"
        }
        if pausesBusyHolders, tally.takenInPause == 0 {
            return "a client's pause within a request, because no successor got its lock meanwhile"
        }
        return nil
    }

    private var releasesLate: Bool { plan.delaysReleases && deployment.abilities.setHolders != nil }
    private var pausesBusyHolders: Bool { releasesLate && killsBusyHolders }

    /// The ``LateRelease`` of the window finds no successor if its library goes on renewing. These holders stand still.
    private func releaseLate() {
        load.awaitTest(.succeedLateHolder, environment.interruption)
        load.ask(.releaseLate, parts: 1)
        // The first release then waits at its adapter.
        Pause.milliseconds(10)
        setHolders(.resumed)
        load.awaitEndOfTest(environment.interruption)
    }

    /// In a search, only every fourth round does.
    private var killsBusyHolders: Bool {
        !plan.hasBusyHolders && deployment.abilities.setHolders != nil && (!environment.isSearch || plan.seed % 4 == 0)
    }

    /// Kills a library in the middle of its requests. New processes are left for the rivals that race.
    private func killBusyHolders() {
        for _ in 0..<Self.killsOfBusyHolders / HolderShifts(plan).spares {
            guard !environment.interruption.isRequested, setHolders(.sparesStarted) else { return }
            load.awaitTest(.startBusyHolders, environment.interruption)
            if !environment.interruption.isRequested { setHolders(.sparesKilled) }
            load.ask(.stopBusyHolders, parts: 1)
        }
        setHolders(.sparesStarted)
    }

    /// Stops a library in the middle of its requests, until their leases have ended.
    private func pauseBusyHolders() {
        let bounds = Self.pausesOfBusyHolders
        let end = MonotonicClock.now() + bounds.nanoseconds
        for _ in 0..<min(bounds.mostRounds, bounds.processes / HolderShifts(plan).spares) {
            guard !environment.interruption.isRequested, MonotonicClock.now() < end else { return }
            load.awaitTest(.startHoldersForPause, environment.interruption)
            setHolders(.sparesStopped)
            load.awaitTest(.succeedPausedHolders, environment.interruption)
            setHolders(.resumed)
            load.awaitTest(.challengeSuccessors, environment.interruption)
        }
    }
}
