import ProtocolKit

/// What became of the locks that their holders never released.
package struct AbandonedLockTally: Sendable, Codable, Equatable {
    /// How many were granted during the load, and after it.
    package let early: Int
    package let late: Int
    /// How many of all have gone to another user.
    package let freed: Int
    /// How many of the others were last refused to a client that got a free lock.
    package let refused: Int
    /// How many of the freed ones a second rival has got, who asked while the first held them.
    package let contested: Int

    package init(early: Int, late: Int, freed: Int, refused: Int, contested: Int) {
        self.early = early
        self.late = late
        self.freed = freed
        self.refused = refused
        self.contested = contested
    }

    package var hasHeldLock: Bool { freed < early + late }
}

extension PlannedTrial {
    /// Whether locks are held across faults. Their test may take a lease after the load.
    package var stakesLocks: Bool { family == .locks && !runsInSimulator && faults.contains(where: \.threatensState) }

    /// Whether real servers are tested after the load, for as long as they take to recover.
    package var testsRealRecovery: Bool { !faults.isEmpty && workload.keyPrefix != nil }

    /// Whether holders leave some locks to their leases, if the service's locks end with those.
    package var abandonsLocks: Bool {
        guard !isQuietRepeat else { return hasBusyHolders }
        return (stakesLocks || (isUsersOwn && pausesHolder)) && workload.keyPrefix != nil
    }

    /// Whether it repeats another trial's faults under requests that are left half done.
    package var hasBusyHolders: Bool { pauseOfBusyHolders != nil }

    /// Such holders have the highest numbers among the further users of a client.
    package static let firstAbandoningUser = 512

    /// The owner's number of one of a client's further users. The users of the load and of scripts have the lower ones.
    package func owner(ofFurtherUser user: Int, client: Int) -> Int { (inFlight + 1 + user) * clients + client }

    package func abandonsLocks(owner: Int) -> Bool {
        owner >= self.owner(ofFurtherUser: Self.firstAbandoningUser, client: 0)
    }

    package func isBusyHolder(owner: Int) -> Bool { hasBusyHolders && abandonsLocks(owner: owner) }

    /// The trial waits for its end, so it is short unless it has to outlast a restart.
    package var leaseOfAbandonedLocks: UInt64 {
        let mayRestart = hasCommands || faults.contains { $0.form?.isRestart == true }
        return min(workload.leaseNanoseconds, mayRestart ? Self.longestLeaseWait : pace.timeout(.seconds(4)))
    }

    /// How long such a lock may outlast its lease. A server may round a short one up to the load's, an election may
    /// restart it, and Consul doubles it and then waits for up to a minute.
    package var patienceWithAbandonedLocks: UInt64 { .seconds(60) + 3 * workload.leaseNanoseconds }
}
