import ProtocolKit

/// A follower's pending acknowledgement, which covers all messages from the leader in one event loop pass.
@usableFromInline
package struct Acknowledgement: Sendable {
    /// Whether to reply to the leader at the end of the pass.
    @usableFromInline package var isOwed = false
    /// The index through which the logs match.
    @usableFromInline package var match = LogIndex.zero
    /// The latest round of heartbeats, and the latest that was answered.
    @usableFromInline package var round = UInt64(0)
    @usableFromInline package var answeredRound = UInt64(0)

    @inlinable
    package init() {}

    /// Records that a message of `round` matched the log through `match`.
    @inlinable
    package mutating func owe(_ match: LogIndex, round: UInt64 = 0) {
        isOwed = true
        if match > self.match { self.match = match }
        if round > self.round { self.round = round }
    }
}
