/// Maps nodes to zones. Nodes without a zone share an implicit one. If no node has a zone, zones are ignored.
struct PlacementZones: Sendable {
    private var numbers: [String: Int] = [:]
    private var zoneOfNode: [PlacementNodeID: Int] = [:]
    /// Nodes by zone.
    private var sizes: [Int] = []
    /// Nodes without a zone.
    private var others = 0

    /// Whether any node has a zone.
    var matter: Bool { !zoneOfNode.isEmpty }

    mutating func add(_ node: PlacementNode) {
        guard let zone = node.zone else { return others += 1 }
        let number = numbers[zone] ?? sizes.count
        if number == sizes.count {
            numbers[zone] = number
            sizes.append(0)
        }
        sizes[number] += 1
        zoneOfNode[node.id] = number
    }

    mutating func remove(_ node: PlacementNode) {
        guard let number = zoneOfNode.removeValue(forKey: node.id) else { return others -= 1 }
        sizes[number] -= 1
    }

    /// The number of zones with more than `size` nodes.
    private func count(withMoreThan size: Int) -> Int {
        sizes.count { $0 > size } + (others > size ? 1 : 0)
    }

    /// The number of non-empty zones.
    var count: Int { count(withMoreThan: 0) }

    /// How many copies a zone may already hold and still receive the next one, after `chosen` copies. Zones fill
    /// evenly: none gets a second copy until all have one, and so on as long as they have nodes left.
    func mostCopies(after chosen: Int) -> Int {
        var copies = 0
        var rest = chosen
        while true {
            let open = count(withMoreThan: copies)
            if rest < open || open == 0 { return copies }
            rest -= open
            copies += 1
        }
    }

    /// Whether a node's zone has at most `most` of the chosen nodes.
    func admits(_ id: PlacementNodeID, beside chosen: [PlacementNodeID], most: Int) -> Bool {
        let zone = zoneOfNode[id]
        return chosen.count { zoneOfNode[$0] == zone } <= most
    }

    /// The number of zones that some nodes are in.
    func count(of chosen: [PlacementNodeID]) -> Int { Set(chosen.map { zoneOfNode[$0] }).count }
}
