import ByteCoding

/// The outcome of a transaction's attempts.
public struct TransactionResult: Sendable {
    /// Why each attempt aborted, in order.
    public var aborts: [AbortCause] = []
    /// The answers to the steps of the attempt that committed; a write's is empty.
    public var answers: [StoredValue] = []
    /// Whether the last attempt committed.
    public var isCommitted = false
    /// By step, the elements just before those that its answer keeps, if no earlier answer has had them.
    ///
    /// Appends that take effect after their timeouts have no answers to show them.
    package var earlierElements: [Int: [Int64]] = [:]

    /// The state before the first attempt.
    public init() {}
}

/// Why an attempt of a transaction aborted.
public enum AbortCause: UInt8, CaseIterable, Sendable, WireCase {
    /// Another transaction held a lock, and the policy didn't allow a wait.
    case lockConflict = 1
    /// An older transaction took its lock.
    case wounded
    /// A key that it had read has changed, or was locked at validation.
    case validation
    /// A key that it writes was written after its snapshot.
    case writeConflict
    /// Its reads and writes might have closed a cycle.
    case serialization
    /// The server found it in a cycle of waits.
    case deadlock
    /// It was open for too long, or its snapshot has been collected.
    case tooOld
    /// It has too many steps, or the store has too many keys.
    case tooLarge
    /// A node didn't answer in time, or had lost the transaction.
    case unavailable

    /// The word after `ABORTED`.
    public var word: String {
        switch self {
        case .lockConflict: "lock-conflict"
        case .writeConflict: "write-conflict"
        case .tooOld: "too-old"
        case .tooLarge: "too-large"
        default: "\(self)"
        }
    }
}
