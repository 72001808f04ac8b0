import Deployments
import ProtocolKit
import Records

extension ClusterTrial {
    /// Each kill meets a request between two of its steps only by chance.
    private static let killsOfBusyHolders = 3

    /// Is called when a fault strikes. See ``HolderShifts``.
    func relieveHolders() {
        guard plan.abandonsLocks, HolderShifts(plan).changes.contains(strikes.count) else { return }
        setHolders(.relieved)
    }

    /// Returns false if the processes that it needs have failed to start.
    @discardableResult
    func setHolders(_ state: HolderState) -> Bool { deployment.abilities.setHolders?(state) ?? true }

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
        if !plan.hasBusyHolders { killBusyHolders() }
        load.awaitTest(.abandonLastLocks, environment.interruption)
        if plan.hasBusyHolders { setHolders(.sparesKilled) }
        if !setHolders(.allStopped) { seen.load?.hasRunningHolders = true }
        load.awaitTest(.testLeases, environment.interruption)
        if !environment.interruption.isRequested { seen.load?.abandonedLocks = load.status().abandonedLocks }
    }

    /// Kills a library in the middle of its requests. New processes are left for the rivals that race.
    private func killBusyHolders() {
        guard deployment.abilities.setHolders != nil, !environment.isSearch || plan.seed % 4 == 0 else { return }
        var areStarted = setHolders(.sparesStarted)
        for _ in 0..<Self.killsOfBusyHolders where areStarted && !environment.interruption.isRequested {
            load.awaitTest(.startBusyHolders, environment.interruption)
            setHolders(.sparesKilled)
            load.ask(.stopBusyHolders, parts: 1)
            areStarted = setHolders(.sparesStarted)
        }
        if !areStarted { untested = "a client's death within a request, because further adapters didn't start" }
    }
}
