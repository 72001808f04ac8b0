import ProtocolKit
import Replication

// How a view is agreed: the primary proposes it, and a majority of all nodes accepts it durably (Paxos's phase 2).
extension PrimaryBackup {
    /// Proposes a view if the membership should change, or resends the latest view to nodes that lack it.
    @usableFromInline
    mutating func reviewMembership(at now: Now, effects: inout Effects<Self>) {
        if proposed == nil, let members = desiredMembers(at: now), members != view?.members {
            return propose(members, effects: &effects)
        }
        guard let latest = proposed ?? view else { return }
        for peer in peers where peer.acceptedChange < latest.number.change {
            effects.send(.viewProposal(latest), to: peer.id)
        }
    }

    private mutating func propose(_ members: NodeSet, effects: inout Effects<Self>) {
        let number = ViewNumber(epoch: promised, change: (view?.number.change ?? 0) + 1)
        accepted = View(number: number, members: members)
        proposed = accepted
        acceptedBy = NodeSet()
        writeHardState(effects: &effects)
        for peer in peers { effects.send(.viewProposal(accepted), to: peer.id) }
    }

    /// The current members, minus unresponsive ones, plus nodes that have caught up; nil if there are too few.
    private func desiredMembers(at now: Now) -> NodeSet? {
        let least = options.copies == .majority ? majority : 1
        var members = view?.members ?? complete
        for peer in peers where hasCaughtUp(peer, at: now) { members.insert(peer.place) }
        guard view != nil else { return members.count >= least ? members : nil }
        var rest = members
        for peer in peers where isSilent(peer, at: now) || peer.isReplacement { rest.remove(peer.place) }
        return rest.count >= least ? rest : members
    }

    /// Whether a node has been neither caught up nor making progress for a whole timeout.
    private func isSilent(_ peer: Backup, at now: Now) -> Bool { peer.progressAt + options.timeout <= now.monotonic }

    private func hasCaughtUp(_ peer: Backup, at now: Now) -> Bool {
        peer.isEligible && !isSilent(peer, at: now) && isComplete(peer)
    }

    /// Handles a primary's view proposal.
    mutating func accept(_ view: View, from: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard view.isAmong(nodes.count), heeds(view.number.epoch, of: from, at: now, effects: &effects),
            !isReplacement
        else { return }
        if view.number > accepted.number {
            accepted = view
            writeHardState(effects: &effects)
        }
        effects.send(.viewAcceptance(view.number), to: from, after: hardStateTicket)
    }

    /// Handles a node's acceptance of the proposed view or an earlier one.
    mutating func accepted(_ number: ViewNumber, by position: Int, effects: inout Effects<Self>) {
        guard role == .primary, number.epoch == promised, !peers[position].isReplacement else { return }
        peers[position].acceptedChange = max(peers[position].acceptedChange, number.change)
        peers[position].isEligible = true
        guard number == proposed?.number else { return }
        acceptedBy.insert(peers[position].place)
        installView(effects: &effects)
    }

    /// The proposed view comes into force once a majority of all nodes has accepted it.
    mutating func installView(effects: inout Effects<Self>) {
        guard let next = proposed, acceptedBy.count >= majority else { return }
        effects.count(view == nil ? .leaderElected : .membershipChanged)
        if view == nil, let predecessor, predecessor != replica.id { effects.count(.failedOver) }
        view = next
        proposed = nil
        advance(effects: &effects)
    }
}
