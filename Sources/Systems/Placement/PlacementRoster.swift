/// The nodes of a placement function: distinct, at least one, with weights that the function supports.
public struct PlacementRoster: Sendable {
    /// The nodes, in the order in which they were added.
    public private(set) var nodes: [PlacementNode] = []
    /// The sum of their weights.
    public private(set) var totalWeight = 0
    /// The zones that they are in.
    private(set) var zones = PlacementZones()
    private let facts: PlacementFacts
    private var ids: Set<PlacementNodeID> = []
    private var names: Set<String> = []

    /// The nodes of a function with these facts.
    public init(_ nodes: [PlacementNode], for facts: PlacementFacts) throws(PlacementError) {
        guard !nodes.isEmpty else { throw .noNodes }
        self.facts = facts
        self.nodes.reserveCapacity(nodes.count)
        ids.reserveCapacity(nodes.count)
        names.reserveCapacity(nodes.count)
        for node in nodes { try add(node) }
    }

    /// Checks that a node can be added.
    func check(_ node: PlacementNode) throws(PlacementError) {
        guard !ids.contains(node.id) else { throw .duplicateNode(node.id) }
        guard !names.contains(node.name) else { throw .duplicateName(node.name) }
        guard PlacementNode.weights.contains(node.weight) else {
            throw .weightOutOfRange(node: node.name, weight: node.weight)
        }
        guard facts.takesWeights || nodes.isEmpty || node.weight == nodes[0].weight else {
            throw .unsupported(function: facts.name, operation: "give nodes different weights")
        }
    }

    /// Adds a node at the end.
    mutating func add(_ node: PlacementNode) throws(PlacementError) {
        try check(node)
        nodes.append(node)
        ids.insert(node.id)
        names.insert(node.name)
        totalWeight += node.weight
        zones.add(node)
    }

    /// The index of a node, after checking that it may be removed.
    func removalIndex(of id: PlacementNodeID) throws(PlacementError) -> Int {
        guard ids.contains(id), let index = nodes.lastIndex(where: { $0.id == id }) else { throw .unknownNode(id) }
        guard nodes.count > 1 else { throw .noNodes }
        guard facts.removal == .anyNode || index == nodes.count - 1 else {
            throw .unsupported(function: facts.name, operation: "remove a node other than the last")
        }
        return index
    }

    /// Removes a node and returns it.
    @discardableResult
    mutating func remove(_ id: PlacementNodeID) throws(PlacementError) -> PlacementNode {
        let node = nodes.remove(at: try removalIndex(of: id))
        ids.remove(id)
        names.remove(node.name)
        totalWeight -= node.weight
        zones.remove(node)
        return node
    }

    /// Changes a node's weight and returns the updated node.
    mutating func setWeight(_ weight: Int, of id: PlacementNodeID) throws(PlacementError) -> PlacementNode {
        guard ids.contains(id), let index = nodes.firstIndex(where: { $0.id == id }) else { throw .unknownNode(id) }
        guard PlacementNode.weights.contains(weight) else {
            throw .weightOutOfRange(node: nodes[index].name, weight: weight)
        }
        totalWeight += weight - nodes[index].weight
        nodes[index].weight = weight
        return nodes[index]
    }

    /// The eligible node with the highest random weight for this key (Thaler & Ravishankar 1998).
    ///
    /// - Complexity: O(n), for n nodes.
    func heaviest(forKeyHash hash: UInt64, where isEligible: (PlacementNodeID) -> Bool) -> PlacementNodeID? {
        var best: PlacementNodeID?
        var bestWeight: UInt64 = 0
        for node in nodes {
            let weight = XXHash64.hash(hash, seed: UInt64(node.id.rawValue))
            guard best == nil || weight > bestWeight, isEligible(node.id) else { continue }
            (best, bestWeight) = (node.id, weight)
        }
        return best
    }
}
