import ProtocolKit
import Testing

@testable import Placement

extension PlacementFacts {
    /// The facts of a planted function, which claims more than it delivers.
    fileprivate static func planted(removal: Removal = .anyNode, afterReturn: Return = .always) -> PlacementFacts {
        PlacementFacts(name: "planted", summary: "", source: "", removal: removal, afterReturn: afterReturn)
    }
}

/// A key's hash modulo the number of nodes, which claims to be consistent.
struct FaultyModulo: PlacementFunction {
    static let facts = PlacementFacts.planted(afterReturn: .inReverseOrder)
    private var modulo: Modulo
    var roster: PlacementRoster { modulo.roster }
    var memoryBytes: Int { 0 }
    var shares: ShareModel { .exact }

    init(nodes: [PlacementNode], configuration: NoOptions) throws(PlacementError) { modulo = try Modulo(nodes: nodes) }
    func node(forKeyHash hash: UInt64) -> PlacementNodeID { modulo.node(forKeyHash: hash) }
    mutating func add(_ node: PlacementNode) throws(PlacementError) { try modulo.add(node) }
    mutating func remove(_ id: PlacementNodeID) throws(PlacementError) { try modulo.remove(id) }
}

/// A ring with 40 points a node, wrong in one of several ways.
struct FaultyRing: PlacementFunction {
    enum Configuration: Sendable { case forgetsToSort, leavesPointsBehind, repeatsReplicas, placesPointsInOneHalf }
    static let facts = PlacementFacts.planted()
    private(set) var roster: PlacementRoster
    private var points: [(place: UInt64, owner: PlacementNodeID)]
    private let fault: Configuration
    var memoryBytes: Int { points.count * 16 }
    var shares: ShareModel { .points(points.count) }

    init(nodes: [PlacementNode], configuration: Configuration) throws(PlacementError) {
        roster = try PlacementRoster(nodes, for: Self.facts)
        fault = configuration
        points = nodes.flatMap { Self.places(of: $0, configuration) }.sorted { $0.place < $1.place }
    }
    private static func places(
        of node: PlacementNode, _ fault: Configuration
    ) -> [(place: UInt64, owner: PlacementNodeID)] {
        // Every fourth node has its points in the lower half only.
        let shift: UInt64 = fault == .placesPointsInOneHalf && node.id.rawValue % 4 == 0 ? 4 : 0
        return (0..<40).map { (XXHash64.hash(node.name, seed: $0) >> shift, node.id) }
    }
    private func first(_ hash: UInt64) -> Int {
        var low = 0
        var high = points.count
        while low < high {
            let middle = (low + high) / 2
            if points[middle].place < hash { low = middle + 1 } else { high = middle }
        }
        return low % points.count
    }
    func node(forKeyHash hash: UInt64) -> PlacementNodeID { points[first(hash)].owner }
    func node(forKeyHash hash: UInt64, where isEligible: (PlacementNodeID) -> Bool) -> PlacementNodeID? {
        let start = first(hash)
        return (0..<points.count).lazy.map { points[(start + $0) % points.count].owner }
            .first { fault == .repeatsReplicas || isEligible($0) }
    }
    mutating func add(_ node: PlacementNode) throws(PlacementError) {
        try roster.add(node)
        points += Self.places(of: node, fault)
        if fault != .forgetsToSort { points.sort { $0.place < $1.place } }
    }
    mutating func remove(_ id: PlacementNodeID) throws(PlacementError) {
        try roster.remove(id)
        var left = fault == .leavesPointsBehind ? 1 : 0
        points.removeAll {
            guard $0.owner == id else { return false }
            left -= 1
            return left < 0
        }
    }
}

/// Jump consistent hash with a wrong constant.
struct FaultyJump<Fault: JumpFault>: CountedBuckets {
    static var facts: PlacementFacts { .planted(removal: .lastNode, afterReturn: .inReverseOrder) }
    var count: Int

    init(buckets: Int, configuration: NoOptions) { count = buckets }
    static func bucket(of key: UInt64, among buckets: Int) -> Int {
        var key = key
        var bucket: Int64 = -1
        var next: Int64 = 0
        while next < Int64(buckets) {
            bucket = next
            key = key &* 2_862_933_555_777_941_757 &+ 1
            let from = Double(bucket + 1 + Fault.offset)
            next = max(bucket + 1, Int64(from * (Fault.range / Double((key >> 33) + 1))))
        }
        return Int(bucket)
    }
}

protocol JumpFault: Sendable {
    static var range: Double { get }
    static var offset: Int64 { get }
}
enum HalvedJump: JumpFault {
    static let range = 1_073_741_824.0
    static let offset: Int64 = 0
}
enum LongJump: JumpFault {
    static let range = 2_147_483_648.0
    static let offset: Int64 = 1
}

