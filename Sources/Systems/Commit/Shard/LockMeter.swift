import ProtocolKit

/// How long a participant's transactions hold their locks, and how long they are blocked: prepared, with an outcome
/// that is overdue.
///
/// The sums are reported once per pass of the event loop, so a transaction costs two additions here.
struct LockMeter: Sendable {
    /// The time of the current step, in nanoseconds.
    private(set) var now = UInt64(0)
    /// When each coordinator became reachable; nil while it is unreachable.
    private var reachableSince: [UInt64?]
    private var released = UInt64(0)
    private var heldNanoseconds = UInt64(0)
    private var blockedNanoseconds = UInt64(0)
    private var afterReturnNanoseconds = UInt64(0)
    private var blockedLocksMet = UInt64(0)

    init(coordinators: Int) { reachableSince = Array(repeating: nil, count: coordinators) }

    mutating func beginStep(at time: UInt64) { now = time }

    mutating func linkUp(_ node: NodeID) { setReachable(node, since: now) }

    mutating func linkDown(_ node: NodeID) { setReachable(node, since: nil) }

    private mutating func setReachable(_ node: NodeID, since time: UInt64?) {
        if reachableSince.indices.contains(Int(node.rawValue)) { reachableSince[Int(node.rawValue)] = time }
    }

    /// Adds locks that were taken at `start` and are released now.
    mutating func release(takenAt start: UInt64) {
        released += 1
        heldNanoseconds += now - min(now, start)
    }

    /// Adds the time that a blocked participant has waited since `start`.
    mutating func wait(since start: UInt64, for coordinator: Int) {
        blockedNanoseconds += now - min(now, start)
        guard let returned = reachableSince[coordinator] else { return }
        afterReturnNanoseconds += now - min(now, max(start, returned))
    }

    mutating func meetBlockedLock() { blockedLocksMet += 1 }

    /// Reports the sums accumulated since the last report.
    mutating func report<Node: ProtocolNode>(_ effects: inout Effects<Node>) {
        Self.count(&released, .locksReleased, unit: 1, &effects)
        Self.count(&heldNanoseconds, .lockMicroseconds, unit: 1_000, &effects)
        Self.count(&blockedNanoseconds, .blockedMilliseconds, unit: .milliseconds(1), &effects)
        Self.count(&afterReturnNanoseconds, .blockedAfterReturnMilliseconds, unit: .milliseconds(1), &effects)
        Self.count(&blockedLocksMet, .blockedLockMet, unit: 1, &effects)
    }

    /// Reports whole units and keeps the remainder.
    private static func count<Node: ProtocolNode>(
        _ sum: inout UInt64, _ event: ProtocolEvent, unit: UInt64, _ effects: inout Effects<Node>
    ) {
        guard sum >= unit else { return }
        effects.count(event, times: sum / unit)
        sum %= unit
    }
}
