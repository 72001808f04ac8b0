import Verification

/// The weaker models by brute force: tries every order and every subset of the unanswered operations.
enum BruteForceConsistency {
    static func holds(_ model: ConsistencyModel, _ history: [KeyValueOperation]) -> Bool {
        let history = history.filter { $0.outcome != .failed }
        let byKey = Dictionary(grouping: history, by: \.key).values
        switch model {
        case .linearizable: return BruteForce.isLinearizable(history)
        case .sequential: return isSequential(history)
        case .regular: return byKey.allSatisfy { isWritten($0, inRealTime: true) && isRegular($0) }
        case .session: return byKey.allSatisfy(isSequential)
        case .eventual: return byKey.allSatisfy { isWritten($0, inRealTime: false) }
        }
    }

    // MARK: Sequential

    private static func isSequential(_ operations: [KeyValueOperation]) -> Bool {
        BruteForce.hasOrder(operations) { $0.client == $1.client && $0.precedes($1) }
    }

    // MARK: Eventual

    /// Whether every value seen or removed was written; with `inRealTime`, by a write that had begun. Registers only.
    private static func isWritten(_ operations: [KeyValueOperation], inRealTime: Bool) -> Bool {
        operations.allSatisfy { read in
            let begun = operations.filter {
                writes($0) && (!inRealTime || $0.invokedNanoseconds <= read.returnedNanoseconds)
            }
            if read.kind == .delete, read.hasReturned, read.result == 1 {
                return begun.contains { left($0) != ValueIdentity.absent }
            }
            guard let value = seen(read), value != ValueIdentity.absent else { return true }
            return begun.contains { left($0) == value }
        }
    }

    private static func writes(_ operation: KeyValueOperation) -> Bool {
        operation.kind != .get && operation.outcome != .mismatch
    }

    private static func left(_ operation: KeyValueOperation) -> UInt64 {
        operation.kind == .delete ? ValueIdentity.absent : operation.argument
    }

    private static func seen(_ operation: KeyValueOperation) -> UInt64? {
        guard operation.hasReturned, operation.result != KeyValueOperation.unreported else { return nil }
        return switch operation.kind {
        case .get: operation.result
        case .compareAndSet where operation.outcome == .ok: operation.result
        case .delete where operation.result == 0: ValueIdentity.absent
        default: nil
        }
    }

    // MARK: Regular

    private static func isRegular(_ operations: [KeyValueOperation]) -> Bool {
        let writes = operations.filter(Self.writes)
        let reads = operations.filter { seen($0) != nil }
        guard reads.allSatisfy({ isWeaklyRegular($0, writes) }) else { return false }
        let values = writes.map(left)
        let isTold = Set(values).count == values.count && !values.contains(ValueIdentity.absent)
        return !isTold || hasWriteOrder(writes, reads)
    }

    /// Some order of the writes and the read keeps real time, and the read returns the latest value in it.
    private static func isWeaklyRegular(_ read: KeyValueOperation, _ writes: [KeyValueOperation]) -> Bool {
        let others = writes.filter { $0 != read }
        let initial = !others.contains { $0.precedes(read) } && seen(read) == ValueIdentity.absent
        return initial
            || others.contains { write in
                left(write) == seen(read) && !read.precedes(write)
                    && !others.contains { write.precedes($0) && $0.precedes(read) }
            }
    }

    /// One order of the writes that keeps real time, from which each read's order follows: the writes that began before
    /// the read ended, in that order, with the read somewhere among them where it keeps real time.
    private static func hasWriteOrder(_ writes: [KeyValueOperation], _ reads: [KeyValueOperation]) -> Bool {
        permutations(writes) { order in
            reads.allSatisfy { read in
                let relevant = order.filter { !read.precedes($0) }
                return (0...relevant.count).contains { place in
                    guard !relevant[place...].contains(where: { $0.precedes(read) }) else { return false }
                    let last = relevant[..<place].last
                    return seen(read) == (last.map(left) ?? ValueIdentity.absent) && last != read
                }
            }
        }
    }

    private static func permutations(
        _ writes: [KeyValueOperation], _ body: ([KeyValueOperation]) -> Bool
    ) -> Bool {
        func extend(_ order: [KeyValueOperation], _ left: [KeyValueOperation]) -> Bool {
            if left.allSatisfy({ !$0.hasReturned }), body(order) { return true }
            return left.indices.contains { index in
                guard !left.contains(where: { $0.precedes(left[index]) }) else { return false }
                var rest = left
                return extend(order + [rest.remove(at: index)], rest)
            }
        }
        return extend([], writes)
    }
}
