import ProtocolKit
import Verification

/// Two-phase commit over a sharded bank: one coordinator and the participants.
public struct TwoPhaseCommitSystem: BankSystem {
    public typealias Node = TwoPhaseCommit

    let settings: TwoPhaseOptions

    public static let descriptor = SystemDescriptor(
        name: "2pc", family: .commit, summary: "two-phase commit with its presumptions over sharded accounts",
        source: "Gray 1978; Mohan, Lindsay & Obermarck, TODS 11(4), 1986", options: TwoPhaseOptions.self,
        defaultNodes: 4, nodeRange: 2...9
    ).noting(.twoPhaseCommit)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try TwoPhaseOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// The coordinator (node 0) or a participant.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> TwoPhaseCommit {
        TwoPhaseCommit(id: id, members: members.count, settings: settings)
    }

    /// Equal for all nodes once all outcomes are decided and delivered.
    public static func replicaState(of node: Node) -> ReplicaState? { node.roles.quietState }

    /// Where the coordinator and the participants can be killed.
    public static var crashPoints: [CrashPoint] {
        [
            CrashPoint("prepare-sent", "coordinator: PREPARE has been sent, no vote is in"),
            CrashPoint("votes-in", "coordinator: all have voted yes, nothing is decided"),
            CrashPoint("delegated", "coordinator: a participant is to decide, and doesn't know yet"),
            CrashPoint("decided", "coordinator: the decision is being written; no participant knows it yet"),
            CrashPoint(
                "outcome-sent", "coordinator: the decision is durable and sent, not all have acknowledged it"),
            CrashPoint("prepared", "participant: the prepare record is being written, the vote isn't sent"),
            CrashPoint("voted", "participant: a yes vote has been sent, the outcome isn't known"),
            CrashPoint("executed", "participant: it has applied the outcome, which isn't on disk"),
        ]
    }

    public static var invariants: [InvariantCheck<TwoPhaseCommit>] {
        .ofCommitProtocols(\.roles.participant.shard)
    }
}
