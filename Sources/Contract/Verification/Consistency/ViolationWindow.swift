/// A minimised set of operations that violates a model which ignores real time and the order of responses.
struct ViolationWindow {
    private let operations: [KeyValueOperation]
    private let offender: KeyValueOperation?

    private static let patience = Duration.seconds(1)

    /// - Parameter judge: a fast check of the operations of some keys.
    init(_ window: [KeyValueOperation], judge: ([KeyGroup]) -> KeyJudgement) {
        var seen: Set<KeyValueOperation> = []
        let distinct = window.filter { seen.insert($0).inserted }
        let reduction = WindowReduction(distinct, deadline: ContinuousClock.now + Self.patience) {
            if case .violated = Self.judged($0, judge) { true } else { false }
        }
        operations = reduction.kept.map { distinct[$0] }.sorted {
            ($0.invokedNanoseconds, $0.returnedNanoseconds) < ($1.invokedNanoseconds, $1.returnedNanoseconds)
        }
        offender = operations.filter { $0.observes }.max { $0.returnedNanoseconds < $1.returnedNanoseconds }
    }

    private static func judged(
        _ operations: [KeyValueOperation], _ judge: ([KeyGroup]) -> KeyJudgement
    ) -> KeyJudgement {
        operations.withUnsafeBufferPointer { operations in
            operations.withKeyGroups { $0.isEmpty ? .holds : judge($0) }
        }
    }

    func violation(of model: ConsistencyModel, key: UInt32?, _ reason: String) -> ConsistencyViolation {
        ConsistencyViolation(model: model, key: key, reason: reason, operations: operations, offender: offender)
    }
}
