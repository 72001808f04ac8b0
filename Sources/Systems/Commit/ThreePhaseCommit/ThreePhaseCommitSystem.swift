import ProtocolKit
import Verification

/// Three-phase commit over a sharded bank: one coordinator and the participants.
public struct ThreePhaseCommitSystem: BankSystem {
    public typealias Node = ThreePhaseCommit

    let settings: ThreePhaseOptions

    public static let descriptor = SystemDescriptor(
        name: "3pc", family: .commit,
        summary: "three-phase commit over sharded accounts: doesn't block, and needs bounded delays",
        source: "Skeen 1981; Bernstein, Hadzilacos & Goodman 1987, section 7.5", options: ThreePhaseOptions.self,
        defaultNodes: 4, nodeRange: 2...9
    ).noting(.threePhaseCommit)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try ThreePhaseOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// The coordinator (node 0) or a participant.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> ThreePhaseCommit {
        ThreePhaseCommit(id: id, members: members.count, settings: settings)
    }

    /// Nodes may crash and recover. Links lose nothing, and clocks, messages and nodes are never too slow.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(
            tolerated: 0, links: .reliable, clocks: .steady, delays: settings.isTimingBounded ? .bounded : .any)
    }

    /// Equal for all nodes once all outcomes are decided and delivered.
    public static func replicaState(of node: Node) -> ReplicaState? { node.roles.quietState }

    /// The cost of an operation without conflicts, for N participants touched.
    ///
    /// **A commit**: request, PREPARE, vote, PRE-COMMIT, answer and reply are 6 delays; these and COMMIT are 5N
    /// messages. The prepare records are forced before the votes and the commit record before the reply: 2 sync delays.
    /// The begin record has to be on disk before PRE-COMMIT is sent, two delays later, so no message waits for it: N +
    /// 2 syncs.
    ///
    /// **An abort** because one of N votes no: 4 delays; N PREPARE, N votes, N − 1 ABORT; the begin record and N − 1
    /// prepare records, none of which the reply waits for.
    public func costs(nodes: Int) -> [OperationCost] {
        let all = nodes - 1
        let committed = [("transfer", min(2, all)), ("local", 1), ("payout", all)].map { kind, touched in
            OperationCost(
                kind: kind, outcome: "committed", messageDelays: 6, messages: 5 * touched, syncDelays: 2,
                syncs: touched + 2, disksBusy: touched)
        }
        let touched = min(2, all)
        let aborted = OperationCost(
            kind: "overdraft", outcome: "aborted", messageDelays: 4, messages: 3 * touched - 1, syncDelays: 0,
            syncs: touched)
        return committed + [aborted, .reading(all)]
    }

    /// Where the coordinator and the participants can be killed.
    public static var crashPoints: [CrashPoint] {
        [
            CrashPoint("prepare-sent", "coordinator: PREPARE has been sent, no vote is in"),
            CrashPoint("votes-in", "coordinator: all have voted yes, and none of them knows"),
            CrashPoint("pre-committed", "coordinator: all know that all have voted yes, nothing is decided"),
            CrashPoint("decided", "coordinator: the decision is being written; no participant knows it yet"),
            CrashPoint(
                "outcome-sent", "coordinator: the decision is durable and sent, not all have acknowledged it"),
            CrashPoint("prepared", "participant: the prepare record is being written, the vote isn't sent"),
            CrashPoint("voted", "participant: a yes vote has been sent, the outcome isn't known"),
            CrashPoint("committable", "participant: it knows that all have voted yes"),
            CrashPoint("executed", "participant: it has applied the outcome, which isn't on disk"),
        ]
    }

    public static var invariants: [InvariantCheck<ThreePhaseCommit>] {
        .ofCommitProtocols(\.roles.participant.shard)
    }
}