/// Buckets that rehash a removed bucket's keys among the buckets left now, instead of those left at its removal. This
/// breaks the central rule of AnchorHash and MementoHash.
struct ForgetfulBuckets: BucketFunction {
    static let facts = PlacementFacts.planted(afterReturn: .inReverseOrder)
    private var inUse: [Int]
    private var removed: [Int] = []
    private var size: Int
    var memoryBytes: Int { 0 }

    init(buckets: Int, configuration: NoOptions) {
        inUse = Array(0..<buckets)
        size = buckets
    }
    func bucket(of key: UInt64) -> Int {
        let bucket = JumpBuckets.bucket(of: key, among: size)
        return removed.contains(bucket) ? inUse[Int(SplitMix.mix(key) % UInt64(inUse.count))] : bucket
    }
    mutating func add() -> Int {
        let bucket = removed.popLast() ?? size
        size = max(size, bucket + 1)
        inUse.append(bucket)
        inUse.sort()
        return bucket
    }
    mutating func remove(_ bucket: Int) {
        inUse.removeAll { $0 == bucket }
        removed.append(bucket)
    }
}

/// A table of Maglev's size that is filled round-robin, so that a change moves other nodes' slots.
struct RestlessTable: PlacementFunction {
    static let facts = PlacementFacts.planted()
    private(set) var roster: PlacementRoster
    private var table: [PlacementNodeID] = []
    var memoryBytes: Int { 0 }
    var shares: ShareModel { .slots(table.count) }
    var strayLimit: Double? { 0.015 }

    init(nodes: [PlacementNode], configuration: NoOptions) throws(PlacementError) {
        roster = try PlacementRoster(nodes, for: Self.facts)
        fill()
    }
    private mutating func fill() {
        let ids = roster.nodes.map(\.id).sorted()
        table = (0..<65_537).map { ids[$0 % ids.count] }
    }
    func node(forKeyHash hash: UInt64) -> PlacementNodeID { table[Int(hash % 65_537)] }
    mutating func add(_ node: PlacementNode) throws(PlacementError) {
        try roster.add(node)
        fill()
    }
    mutating func remove(_ id: PlacementNodeID) throws(PlacementError) {
        try roster.remove(id)
        fill()
    }
}

@Suite("Planted faults in placement functions")
struct PlantedFaultTests {
    private func violations<Function: PlacementFunction>(
        _: Function.Type, _ configuration: Function.Configuration
    ) throws -> Set<PlacementCheck.Property> {
        let order = PlacementTrial.Order(name: "planted", plan: .small)
        return Set(try PlacementTrial.execute(Function.self, configuration, order).result.violations.map(\.property))
    }

    private static let movement: Set<PlacementCheck.Property> = [
        .monotoneOnAdd, .disruptionOnAdd, .monotoneOnRemove, .disruptionOnRemove, .monotoneOnRemovals,
    ]

    @Test("modulo is even, and neither monotone nor minimal")
    func modulo() throws {
        let found = try violations(FaultyModulo.self, NoOptions())
        #expect(found.subtracting([.returnRestores]) == Self.movement)
    }

    @Test("a table that moves others' slots is caught")
    func restless() throws {
        #expect(try violations(RestlessTable.self, NoOptions()) == Self.movement)
    }

    @Test("rehashing among the current buckets moves extra keys after two removals")
    func forgetful() throws {
        #expect(try violations(BucketPlacement<ForgetfulBuckets>.self, NoOptions()).contains(.monotoneOnRemovals))
    }

    @Test("a ring that isn't sorted after an addition is caught")
    func unsorted() throws {
        #expect(try violations(FaultyRing.self, .forgetsToSort).contains(.updateEqualsRebuild))
    }

    @Test("a point left behind by a removed node is caught")
    func leftBehind() throws {
        #expect(try violations(FaultyRing.self, .leavesPointsBehind).contains(.updateEqualsRebuild))
    }

    @Test("a replica set that repeats a node is caught")
    func repeats() throws {
        #expect(try violations(FaultyRing.self, .repeatsReplicas) == [.replicasDistinct])
    }

    @Test("points that don't cover the circle are caught by the balance check")
    func uneven() throws {
        #expect(try violations(FaultyRing.self, .placesPointsInOneHalf).contains(.balance))
    }

    @Test("a wrong constant in jump hash is caught by the balance check")
    func wrongConstant() throws {
        #expect(try violations(BucketPlacement<FaultyJump<HalvedJump>>.self, NoOptions()).contains(.balance))
        #expect(try violations(BucketPlacement<FaultyJump<LongJump>>.self, NoOptions()).contains(.balance))
    }
}
