import ProtocolKit

/// The guarantees of a bank's transactions.
public struct TransactionPromise: ServicePromise {
    /// How a transaction that can't complete is undone.
    public enum Atomicity: String, Sendable {
        /// The transaction takes effect entirely or not at all.
        case atomic
        /// The parts that have happened are compensated later, as in a saga.
        case compensated
    }

    /// The isolation level.
    public enum Isolation: String, Sendable {
        /// Transactions have the same effect as if they ran one after the other.
        case serializable
        /// Each transaction reads a state in which no other is half done.
        case snapshot
        /// Transactions read only committed data, but may see just a part of another transaction's writes.
        case readCommitted = "read committed"
        /// Transactions may see others half done.
        case readUncommitted = "read uncommitted"

        /// Whether a transaction that reads all accounts is guaranteed to see no partial transfer.
        var hidesHalfDone: Bool { self == .serializable || self == .snapshot }
    }

    /// The outcome of a transaction that can't be completed.
    public var atomicity: Atomicity
    /// The isolation between concurrent transactions.
    public var isolation: Isolation
    /// Whether a database holds each new balance against a constraint of ours. Any refused overdraft then tests it.
    let hasBalanceConstraint: Bool
    /// Whether payees may spend money before the payer's funds are checked.
    package var creditsPayeesFirst = false

    package init(atomicity: Atomicity, isolation: Isolation, hasBalanceConstraint: Bool = false) {
        self.atomicity = atomicity
        self.isolation = isolation
        self.hasBalanceConstraint = hasBalanceConstraint
    }

    /// `atomic, serializable`.
    public var name: String { "\(atomicity.rawValue), \(isolation.rawValue)" }

    /// The name without an isolation level that no audit has tested.
    public func name(shownBy verdicts: [JudgedProperty]) -> String {
        let isTested = verdicts.contains { $0.property == IsolationEvidence.property }
        return isolation.hidesHalfDone && !isTested ? atomicity.rawValue : name
    }
}
