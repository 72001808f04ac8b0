import KeyValue
import ProtocolKit
import Replication

/// Checks that durable promises survive restarts and that nothing is accepted below them (P1a, Lamport 2001, section
/// 2.2).
struct PromiseLedger {
    /// The highest promise of each acceptor.
    private var kept = GrowingArray(of: Ballot.zero)
    /// The ballot in which each acceptor was last seen to hold a value, by slot.
    private var held = GrowingArray(of: GrowingArray(of: Ballot.zero))

    /// Checks and records an acceptor's current promise.
    mutating func look(_ node: Int, promised: Ballot, isKept: Bool) -> String? {
        guard promised >= kept[node] else {
            return "node \(node) had promised ballot \(kept[node]) and has gone back to \(promised)"
        }
        if isKept { kept[node] = promised }
        return nil
    }

    /// An acceptor holds a value that it has accepted in a ballot, or recovered.
    mutating func look(_ node: Int, _ slot: LogIndex, in ballot: Ballot, isRecovered: Bool) -> String? {
        let place = Int(slot.rawValue)
        guard held[node][place] != ballot else { return nil }
        held[node][place] = ballot
        guard !isRecovered, ballot < kept[node] else { return nil }
        return "node \(node) had promised ballot \(kept[node]) and has accepted slot \(slot) in \(ballot)"
    }
}

/// Multi-Paxos's acceptors promise a ballot for all slots.
struct MultiPaxosPromises: Invariant {
    typealias Node = MultiPaxos<KeyValueStore>

    private var ledger = PromiseLedger()
    private let replica = StoredField(\Node.replica)
    private var watches = GrowingArray(of: AcceptanceWatch())

    var name: String { "promises" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        // A learner has lost its promises with its disk and acts on none of them.
        guard !nodes[changed].isLearner else { return nil }
        let isRecovered = watches[changed].isRestart(nodes, changed)
        if let range = watches[changed].changed(nodes, changed, replica) {
            var slot = range.lowerBound
            while slot <= range.upperBound {
                let ballot = nodes[changed].replica.log.ballot(at: slot)
                if ballot > .zero,
                    let wrong = ledger.look(changed, slot, in: ballot, isRecovered: isRecovered)
                {
                    return wrong
                }
                slot = slot.next
            }
        }
        return ledger.look(
            changed, promised: nodes[changed].promised,
            isKept: nodes[changed].promiseTicket <= nodes[changed].replica.durable.persistedThrough)
    }
}

/// Paxos's acceptors promise a ballot for one slot.
struct PaxosPromises: Invariant {
    typealias Node = Paxos<KeyValueStore>

    /// Each acceptor's durable promises, by slot from 1.
    private var kept = GrowingArray(of: GrowingArray(of: Ballot.zero))

    var name: String { "promises" }

    /// Checks the changed acceptor's undecided slots.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard !nodes[changed].isLearner else { return nil }
        let first = Int(nodes[changed].replica.commitIndex.rawValue) + 1
        let last = max(kept[changed].count - 1, Int(nodes[changed].replica.log.lastIndex.rawValue))
        let written = max(nodes[changed].promiseTicket, nodes[changed].replica.log.journal.ticket)
        let isKept = written <= nodes[changed].replica.durable.persistedThrough
        for place in first...max(first, max(last, first + nodes[changed].promises.count)) {
            let slot = LogIndex(UInt64(place))
            let promised = nodes[changed].promise(for: slot)
            if promised < kept[changed][place] {
                return
                    "node \(changed) had promised ballot \(kept[changed][place]) for slot \(slot) and has gone back to "
                    + "\(promised)"
            }
            guard isKept, promised > .zero else { continue }
            kept[changed][place] = promised
        }
        return nil
    }
}

