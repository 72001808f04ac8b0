import ProtocolKit

extension LockService {
    /// The longest lease that a load asks for.
    @inlinable package static var longestLeaseMilliseconds: UInt32 { 3_600_000 }

    /// Two of the usual 16 clients for each lock, so that about every second request meets a holder. A hold is about as
    /// long as a round trip to the fastest server, so the rate of grants still depends on the service.
    public static var loadDefaults: LoadDefaults { LoadDefaults(keyCount: 8, holdNanoseconds: .microseconds(100)) }
}

/// The simulated loads that lock systems share.
extension Circumstances {
    /// Holds within their leases, long enough for queues to form.
    package static let heldLocks: Circumstances = ["hold 10ms"]
    /// Enough users for each lock that queues form even if the service is down until the faults are healed.
    package static let queuedLocks: Circumstances = [
        "hold 20ms", "keys 2", "clients 6", "operations 300", "timeout 400ms",
    ]
    /// Every hold outlasts its lease, and messages are slow: users write and release while others hold the lock.
    package static let overlongHolds: Circumstances = [
        "keys 1", "clients 3", "operations 150", "hold 200ms", "lease 120ms", "timeout 2s",
        "messages uniform 100us 20ms",
        "seeds alike",
    ]
}
