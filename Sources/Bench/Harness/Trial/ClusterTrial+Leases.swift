import Deployments
import LoopbackRuntime
import ProtocolKit
import Records

extension ClusterTrial {
    /// How many processes are killed. Each kill meets a request between two of its steps only by chance.
    private static let killsOfBusyHolders = 18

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
        guard plan.abandonsLocks, let hasLeases = load.status().abandonedLocks?.hasLeases else { return }
        guard hasLeases || killsBusyHolders else { return }
        // They release the locks that are left.
        defer { setHolders(.resumed) }
        // Otherwise the row has no pass.
        guard seen.awaitedKinds.isEmpty, seen.load?.lacksLaterService == false else { return }
        guard seen.load?.isShortOfNodes == false || load.status().isServing else {
            untested = "the end of leases, because the nodes that were left served nothing in the end"
            return
        }
        if plan.hasHoldersAtCommands { dismissDrillHolders() }
        if killsBusyHolders, hasLeases { killBusyHolders() }
        let gapsOfConnections = killsBusyHolders && plan.cutsClients ? [failReleases(), loseReplies()] : []
        load.awaitTest(.abandonLastLocks, environment.interruption)
        if plan.hasBusyHolders { setHolders(.sparesKilled) }
        if !setHolders(.allStopped) || plan.hasBusyHolders { seen.load?.failureOfHolders = failureOfHolders }
        load.awaitTest(.testLeases, environment.interruption)
        guard let tally = load.status().abandonedLocks else { return }
        let gap = tally.hasHeldLock || plan.hasBusyHolders || !hasLeases ? nil : testFurther(after: tally)
        guard !environment.interruption.isRequested else { return }
        seen.load?.abandonedLocks = tally
        untested = gap ?? gapsOfConnections.compactMap(\.self).first
    }

    /// Returns the first test that has found no chance to show a defect; nil if all have.
    private func testFurther(after tally: AbandonedLockTally) -> String? {
        if killsBusyHolders, tally.halfDone == 0 {
            return "a client's death within a request, because \(failureOfHolders ?? "no further adapter got a lock")"
        }
        if killsBusyHolders, plan.delaysReleases, let gap = pauseHolders() { return gap }
        if testsClients, !hasLibrary, plan.delaysReleases, let gap = releaseLate() { return gap }
        guard plan.isFromFile, tally.raced == 0 else { return nil }
        return "a race for a lock after its lease, because no rival won one in time"
    }

    private var hasLibrary: Bool { deployment.abilities.setHolders != nil }
    private var killsBusyHolders: Bool { hasLibrary && testsClients }

    /// In a search, only every fourth round does.
    private var testsClients: Bool {
        guard !plan.hasBusyHolders, !environment.hasTestedLibrary else { return false }
        return !environment.isSearch || plan.seed % 4 == 0
    }

    /// Their library could renew or release the locks that they have left.
    private func dismissDrillHolders() {
        setHolders(.sparesKilled)
        load.ask(.stopBusyHolders, parts: 1)
        setHolders(.sparesStarted)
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
}
