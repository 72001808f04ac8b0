import ProtocolKit
import Replication

// The acceptor (section 2.2).
extension Paxos {
    /// The highest ballot promised for a slot, by a promise or by accepting in it.
    func promise(for slot: LogIndex) -> Ballot {
        let accepted = replica.log.ballot(at: slot)
        guard slot > replica.commitIndex, slot.rawValue - replica.commitIndex.rawValue <= UInt64(promises.count) else {
            return accepted
        }
        return max(accepted, promises[Int(slot.rawValue - replica.commitIndex.rawValue) - 1])
    }

    /// Promises a ballot for a slot after `decided`.
    mutating func promise(_ ballot: Ballot, for slot: LogIndex, effects: inout Effects<Self>) {
        recall(ballot, for: slot)
        guard writesPromises else { return }
        promiseTicket = replica.log.journal.promise(ballot, for: slot, decided: replica.commitIndex, effects: &effects)
    }

    /// Keeps a promise in memory.
    mutating func recall(_ ballot: Ballot, for slot: LogIndex) {
        let place = Int(slot.rawValue - replica.commitIndex.rawValue) - 1
        while promises.count <= place { promises.append(.zero) }
        promises[place] = max(promises[place], ballot)
    }

    /// 1a: promises the ballot unless it has promised a higher one.
    mutating func prepare(
        _ slot: LogIndex, _ ballot: Ballot, from place: Int, at now: Now, effects: inout Effects<Self>
    ) {
        guard isOpen(slot, ballot, from: place, effects: &effects) else { return }
        let promised = promise(for: slot)
        guard ballot >= promised else { return preempt(slot, place, effects: &effects) }
        if ballot > promised { promise(ballot, for: slot, effects: &effects) }
        foreignAt = now.monotonic
        effects.send(.promise(slot, ballot, accepted: accepted(at: slot)), to: peers[place], after: promiseTicket)
    }

    /// 2a: accepts the value unless it has promised a higher ballot.
    mutating func accept(_ value: PValue, from place: Int, at now: Now, effects: inout Effects<Self>) {
        let slot = value.record.index
        guard isOpen(slot, value.ballot, from: place, effects: &effects) else { return }
        guard mayAccept(value.ballot, for: slot) else { return preempt(slot, place, effects: &effects) }
        foreignAt = now.monotonic
        if replica.log.ballot(at: slot) != value.ballot {
            replica.accept(value.record, in: value.ballot, effects: &effects)
        }
        effects.send(.accepted(slot, value.ballot), to: peers[place], after: acceptanceTicket)
    }

    /// The value accepted for a slot, if any.
    func accepted(at slot: LogIndex) -> PValue? {
        let ballot = replica.log.ballot(at: slot)
        return ballot > .zero ? PValue(ballot: ballot, record: replica.log[slot]) : nil
    }

    /// Returns whether to consider a proposal, and sends the decision if the slot is already decided.
    private mutating func isOpen(
        _ slot: LogIndex, _ ballot: Ballot, from place: Int, effects: inout Effects<Self>
    ) -> Bool {
        guard slot > replica.commitIndex else {
            sendDecisions(from: slot, to: peers[place], effects: &effects)
            return false
        }
        // Every slot in a gap takes memory, so an acceptor that is too far behind must catch up first.
        guard !isLearner, ballot.node == peers[place], slot.rawValue - replica.commitIndex.rawValue < PaxosLimits.reach
        else {
            return false
        }
        contenders.insert(place)
        return true
    }

    private func preempt(_ slot: LogIndex, _ place: Int, effects: inout Effects<Self>) {
        let ticket = max(promiseTicket, replica.log.journal.ticket)
        effects.send(.preempted(slot, promised: promise(for: slot)), to: peers[place], after: ticket)
    }
}
