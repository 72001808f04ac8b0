import ProtocolKit
import Testing
import Workload

@testable import Placement

/// Keys that a change moved although it didn't have to.
struct Strays: Equatable {
    var moved = 0
    var stray = 0

    init(
        from before: some PlacementFunction, to after: some PlacementFunction, changed: PlacementNodeID,
        _ hashes: [UInt64]
    ) {
        for hash in hashes {
            let (old, new) = (before.node(forKeyHash: hash), after.node(forKeyHash: hash))
            guard old != new else { continue }
            moved += 1
            if old != changed, new != changed { stray += 1 }
        }
    }
}

@Suite("Which keys move when one node changes")
struct MovementTests {
    private let hashes = someHashes(4_000)

    /// Removes every node in turn, and adds one, from a cluster that has already seen changes.
    private func expectMinimal<Function: PlacementFunction>(_ function: Function) throws {
        var function = function
        // Some history first, which must not matter.
        for id in [3, 7, 0] as [PlacementNodeID] { try function.remove(id) }
        try function.add(PlacementNode(id: 100))
        for node in function.nodes {
            var shrunk = function
            try shrunk.remove(node.id)
            let strays = Strays(from: function, to: shrunk, changed: node.id, hashes)
            #expect(strays.stray == 0 && strays.moved > 0, "without \(node.id): \(strays)")
        }
        var grown = function
        try grown.add(PlacementNode(id: 200))
        let strays = Strays(from: function, to: grown, changed: 200, hashes)
        #expect(strays.stray == 0 && strays.moved > 0, "with another: \(strays)")
    }

    @Test("functions that can remove any node move only the changed node's keys")
    func anyNode() throws {
        let nodes = someNodes(12)
        try expectMinimal(ConsistentHashRing(nodes: nodes))
        try expectMinimal(Rendezvous(nodes: nodes))
        try expectMinimal(MultiProbe(nodes: nodes))
        try expectMinimal(BucketPlacement<AnchorBuckets>(nodes: nodes))
        try expectMinimal(BucketPlacement<DXBuckets>(nodes: nodes))
        try expectMinimal(BucketPlacement<MementoBuckets>(nodes: nodes))
        try expectMinimal(HashSlots(nodes: nodes))
    }

    private func expectMinimalAtTheEnd<Buckets: BucketFunction>(
        _: Buckets.Type
    ) throws where Buckets.Configuration == NoOptions {
        var larger = try BucketPlacement<Buckets>(nodes: someNodes(130), configuration: NoOptions())
        while larger.nodes.count > 1 {
            let last = larger.nodes[larger.nodes.count - 1].id
            var smaller = larger
            try smaller.remove(last)
            #expect(Strays(from: larger, to: smaller, changed: last, Array(hashes.prefix(1_500))).stray == 0)
            larger = smaller
        }
    }

    @Test("jump and jumpback move exactly the last node's keys, from 130 nodes down to one")
    func lastNode() throws {
        try expectMinimalAtTheEnd(JumpBuckets.self)
        try expectMinimalAtTheEnd(JumpBackBuckets.self)
    }

    @Test("maglev moves at most 1 % of the others' slots, with 65,537 slots and 100 nodes", arguments: 0..<3)
    func maglev(seed: Int) throws {
        let nodes = (0..<101).map {
            PlacementNode(id: PlacementNodeID(rawValue: UInt32($0)), name: "10.\(seed).0.\($0):80")
        }
        let before = try Maglev(nodes: Array(nodes.dropLast()))
        var (shrunk, grown) = (before, before)
        let leaver = nodes[17 * seed].id
        try shrunk.remove(leaver)
        try grown.add(nodes[100])
        let slots = Array(0..<UInt64(65_537))
        for (after, changed) in [(shrunk, leaver), (grown, nodes[100].id)] {
            let strays = Strays(from: before, to: after, changed: changed, slots)
            #expect(strays.stray > 0 && strays.stray <= 655, "\(strays)")
        }
    }

