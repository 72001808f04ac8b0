import Deployments
import ProtocolKit
import Records

extension ClusterTrial {
    /// How long after their leases the locks of most systems are free.
    private static let usualDelay = UInt64.seconds(2)
    /// How long a library may take to connect again after a pause.
    private static let reconnection = UInt64.seconds(15)

    /// Tests that the locks which their holders never released go to others, if service is back.
    func testLeases() {
        guard plan.abandonsLocks, seen.needsFinalReads, seen.awaitedKinds.isEmpty else { return }
        guard seen.load?.lacksLaterService == false else { return }
        // The row is invalid if the nodes that are left don't serve.
        guard seen.load?.isShortOfNodes == false || load.status().isServing else { return }
        let tally = askForAbandonedLocks()
        seen.load?.abandonedLocks = tally
    }

    private func askForAbandonedLocks() -> AbandonedLockTally? {
        let ask = { [self] in load.testLeases(within: $0, environment.interruption) }
        guard let pauseAdapters = deployment.abilities.pauseAdapters else {
            return ask(plan.patienceWithAbandonedLocks)
        }
        let delay = plan.pace.timeout(Self.usualDelay)
        var tally = ask(delay)
        // A library may renew its locks for as long as it runs. A kill could free them without any lease.
        for pause in [plan.workload.leaseNanoseconds + delay, plan.patienceWithAbandonedLocks] {
            guard tally?.hasHeldLock == true else { break }
            pauseAdapters(pause)
            tally = ask(plan.pace.timeout(Self.reconnection))
        }
        return tally
    }
}
