import ProtocolKit

/// The leader's replication state for one follower: nextIndex and matchIndex (Raft paper, figure 2).
///
/// The leader sends one message at a time until the logs are known to match, then pipelines up to the window size.
public struct Progress: Sendable {
    @usableFromInline
    package enum Mode: UInt8, Sendable {
        /// One message at a time, until the logs are known to agree.
        case probe
        /// Pipelined: `next` advances as messages are sent.
        case replicate
        /// The follower's next entry was compacted, so the follower was told to fetch a snapshot.
        case snapshot
    }

    /// How entries are sent.
    @usableFromInline package var mode = Mode.probe
    /// The first entry that hasn't been sent.
    public var next: LogIndex
    /// The last entry up to which the logs are known to agree, durably.
    public var match = LogIndex.zero
    /// A probe is in flight; the next waits for its answer or the next heartbeat.
    public var isProbing = false
    /// The messages in flight.
    @usableFromInline package var inFlight: InFlight
    /// When the follower was last heard from.
    @usableFromInline package var contact: UInt64
    /// The latest round of heartbeats that it was sent, and the latest that it acknowledged.
    @usableFromInline package var sentRound = UInt64(0)
    @usableFromInline package var acknowledgedRound = UInt64(0)

    /// Creates the initial state, which probes from the end of the leader's log.
    public init(window: Int, after last: LogIndex = .zero, at now: UInt64 = 0) {
        inFlight = InFlight(window: window)
        next = last.next
        contact = now
    }

    /// The index before the next entry to send, or zero while the follower fetches a snapshot.
    @inlinable
    public var previous: LogIndex { mode == .snapshot ? .zero : LogIndex(next.rawValue &- 1) }

    /// Whether entries may be sent now.
    @inlinable
    public var isReady: Bool {
        switch mode {
        case .replicate: !inFlight.isFull
        case .probe: !isProbing
        case .snapshot: false
        }
    }

    /// Goes back to one message at a time, from the first entry that isn't known to match or a better guess.
    package mutating func probe(from guess: LogIndex = .zero) {
        mode = .probe
        next = max(match.next, guess)
        isProbing = false
        inFlight.removeAll()
    }

    /// Starts pipelining entries once the logs agree through `match`.
    @usableFromInline
    package mutating func replicate() {
        mode = .replicate
        next = match.next
        isProbing = false
        inFlight.removeAll()
    }

    /// Records that the entries through `last` were sent.
    @inlinable
    public mutating func sent(through last: LogIndex) {
        if mode == .replicate {
            next = last.next
            inFlight.append(last)
        } else {
            isProbing = true
        }
    }

    /// Records that the follower's log durably matches through an index.
    ///
    /// - Parameter base: the last entry discarded from the leader's log.
    /// - Returns: whether `match` advanced.
    @inlinable
    public mutating func matched(_ index: LogIndex, base: LogIndex) -> Bool {
        guard index > match else {
            if mode == .probe, index == match, index == previous { replicate() }
            return false
        }
        match = index
        inFlight.free(through: index)
        if next <= index { next = index.next }
        if mode == .probe || mode == .snapshot && index >= base { replicate() }
        return true
    }

    /// The logs differ before the entries of a message
    /// (``LogAgreement/conflict(previousIndex:conflictTerm:conflictIndex:)``): the next probe starts after the leader's
    /// last entry of the conflicting term, or at the follower's first.
    public mutating func backtrack(
        _ previous: LogIndex, _ conflictTerm: Term, _ conflictIndex: LogIndex, in log: EntryLog
    ) {
        // Ignore rejections of outdated messages.
        guard mode != .snapshot, previous > match, previous <= log.lastIndex else { return }
        guard mode == .replicate || previous == self.previous else { return }
        var guess = conflictIndex
        if conflictTerm != .zero, let last = log.lastIndex(ofTerm: conflictTerm) { guess = last.next }
        probe(from: min(guess, previous))
    }

    /// Handles the follower's report of how far the logs agree.
    ///
    /// - Returns: whether more of its log is known to agree than before.
    public mutating func answered(_ agreement: LogAgreement, of log: EntryLog) -> Bool {
        switch agreement {
        case .matched(let index): return matched(index, base: log.baseIndex)
        case .conflict(let previous, let term, let index):
            backtrack(previous, term, index, in: log)
            return false
        }
    }

    /// Handles a lost link, which may have dropped messages in flight.
    ///
    /// The follower is probed again on reconnection or at the next heartbeat.
    public mutating func linkLost() {
        guard mode == .replicate else { return }
        probe()
        isProbing = true
    }
}

/// A fixed-size ring with the last index of each message in flight to a follower.
@usableFromInline
package struct InFlight: Sendable {
    @usableFromInline package var lasts: ContiguousArray<LogIndex>
    @usableFromInline package var head = 0
    @usableFromInline package var count = 0

    @inlinable
    package init(window: Int) {
        lasts = ContiguousArray(repeating: .zero, count: window)
    }

    @inlinable
    package var isFull: Bool { count == lasts.count }

    @inlinable
    package mutating func append(_ last: LogIndex) {
        assert(!isFull, "the window is full")
        var slot = head &+ count
        if slot >= lasts.count { slot &-= lasts.count }
        lasts[slot] = last
        count &+= 1
    }

    /// Frees the messages that end at or before a match.
    @inlinable
    package mutating func free(through match: LogIndex) {
        while count > 0, lasts[head] <= match {
            head = head &+ 1 == lasts.count ? 0 : head &+ 1
            count &-= 1
        }
    }

    @inlinable
    package mutating func removeAll() {
        count = 0
    }
}
