import Deployments
import ProtocolKit
import Records

extension ClusterTrial {
    /// How long after their leases the locks of most systems are free.
    private static let usualDelay = UInt64.seconds(2)

    /// Tests that the locks which their holders never released go to others, if service is back.
    ///
    /// - Returns: the words for a warning if the locks seem to have no leases.
    func testLeases() -> String? {
        guard plan.abandonsLocks, seen.needsFinalReads, seen.awaitedKinds.isEmpty else { return nil }
        guard seen.load?.lacksLaterService == false else { return nil }
        // The row is invalid if the nodes that are left don't serve.
        guard seen.load?.isShortOfNodes == false || load.status().isServing else { return nil }
        let test = { [self] in load.testLeases(within: $0, environment.interruption) }
        let delay = plan.pace.timeout(Self.usualDelay)
        if !deployment.abilities.sendsLeases {
            let lease = min(plan.workload.leaseNanoseconds, PlannedTrial.longestLeaseWait)
            if let tally = test(lease + delay), tally.late > 0, tally.freed == 0 {
                return "the end of leases, since acquire sends none, and no lock ended without its release"
            }
        }
        // A library may renew its locks for as long as it runs.
        if let replaceAdapters = deployment.abilities.replaceAdapters, test(delay)?.hasHeldLock == true {
            replaceAdapters()
        }
        seen.load?.abandonedLocks = test(plan.patienceWithAbandonedLocks)
        return nil
    }
}
