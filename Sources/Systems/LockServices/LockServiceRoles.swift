// The roles by which faults can name the nodes of the lock services.

extension RaftLockSystem {
    /// One node at a time leads.
    public var hasLeader: Bool { true }
}

extension LockRecipeSystem {
    /// One node at a time leads.
    public var hasLeader: Bool { true }
}

extension OptimisticUpdateSystem {
    /// One node at a time leads.
    public var hasLeader: Bool { true }
}
