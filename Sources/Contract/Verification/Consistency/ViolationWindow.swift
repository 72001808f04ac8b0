/// A minimised set of operations that violates a model which ignores real time and the order of responses.
struct ViolationWindow {
    private var operations: [KeyValueOperation]
    private var caveat: ConsistencyViolation.Caveat?

    private static let patience = Duration.seconds(1)

    /// The window of the few operations with which a checker has proved a violation on one key.
    ///
    /// - Parameter judge: a fast check of the operations of some keys.
    init(witnesses: [KeyValueOperation], in group: KeyGroup, judge: ([KeyGroup]) -> KeyJudgement) {
        var shown: Set<KeyValueOperation> = []
        let distinct = witnesses.filter { shown.insert($0).inserted }
        var hiddenValues: Set<UInt64> = []
        for position in 0..<group.count where group[position].writes && !shown.contains(group[position]) {
            hiddenValues.insert(group[position].valueLeft)
        }
        let relied = distinct.map { Self.weakened($0, without: hiddenValues) }
        let kept = Self.reduced(relied, judge)
        operations = kept.map { distinct[$0] }
        let written = Set(operations.filter(\.writes).map(\.valueLeft) + [ValueIdentity.absent])
        if kept.contains(where: { relied[$0].kind != distinct[$0].kind && !written.contains(distinct[$0].result) }) {
            caveat = .earlierWrites
        }
    }

    /// The window of keys for which a search has found no order.
    ///
    /// - Parameter stuck: the operations at which the search ended. They prove nothing, and are only the last resort.
    init(searched groups: [KeyGroup], stuck: [KeyValueOperation], judge: ([KeyGroup]) -> KeyJudgement) {
        let all = groups.flatMap { group in (0..<group.count).map { group[$0] } }
        operations = Self.reduced(all, judge).map { all[$0] }
        guard operations.count > ConsistencyViolation.mostShown, !stuck.isEmpty else { return }
        operations = stuck
        caveat = .unreduced
    }

    /// An update without its condition or answer, if a hidden write may explain that. Otherwise the update would look
    /// wrong by itself, and the reduction would drop the real violation.
    private static func weakened(_ operation: KeyValueOperation, without hiddenValues: Set<UInt64>) -> KeyValueOperation
    {
        var weak = operation
        switch operation.kind {
        case .compareAndSet where operation.writes && hiddenValues.contains(operation.result):
            weak.kind = .put
            weak.result = 0
        case .delete, .increment, .append:
            if !hiddenValues.isEmpty { weak.result = KeyValueOperation.unreported }
        default: break
        }
        return weak
    }

    private static func reduced(_ operations: [KeyValueOperation], _ judge: ([KeyGroup]) -> KeyJudgement) -> [Int] {
        WindowReduction(operations, deadline: ContinuousClock.now + patience) {
            if case .violated = judged($0, judge) { true } else { false }
        }.kept
    }

    private static func judged(
        _ operations: [KeyValueOperation], _ judge: ([KeyGroup]) -> KeyJudgement
    ) -> KeyJudgement {
        operations.withUnsafeBufferPointer { operations in
            operations.withKeyGroups { $0.isEmpty ? .holds : judge($0) }
        }
    }

    func violation(of model: ConsistencyModel, key: UInt32?, _ reason: String) -> ConsistencyViolation {
        let sorted = operations.sorted {
            ($0.invokedNanoseconds, $0.returnedNanoseconds) < ($1.invokedNanoseconds, $1.returnedNanoseconds)
        }
        let last = sorted.filter { $0.observes }.max { $0.returnedNanoseconds < $1.returnedNanoseconds }
        var violation = ConsistencyViolation(
            model: model, key: key, reason: reason, operations: sorted, offender: caveat == .unreduced ? nil : last)
        violation.caveat = caveat
        return violation
    }
}