/// A ballot has one value for a slot, and once a value is chosen every higher ballot has that one (P2, Lamport 2001,
/// section 2.2).
///
/// A value counts as chosen as soon as a quorum's acceptances of it in one ballot are durable, even if no node knows
/// that yet. A value that a node has learned also counts as chosen, and a quorum must have accepted it in one
/// ballot.
struct PaxosStability<Node: PaxosNode, Machine: StateMachine>: Invariant {
    private struct Proposal {
        let ballot: Ballot
        let record: LogRecord
        /// The nodes that have accepted it durably.
        var acceptors = NodeSet()
        /// The nodes that have accepted it, durably or not.
        var holders = NodeSet()
    }

    private struct History {
        /// The proposals that any acceptor accepted, in the order first seen; usually only one.
        var proposals: [Proposal] = []
        /// A proposal whose value is chosen, and the lowest ballot known in which it is.
        var chosen: Int?
        var chosenBallot = Ballot.zero
    }

    private struct Pending {
        let slot: LogIndex
        let ballot: Ballot
        let ticket: Ticket
    }

    private let replica: AcceptorField<Node, Machine>
    /// The history of each slot, starting at slot 1.
    private var slots = GrowingArray(of: History())
    private var watches = GrowingArray(of: AcceptanceWatch())
    /// Each node's acceptances that aren't durable yet, in ticket order.
    private var pending = GrowingArray(of: Fifo<Pending>())
    private var learned = GrowingArray(of: LogIndex.zero)

    /// Creates the invariant from the key path to a node's replica.
    init(_ replica: KeyPath<Node, Replica<Machine, AcceptedSlots>>) {
        self.replica = StoredField(replica)
    }

    var name: String { "chosen-stability" }

