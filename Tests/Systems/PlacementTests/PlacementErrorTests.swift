import ProtocolKit
import Testing

@testable import Placement

@Suite("Invalid changes are refused and have no effect")
struct PlacementErrorTests {
    private static let names = PlacementCatalogue.entries.map(\.facts.name)

    private func make(_ text: String, _ nodes: [PlacementNode]) throws -> any KeyPlacer {
        let variant = try Variant(parsing: text)
        return try PlacementCatalogue.entry(named: variant.system).make(nodes, variant.options)
    }

    @Test("every function refuses bad nodes", arguments: names)
    func nodes(name: String) throws {
        #expect(throws: PlacementError.noNodes) { try make(name, []) }
        #expect(throws: PlacementError.duplicateNode(0)) { try make(name, [someNodes(1)[0], someNodes(1)[0]]) }
        #expect(throws: PlacementError.duplicateName("a")) {
            try make(name, [PlacementNode(id: 1, name: "a"), PlacementNode(id: 2, name: "a")])
        }
        for weight in [0, -1, 1_000_001, .max, .min] {
            #expect(throws: PlacementError.weightOutOfRange(node: "node-1", weight: weight)) {
                try make(name, [PlacementNode(id: 1, weight: weight)])
            }
        }
    }

    @Test("every function refuses to remove a node that isn't there, or the only one", arguments: names)
    func removal(name: String) throws {
        var placer = try make(name, someNodes(2))
        #expect(throws: PlacementError.unknownNode(5)) { try placer.remove(5) }
        try placer.remove(1)
        #expect(throws: PlacementError.noNodes) { try placer.remove(0) }
        #expect(placer.nodes == someNodes(1))
    }

    @Test("jump and jumpback can remove only the last node, and reject weights", arguments: ["jump", "jumpback"])
    func lastOnly(name: String) throws {
        var placer = try make(name, someNodes(4))
        #expect(throws: PlacementError.unsupported(function: name, operation: "remove a node other than the last")) {
            try placer.remove(1)
        }
        try placer.remove(3)
        #expect(placer.nodes == someNodes(3))
        #expect(throws: PlacementError.unsupported(function: name, operation: "give nodes different weights")) {
            try make(name, someNodes(3, weights: [1, 2]))
        }
    }

    @Test(
        "errors name invalid options and the valid values",
        arguments: [
            ("maglev[table=65536]", .tableNotPrime(slots: 65_536, nextPrime: 65_537)),
            ("maglev[table=7]", .tableTooSmall(slots: 7, nodes: 8)),
            ("slots[slots=7]", .tableTooSmall(slots: 7, nodes: 8)),
            ("ring[vnodes=0]", .options(.invalidValue(option: "vnodes", value: "0", valid: "1...65536"))),
            ("hrw", .unknownFunction(name: "hrw", known: names)),
        ] as [(String, PlacementError)])
    func options(text: String, expected: PlacementError) {
        #expect(throws: expected) { try make(text, someNodes(8)) }
        #expect(!expected.description.isEmpty)
    }

    @Test("exceeding a size limit throws and leaves the function unchanged")
    func limits() throws {
        var ring = try ConsistentHashRing(nodes: someNodes(2), configuration: .init(virtualNodes: 65_536))
        #expect(throws: PlacementError.tooLarge(points: (1_024 + 2) * 65_536, limit: 1 << 26)) {
            try ring.add(PlacementNode(id: 6, weight: 1_024))
        }
        #expect(throws: PlacementError.tooLarge(points: 1_025 * 65_536, limit: 1 << 26)) {
            try ring.setWeight(1_024, of: 0)
        }
        #expect(ring.nodes == someNodes(2))
        var anchor = try BucketPlacement<AnchorBuckets>(nodes: someNodes(2), configuration: FixedRoom(room: 1))
        #expect(throws: PlacementError.full(function: "anchor", capacity: 2)) { try anchor.add(PlacementNode(id: 6)) }
        #expect(anchor.nodes == someNodes(2))
        var dx = try BucketPlacement<DXBuckets>(nodes: someNodes(2), configuration: FixedRoom(room: 1))
        #expect(throws: PlacementError.full(function: "dx", capacity: 2)) { try dx.add(PlacementNode(id: 6)) }
    }
}
