import ProtocolKit
import Replication

// The promises on which Raft's safety rests. A broken one does harm only in rare schedules, so each is checked by itself.

/// A durable vote survives a restart (figure 2 of the Raft paper).
struct VotesAreKept<Machine: StateMachine>: Invariant {
    typealias Node = Raft<Machine>

    /// Each node's last durable vote, and its term.
    private var votes = GrowingArray(of: NodeID?.none)
    private var terms = GrowingArray(of: Term.zero)
    private var incarnations = GrowingArray(of: UInt64(0))

    var name: String { "votes-are-kept" }

    @inline(__always)
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if incarnations[changed] == nodes.incarnation(changed), terms[changed] == nodes[changed].currentTerm,
            votes[changed] == nodes[changed].votedFor
        {
            return nil
        }
        return differs(nodes, changed: changed)
    }

    @inline(never)
    private mutating func differs(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        let (term, vote) = (nodes[changed].currentTerm, nodes[changed].votedFor)
        if incarnations[changed] != nodes.incarnation(changed) {
            incarnations[changed] = nodes.incarnation(changed)
            // A server that has lost its disk starts in an earlier term, as a new server that owes no vote.
            if term < terms[changed] { votes[changed] = nil }
            if let kept = votes[changed], term == terms[changed], vote != kept {
                return "node \(changed) has forgotten its vote for node \(kept) in term \(term)"
            }
        }
        guard nodes[changed].hardStateTicket <= nodes[changed].replica.durable.persistedThrough else { return nil }
        if terms[changed] != term || votes[changed] != vote { (terms[changed], votes[changed]) = (term, vote) }
        return nil
    }
}

/// A server doesn't vote while its leader may hold a lease from it (thesis, section 6.4.1).
///
/// A leader gives up its lease when it hands over or is removed. So the check ends with the first handover or change of
/// membership.
struct LeasesAreHonoured<Machine: StateMachine>: Invariant {
    typealias Node = Raft<Machine>

    private struct Seen {
        var incarnation = UInt64(0)
        var term = Term.zero
        var vote: NodeID?
        var heardAt: UInt64?
    }

    private var seen = GrowingArray(of: Seen())
    private var hasHandedOver = false

    var name: String { "leases-are-honoured" }

    @inline(__always)
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard nodes[changed].options.reads == .lease, !hasHandedOver else { return nil }
        return withLeases(nodes, changed: changed)
    }

    @inline(never)
    private mutating func withLeases(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        hasHandedOver = nodes[changed].handover != nil || nodes[changed].configurations.latestIndex > .zero
        let before = seen[changed]
        let after = Seen(
            incarnation: nodes.incarnation(changed), term: nodes[changed].currentTerm, vote: nodes[changed].votedFor,
            heardAt: nodes[changed].election.heardAt)
        seen[changed] = after
        guard after.incarnation == before.incarnation, after.term != before.term || after.vote != before.vote,
            let vote = after.vote, vote != nodes[changed].replica.id, let heardAt = before.heardAt
        else { return nil }
        // A vote restarts the election timer.
        let silence = nodes[changed].election.quietSince - min(heardAt, nodes[changed].election.quietSince)
        guard silence < nodes[changed].options.leaseDuration else { return nil }
        return "node \(changed) votes for node \(vote) \(DurationText.write(silence)) after it granted a lease"
    }
}

/// A joint configuration is committed only once majorities of both its sets have had it (section 6 of the Raft paper).
struct JointAgreement<Machine: StateMachine>: Invariant {
    typealias Node = Raft<Machine>

    private struct Change {
        let index: LogIndex
        let term: Term
        let configuration: RaftConfiguration
    }

    /// The greatest length that each node's log has had.
    private var longest = GrowingArray(of: LogIndex.zero)
    /// The joint configuration that each leader has yet to commit.
    private var changes = GrowingArray(of: Change?.none)

    var name: String { "joint-agreement" }

    @inline(__always)
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard nodes[changed].role == .leader || nodes[changed].replica.log.lastIndex > longest[changed] else {
            return nil
        }
        return leadsOrHasGrown(nodes, changed: changed)
    }

    @inline(never)
    private mutating func leadsOrHasGrown(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        let last = nodes[changed].replica.log.lastIndex
        if last > longest[changed] { longest[changed] = last }
        guard nodes[changed].role == .leader else { return nil }
        let (term, committed) = (nodes[changed].currentTerm, nodes[changed].replica.commitIndex)
        if let change = changes[changed], change.term == term, change.index <= committed {
            changes[changed] = nil
            for voters in [change.configuration.outgoing, change.configuration.voters]
            where voters.count(where: { longest[Int($0.node.rawValue)] >= change.index }) <= voters.count / 2 {
                return "leader \(changed) commits the joint configuration at \(change.index) without both majorities"
            }
        }
        let index = nodes[changed].configurations.latestIndex
        if index > committed, nodes[changed].configurations.latest.isJoint {
            changes[changed] = Change(index: index, term: term, configuration: nodes[changed].configurations.latest)
        }
        return nil
    }
}
