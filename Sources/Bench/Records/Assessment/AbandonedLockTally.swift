import ProtocolKit

/// What became of the locks that their holders never released.
package struct AbandonedLockTally: Sendable, Codable, Equatable {
    /// False if they end only with a release. Only the ``unreleased`` ones are tested then.
    package var hasLeases = true
    /// How many were granted during the load, and after it.
    package var early = 0
    package var late = 0
    /// How many were the last ones of busy holders, whose requests a crash may have cut short.
    package var halfDone = 0
    /// The same for the busy holders that a drill's commands have met.
    package var struck = 0
    /// How many come from the test that lets releases fail, and loses replies.
    package var unreleased = 0
    /// How many of all have gone to another user.
    package var freed = 0
    /// How many of the others were last refused to a client that got a free lock, in all and of three kinds.
    package var refused = 0
    package var refusedHalfDone = 0
    package var refusedStruck = 0
    package var refusedUnreleased = 0
    /// How many of the freed ones a second rival has got, who asked while the first held them.
    package var contested = 0
    /// How many have gone to one of several rivals that asked at the same moment.
    package var raced = 0
    /// How many further locks a successor held when their holders went on after a pause.
    package var takenInPause = 0
    /// How many rivals have asked for a held lock while their library's requests were to fail.
    package var failingRivals = 0

    package static let empty = AbandonedLockTally()

    package var hasHeldLock: Bool { freed < early + late + halfDone + struck + unreleased }
}

extension PlannedTrial {
    /// Whether locks are held across faults. Their test may take a lease after the load.
    package var stakesLocks: Bool { family == .locks && !runsInSimulator && faults.contains(where: \.threatensState) }

    /// Whether real servers are tested after the load, for as long as they take to recover.
    package var testsRealRecovery: Bool { !faults.isEmpty && workload.keyPrefix != nil }

    /// Whether holders leave some locks to their leases, if the service's locks end with those.
    package var abandonsLocks: Bool {
        guard !isQuietRepeat else { return hasBusyHolders }
        return (stakesLocks || (isUsersOwn && faults.contains(where: \.stopsClient))) && workload.keyPrefix != nil
    }

    /// Whether a fault may keep a user's release from the servers until its lease has ended.
    package var delaysReleases: Bool {
        guard isUsersOwn, !isQuietRepeat else { return false }
        return pausesClient || cutsClients
    }

    package var cutsClients: Bool { faults.contains { $0.separatedClients?.isEmpty == false } }

    /// A lease that outlasts a library's retries.
    package var lastingLease: UInt64 { min(workload.leaseNanoseconds, Self.longestLeaseWait) }

    /// The trial waits for its end, so it is short unless it has to outlast a restart.
    package var leaseOfAbandonedLocks: UInt64 {
        let mayRestart = hasCommands || faults.contains { $0.form?.isRestart == true }
        return min(workload.leaseNanoseconds, mayRestart ? Self.longestLeaseWait : pace.timeout(.seconds(4)))
    }

    /// How long such a lock may outlast its lease. A server may round a short one up to the load's, an election may
    /// restart it, and Consul doubles it and then waits for up to a minute.
    package var patienceWithAbandonedLocks: UInt64 { .seconds(60) + 3 * workload.leaseNanoseconds }
}
