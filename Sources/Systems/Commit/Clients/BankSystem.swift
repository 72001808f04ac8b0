import ProtocolKit
import Workload

/// A bank whose first nodes coordinate transactions. The others are participants and keep the accounts.
public protocol BankSystem: ClusterSystem
where
    Client == BankClient<Node>, ProvidedService == BankService, Node.Request: RequestEnvelope,
    Node.Request.Content == BankRequest, Node.Response == BankResponse
{}

extension BankSystem {
    /// The first node coordinates.
    public func role(of node: NodeID, nodes: Int) -> String? { node == NodeID(0) ? "coordinator" : "participant" }

    /// Clients talk to the first node.
    public static func seat(ofClient number: Int, nodes: Int) -> NodeID? { NodeID(0) }
}

extension BankSystem where Node.Request == CommitRequest {
    /// Two-phase locking under an atomic commit protocol.
    public var promise: TransactionPromise { TransactionPromise(atomicity: .atomic, isolation: .serializable) }

    /// A client of the coordinator. It asks for the outcome of a transfer whose answer is lost.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> BankClient<Node> {
        BankClient(
            members: [NodeID(0)], preferred: NodeID(0), timeoutNanoseconds: timeoutNanoseconds,
            question: CommitRequest.outcome)
    }
}

extension BankSystem where Node.Request == LongLivedRequest {
    /// A transaction that can't be finished is compensated. Others see its intermediate states.
    public var promise: TransactionPromise {
        TransactionPromise(atomicity: .compensated, isolation: .readUncommitted)
    }

    /// A client of the first node.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> BankClient<Node> {
        BankClient(members: [NodeID(0)], preferred: NodeID(0), timeoutNanoseconds: timeoutNanoseconds)
    }

    /// The cost of asking all participants for the sums of their accounts. Without locks, these aren't read at one
    /// instant.
    static func auditCost(participants: Int) -> OperationCost {
        OperationCost(
            kind: "audit", messageDelays: 4, messages: 2 * participants, syncDelays: 0, syncs: 0, disksBusy: 0)
    }

    /// Short timeouts and checkpoint intervals, which make rollbacks and checkpoints frequent.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        var options: [(name: String, value: String)] = []
        if random.chance(0.75) { options.append(("step-timeout", "\(10 << random.below(6))")) }
        if random.chance(0.5) { options.append(("checkpoint", "50")) }
        return VariantOptions(options)
    }
}
