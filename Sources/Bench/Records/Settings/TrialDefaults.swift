/// The defaults of all settings, in one place, so that help and plans agree.
public enum TrialDefaults {
    /// The length of the measured window.
    public static let windowNanoseconds: UInt64 = 5_000_000_000
    /// The time before the window.
    public static let warmUpNanoseconds: UInt64 = 1_000_000_000
    /// After how many nanoseconds an operation counts as timed out.
    public static let timeoutNanoseconds: UInt64 = 5_000_000_000
    /// Client connections of a cluster's load.
    public static let clients = 16
    /// Threads that compete for a lock.
    public static let threads = 4
    /// Operations in flight per client.
    public static let inFlight = 1
    /// Keys, locks or accounts.
    public static let keyCount = 1000
    /// Keys placed by a placement function.
    public static let placedKeys = 100_000
    /// Work inside the critical section of a lock among threads, nanoseconds.
    public static let threadHoldNanoseconds: UInt64 = 100
    /// Mean work between a thread's release and its next request, nanoseconds.
    public static let threadThinkNanoseconds: UInt64 = 200
    /// Bytes that a lock among threads guards: one cache line.
    package static let threadValueBytes = 64
    /// Bytes of a written value.
    public static let valueBytes = 256
    /// The length of a lock's lease.
    public static let leaseNanoseconds: UInt64 = 10_000_000_000
}