    /// Checks the values that the changed node has newly accepted, persisted or learned.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if watches[changed].isRestart(nodes, changed) {
            // Unsynced acceptances are lost, and recovered ones are durable.
            pending[changed].removeAll()
            learned[changed] = .zero
        }
        if let range = watches[changed].changed(nodes, changed, replica) {
            if let wrong = accept(nodes, changed, range) { return wrong }
        }
        if !pending[changed].isEmpty {
            if let wrong = settle(nodes[changed, replica].durable.persistedThrough, nodes, changed) { return wrong }
        }
        return learn(nodes, changed)
    }

    private mutating func accept(_ nodes: NodeStates<Node>, _ node: Int, _ range: ClosedRange<LogIndex>) -> String? {
        var slot = range.lowerBound
        let ticket = nodes[node, replica].log.journal.ticket
        let isLearner = nodes[node].isLearner
        while slot <= range.upperBound {
            let ballot = nodes[node, replica].log.ballot(at: slot)
            if ballot > .zero {
                if let wrong = propose(nodes[node, replica].log[slot], in: ballot, node: node) { return wrong }
                if !isLearner { pending[node].append(Pending(slot: slot, ballot: ballot, ticket: ticket)) }
            }
            slot = slot.next
        }
        return nil
    }

    private mutating func propose(_ record: LogRecord, in ballot: Ballot, node: Int) -> String? {
        let place = Int(record.index.rawValue)
        if let known = position(of: ballot, at: place) {
            slots[place].proposals[known].holders.insert(node)
            guard slots[place].proposals[known].record != record else { return nil }
            return "ballot \(ballot) has two values for slot \(record.index), one at node \(node)"
        }
        slots[place].proposals.append(Proposal(ballot: ballot, record: record, holders: NodeSet(node)))
        guard let chosen = slots[place].chosen, slots[place].chosenBallot < ballot,
            slots[place].proposals[chosen].record != record
        else { return nil }
        return contradiction(at: place, slots[place].proposals.count - 1)
    }

    /// Finds a slot's proposal for a ballot, using a loop because a closure would copy each proposal.
    private func position(of ballot: Ballot, at place: Int) -> Int? {
        let proposals = slots[place].proposals
        for position in proposals.indices where proposals[position].ballot == ballot { return position }
        return nil
    }

    private mutating func settle(_ durable: Ticket, _ nodes: NodeStates<Node>, _ node: Int) -> String? {
        let quorum = nodes[node].choosingQuorum
        while let item = pending[node].first, item.ticket <= durable {
            pending[node].removeFirst()
            let place = Int(item.slot.rawValue)
            guard let position = position(of: item.ballot, at: place) else { continue }
            guard !slots[place].proposals[position].acceptors.contains(node) else { continue }
            slots[place].proposals[position].acceptors.insert(node)
            guard slots[place].proposals[position].acceptors.count == quorum else { continue }
            if let wrong = choose(position, at: place) { return wrong }
        }
        return nil
    }

    private mutating func learn(_ nodes: NodeStates<Node>, _ node: Int) -> String? {
        let decided = nodes[node, replica].commitIndex
        guard decided > learned[node] else { return nil }
        var slot = max(learned[node], nodes[node, replica].log.baseIndex).next
        learned[node] = decided
        while slot <= min(decided, nodes[node, replica].log.lastIndex) {
            let (place, ballot) = (Int(slot.rawValue), nodes[node, replica].log.ballot(at: slot))
            // A node only learns a value that it holds, so the proposal is already recorded.
            if let position = position(of: ballot, at: place) {
                let quorum = nodes[node].choosingQuorum
                guard slots[place].chosen != nil || hasQuorum(position, at: place, quorum) else {
                    return "node \(node) has learned a value for slot \(slot) that no quorum has accepted in one ballot"
                }
                if let wrong = choose(position, at: place) { return wrong }
            }
            slot = slot.next
        }
        return nil
    }

    /// Whether a quorum has accepted a proposal's value in one ballot.
    private func hasQuorum(_ position: Int, at place: Int, _ quorum: Int) -> Bool {
        let proposals = slots[place].proposals
        return proposals.contains { $0.holders.count >= quorum && $0.record == proposals[position].record }
    }

    private mutating func choose(_ position: Int, at place: Int) -> String? {
        let ballot = slots[place].proposals[position].ballot
        if let chosen = slots[place].chosen {
            guard chosen == position || slots[place].proposals[chosen].record == slots[place].proposals[position].record
            else {
                return "slot \(place) has two values, chosen by ballots \(slots[place].chosenBallot) and \(ballot)"
            }
            guard ballot < slots[place].chosenBallot else { return nil }
        }
        slots[place].chosen = position
        slots[place].chosenBallot = ballot
        for other in slots[place].proposals.indices
        where slots[place].proposals[other].ballot > ballot
            && slots[place].proposals[other].record != slots[place].proposals[position].record
        {
            return contradiction(at: place, other)
        }
        return nil
    }

    private func contradiction(at place: Int, _ position: Int) -> String {
        "ballot \(slots[place].proposals[position].ballot) has another value for slot \(place) than was chosen in ballot "
            + "\(slots[place].chosenBallot)"
    }
}

/// Only a value that has been proposed may be chosen (Lamport 2001, section 2.1).
///
/// Every accepted value must be a pending client command of its proposer, or the proposer's own no-op or tick.
struct PaxosValidity<Node: PaxosNode, Machine: StateMachine>: Invariant {
    private let replica: AcceptorField<Node, Machine>
    /// The names of the values seen in each slot, starting at 1; usually one per slot.
    private var seen = GrowingArray(of: [UInt64]())
    private var watches = GrowingArray(of: AcceptanceWatch())

    /// Creates the invariant from the key path to a node's replica.
    init(_ replica: KeyPath<Node, Replica<Machine, AcceptedSlots>>) {
        self.replica = StoredField(replica)
    }

    var name: String { "validity" }

