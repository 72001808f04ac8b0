import ByteCoding
import ProtocolKit

/// Maps accounts to participants and local indices. Participants are the nodes after the coordinators.
struct Sharding: Sendable {
    let participants: Int
    /// How many nodes coordinate; the first participant is the node after them.
    var coordinators = 1

    var all: NodeSet { NodeSet(rawValue: 1 << UInt64(participants) - 1) }

    func participant(of account: UInt32) -> Int { Int(account) % participants }

    func place(of account: UInt32) -> Int { Int(account) / participants }

    /// The local indices of a range's accounts at a participant.
    func places(first: UInt32, count: UInt32, at participant: Int) -> Range<Int> {
        // The number of accounts below a bound that the participant keeps.
        func below(_ bound: Int) -> Int { (bound - participant + participants - 1) / participants }
        let lower = below(Int(first))
        return lower..<max(lower, below(Int(first) + Int(count)))
    }

    /// The participants that keep a range's accounts.
    func participants(first: UInt32, count: UInt32) -> NodeSet {
        var set = NodeSet()
        for offset in 0..<min(count, UInt32(participants)) { set.insert(participant(of: first + offset)) }
        return set
    }

    /// Checks that participants from a log are participants of this cluster.
    func check(_ participants: NodeSet) throws(WireError) {
        guard participants.isSubset(of: all) else {
            throw .invalid(what: "participant: the log belongs to a cluster with more nodes")
        }
    }

    /// The participants that have to do some of a transaction's work.
    func participants(of work: Work) -> NodeSet {
        switch work {
        case .pay(let payment):
            var set = participants(first: payment.to, count: UInt32(payment.count))
            set.insert(participant(of: payment.from))
            return set
        case .open(let first, let count, _): return participants(first: first, count: count)
        case .read(_, 0): return all
        case .read(let first, let count): return participants(first: first, count: count)
        case .find(_, let payer): return NodeSet(participant(of: payer))
        }
    }

    /// Sends a message to some participants, once `ticket` is durable.
    func send<Node: ProtocolNode>(
        _ message: Node.Message, to receivers: NodeSet, after ticket: Ticket = .none, _ effects: inout Effects<Node>
    ) {
        for participant in 0..<participants where receivers.contains(participant) {
            effects.send(message, to: node(of: participant), after: ticket)
        }
    }

    func node(of participant: Int) -> NodeID { NodeID(UInt32(coordinators + participant)) }

    /// A node's participant number; nil for a coordinator and for a node that doesn't exist.
    func participant(at node: NodeID) -> Int? {
        let participant = Int(node.rawValue) - coordinators
        return (0..<participants).contains(participant) ? participant : nil
    }
}
