import ProtocolKit

/// The behaviour of a server after a restart.
enum RestartRule: String, CaseIterable, Sendable {
    /// The server has forgotten all keys, and waits until all locks that it may have granted have expired: the
    /// specification's delayed restart.
    case delay
    /// The server reads its keys from a log that is synced before a key is granted.
    case log
    /// The server has forgotten all keys and serves at once, as Redis does without a log. Locks are then granted twice.
    case forget
}

/// The options of a server for Redis's locks.
struct RedisLockServerOptions: Sendable {
    let restart: RestartRule
    /// The longest lease, in nanoseconds.
    let longestLease: UInt64

    init(_ options: inout OptionReader) {
        restart = options.choice(
            "restart", default: RestartRule.delay,
            "how a server restarts: wait until earlier leases have expired, replay a synced log, or forget its keys"
        )
        longestLease = options.timeout(
            "longest-lease", 1...3_600_000, default: 30_000, "longest lease in ms, which a delayed restart waits for")
    }

    /// Whether a restarted server never grants a lock that is still held.
    var isSafeAfterRestart: Bool { restart != .forget }
}
