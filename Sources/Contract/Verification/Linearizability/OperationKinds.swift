/// Counts of a key's operations by kind, which determine the checking method.
struct OperationKinds {
    var writes = 0
    var deletes = 0
    var increments = 0
    var appends = 0
    var concatenations = 0
    var mismatches = 0
    /// Increments and appends whose result is not known.
    var unreported = 0

    init(_ group: KeyGroup) {
        for position in 0..<group.count { count(group[position]) }
    }

    @inline(__always)
    private mutating func count(_ operation: KeyValueOperation) {
        switch operation.kind {
        case .get: return
        case .put: break
        case .delete: deletes += 1
        case .compareAndSet:
            if operation.outcome == .mismatch {
                mismatches += 1
                return
            }
        case .increment:
            increments += 1
            if !operation.hasReturned || operation.result == KeyValueOperation.unreported { unreported += 1 }
        case .concatenate: concatenations += 1
        case .append:
            appends += 1
            if !operation.hasReturned || operation.result == KeyValueOperation.unreported { unreported += 1 }
        }
        writes += 1
    }
}

/// The states of a key that may recur even though no operation is known to produce them.
struct RecurringStates {
    private let hasIntegers: Bool
    private let hasLists: Bool
    private let hasTexts: Bool

    init(_ operations: [KeyValueOperation], _ kinds: OperationKinds) {
        let onlyGrows =
            kinds.increments == kinds.writes
            && !operations.contains { $0.kind == .increment && Int64(bitPattern: $0.argument) <= 0 }
        hasIntegers = kinds.increments > 0 && kinds.unreported > 0 && !onlyGrows
        let pieces = operations.lazy.filter { $0.kind == .append }.map(\.argument)
        hasLists = Set(pieces).count < pieces.count || pieces.contains(ValueIdentity.absent)
        hasTexts = kinds.concatenations > 0 && kinds.concatenations < kinds.writes
    }

    func contains(_ state: UInt64) -> Bool {
        if ValueIdentity.integerValue(state) != nil, state != ValueIdentity.absent { return hasIntegers }
        return ValueIdentity.isList(state) ? hasLists : hasTexts
    }
}
