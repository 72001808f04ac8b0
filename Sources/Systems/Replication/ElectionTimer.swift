import ProtocolKit
import Workload

/// The timer that fires when a node has not heard from its leader.
///
/// Each timeout is random, between the shortest timeout and twice that, so that two nodes rarely campaign at once.
@usableFromInline
package struct ElectionTimer: Sendable {
    package static let name = TimerID(1)

    /// The shortest timeout in nanoseconds.
    package let shortest: UInt64
    package private(set) var timeout = UInt64(0)
    package var random = SeededGenerator(seed: 0)
    /// When the node last heard from a current leader; nil if never.
    @usableFromInline package var heardAt: UInt64?
    /// When the timeout began to run.
    @usableFromInline package var quietSince = UInt64(0)

    package init(shortest: UInt64) {
        self.shortest = shortest
    }

    /// Begins a new timeout.
    package mutating func restart(at now: Now, effects: inout Effects<some ProtocolNode>) {
        wait(shortest + random.below(shortest), at: now, effects: &effects)
    }

    /// Starts a timeout of `duration` nanoseconds.
    package mutating func wait(_ duration: UInt64, at now: Now, effects: inout Effects<some ProtocolNode>) {
        quietSince = now.monotonic
        timeout = duration
        effects.setTimer(Self.name, at: quietSince + timeout)
    }

    /// Records a message from a current leader.
    ///
    /// The timer isn't reset on every message; the elapsed time is checked when it fires.
    @inlinable
    package mutating func heard(at now: Now) {
        heardAt = now.monotonic
        quietSince = now.monotonic
    }

    /// Returns whether the timeout has expired, and rearms the timer if it hasn't.
    package func isOver(at now: Now, effects: inout Effects<some ProtocolNode>) -> Bool {
        let due = quietSince + timeout
        guard now.monotonic < due else { return true }
        effects.setTimer(Self.name, at: due)
        return false
    }

    /// Whether the node has heard from a current leader within the shortest timeout.
    package func hasHeardLately(at now: Now) -> Bool {
        heardAt.map { now.monotonic < $0 + shortest } ?? false
    }
}
