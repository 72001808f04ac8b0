import ProtocolKit

/// A participant as its coordinator sees it: whether it can be reached, and how many outcomes it hasn't acknowledged.
struct ParticipantStanding: Sendable {
    /// The number of outcomes that the participant hasn't acknowledged.
    var unacknowledged = 0
    /// The transactions delegated to this participant, whose decisions it must remember.
    var left = Fifo<TransactionID>()
    /// When the link to the participant went down; nil while the link is up.
    private var unlinkedAt: UInt64?
    private var heardAt = UInt64(0)
    /// Whether a vote was overdue, and the participant has sent nothing since.
    private var isSilent = false
    /// When a transaction last probed the silent participant.
    private var triedAt = UInt64(0)

    var isLinked: Bool { unlinkedAt == nil }

    mutating func heard(at now: UInt64) {
        heardAt = now
        isSilent = false
    }

    mutating func linkUp() {
        unlinkedAt = nil
        isSilent = false
    }

    mutating func linkDown(at now: UInt64) { unlinkedAt = unlinkedAt ?? now }

    /// Records that a vote is overdue. If the participant has sent another message since `start`, it is alive and only
    /// waiting for locks.
    mutating func missVote(since start: UInt64) { if heardAt < start { isSilent = true } }

    /// Whether to begin a transaction that needs this participant. If the participant is linked but silent, an
    /// occasional transaction is let through as a probe.
    mutating func canTake(_ now: UInt64, patience: UInt64) -> Bool {
        if let unlinkedAt { return now - min(now, unlinkedAt) < patience }
        guard isSilent else { return true }
        guard now - min(now, triedAt) >= patience else { return false }
        triedAt = now
        return true
    }
}

extension TransactionTable {
    /// Whether all participants of a transaction seem to be up. Otherwise the transaction would only hold the others'
    /// locks until it times out. A participant that leaves too many outcomes unacknowledged gets no further
    /// transactions, which bounds the memory for them.
    mutating func canReach(_ participants: NodeSet, _ now: UInt64) -> Bool {
        for participant in standings.indices where participants.contains(participant) {
            guard standings[participant].unacknowledged < settings.unacknowledgedLimit,
                standings[participant].canTake(now, patience: settings.inquiryInterval)
            else { return false }
        }
        return true
    }

    /// Records which participants of an overdue transaction haven't answered.
    mutating func noteSilence(of place: Int) {
        var missing = transactions[place].participants.subtracting(transactions[place].heard)
        // The last agent is asked separately, after all other participants have voted.
        if let agent = transactions[place].agent {
            if transactions[place].state == .confirming { missing = NodeSet(agent) } else { missing.remove(agent) }
        }
        for participant in standings.indices where missing.contains(participant) {
            standings[participant].missVote(since: transactions[place].since)
        }
    }

    mutating func linkDown(_ node: NodeID, _ now: UInt64) {
        if let participant = sharding.participant(at: node) { standings[participant].linkDown(at: now) }
    }

    /// Handles a restored link to a participant. Earlier messages may have been lost.
    ///
    /// - Returns: the transactions whose unanswered messages have to be sent again.
    mutating func linkUp<Node: CommitNode>(_ participant: Int, _ effects: inout Effects<Node>) -> [Int] {
        standings[participant].linkUp()
        var places: [Int] = []
        var left = settings.resendLimit
        for place in transactions.indices where transactions[place].participants.contains(participant) {
            switch transactions[place].state {
            case .free, .resting: break
            case .reading, .votingRead: readAgain(place, participant, &effects)
            case .voting, .confirming: places.append(place)
            case .committed, .aborted:
                guard left > 0, transactions[place].unacknowledged.contains(participant) else { continue }
                left -= 1
                places.append(place)
            }
        }
        return places
    }

    /// The outcomes whose acknowledgements from connected participants are overdue, selected round-robin.
    mutating func outcomesToRepeat(_ now: UInt64) -> [(place: Int, participant: Int)] {
        guard unacknowledged > 0 else { return [] }
        var found: [(place: Int, participant: Int)] = []
        for _ in transactions.indices where found.count < settings.resendLimit {
            resendCursor = (resendCursor + 1) % transactions.count
            guard transactions[resendCursor].isDecided,
                now - min(now, transactions[resendCursor].sent) >= settings.inquiryInterval
            else { continue }
            let missing = transactions[resendCursor].unacknowledged
            for participant in standings.indices
            where missing.contains(participant) && standings[participant].isLinked {
                transactions[resendCursor].sent = now
                found.append((resendCursor, participant))
            }
        }
        return found
    }
}
