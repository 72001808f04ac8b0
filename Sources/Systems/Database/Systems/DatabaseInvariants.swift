import ProtocolKit

/// In each group a term has one leader, and all replicas apply the same entries (figure 3 of the Raft paper).
struct GroupSafety: Invariant {
    private struct Place: Hashable {
        var group: GroupID
        var number: UInt64
    }

    private struct Seen: Equatable {
        var group: GroupID
        var applied: LogIndex
        var ledTerm: Term?
    }

    let name = "group safety"
    private var leaders: [Place: Int] = [:]
    private var terms: [Place: UInt64] = [:]
    /// Each node's groups at its last check.
    private var seen: [[Seen?]] = []
    /// Each node's incarnation and count of changes at that check.
    private var checked = GrowingArray<(incarnation: UInt64, changes: Int)>(of: (0, 0))

    mutating func check(_ nodes: NodeStates<DatabaseNode>, changed: Int) -> String? {
        if seen.isEmpty { seen = Array(repeating: [], count: nodes.count) }
        let (last, changes) = (checked[changed], nodes[changed].store.groups.changeCount)
        checked[changed] = (nodes.incarnation(changed), changes)
        guard last.incarnation == nodes.incarnation(changed), last.changes <= changes,
            nodes[changed].store.groups.place(ofChange: last.changes) != nil
        else {
            for place in nodes[changed].store.groups.indices {
                if let flaw = check(place, of: nodes, changed) { return flaw }
            }
            return nil
        }
        for change in last.changes..<changes {
            if let place = nodes[changed].store.groups.place(ofChange: change),
                let flaw = check(place, of: nodes, changed)
            {
                return flaw
            }
        }
        return nil
    }

    private mutating func check(_ place: Int, of nodes: NodeStates<DatabaseNode>, _ changed: Int) -> String? {
        let now = Seen(
            group: nodes[changed].store.groups[place].id, applied: nodes[changed].store.groups[place].applied,
            ledTerm: nodes[changed].store.groups[place].role == .leader ? nodes[changed].store.groups[place].term : nil)
        while seen[changed].count <= place { seen[changed].append(nil) }
        guard seen[changed][place] != now else { return nil }
        seen[changed][place] = now
        if let term = now.ledTerm,
            let other = leaders.updateValue(changed, forKey: Place(group: now.group, number: term.rawValue)),
            other != changed
        {
            return "n\(other) and n\(changed) both lead term \(term) of \(now.group)"
        }
        let tag = nodes[changed].store.groups[place].appliedMark.tag
        guard let other = terms.updateValue(tag, forKey: Place(group: now.group, number: now.applied.rawValue)),
            other != tag
        else { return nil }
        return
            "entry \(now.applied) of \(now.group) was applied with term \(other), and by n\(changed) with term \(tag)"
    }
}

/// At rest the catalogue covers every position once, and each of its partitions has equal replicas on exactly its members,
/// without a lock or a decision.
struct SettledPartitions: RestingInvariant {
    let name = "settled partitions"

    func check(_ nodes: NodeStates<DatabaseNode>, changed: Int) -> String? { nil }

    func atRest(_ nodes: NodeStates<DatabaseNode>) -> RestingState {
        let live = nodes.indices.filter { nodes.isUp($0) && !nodes[$0].isHalted }.map { nodes[$0] }
        guard let first = live.first else { return .excused("all nodes are down") }
        if first.host.options.churnPause != nil, first.host.options.churnLimit == nil {
            return .restless("partitions split and move without end; set the option reshapes")
        }
        let partitions = first.store.catalogue.partitions
        guard partitions.map({ $0.last &+ 1 }) == partitions.dropFirst().map(\.id.start) + [0] else {
            return .pending("the catalogue's ranges overlap or leave a gap")
        }
        var digests: [GroupID: UInt64] = [:]
        for node in live {
            let id = node.host.id
            let own = partitions.filter { $0.members.contains(id) }
            guard node.store.groups.dropFirst().map(\.state.partition) == own else {
                return .pending("n\(id) has other partitions than the catalogue gives it")
            }
            for group in node.store.groups {
                guard group.state.child == nil,
                    group.state.contents.locks.count + group.state.contents.decisions.count == 0
                else {
                    return .pending("\(group.id) on n\(id) still has a lock, a decision or keys to hand over")
                }
                let digest = group.state.digest
                guard digests.updateValue(digest, forKey: group.id) ?? digest == digest else {
                    return .pending("the replicas of \(group.id) differ")
                }
            }
        }
        return .reached
    }
}
