import KeyValue
import ProtocolKit
import Replication

/// The registers' options, and how many phases a read has.
private struct ABDOptions: SystemOptions {
    enum Reads: String, CaseIterable {
        case twoPhase = "two-phase"
        case onePhase = "one-phase"
    }

    let registers: RegisterOptions

    init(_ options: inout OptionReader) {
        let reads = options.choice(
            "reads", default: Reads.twoPhase,
            "one-phase: a read skips its second phase if a majority agrees in the first")
        var registers = RegisterOptions(&options)
        registers.reads = reads == .onePhase ? .writeBackUnlessAgreed : .alwaysWriteBack
        registers.fault = options.plantedFault(among: [
            .skipWriteBack, .skipSync, .smallQuorum, .overwriteNewer, .forgetIncarnation, .forgetCounter, .forgetWriter,
            .countTwice, .staleAnswers, .assumeDurable, .trustReplacement, .forgetReplacement, .readOvertakesWrite,
        ])
        self.registers = registers
    }
}

/// The catalogue entry for the multi-writer register of Attiya, Bar-Noy & Dolev.
///
/// It serves only reads and writes. It needs no leader, but its consensus number is 1 (Herlihy 1991), so it has no
/// atomic read-modify-write: no compare-and-set, no increment, and no delete that reports whether the key existed.
public struct ABDSystem: ClusterSystem {
    /// A replica that also acts as coordinator.
    public typealias Node = RegisterReplica
    /// A client of one replica.
    public typealias Client = KeyValueClient<Node>
    public typealias ProvidedService = KeyValueService

    private let options: RegisterOptions

    public static let descriptor = SystemDescriptor(
        name: "abd", family: .consensus,
        summary: "atomic registers over majorities: no leader, every node coordinates",
        source: "Attiya, Bar-Noy & Dolev 1995; Lynch & Shvartsman 1997; Michael et al. 2017 for lost disks",
        options: ABDOptions.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.abd)

    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try ABDOptions(options, mutation: mutation, for: Self.descriptor).registers
    }

    /// Creates a replica that hasn't started yet.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        var assignment = VoteAssignment(majorityOf: members.count)
        if options.fault == .smallQuorum {
            let small = max(1, assignment.write - 1)
            assignment = VoteAssignment(unchecked: Array(assignment.votes), read: small, write: small)
        }
        return RegisterReplica(id: id, members: members, assignment: assignment, options: options)
    }

    /// Creates a client that hasn't started yet.
    ///
    /// All nodes are equivalent, so clients are spread over them by number and fail over to the next node. A write that
    /// may have taken effect is never retried.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        KeyValueClient(
            members: members, preferred: members[number % members.count], timeoutNanoseconds: timeoutNanoseconds)
    }

    public static var operationKinds: [String] { ["get", "put"] }

    /// The costs according to ABD, section 3, and Lynch & Shvartsman, section 3.
    ///
    /// The coordinator is one of the replicas, so a phase takes N−1 requests, N−1 replies and two delays.
    ///
    /// - A write queries and stores: 2 + 2 delays and the client's 2, 4(N−1) messages. Its stores are made durable by
    ///   all replicas at the same time, the coordinator's too: 1 sync delay. The query needs no sync. Neither does the
    ///   tag, because it carries the incarnation.
    /// - A read queries and writes back, with the same delays and messages. Without concurrent operations all replicas
    ///   agree, so the value is already durable and needs no sync. (A lagging replica needs 1.)
    /// - A read in one phase answers when a majority is found to hold the same tag durably: that is what the second
    ///   phase would bring about. 2 delays and the client's 2, 2(N−1) messages, no sync.
    ///
    /// A single node needs no messages.
    public func costs(nodes: Int) -> [OperationCost] {
        let phase = 2 * (nodes - 1)
        let delays = nodes == 1 ? 0 : 2
        let readPhases = options.reads == .alwaysWriteBack ? 2 : 1
        return [
            OperationCost(
                kind: "get", messageDelays: 2 + readPhases * delays, messages: readPhases * phase, syncDelays: 0,
                syncs: 0),
            OperationCost(
                kind: "put", messageDelays: 2 + 2 * delays, messages: 2 * phase, syncDelays: 1, syncs: nodes,
                disksBusy: nodes),
        ]
    }

    /// A minority may fail.
    ///
    /// A replica that lost its disk answers no queries until it has copied the others' state.
    public func faultModel(nodes: Int) -> FaultModel { FaultModel(tolerated: (nodes - 1) / 2, replacesNodes: true) }

    /// The properties that make the register atomic.
    public static var invariants: [InvariantCheck<Node>] { RegisterReplica.invariants }
}
