import Placement
import ProtocolKit
import Records

/// Counts the keys that move between two sets of nodes. Nodes with equal names are the same.
struct KeyMoves {
    private struct Tally {
        let name: String
        var before = 0, after = 0, gained = 0, lost = 0
    }

    private var before: any KeyPlacer
    private var after: any KeyPlacer
    /// The nodes of both sets, by their IDs.
    private var tallies: [Tally]
    /// Whether the result depends on the order in which nodes leave and join.
    private var isInSteps = false
    private var holders: [PlacementNodeID] = []

    init(
        from placer: any KeyPlacer, _ first: PlaceNodes, to second: PlaceNodes, _ entry: PlacementEntry,
        _ options: VariantOptions
    ) throws(PlacementError) {
        var tallies = first.all.map { Tally(name: first.name(of: $0.id)) }
        let known = Dictionary(first.all.map { ($0.name, $0.id) }) { first, _ in first }
        let nodes = second.all.map { node in
            if known[node.name] == nil { tallies.append(Tally(name: second.name(of: node.id))) }
            let id = known[node.name] ?? PlacementNodeID(rawValue: UInt32(tallies.count - 1))
            return PlacementNode(id: id, name: node.name, weight: node.weight)
        }
        self.tallies = tallies
        before = placer
        after = try entry.make(nodes, options)
        // Where the placement depends on earlier changes, a running system reaches the second set from the first.
        let facts = entry.facts
        guard facts.afterReturn != .always, facts.removal == .anyNode, facts.movement != .nearlyAll,
            var changed = placer as? any GrowingPlacer
        else { return }
        let (weights, kept) = (
            Dictionary(uniqueKeysWithValues: placer.nodes.map { ($0.id, $0.weight) }), Set(nodes.map(\.id))
        )
        // A new node can take the place of one that has left. One node has to stay until the first has joined.
        let leaving = placer.nodes.reversed().filter { !kept.contains($0.id) }
        for node in leaving.prefix(placer.nodes.count - 1) { try changed.remove(node.id) }
        for node in nodes where weights[node.id] != node.weight { try changed.set(node) }
        for node in leaving.dropFirst(placer.nodes.count - 1) { try changed.remove(node.id) }
        isInSteps = !leaving.isEmpty && nodes.contains { weights[$0.id] == nil }
        after = changed
    }

    mutating func place(_ hash: UInt64) {
        before.place(hash, copies: 1, into: &holders)
        let old = Int(holders[0].rawValue)
        after.place(hash, copies: 1, into: &holders)
        let new = Int(holders[0].rawValue)
        tallies[old].before += 1
        tallies[new].after += 1
        guard old != new else { return }
        tallies[old].lost += 1
        tallies[new].gained += 1
    }

    /// The share of keys that must move, on average, if every node has the share of its weight before and after.
    private var leastShare: Double {
        func shares(_ nodes: [PlacementNode]) -> [PlacementNodeID: Double] {
            let total = Double(nodes.reduce(0) { $0 + $1.weight })
            return Dictionary(uniqueKeysWithValues: nodes.map { ($0.id, Double($0.weight) / total) })
        }
        let old = shares(before.nodes)
        return shares(after.nodes).sorted { $0.key < $1.key }.reduce(0) { $0 + max(0, $1.value - (old[$1.key] ?? 0)) }
    }

    var text: String {
        func percent(_ share: Double) -> String { "\(MetricText.number((share * 1000).rounded() / 10)) %" }
        let (keys, moved) = (tallies.reduce(0) { $0 + $1.before }, tallies.reduce(0) { $0 + $1.lost })
        let rows = tallies.map { [$0.name] + [$0.before, $0.after, $0.gained, $0.lost].map { "\($0)" } }
        return "\(moved) of \(keys) keys move (\(percent(Double(moved) / Double(max(1, keys))))). "
            + "Even shares need \(percent(leastShare)) to move."
            + (isInSteps ? " Nodes leave before the new ones join.\n\n" : "\n\n")
            + TextTable(header: ["node", "before", "after", "gains", "loses"], rows: rows).text
    }
}
