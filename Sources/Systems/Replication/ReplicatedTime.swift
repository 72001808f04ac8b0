import ByteCoding
import ProtocolKit

/// The content of an ``EntryKind/tick``: the next value of replicated time.
///
/// Replicated time is not wall-clock time. It starts at 0, and only the leader advances it, using its monotonic clock.
/// It pauses while there is no leader, and neither a wrong clock nor a new leader makes it jump. Deadlines therefore
/// expire late rather than early, like ZooKeeper's and LogCabin's sessions (Ongaro's thesis, section 6.3).
package enum Tick {
    /// Encodes a replicated time in milliseconds.
    package static func payload(_ milliseconds: UInt64) -> Bytes {
        var writer = ByteWriter(capacity: 64)
        writer.write(milliseconds)
        return writer.bytes()
    }

    /// Replicated time one interval later, in milliseconds.
    package static func next(after replicated: UInt64) -> UInt64 {
        let step = interval / 1_000_000
        return min(replicated, .max - step) + step
    }

    /// The minimum period and the size of a tick, in nanoseconds, if only sessions depend on replicated time.
    package static let interval = UInt64.seconds(5)
}

/// The leader's source of replicated time.
///
/// Time advances once per
/// ``Tick/interval``, but only if commands were applied, so an idle cluster stays silent. If commands set deadlines
/// (``StateMachine/hasDeadlines``), it advances when a deadline is reached and before each command, so that a deadline
/// is measured from its command.
@usableFromInline
package struct LeaderClock: Sendable {
    /// The last value that this leader has written or began with, in milliseconds, and when that was.
    private var written = UInt64(0)
    private var writtenAt = UInt64(0)
    /// Whether commands were applied since.
    @usableFromInline package var hasCommands = false

    @usableFromInline
    package init() {}

    /// Begins to count.
    package mutating func restart(_ milliseconds: UInt64, at now: Now) {
        written = milliseconds
        writtenAt = now.monotonic
    }

    /// The time to be written now, in milliseconds; nil if none is due.
    package mutating func next<Machine: StateMachine>(for machine: Machine, isBeforeCommand: Bool, at now: Now)
        -> UInt64?
    {
        guard Machine.hasDeadlines else {
            guard hasCommands, now.monotonic >= writtenAt + Tick.interval else { return nil }
            hasCommands = false
            writtenAt = now.monotonic
            return Tick.next(after: machine.replicatedMilliseconds)
        }
        let elapsed = (now.monotonic - writtenAt) / 1_000_000
        let deadline = machine.nextChange
        let isDue = isBeforeCommand || deadline > written && deadline <= written + elapsed
        guard isDue, elapsed > 0 else { return nil }
        written += elapsed
        writtenAt += elapsed * 1_000_000
        return written
    }
}

/// Replicated time for leaderless protocols.
///
/// Any node advances it after seeing it unchanged for ``Tick/interval``. Values are absolute, so concurrent proposals
/// advance it only once.
package struct SharedTick: Sendable {
    private var seen = UInt64(0)
    private var seenAt: UInt64?

    package init() {}

    /// The replicated time for the node's next proposal, in milliseconds.
    ///
    /// - Parameter replicated: the state machine's current time.
    package mutating func next(after replicated: UInt64, at now: Now) -> UInt64 {
        guard let seenAt, seen == replicated else {
            seen = replicated
            seenAt = now.monotonic
            return replicated
        }
        return now.monotonic >= seenAt + Tick.interval ? Tick.next(after: replicated) : replicated
    }
}

extension StateMachine {
    /// Advances replicated time to a tick's value; all replicas ignore a malformed tick.
    @usableFromInline
    package mutating func applyTick(_ payload: Bytes) {
        let time = payload.withUnsafeBytes { (region) -> UInt64? in
            var reader = ByteReader(region)
            return try? reader.read(UInt64.self)
        }
        if let time { advance(toReplicatedMilliseconds: time) }
    }
}
