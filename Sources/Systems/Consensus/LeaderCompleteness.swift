import ProtocolKit
import Replication

/// An entry that is committed in a term is in the logs of the leaders of all later terms (figure 3 of the Raft paper).
public struct LeaderCompleteness<Node: ProtocolNode, Machine: StateMachine, Role: Equatable & Sendable>: Invariant {
    private struct Committed {
        /// The entry's term.
        let term: Term
        /// The term in which it was seen to be committed.
        let inTerm: Term
    }

    private let replica: StoredField<Node, Replica<Machine, EntryLog>>
    private let term: StoredField<Node, Term>
    private let role: StoredField<Node, Role>
    private let leading: Role
    /// The first entry that was committed at each index, from 1.
    private var committed: [Committed] = []
    /// The term in which each node was last found complete.
    private var lastLed = GrowingArray(of: Term.zero)

    /// Creates the invariant for nodes whose leader role is `leading`.
    init(
        _ replica: KeyPath<Node, Replica<Machine, EntryLog>>, term: KeyPath<Node, Term>, role: KeyPath<Node, Role>,
        leading: Role
    ) {
        self.replica = StoredField(replica)
        self.term = StoredField(term)
        self.role = StoredField(role)
        self.leading = leading
    }

    public var name: String { "leader-completeness" }

    /// Checks the changed node's newly committed entries, and a new leader's log.
    @inline(__always)
    public mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if nodes[changed, replica].commitIndex.rawValue > UInt64(committed.count) {
            if let wrong = note(nodes, changed) { return wrong }
        }
        guard nodes[changed, role] == leading, lastLed[changed] != nodes[changed, term] else { return nil }
        return elected(nodes, changed: changed)
    }

    @inline(never)
    private mutating func elected(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        lastLed[changed] = nodes[changed, term]
        return missing(nodes, leader: changed, from: 0)
    }

    @inline(never)
    private mutating func note(_ nodes: NodeStates<Node>, _ node: Int) -> String? {
        let (start, inTerm) = (committed.count, nodes[node, term])
        while UInt64(committed.count) < nodes[node, replica].commitIndex.rawValue {
            let index = LogIndex(UInt64(committed.count) + 1)
            guard let term = nodes[node, replica].log.term(at: index) else {
                return "node \(node) was the first to commit entry \(index), which its log doesn't hold"
            }
            committed.append(Committed(term: term, inTerm: inTerm))
        }
        for leader in nodes.indices
        where nodes.isUp(leader) && nodes[leader, role] == leading && nodes[leader, term] > inTerm {
            if let wrong = missing(nodes, leader: leader, from: start) { return wrong }
        }
        return nil
    }

    private func missing(_ nodes: NodeStates<Node>, leader: Int, from start: Int) -> String? {
        let term = nodes[leader, self.term]
        let first = max(start, Int(nodes[leader, replica].log.baseIndex.rawValue))
        for position in min(first, committed.count)..<committed.count where committed[position].inTerm < term {
            let index = LogIndex(UInt64(position) + 1)
            guard nodes[leader, replica].log.term(at: index) == committed[position].term else {
                return "node \(leader) leads term \(term) without entry \(index) of term \(committed[position].term), "
                    + "committed in term \(committed[position].inTerm)"
            }
        }
        return nil
    }
}
