import ByteCoding
import ProtocolKit
import Verification

/// A set that only grows, kept by every node. A mark is made once a majority has it on disk, and a read unites the
/// marks of a majority. A node that has lost its disk counts again once it has united the marks of a majority of the
/// others.
struct MarkSystem: ClusterSystem {
    static let descriptor = SystemDescriptor(
        name: "marks", family: .consensus, summary: "a growing set on a majority of disks", source: "this test",
        options: [OptionSpecification("burst", .integer(1...64), default: "8", help: "marks in a message")],
        defaultNodes: 3, nodeRange: 1...5,
        mutations: [
            Mutation(name: "never-gossip", breaks: "nodes exchange what they have"),
            Mutation(name: "replacement-answers", breaks: "a replacement doesn't count before it has caught up"),
            Mutation(name: "answer-before-sync", breaks: "a node says that it has a mark once that is durable"),
        ])

    let mutation: String?

    init(options: VariantOptions, mutation: String?) throws(OptionError) {
        try Self.descriptor.check(options, mutation: mutation)
        self.mutation = mutation
    }

    func makeNode(_ id: NodeID, members: [NodeID]) -> MarkNode {
        MarkNode(id: id, members: members, mutation: mutation)
    }

    func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) -> MarkClient<
        MarkNode
    > {
        MarkClient(members: members, server: preferred, timeout: timeoutNanoseconds)
    }

    typealias ProvidedService = MarkService

    func costs(nodes: Int) -> [OperationCost] { [] }
    func faultModel(nodes: Int) -> FaultModel {
        FaultModel(tolerated: (nodes - 1) / 2, replacesNodes: true, includesClients: true)
    }
    static var crashPoints: [CrashPoint] { [CrashPoint("kept", "a mark goes to the disk, and nobody has heard of it")] }
    static func rareOptions(seed: UInt64) -> VariantOptions { VariantOptions([("burst", "\(1 + seed % 4)")]) }

    static func replicaState(of node: MarkNode) -> ReplicaState? {
        ReplicaState(
            replica: "n\(node.id)", applied: UInt64(node.marks.count),
            digest: node.marks.reduce(0) { $0 &+ $1 &* 0x9E37_79B9_7F4A_7C15 })
    }

    static var invariants: [InvariantCheck<MarkNode>] { [InvariantCheck(MarksAreReal())] }
}

/// Every mark that a node has was really made: its low half follows from its high half.
struct MarksAreReal: Invariant {
    let name = "marks are real"
    private var looked: [Int] = []
    private var incarnations: [UInt64] = []

    mutating func check(_ nodes: NodeStates<MarkNode>, changed: Int) -> String? {
        while looked.count < nodes.count {
            looked.append(0)
            incarnations.append(0)
        }
        if incarnations[changed] != nodes.incarnation(changed) {
            incarnations[changed] = nodes.incarnation(changed)
            looked[changed] = 0
        }
        while looked[changed] < nodes[changed].marks.count {
            let mark = nodes[changed].marks[looked[changed]]
            looked[changed] += 1
            if Mark.make(mark >> 32) != mark { return "node \(changed) has mark \(mark), which nobody made" }
        }
        return nil
    }
}

enum Mark {
    /// A mark made of a 32-bit number and its 32-bit checksum.
    static func make(_ number: UInt64) -> UInt64 {
        number << 32 | (number &* 0x9E37_79B9_7F4A_7C15) >> 32
    }
}