    /// Checks the values that the changed node has newly accepted.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard let range = watches[changed].changed(nodes, changed, replica) else { return nil }
        var slot = range.lowerBound
        while slot <= range.upperBound {
            if nodes[changed, replica].log.ballot(at: slot) > .zero, let wrong = look(nodes, changed, slot) {
                return wrong
            }
            slot = slot.next
        }
        return nil
    }

    private mutating func look(_ nodes: NodeStates<Node>, _ node: Int, _ slot: LogIndex) -> String? {
        let record = nodes[node, replica].log[slot]
        let place = Int(slot.rawValue)
        guard !seen[place].contains(record.tag) else { return nil }
        seen[place].append(record.tag)
        let proposer = Int(Ballot(record.tag).node.rawValue)
        guard proposer < nodes.count, !nodes.isUp(proposer) || nodes[proposer].hasProposed(record) != false else {
            return
                "node \(node) has accepted a value for slot \(slot) that was never proposed: its first ballot would be "
                + "\(Ballot(record.tag))"
        }
        return nil
    }
}

/// The node state that the Paxos invariants need, apart from the replica.
protocol PaxosNode: ProtocolNode {
    /// The true phase-2 quorum size, unaffected by planted faults.
    var choosingQuorum: Int { get }
    /// Whether the node lost its disk and only learns, so that its acceptances don't count.
    var isLearner: Bool { get }
    /// Whether this node proposed a newly seen value, for a client or for itself.
    ///
    /// Returns nil if the value names another incarnation.
    func hasProposed(_ record: LogRecord) -> Bool?
}

/// The location of an acceptor's replica within its node.
typealias AcceptorField<Node: ProtocolNode, Machine: StateMachine> = StoredField<Node, Replica<Machine, AcceptedSlots>>

/// Tracks which of a node's slots may have changed since the last check.
struct AcceptanceWatch {
    private var incarnation = UInt64(0)
    private var last = LogIndex.zero
    private var decided = LogIndex.zero
    private var rewrites = UInt64(0)

    /// Whether the node has restarted since the last check.
    func isRestart<Node: ProtocolNode>(_ nodes: NodeStates<Node>, _ node: Int) -> Bool {
        nodes.incarnation(node) != incarnation
    }

    /// Returns the slots to check, if any.
    ///
    /// These are normally the appended slots, all previously undecided slots after a rewrite, and all slots after a
    /// restart.
    mutating func changed<Node: ProtocolNode, Machine: StateMachine>(
        _ nodes: NodeStates<Node>, _ node: Int, _ replica: AcceptorField<Node, Machine>
    ) -> ClosedRange<LogIndex>? {
        let (newLast, count) = (nodes[node, replica].log.lastIndex, nodes[node, replica].log.rewrites)
        let isRestart = isRestart(nodes, node)
        guard isRestart || count != rewrites || newLast > last else { return nil }
        let base = nodes[node, replica].log.baseIndex
        var first = max(last, base).next
        if isRestart { first = base.next } else if count != rewrites { first = max(min(decided, last), base).next }
        last = newLast
        rewrites = count
        decided = nodes[node, replica].commitIndex
        incarnation = nodes.incarnation(node)
        return first <= newLast ? first...newLast : nil
    }
}

extension Paxos: PaxosNode {
    /// Whether this node issued the decree's name, which it does only for client commands.
    func hasProposed(_ record: LogRecord) -> Bool? {
        let name = Ballot(record.tag)
        return name.incarnation == incarnation ? name.round <= decreesNamed : nil
    }
}

extension MultiPaxos: PaxosNode {
    /// A leader's own no-op or tick, or a command for which a client waits here.
    func hasProposed(_ record: LogRecord) -> Bool? {
        guard role == .leader, record.tag == ballot.rawValue else { return false }
        switch record.kind {
        case EntryKind.noOperation.rawValue: return record.payload.isEmpty
        case EntryKind.tick.rawValue: return true
        default:
            let last = replica.pending.commands.count - 1
            return last >= 0 && replica.pending.commands[last].index == record.index
                && replica.pending.commands[last].tag == record.tag
        }
    }
}
