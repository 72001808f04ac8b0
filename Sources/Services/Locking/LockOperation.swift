/// A user's operation on a lock service.
public enum LockOperation: Hashable, Sendable {
    /// Waits for a lock and acquires it with a lease.
    case acquire(lock: UInt32, owner: UInt32, leaseMilliseconds: UInt32)
    /// Releases a held lock.
    case release(lock: UInt32, owner: UInt32, token: UInt64)
    /// Writes to the resource that the lock guards, presenting the grant's fencing token.
    case fencedWrite(lock: UInt32, owner: UInt32, token: UInt64)
    /// Takes a lock if it is free and no client waits for it.
    case tryAcquire(lock: UInt32, owner: UInt32, leaseMilliseconds: UInt32)
    /// Waits for a lock and acquires it in shared mode.
    case acquireShared(lock: UInt32, owner: UInt32, leaseMilliseconds: UInt32)
    /// Renews the lease of a held lock.
    case renew(lock: UInt32, owner: UInt32, token: UInt64, leaseMilliseconds: UInt32)
}

/// The result of a lock service's operation.
public enum LockResult: Hashable, Sendable {
    /// The lock is the owner's until it is released or the lease ends.
    case granted(LockGrant)
    /// The wait ended without a grant, or `tryAcquire` found the lock busy.
    case withdrawn
    /// Whether the lock was still the owner's under this token at its release.
    case released(Bool)
    /// Whether the resource accepted the write; it refuses a token smaller than the largest it has seen. `decision` is
    /// the write's sequence number at the resource.
    case written(Bool, decision: UInt64)
    /// Whether the lock was still the owner's under this token, so that its lease has been restarted.
    case renewed(Bool)
}

/// A grant of a lock.
public struct LockGrant: Hashable, Sendable, BitwiseCopyable {
    /// The fencing token: larger than that of every earlier grant of the same lock (Kleppmann 2016).
    public var token: UInt64
    /// The request's number in the server's order of arrival, used to detect overtaking.
    public var arrival: UInt64
    /// How long the request waited at the server, in microseconds, rounded down. So the lease lasts at least until the
    /// request's send time plus this wait plus the lease's length.
    public var waitedMicroseconds: UInt64

    /// Creates a grant.
    public init(token: UInt64, arrival: UInt64, waitedMicroseconds: UInt64) {
        self.token = token
        self.arrival = arrival
        self.waitedMicroseconds = waitedMicroseconds
    }
}
