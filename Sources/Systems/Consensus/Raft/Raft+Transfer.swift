import ProtocolKit
import Replication

/// A leadership transfer in progress (thesis, section 3.10).
@usableFromInline
struct Handover: Sendable {
    let target: NodeID
    /// The operator's request.
    let token: RequestToken
    /// Whether the target has been asked to take over since the last heartbeat.
    var isAsked = false
}

// Leadership transfer (thesis, section 3.10).
extension Raft {
    /// Starts a leadership transfer.
    ///
    /// Commands are refused until the target catches up and takes over, or an election timeout passes. Reads continue,
    /// but without leases.
    mutating func handOver(
        to node: NodeID, _ token: RequestToken, at now: Now, effects: inout Effects<Self>
    ) throws(AdministrationError) {
        guard node != replica.id else { throw AdministrationError(reason: "node \(node) leads already") }
        guard let position = position(of: node), peers[position].voice.contains(.incoming) else {
            throw AdministrationError(reason: "node \(node) has no vote")
        }
        guard handover == nil, isSettled else {
            throw AdministrationError(reason: "another change of the cluster is under way, try again")
        }
        handover = Handover(target: node, token: token)
        // A delayed TimeoutNow overrides the vote stickiness that leases depend on. Leases therefore stay disabled for
        // the rest of the term, even if the transfer fails.
        isLeaseForbidden = !leavesOut(.transferKeepsLease)
        effects.setTimer(RaftTimer.handover, at: now.monotonic + options.electionTimeout)
    }

    /// Asks the target to take over once it has the whole log.
    @usableFromInline
    mutating func askToTakeOver(effects: inout Effects<Self>) {
        guard let handover, !handover.isAsked, let position = position(of: handover.target),
            peers[position].progress.match == replica.log.lastIndex
        else { return }
        self.handover!.isAsked = true
        effects.send(.timeoutNow(TimeoutNow(term: currentTerm)), to: handover.target, after: hardStateTicket)
    }

    /// Starts an election immediately at the leader's request, overriding vote stickiness.
    mutating func handle(_ message: TimeoutNow, from: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard message.term == currentTerm, role == .follower, replica.leader == from, !ownVoice.isEmpty else { return }
        campaign(at: now, isTakingOver: true, effects: &effects)
    }

    /// Fails a transfer that has timed out.
    mutating func handoverTimerFired(effects: inout Effects<Self>) {
        guard let handover else { return }
        self.handover = nil
        let refusal =
            role == .leader
            ? Refusal.rejected("node \(handover.target) did not take over within an election timeout") : .noLeader
        effects.reply(.refusal(refusal), to: handover.token)
    }

    /// Reports the outcome of a transfer once the new leader is known.
    @usableFromInline
    mutating func settleHandover(effects: inout Effects<Self>) {
        guard let handover else { return }
        self.handover = nil
        effects.cancelTimer(RaftTimer.handover)
        let isDone = replica.leader == handover.target
        if isDone { effects.count(.leadershipTransferred) }
        let elected = replica.leader.map { "\($0)" } ?? "nobody"
        effects.reply(
            isDone ? Self.done : .refusal(.rejected("node \(elected) was elected instead of \(handover.target)")),
            to: handover.token)
    }
}
