import ByteCoding
import ProtocolKit
import RESP
import Testing

@testable import Consensus

@Suite("Dynamo messages on the wire")
struct DynamoWireTests {
    private static let version = Version(
        wall: 99, dot: Dot(actor: Dot.actor(node: NodeID(2), incarnation: 5), counter: 7))
    private static let siblings: Cell = {
        var set = SiblingSet()
        set.put("a", as: version, seen: VersionVector())
        let dot = Dot(actor: Dot.actor(node: NodeID(1), incarnation: 3, generation: 4), counter: 9)
        set.put("b", as: Version(wall: 98, dot: dot), seen: VersionVector())
        return .siblings(set)
    }()

    private static func record(_ cell: Cell) -> VersionedRecord {
        VersionedRecord(key: "key", hash: KeyHash.hash("key"), cell: cell)
    }

    static let messages: [DynamoMessage] = [
        DynamoMessage(parts: []),
        DynamoMessage(parts: [
            .write(1 << 40, hintFor: nil, record(.register(version, "value"))), .written(3),
            .write(1 << 40, hintFor: 4, record(.register(version, nil))),
        ]),
        DynamoMessage(parts: [
            .read(4, key: "key", digest: 9), .readSame(4), .readAnswer(4, nil), .readAnswer(4, siblings),
            .readAnswer(4, .register(version, "")),
        ]),
        DynamoMessage(parts: [
            .forward(1, incarnation: 2, number: 3, DynamoRequest(.put, key: "k", value: "v", context: "c")),
            .forward(1, incarnation: 2, number: 4, DynamoRequest(.get, key: "k")), .forwardAnswer(1, .done),
            .forwardAnswer(1, .value("v")), .forwardAnswer(1, .absent), .forwardAnswer(1, .integer(-1)),
            .forwardAnswer(1, .versions(context: "c", values: ["a", "b"])),
            .forwardAnswer(1, .refused(.overloaded)), .forwardAnswer(1, .refused(.noLeader)),
            .forwardAnswer(1, .refused(.rejected("why"))),
        ]),
        DynamoMessage(parts: [
            .repair(record(siblings)), .handoff(record(siblings), revision: 8), .handedOff(key: "k", revision: 8),
        ]),
        DynamoMessage(parts: [
            .ranges(HashRange.all.children.map { RangeDigest(range: $0, digest: 5, count: 6) }),
            .keys(HashRange(depth: 8, prefix: 0xAB << 56), [KeyDigest(hash: 1, digest: 2)]), .want([1, 2, 3]),
        ]),
    ]

    @Test("random and corrupted messages are rejected or handled without a crash")
    func random() {
        for conflicts in DynamoConflicts.allCases {
            let cluster = DynamoCluster(5, options: DynamoOptions.with { $0.conflicts = conflicts })
            forEachDamaged(Self.messages) { message, random in
                cluster.step(random.below(5), .message(message, from: NodeID(UInt32(random.below(7)))))
                if cluster.network.count > 50 { cluster.network.removeAll() }
                if random.below(100) == 0 { cluster.wait(.milliseconds(500)) }
            }
            cluster.settle()
            #expect(cluster.call(.set("fine", "still"), at: 0) != nil)
        }
    }

    @Test(
        "a request round-trips through RESP",
        arguments: [
            DynamoRequest(.get, key: "k"), DynamoRequest(.put, key: "k", value: "v"), DynamoRequest(.delete, key: "k"),
            DynamoRequest(.get, key: "k", context: ""), DynamoRequest(.put, key: "k", value: "v", context: ""),
            DynamoRequest(.put, key: "k", value: "", context: "\r\n"), DynamoRequest(.delete, key: "", context: "c"),
        ])
    func requests(request: DynamoRequest) throws {
        var writer = ByteWriter()
        request.encode(into: &writer)
        guard case .command(let command, writer.count) = try RESPCommandParser().parse(writer.readable) else {
            Issue.record("not one command")
            return
        }
        #expect(try DynamoRequest(command) == request)
    }

    @Test("a forged context is refused and changes nothing")
    func foreignContext() {
        let cluster = DynamoCluster(3, options: DynamoOptions.with { $0.conflicts = .versionVectors })
        let forged = DynamoRequest(.put, key: "k", value: "v", context: "not a context")
        #expect(cluster.call(forged, at: 0)?.refusal != nil)
        var vector = VersionVector()
        vector.insert(Dot(actor: Dot.actor(node: NodeID(0), incarnation: 1), counter: DynamoLimits.number))
        let greedy = DynamoRequest(.put, key: "k", value: "v", context: vector.encoded())
        #expect(cluster.call(greedy, at: 0)?.refusal != nil)
        #expect(cluster.call(.read("k"), at: 1) == .absent)
        #expect(cluster.call(.set("k", "w"), at: 0) == .done)
        #expect(cluster.call(.read("k"), at: 1) == .value("w"))
        // Another node can't detect the forgery, but node 0's next write must still survive.
        #expect(cluster.call(greedy, at: 1)?.refusal == nil)
        let context = vector.encoded()
        #expect(cluster.call(DynamoRequest(.put, key: "k", value: "x", context: ""), at: 0)?.refusal == nil)
        guard case .versions(_, let values)? = cluster.call(DynamoRequest(.get, key: "k", context: context), at: 2)
        else {
            Issue.record("no versions")
            return
        }
        #expect(values.contains("x"))
    }
}
