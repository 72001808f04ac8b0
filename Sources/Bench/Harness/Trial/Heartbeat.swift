/// A trial's sign of life on running servers.
///
/// A trial that is suspended or cut off looks dead, and `coordbench clean` may remove its data. That would pass for lost
/// writes. So after a long gap, the trial looks whether its heartbeat is still there.
struct Heartbeat {
    private static let intervalNanoseconds: UInt64 = 1_000_000_000
    private static let longGapNanoseconds = UInt64(Sweep.watchSeconds - 1) * 1_000_000_000

    /// The attempts to write it.
    private(set) var count = 0
    /// Whether it was missing after a long gap.
    private(set) var wasRemoved = false
    private var lastAttempt: UInt64 = 0
    private var lastSuccess: UInt64?
    private var hasLookedDead = false
    private let start: UInt64

    init(at start: UInt64) { self.start = start }

    /// Writes the heartbeat if it is due.
    mutating func beat(on servers: any SharedDeployment, at now: UInt64) {
        // A write would hide that the heartbeat was gone, so it needs an answer to the look.
        guard now &- lastAttempt >= Self.intervalNanoseconds, look(at: servers, at: now) else { return }
        (count, lastAttempt) = (count + 1, now)
        guard (try? servers.beat(count)) != nil else { return }
        if lastSuccess == nil, now > start + Self.longGapNanoseconds { wasRemoved = true }
        lastSuccess = now
    }

    /// Notes whether the heartbeat was removed. Returns false if the servers don't say.
    @discardableResult
    mutating func look(at servers: any SharedDeployment, at now: UInt64) -> Bool {
        if let lastSuccess, now > lastSuccess + Self.longGapNanoseconds { hasLookedDead = true }
        // Before the first beat, nothing on the servers can show that the data was left alone.
        if count == 0, now > start + Self.longGapNanoseconds { wasRemoved = true }
        guard hasLookedDead, !wasRemoved else { return true }
        guard let isGone = try? servers.lacksHeartbeat() else { return false }
        wasRemoved = isGone
        return true
    }
}
