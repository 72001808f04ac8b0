import ProtocolKit
import Replication

/// The leader's replication state for another acceptor.
@usableFromInline
struct AcceptorProgress: Sendable {
    @usableFromInline let id: NodeID
    /// The next slot to send.
    ///
    /// Slots are independent, so earlier ones needn't have arrived.
    @usableFromInline var next: LogIndex
    /// The last slot for which its acceptance has been tallied.
    @usableFromInline var counted = LogIndex.zero
    @usableFromInline var inFlight: InFlight
    /// When the acceptor was last heard from, in this leader's ballot.
    @usableFromInline var contact: UInt64
    /// The latest round sent to the acceptor, and the latest that it answered.
    @usableFromInline var sentRound = UInt64(0)
    @usableFromInline var acknowledgedRound = UInt64(0)
    /// The latest round that the acceptor answered, including replies sent ahead of a sync.
    @usableFromInline var confirmedRound = UInt64(0)
    /// The round used to detect message loss, and the last slot sent before that round.
    @usableFromInline var probeRound = UInt64(0)
    @usableFromInline var probedThrough = LogIndex.zero
    /// Whether the acceptor's next slot has been compacted, so that it must fetch a snapshot.
    @usableFromInline var needsSnapshot = false
    /// Whether the acceptor counts towards quorums.
    @usableFromInline var isVoter: Bool

    /// Creates the initial state at a new leader.
    ///
    /// - Parameter last: the slot after which sending starts.
    init(id: NodeID, isVoter: Bool = true, window: Int, after last: LogIndex = .zero, at now: UInt64 = 0) {
        self.id = id
        self.isVoter = isVoter
        inFlight = InFlight(window: window)
        next = last.next
        contact = now
    }

    /// Records a sent message and the last slot in it, if any.
    @inlinable
    mutating func sent(round: UInt64, through last: LogIndex?) {
        if let last {
            next = LogIndex(last.rawValue &+ 1)
            inFlight.append(last)
        }
        sentRound = round
        if probeRound <= acknowledgedRound, round > acknowledgedRound {
            probeRound = round
            probedThrough = next.previous
        }
    }

    /// Records the reply to a round.
    ///
    /// Links preserve order, so values sent earlier but not accepted were lost and are resent.
    @inlinable
    mutating func acknowledged(round: UInt64, through: LogIndex) {
        acknowledgedRound = round
        if round > confirmedRound { confirmedRound = round }
        guard round >= probeRound, through < probedThrough else { return }
        rewind(after: through)
    }

    /// Begins to send again after a slot.
    @usableFromInline
    mutating func rewind(after slot: LogIndex) {
        next = slot.next
        inFlight.removeAll()
        // Resent values can only be considered lost after a new round.
        probedThrough = .zero
    }
}

/// Which acceptors have accepted the leader's proposals, slot by slot: a commander for each slot (van Renesse &
/// Altinbuken 2015, section 4.2), in one machine word.
@usableFromInline
struct Tally: Sendable {
    /// The acceptors, a bit each, for the slots after `base`.
    @usableFromInline var votes = Fifo<UInt16>()
    /// Every slot through this one is decided.
    @usableFromInline var base = LogIndex.zero

    @inlinable
    init() {}

    /// Begins again with nothing accepted in the slots after `base` up to `last`.
    mutating func reset(after base: LogIndex, through last: LogIndex) {
        self.base = base
        votes.removeAll()
        for _ in base.rawValue..<max(base, last).rawValue { votes.append(0) }
    }

    /// Adds the next slot.
    @inlinable
    mutating func open() { votes.append(0) }

    /// Records an acceptor's votes for a range of slots, ignoring slots outside the tally.
    @inlinable
    mutating func count(_ acceptor: Int, from first: LogIndex, through last: LogIndex) {
        let bit = UInt16(1) << UInt16(acceptor)
        var place = first.rawValue > base.rawValue ? Int(first.rawValue &- base.rawValue &- 1) : 0
        let end = last.rawValue > base.rawValue ? min(Int(last.rawValue &- base.rawValue), votes.count) : 0
        while place < end {
            votes[place] |= bit
            place &+= 1
        }
    }

    /// How many slots at the front have a quorum.
    @inlinable
    func decidable(quorum: Int) -> Int {
        var count = 0
        while count < votes.count, votes[count].nonzeroBitCount >= quorum { count &+= 1 }
        return count
    }

    /// Drops the leading slots once they are decided.
    @inlinable
    mutating func removeFirst(_ count: Int) {
        votes.removeFirst(count)
        base = LogIndex(base.rawValue &+ UInt64(count))
    }

    /// Drops the slots through `slot`, which are already decided.
    mutating func skip(through slot: LogIndex) {
        guard slot > base else { return }
        votes.removeFirst(min(votes.count, Int(slot.rawValue - base.rawValue)))
        base = slot
    }
}
