/// Minimises a violating history by removing operations that the violation doesn't need.
///
/// Only removals that keep a valid history valid are tried, so a violation in the remainder proves a violation in the
/// whole. Two kinds of operation qualify: read-only operations, and writes of a value that no remaining operation
/// needs, provided every remaining result on that key requires one exact state.
struct WindowReduction {
    /// The indices of the remaining operations.
    private(set) var kept: [Int]
    private let operations: [KeyValueOperation]

    /// Reduces `operations`, for which `isViolated` holds, until no more can be removed or `deadline` passes.
    init(
        _ operations: [KeyValueOperation], deadline: ContinuousClock.Instant,
        isViolated: ([KeyValueOperation]) -> Bool
    ) {
        self.operations = operations
        kept = Array(operations.indices)
        var size = max(1, operations.count / 2)
        while ContinuousClock.now < deadline {
            let before = kept.count
            drop(chunksOf: size, deadline, isViolated)
            if size == 1, kept.count == before { return }
            size = max(1, size / 2)
        }
    }

    /// Whether the operation either ignores the state or requires one exact value.
    private static func isExact(_ operation: KeyValueOperation) -> Bool {
        switch operation.kind {
        case .get, .put: true
        case .compareAndSet: operation.outcome != .mismatch
        case .delete: !operation.isTold
        case .increment, .append, .concatenate: false
        }
    }

    private mutating func drop(
        chunksOf size: Int, _ deadline: ContinuousClock.Instant, _ isViolated: ([KeyValueOperation]) -> Bool
    ) {
        // Go backwards, because later operations usually depend on earlier ones and seldom the reverse.
        var end = kept.count
        while end > 0, ContinuousClock.now < deadline {
            let chunk = max(0, end - size)..<end
            end = chunk.lowerBound
            let droppable = droppable(in: chunk)
            if droppable.isEmpty { continue }
            let rest = kept.filter { !droppable.contains($0) }
            if isViolated(rest.map { operations[$0] }) {
                kept = rest
                end = min(end, kept.count)
            }
        }
    }

    private func droppable(in chunk: Range<Int>) -> Set<Int> {
        let members = Set(kept[chunk])
        var reads = members.filter { KeyValueModel.isReadOnly(operations[$0]) }
        var needed: [UInt32: Set<UInt64>] = [:]
        var inexactKeys: Set<UInt32> = []
        for position in kept where !reads.contains(position) {
            if !Self.isExact(operations[position]) { inexactKeys.insert(operations[position].key) }
            if let value = operations[position].valueNeeded {
                needed[operations[position].key, default: []].insert(value)
            }
        }
        for position in members.subtracting(reads) {
            let operation = operations[position]
            guard !inexactKeys.contains(operation.key), needed[operation.key]?.contains(operation.valueLeft) != true
            else {
                continue
            }
            reads.insert(position)
        }
        return reads
    }
}

extension KeyValueOperation {
    /// The value that the operation requires, either to explain its result or to take effect.
    fileprivate var valueNeeded: UInt64? { kind == .compareAndSet && outcome != .mismatch ? result : valueSeen }
}
