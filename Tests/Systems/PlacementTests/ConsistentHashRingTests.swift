import Testing
import Workload

@testable import Placement

@Suite("Consistent hashing on a ring")
struct ConsistentHashRingTests {
    /// The paper's rule without an index: the owner of the nearest point clockwise.
    private func nearest(_ nodes: [PlacementNode], virtualNodes: Int, hash: UInt64) -> PlacementNodeID {
        var best: (distance: UInt64, id: PlacementNodeID)?
        for node in nodes {
            for seed in 0..<virtualNodes * node.weight {
                let distance = XXHash64.hash(node.name, seed: UInt64(seed)) &- hash
                if best.map({ (distance, node.id) < ($0.distance, $0.id) }) ?? true { best = (distance, node.id) }
            }
        }
        return best!.id
    }

    @Test("a key maps to the owner of the next point on the ring", arguments: [1, 3, 40])
    func nextPoint(virtualNodes: Int) throws {
        var nodes = someNodes(6)
        nodes[2] = PlacementNode(id: nodes[2].id, weight: 3)
        let ring = try ConsistentHashRing(
            nodes: nodes, configuration: .init(virtualNodes: virtualNodes))
        var generator = SeededGenerator(seed: 3)
        for hash in [0, 1, .max] + (0..<300).map({ _ in generator.next() }) {
            #expect(
                ring.node(forKeyHash: hash) == nearest(nodes, virtualNodes: virtualNodes, hash: hash), "hash \(hash)")
        }
    }

    @Test("a lookup finds the first point at or after a place", arguments: [1, 2, 3, 7, 64, 1_000])
    func searches(count: Int) {
        var generator = SeededGenerator(seed: UInt64(count))
        let points = (0..<count).map { _ in generator.next() } + [0, 0, .max]
        let circle = PointCircle(points, ownedBy: [.init(owner: 1, count: count + 3)])
        let sorted = points.sorted()
        let probes = points + points.map { $0 &+ 1 } + points.map { $0 &- 1 } + (0..<200).map { _ in generator.next() }
        for probe in probes {
            let expected = sorted.firstIndex { $0 >= probe } ?? sorted.count
            #expect(circle.index(atOrAfter: probe) == expected)
        }
    }

    @Test("an updated circle equals one built from the same points")
    func changes() {
        var generator = SeededGenerator(seed: 5)
        let points = (0..<6).map { _ in (0..<50).map { _ in generator.next() } + [7, .max] }
        func circle(_ owners: [Int]) -> PointCircle {
            PointCircle(
                owners.flatMap { points[$0] },
                ownedBy: owners.map { .init(owner: PlacementNodeID(rawValue: UInt32($0)), count: 52) })
        }
        var changed = circle([0, 5, 3])
        changed.insert(points[1], of: 1)
        changed.remove(5)
        changed.insert(points[4], of: 4)
        let whole = circle([4, 1, 0, 3])
        #expect(changed.places == whole.places)
        #expect(changed.owners == whole.owners)
        #expect(changed.firstPoints == whole.firstPoints)
    }

    @Test("placement doesn't depend on the history of additions and removals")
    func history() throws {
        let nodes = someNodes(8)
        let straight = try ConsistentHashRing(nodes: nodes)
        var winding = try ConsistentHashRing(nodes: [nodes[5], PlacementNode(id: 77)])
        for index in [7, 0, 3, 6] { try winding.add(nodes[index]) }
        try winding.remove(77)
        for index in [1, 4, 2] { try winding.add(nodes[index]) }
        for hash in someHashes(2_000) {
            #expect(winding.node(forKeyHash: hash) == straight.node(forKeyHash: hash))
        }
    }
}
