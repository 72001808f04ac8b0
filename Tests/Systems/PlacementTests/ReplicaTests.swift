import Testing

@testable import Placement

@Suite("Replica sets and bounded loads")
struct ReplicaTests {
    private func sets(_ function: some PlacementFunction, _ count: Int, _ keys: Int = 400) -> [[PlacementNodeID]] {
        someHashes(keys).map { hash in
            var replicas: [PlacementNodeID] = []
            function.replicas(forKeyHash: hash, count: count, into: &replicas)
            return replicas
        }
    }

    @Test("on a ring a removed node's place is taken by the next")
    func ring() throws {
        var ring = try ConsistentHashRing(nodes: someNodes(5), configuration: .init(virtualNodes: 20))
        let full = sets(ring, 5)
        #expect(sets(ring, 0).allSatisfy { $0.isEmpty })
        try ring.remove(2)
        #expect(sets(ring, 9) == full.map { $0.filter { $0 != 2 } })
    }

    @Test("too many replicas yield every node once", arguments: PlacementCatalogue.entries.map(\.facts.name), [1, 5])
    func all(name: String, nodes: Int) throws {
        guard !name.hasPrefix("bounded") else { return }
        var placer = try PlacementCatalogue.entry(named: name).make(someNodes(nodes), .init())
        var replicas: [PlacementNodeID] = []
        for hash in someHashes(60) {
            placer.place(hash, copies: nodes + 3, into: &replicas)
            #expect(replicas.sorted().map(\.rawValue) == (0..<UInt32(nodes)).map { $0 })
        }
    }

    @Test(
        "no zone has a second copy while another has none, however small it is",
        arguments: PlacementCatalogue.entries.map(\.facts.name))
    func zones(name: String) throws {
        guard !name.hasPrefix("bounded") else { return }
        // Nine nodes in zone a, two in b, one in c.
        let nodes = (0..<12).map { index in
            PlacementNode(
                id: PlacementNodeID(rawValue: UInt32(index)), zone: index < 9 ? "a" : index < 11 ? "b" : "c")
        }
        var placer = try PlacementCatalogue.entry(named: name).make(nodes, .init())
        var replicas: [PlacementNodeID] = []
        for hash in someHashes(100) {
            placer.place(hash, copies: 6, into: &replicas)
            let zones = replicas.map { nodes[Int($0.rawValue)].zone ?? "" }
            #expect(Set(replicas).count == 6)
            #expect(Set(zones.prefix(3)).count == 3)
            #expect(Set(zones[3..<5]) == ["a", "b"] && zones[5] == "a", "\(zones)")
        }
    }

    @Test("no node holds more than its share and the allowance, while keys come and go")
    func boundedLoads() throws {
        let ring = try ConsistentHashRing(nodes: someNodes(7, weights: [1, 2]), configuration: .init(virtualNodes: 3))
        var loads = BoundedLoads(over: ring, allowance: 0.1)
        var placed: [PlacementNodeID] = []
        var isElsewhere = 0
        for (index, hash) in someHashes(3_000).enumerated() {
            let node = loads.place(hash)
            placed.append(node)
            if node != ring.node(forKeyHash: hash) { isElsewhere += 1 }
            #expect(loads.load(of: node) <= loads.capacity(of: node, total: loads.total))
            if index % 3 == 0 { loads.release(placed.removeFirst()) }
        }
        #expect(isElsewhere > 0 && loads.total == 2_000)
        #expect(ring.nodes.reduce(0) { $0 + loads.load(of: $1.id) } == 2_000)
    }

    @Test("a key goes to its primary node while that node has room")
    func ownNode() throws {
        let ring = try ConsistentHashRing(nodes: someNodes(5))
        for hash in someHashes(50) {
            var loads = BoundedLoads(over: ring, allowance: 0.25)
            #expect(loads.place(hash) == ring.node(forKeyHash: hash))
        }
    }
}
