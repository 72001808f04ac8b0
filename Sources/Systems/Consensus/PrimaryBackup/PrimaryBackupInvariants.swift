import KeyValue
import ProtocolKit
import Replication

/// A view has one primary and one set of members, and an epoch one primary.
struct OnePrimaryPerView: Invariant {
    typealias Node = PrimaryBackup<KeyValueStore>

    /// The primary of each epoch in the run, including nodes that have since crashed.
    private var primaries: [ViewEpoch: NodeID] = [:]
    /// The epoch in which each node was last primary.
    private var lastServed = GrowingArray(of: ViewEpoch.zero)
    private var views: [ViewNumber: View] = [:]
    /// The view that each node had last accepted.
    private var lastAccepted = GrowingArray(of: ViewNumber(epoch: .zero, change: 0))

    var name: String { "one-primary-per-view" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        let number = nodes[changed].accepted.number
        if number != lastAccepted[changed] {
            let accepted = nodes[changed].accepted
            lastAccepted[changed] = number
            if let other = views[number], other != accepted {
                return "view \(number) has members \(other.memberList) and \(accepted.memberList)"
            }
            views[number] = accepted
        }
        guard nodes[changed].role == .primary else { return nil }
        let (epoch, id) = (nodes[changed].promised, nodes[changed].replica.id)
        guard lastServed[changed] != epoch else { return nil }
        lastServed[changed] = epoch
        if let other = primaries[epoch], other != id { return "nodes \(other) and \(id) are both primary of \(epoch)" }
        primaries[epoch] = id
        return nil
    }
}

/// Every member of a view holds all entries committed in that view, even after a crash.
struct CommittedIsHeldByMembers: Invariant {
    typealias Node = PrimaryBackup<KeyValueStore>

    /// The epoch of each committed entry, from index 1.
    private var committed: [ViewEpoch] = []
    /// The last commit index checked for each node.
    private var looked = GrowingArray(of: LogIndex.zero)
    /// The last committed index that each node must hold.
    private var required = GrowingArray(of: LogIndex.zero)
    private var truncations = GrowingArray(of: UInt64(0))
    private var incarnations = GrowingArray(of: UInt64(0))

    var name: String { "committed-is-held-by-members" }

    /// Checks the changed node's log and its newly committed entries.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        // A node that lost its disk is exempt, since the protocol no longer relies on it.
        if nodes[changed].isReplacement { return nil }
        if nodes.incarnation(changed) != incarnations[changed]
            || nodes[changed].replica.log.truncations != truncations[changed]
        {
            incarnations[changed] = nodes.incarnation(changed)
            looked[changed] = .zero
            truncations[changed] = nodes[changed].replica.log.truncations
            if let wrong = lacking(nodes, changed, from: .zero, through: required[changed]) { return wrong }
        }
        let commitIndex = nodes[changed].replica.commitIndex
        guard commitIndex > looked[changed] else { return nil }
        let former = looked[changed]
        looked[changed] = commitIndex
        if let wrong = note(nodes, changed, through: commitIndex) { return wrong }
        guard nodes[changed].role == .primary, let members = nodes[changed].view?.members else { return nil }
        for member in nodes.indices where members.contains(member) {
            if nodes.isUp(member), nodes[member].isReplacement { continue }
            required[member] = max(required[member], commitIndex)
            if let wrong = lacking(nodes, member, from: former, through: commitIndex) { return wrong }
        }
        return nil
    }

    private mutating func note(_ nodes: NodeStates<Node>, _ node: Int, through commitIndex: LogIndex) -> String? {
        while UInt64(committed.count) < commitIndex.rawValue {
            let index = LogIndex(UInt64(committed.count) + 1)
            guard let epoch = nodes[node].replica.log.term(at: index) else {
                return "node \(node) was the first to commit entry \(index), which its log doesn't hold"
            }
            committed.append(epoch)
        }
        return nil
    }

    /// Reports a committed entry that is missing from a running node.
    private func lacking(_ nodes: NodeStates<Node>, _ node: Int, from: LogIndex, through last: LogIndex) -> String? {
        guard nodes.isUp(node) else { return nil }
        var index = max(from, nodes[node].replica.log.baseIndex).next
        while index <= last {
            let expected = committed[Int(index.rawValue) - 1]
            guard nodes[node].replica.log.term(at: index) == expected else {
                return "node \(node) doesn't hold entry \(index) of epoch \(expected), which was committed with it"
            }
            index = index.next
        }
        return nil
    }
}

/// A node's durable promise and view never regress, even across a crash.
struct PromisesAreKept: Invariant {
    typealias Node = PrimaryBackup<KeyValueStore>

    private var promises = GrowingArray(of: ViewEpoch.zero)
    private var views = GrowingArray(of: ViewNumber(epoch: .zero, change: 0))

    var name: String { "promises-are-kept" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        let (promised, accepted) = (nodes[changed].promised, nodes[changed].accepted.number)
        // A node that lost its disk knows that its promises are gone.
        if nodes[changed].isReplacement { return nil }
        if promised < promises[changed] {
            return "node \(changed) promised epoch \(promises[changed]) and now knows of \(promised)"
        }
        if accepted < views[changed] {
            return "node \(changed) accepted view \(views[changed]) and now knows of \(accepted)"
        }
        guard !nodes[changed].awaitsHardState else { return nil }
        promises[changed] = promised
        views[changed] = accepted
        return nil
    }
}
