import ProtocolKit
import Verification

/// Paxos Commit over a sharded bank: acceptors, each of which leads transactions, and participants.
public struct PaxosCommitSystem: BankSystem {
    public typealias Node = PaxosCommit

    let settings: PaxosCommitOptions

    public static let descriptor = SystemDescriptor(
        name: "paxos-commit", family: .commit,
        summary: "atomic commit over sharded accounts, decided by a majority of acceptors",
        source: "Gray & Lamport, TODS 31(1), 2006", options: PaxosCommitOptions.self, defaultNodes: 6,
        nodeRange: 2...13
    ).noting(.paxosCommit)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try PaxosCommitOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// There are 2F + 1 acceptors, and one to eight participants beside them.
    public func check(nodes: Int) throws(OptionError) {
        let fitting = settings.acceptors + 1...settings.acceptors + 8
        guard fitting.contains(nodes) else {
            throw .unsuitable(
                "faults=\(settings.faults) takes \(settings.acceptors) acceptors and 1 to 8 participants, so "
                    + "\(fitting.lowerBound) to \(fitting.upperBound) nodes, not \(nodes)", system: "paxos-commit")
        }
    }

    /// An acceptor or a participant.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> PaxosCommit {
        PaxosCommit(id: id, members: members.count, settings: settings)
    }

    /// A client that asks one acceptor, and another one if it can't be reached.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> BankClient<PaxosCommit> {
        let acceptors = Array(members.prefix(settings.acceptors))
        return BankClient(
            members: acceptors, preferred: acceptors[Int(preferred.rawValue) % acceptors.count],
            timeoutNanoseconds: timeoutNanoseconds, question: CommitRequest.outcome)
    }

    /// Any F acceptors may be lost. A participant has the only copy of its accounts.
    public func faultModel(nodes: Int) -> FaultModel {
        let acceptors = 0..<settings.acceptors
        let sets: [Set<Int>] =
            switch settings.faults {
            case 0: []
            case 1: acceptors.map { [$0] }
            default: acceptors.flatMap { first in acceptors.filter { $0 > first }.map { [first, $0] } }
            }
        return FaultModel(tolerated: 0, largerSets: sets)
    }

    /// The first nodes are the acceptors.
    public func role(of node: NodeID, nodes: Int) -> String? {
        Int(node.rawValue) < settings.acceptors ? "acceptor" : "participant"
    }

    /// Equal for all nodes once all outcomes are decided and delivered.
    public static func replicaState(of node: Node) -> ReplicaState? { node.roles.quietState }

    /// The cost of an operation without conflicts, for N participants touched and F faults. The leader is an acceptor,
    /// and F others are used, so that F + 1 hold the votes (Gray & Lamport 2006, section 4.3).
    ///
    /// **A commit**: N PREPARE; a vote from each participant to each of F + 1 acceptors; an answer from each of the F
    /// other acceptors to the leader; N COMMIT. That is NF + F + 3N messages. The delays are request, PREPARE, vote,
    /// the acceptors' answer if F > 0, and reply: 5, or 4. Prepare records and votes are forced one after the other: 2
    /// sync delays, and N + F + 1 syncs. The paper counts one message and one delay less, since there a participant
    /// starts the transaction.
    ///
    /// **The faster variant**: F + 1 acceptors notify each participant, in place of N COMMIT: 2NF + F + 3N messages.
    /// Participants learn the outcome one message delay earlier, but the client doesn't.
    ///
    /// **An abort** because one of N votes no: the refusal is forced and goes to the leader alone, which needs no other
    /// vote: N PREPARE, N − 1 votes to F + 1 acceptors, one refusal, N − 1 ABORT; 4 delays, 1 sync delay, N syncs.
    public func costs(nodes: Int) -> [OperationCost] {
        let (all, faults) = (nodes - settings.acceptors, settings.faults)
        let committed = [("transfer", min(2, all)), ("local", 1), ("payout", all)].map { kind, touched in
            OperationCost(
                kind: kind, outcome: "committed", messageDelays: faults > 0 ? 5 : 4,
                messages: (settings.learnsDirectly ? 2 : 1) * touched * faults + faults + 3 * touched, syncDelays: 2,
                syncs: touched + faults + 1, disksBusy: touched)
        }
        let touched = min(2, all)
        let aborted = OperationCost(
            kind: "overdraft", outcome: "aborted", messageDelays: 4,
            messages: 2 * touched + (touched - 1) * (faults + 1), syncDelays: 1, syncs: touched)
        return committed + [aborted, .reading(all)]
    }

    /// Where the acceptors and the participants can be killed.
    public static var crashPoints: [CrashPoint] {
        [
            CrashPoint("prepare-sent", "leader: PREPARE has been sent, no vote is in"),
            CrashPoint("votes-in", "acceptor: all votes are in and are being written; the leader doesn't know yet"),
            CrashPoint("decided", "leader: a majority has all votes; no participant knows the decision yet"),
            CrashPoint("outcome-sent", "leader: the outcome has been sent, not all have acknowledged it"),
            CrashPoint("prepared", "participant: the prepare record is being written, no vote has been sent"),
            CrashPoint("voted", "participant: its votes have been sent, the outcome isn't known"),
            CrashPoint("executed", "participant: it has applied the outcome, which isn't on disk"),
        ]
    }

    public static var invariants: [InvariantCheck<PaxosCommit>] { .ofCommitProtocols(\.roles.participant.shard) }
}
