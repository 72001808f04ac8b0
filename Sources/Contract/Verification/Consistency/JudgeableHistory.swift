/// Tracks whether a history has a read and a write. Without both it can't reveal a fault.
struct HistoryEvidence: Sendable {
    private var hasObserved = false
    private var hasWritten = false

    /// Adds operations.
    ///
    /// - Returns: the reason if the operations are malformed or too many to check, otherwise `nil`.
    mutating func add(_ operations: UnsafeBufferPointer<KeyValueOperation>) -> String? {
        if operations.count >= Int(Int32.max) { return "more than 2^31 operations in one history" }
        for operation in operations where operation.outcome != .failed {
            if operation.hasReturned, operation.returnedNanoseconds < operation.invokedNanoseconds {
                return "\(operation) of client \(operation.client) returned before it was invoked"
            }
            hasObserved = hasObserved || operation.observes
            // An observed value counts as a write, so that a read of a value that was never written is still checked.
            hasWritten =
                hasWritten || operation.writes || operation.valueSeen.map { $0 != ValueIdentity.absent } ?? false
        }
        return nil
    }

    /// The reason why the operations added so far prove nothing, or `nil`.
    var reasonNotToJudge: String? {
        if !hasObserved { return "nothing was observed: no read and no other informative result" }
        if !hasWritten { return "nothing was written" }
        return nil
    }
}

extension UnsafeBufferPointer<KeyValueOperation> {
    /// Why a history can't be judged by any model, or `nil`: it is empty, malformed, or could not have shown a fault.
    var reasonNotToJudge: String? {
        if isEmpty { return "the history is empty" }
        var evidence = HistoryEvidence()
        return evidence.add(self) ?? evidence.reasonNotToJudge
    }
}

extension KeyValueOperation {
    /// Whether the result reveals anything about the state.
    var observes: Bool {
        guard hasReturned else { return false }
        return switch kind {
        case .get, .compareAndSet: true
        case .put, .concatenate: false
        case .delete, .increment, .append: result != Self.unreported
        }
    }

    /// Whether the operation may change the state.
    var writes: Bool { kind != .get && outcome != .mismatch && outcome != .failed }

    /// Whether the operation was answered, and the answer was recorded.
    var isTold: Bool { hasReturned && (result != Self.unreported || kind == .put || kind == .concatenate) }
}
