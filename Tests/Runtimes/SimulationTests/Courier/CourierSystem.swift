import ByteCoding
import ProtocolKit
import Verification

/// A growing set that every node keeps. A mark is made once all nodes have it, and a read is local. It relies on links
/// that lose nothing and keep the order: those of ``ReliableLinks``, or the network's own with `layer=off`.
struct CourierSystem: ClusterSystem {
    static let descriptor = SystemDescriptor(
        name: "courier", family: .consensus, summary: "a growing set on all disks", source: "this test",
        options: [
            OptionSpecification("layer", .toggle, default: "on", help: "links are made reliable by a layer")
        ],
        defaultNodes: 3, nodeRange: 1...5,
        mutations: [
            Mutation(name: "never-repeat", breaks: "what isn't acknowledged is sent again"),
            Mutation(name: "take-twice", breaks: "a message that has arrived before is dropped"),
        ])

    let mutation: String?
    let hasLayer: Bool

    init(options: VariantOptions, mutation: String?) throws(OptionError) {
        try Self.descriptor.check(options, mutation: mutation)
        hasLayer = options["layer"] != "off"
        self.mutation = mutation
    }

    func makeNode(_ id: NodeID, members: [NodeID]) -> CourierNode {
        CourierNode(id: id, peers: members.filter { $0 != id }, mutation: mutation, hasLayer: hasLayer)
    }

    func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> MarkClient<CourierNode> {
        MarkClient(members: members, server: preferred, timeout: timeoutNanoseconds)
    }

    typealias ProvidedService = MarkService

    func costs(nodes: Int) -> [OperationCost] {
        [
            OperationCost(kind: "add", messageDelays: 4, messages: 2 * (nodes - 1), syncDelays: 2, syncs: nodes),
            OperationCost(kind: "read", messageDelays: 2, messages: 0, syncDelays: 0, syncs: 0),
        ]
    }

    func faultModel(nodes: Int) -> FaultModel {
        hasLayer ? FaultModel(tolerated: 0) : FaultModel(tolerated: 0, links: .reliable, restarts: false)
    }

    static var invariants: [InvariantCheck<CourierNode>] { [] }

    static func replicaState(of node: CourierNode) -> ReplicaState? {
        ReplicaState(
            replica: "n\(node.id)", applied: UInt64(node.marks.count),
            digest: node.marks.reduce(0) { $0 &+ $1 &* 0x9E37_79B9_7F4A_7C15 })
    }
}

/// A mark on its way, or the answer that it is kept; numbered from 1 for each receiver and start of the sender.
struct Parcel: Sendable {
    var start: UInt64
    var number: UInt64
    var isAnswer: Bool
    var mark: UInt64
}

extension Parcel: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(start)
        writer.write(number)
        writer.write(isAnswer)
        writer.write(mark)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        start = try reader.read()
        number = try reader.read()
        isAnswer = try reader.readBool()
        mark = try reader.read()
    }
}
