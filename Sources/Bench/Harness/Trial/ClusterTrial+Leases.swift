import Deployments
import ProtocolKit
import Records

extension ClusterTrial {
    /// Is called when a fault strikes. See ``HolderShifts``.
    func relieveHolders() {
        guard plan.abandonsLocks, HolderShifts(plan).changes.contains(strikes.count) else { return }
        _ = deployment.abilities.setHolders?(.relieved)
    }

    /// Tests that the locks which their holders never released go to others.
    ///
    /// - Returns: what the verdict leaves out for want of service; nil if it leaves out nothing.
    func testLeases() -> String? {
        guard plan.abandonsLocks, load.status().abandonedLocks != nil else { return nil }
        // They release the locks that are left.
        defer { _ = deployment.abilities.setHolders?(.resumed) }
        guard isServingAgain else { return "the end of leases, because no lock was granted after the faults" }
        load.awaitTest(.abandonLastLocks, environment.interruption)
        seen.load?.hasRunningHolders = deployment.abilities.setHolders?(.allStopped) == false
        load.awaitTest(.testLeases, environment.interruption)
        if !environment.interruption.isRequested { seen.load?.abandonedLocks = load.status().abandonedLocks }
        return nil
    }

    /// Service that hasn't come back leaves the row without a pass, or invalid if nodes were to stay down.
    private var isServingAgain: Bool {
        guard seen.awaitedKinds.isEmpty, seen.load?.lacksLaterService == false else { return false }
        return seen.load?.isShortOfNodes == false || load.status().isServing
    }
}
