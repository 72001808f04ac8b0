import Deployments
import ProtocolKit
import Records

extension ClusterTrial {
    /// Stops the first holders of abandoned locks. Their next renewal could repair a lease that a restart has lost.
    ///
    /// - Parameter fault: nil for a user's command.
    func stopHolders(before fault: Fault?) {
        guard plan.abandonsLocks else { return }
        let mayKill = { (fault: Fault?) in fault.map { $0.killedNode != nil } ?? true }
        guard mayKill(fault) || !plan.faults.contains(where: { mayKill($0.form) }) else { return }
        deployment.abilities.setHolders?(.earlyStopped)
    }

    /// Tests that the locks which their holders never released go to others, if service is back.
    func testLeases() {
        guard plan.abandonsLocks else { return }
        // They release the locks that are left.
        defer { deployment.abilities.setHolders?(.resumed) }
        guard seen.needsFinalReads, seen.awaitedKinds.isEmpty, seen.load?.lacksLaterService == false else { return }
        // The row is invalid if the nodes that are left don't serve.
        guard seen.load?.isShortOfNodes == false || load.status().isServing else { return }
        load.awaitTest(.abandonLastLocks, environment.interruption)
        deployment.abilities.setHolders?(.allStopped)
        load.awaitTest(.testLeases, environment.interruption)
        if !environment.interruption.isRequested { seen.load?.abandonedLocks = load.status().abandonedLocks }
    }
}