    @Test("rejoining nodes get their keys back, in any order")
    func returns() throws {
        var ring = try MultiProbe(nodes: someNodes(9))
        let before = ring
        for id in [2, 5, 8] as [PlacementNodeID] { try ring.remove(id) }
        for id in [8, 2, 5] as [PlacementNodeID] { try ring.add(PlacementNode(id: id)) }
        #expect(hashes.allSatisfy { ring.node(forKeyHash: $0) == before.node(forKeyHash: $0) })
    }

    private func expectReturnInReverse<Function: PlacementFunction>(_ before: Function) throws {
        var function = before
        for id in [2, 8, 5, 0] as [PlacementNodeID] { try function.remove(id) }
        for id in [0, 5, 8, 2] as [PlacementNodeID] { try function.add(PlacementNode(id: id)) }
        #expect(hashes.allSatisfy { function.node(forKeyHash: $0) == before.node(forKeyHash: $0) })
    }

    @Test("buckets get their keys back if nodes return in the reverse order")
    func returnsInReverse() throws {
        try expectReturnInReverse(BucketPlacement<AnchorBuckets>(nodes: someNodes(9)))
        try expectReturnInReverse(BucketPlacement<DXBuckets>(nodes: someNodes(9)))
        try expectReturnInReverse(BucketPlacement<MementoBuckets>(nodes: someNodes(9)))
    }

    private func expectMinimalWeight<Function: PlacementFunction>(_ function: Function) throws {
        for weight in [1, 9] {
            var changed = function
            try changed.setWeight(weight, of: 4)
            let strays = Strays(from: function, to: changed, changed: 4, hashes)
            #expect(strays.stray == 0 && strays.moved > 0, "weight \(weight): \(strays)")
            #expect(changed.nodes.first { $0.id == 4 }?.weight == weight)
        }
    }

    @Test("a weight change moves keys to or from that node only")
    func weight() throws {
        let nodes = someNodes(8, weights: [3])
        try expectMinimalWeight(ConsistentHashRing(nodes: nodes))
        try expectMinimalWeight(Rendezvous(nodes: nodes))
        try expectMinimalWeight(HashSlots(nodes: nodes))
    }
}

@Suite("AnchorHash")
struct AnchorTests {
    /// The paper's algorithm 1, which keeps the list of buckets in use at each removal.
    private struct Lists {
        var lists: [Int: [Int]] = [:]
        var order: [Int]
        let capacity: Int

        init(buckets: Int, capacity: Int) {
            order = Array(0..<capacity)
            self.capacity = capacity
            for bucket in (buckets..<capacity).reversed() { remove(bucket) }
        }

        mutating func remove(_ bucket: Int) {
            guard let position = order.firstIndex(of: bucket), let last = order.popLast() else { return }
            if position < order.count { order[position] = last }
            lists[bucket] = order
        }

        func bucket(of key: UInt64) -> Int {
            var bucket = Int(SplitMix.reduce(key, below: UInt64(capacity)))
            while let list = lists[bucket] {
                let draw = SplitMix.mix(key ^ (UInt64(bucket + 1) &* SplitMix.step))
                bucket = list[Int(SplitMix.reduce(draw, below: UInt64(list.count)))]
            }
            return bucket
        }
    }

    @Test("the fast algorithm agrees with the paper's simple one, which stores the working sets", arguments: 1...4)
    func simpleForm(seed: Int) throws {
        var generator = SeededGenerator(seed: UInt64(seed))
        var anchor = try AnchorBuckets(buckets: 20, configuration: FixedRoom(room: 3))
        var lists = Lists(buckets: 20, capacity: 60)
        for _ in 0..<17 {
            let bucket = lists.order[generator.below(lists.order.count)]
            anchor.remove(bucket)
            lists.remove(bucket)
            for hash in someHashes(300) { #expect(anchor.bucket(of: hash) == lists.bucket(of: hash)) }
        }
    }
}
