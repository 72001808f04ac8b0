/// One hold of a lock as its user saw it, which summarises two or more operations in 64 bytes. Times are nanoseconds.
struct LockHoldRecord: Sendable {
    var requested: UInt64
    var granted: UInt64
    /// When the client could no longer rely on the hold: its lease's end, or its release if that was earlier.
    var released: UInt64
    /// When the user released the lock.
    var ended = UInt64(0)
    var token: UInt64
    var arrival: UInt64
    var lock: UInt32
    var user: UInt32
    var client: UInt32
    var isShared: Bool
    /// Whether the lock was still the client's at its release, by the server's answer.
    var wasKept = false
    /// Whether the lock's promise covers the whole time from `granted` to `released`. It doesn't if the lock may have
    /// been lost with its connection at an unknown time.
    var isCertain = true
    /// Whether the hold is uncertain although the client never saw its connection end: its release timed out, or found
    /// no leader.
    var isInDoubt = false
}

/// A request that didn't wait for its lock and was refused.
struct LockRefusalRecord: Sendable {
    /// When the answer arrived, in nanoseconds.
    var received: UInt64
    var lock: UInt32
}
