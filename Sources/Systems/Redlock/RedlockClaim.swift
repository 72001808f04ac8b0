import ByteCoding
import ProtocolKit

/// A lock and its owner.
struct LockHolder: Hashable, Sendable {
    var lock: UInt32
    var owner: UInt32
}

/// A user's claim to a lock, from the request to the end of the release.
struct RedlockClaim: Sendable {
    enum Stage: Sendable {
        case free
        /// The servers are asked for the key.
        case acquiring
        /// An attempt has failed, another will follow.
        case pausing
        case holding
        /// The lock is held, and the servers are asked to extend the lease.
        case extending
        case releasing
    }

    var stage = Stage.free
    /// The operation under way, or the last one.
    var operation: OperationID
    var holder: LockHolder
    var key: Bytes
    /// The lease duration, in nanoseconds.
    var lease: UInt64
    /// When the user asked for the lock.
    var invoked: UInt64
    /// When the operation times out.
    var deadline: UInt64
    /// The key's value. Each attempt uses a new one, so late requests of earlier attempts have no effect.
    var value = Bytes()
    /// The number of the latest round of requests to all servers. Answers to earlier rounds are ignored.
    var round: UInt32 = 0
    /// When that round began.
    var began: UInt64 = 0
    /// The claim's next timer deadline.
    var due = UInt64.max
    var attempts = 0
    var extensionsLeft = 0
    /// Whether a server has given an answer that didn't fit its request.
    var isMuddled = false
    /// Until when the lock is guaranteed to be held.
    var validUntil: UInt64 = 0

    /// The servers that have answered, that have agreed, that can't answer any more, and that have refused permanently.
    var heard = NodeSet()
    var agreed = NodeSet()
    var lost = NodeSet()
    var refused = NodeSet()
    /// The servers that have answered with an error, permanent or not.
    var erred = NodeSet()

    /// Whether a round of requests is outstanding.
    var isAsking: Bool { stage == .acquiring || stage == .extending || stage == .releasing }

    /// Begins a round of requests to all servers.
    mutating func ask(_ next: Stage, at now: UInt64, until due: UInt64) {
        stage = next
        round &+= 1
        began = now
        self.due = due
        (heard, agreed, lost, refused, erred) = (NodeSet(), NodeSet(), NodeSet(), NodeSet(), NodeSet())
    }
}
