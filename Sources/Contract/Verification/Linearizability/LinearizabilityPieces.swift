/// Checks linearizability piece by piece, so that a long run needs no more memory than a short one.
///
/// A piece ends when no operation is in flight and every key has been read. Linearizability is local (Herlihy & Wing
/// 1990, theorem 1), so each key is cut independently. The last read gives the piece's final value, and later results
/// depend on nothing else. So a key's history is linearizable exactly if the piece is linearizable and the rest,
/// starting from that value, is too. A single write of the value then replaces the piece.
///
/// Only operations without an answer cross a cut, since they may take effect at any later time, once:
///
/// - An operation that is needed to explain the piece's results has taken effect, and is dropped.
/// - The others are carried over, if the piece can be explained without any of them. If one of them did take effect
///   within the piece, later results can be explained without it too.
/// - If different subsets explain the piece, the cut isn't exact and all the key's operations are kept. The same
///   applies to a key that wasn't read or couldn't be checked within the budget.
public struct LinearizabilityPieces: Sendable {
    /// The client number of the synthetic writes that replace earlier pieces.
    static let keeper = UInt16.max

    /// How many pieces have been judged.
    public private(set) var count = 0
    private var violation: Verdict?
    private var evidence = HistoryEvidence()

    /// Creates a checker with no pieces.
    public init() {}

    /// Checks a piece together with the operations carried over from earlier pieces.
    ///
    /// - Parameter history: the result of the previous call, plus all operations sent since. An operation sent before
    ///   the last read of its key began must not return later.
    /// - Returns: the operations to carry over, usually one write for each key that has a value.
    public mutating func settle(
        _ history: [KeyValueOperation], budget: LinearizabilityChecker.Budget = .init()
    ) -> [KeyValueOperation] {
        count += 1
        if violation != nil { return [] }
        return history.withUnsafeBufferPointer { operations in
            if evidence.add(operations) != nil { return history }
            let deadline = ContinuousClock.now + budget.time
            var kept: [KeyValueOperation] = []
            operations.withKeyGroups { groups in
                for (position, group) in groups.enumerated() {
                    let now = ContinuousClock.now
                    let share = max(.zero, deadline - now) / (groups.count - position)
                    let cut = KeyCut(group: group, deadline: now + share, memoBytes: budget.memoBytes)
                    switch cut.outcome {
                    case .settled(let few): kept += few
                    case .open: kept += (0..<group.count).lazy.map { group[$0] }
                    case .violated(let finding):
                        violation = Self.verdict(finding, isFirstPiece: count == 1)
                        kept = []
                        return
                    }
                }
            }
            return kept
        }
    }

    /// The verdict on the whole history.
    ///
    /// - Parameter rest: the operations carried over from the last cut, plus all operations sent since.
    public func verdict(on rest: [KeyValueOperation], budget: LinearizabilityChecker.Budget = .init()) -> Verdict {
        if let violation { return violation }
        return rest.withUnsafeBufferPointer { operations in
            var evidence = evidence
            if let reason = evidence.add(operations) ?? evidence.reasonNotToJudge { return .unknown(reason: reason) }
            return operations.withKeyGroups {
                Self.verdict(LinearizabilityChecker.check($0, budget), isFirstPiece: count == 0)
            }
        }
    }

    private static func verdict(_ finding: ConsistencyFinding, isFirstPiece: Bool) -> Verdict {
        guard case .violated(let violation) = finding, !isFirstPiece else { return finding.verdict() }
        var counterexample = violation.counterexample()
        if violation.operations.contains(where: { $0.client == keeper }) {
            for place in counterexample.events.indices
            where counterexample.events[place].actor == HistoryNames.numbers.actor(keeper) {
                counterexample.events[place].actor = "pause"
            }
            counterexample.notes.append("  'pause' represents the key's value at the last pause of the load")
        } else if violation.operations.count == 1 {
            // A stale read looks like this, because the write that it saw was discarded with its piece.
            counterexample.notes.append("  or the value was written and overwritten before the last pause of the load")
        }
        return .violated(counterexample)
    }
}

/// One key's operations up to a cut.
private struct KeyCut {
    enum Outcome {
        /// The operations are linearizable, and these are all that later answers can depend on.
        case settled([KeyValueOperation])
        /// The operations must be kept.
        case open
        case violated(ConsistencyFinding)
    }

    let group: KeyGroup
    /// The deadline for all checks of this key together.
    let deadline: ContinuousClock.Instant
    let memoBytes: Int

    /// The maximum number of operations to try omitting one by one. Each try checks all the others again.
    private static let mostTried = 16

    private var operations: UnsafeBufferPointer<KeyValueOperation> { group.operations }
    private var indices: UnsafeBufferPointer<UInt32> { group.indices }

    var outcome: Outcome {
        guard let read = lastRead else { return .open }
        let unanswered = indices.filter { !operations[Int($0)].hasReturned }
        let effective = effective(among: unanswered)
        var idle = unanswered.filter { !effective.contains($0) }
        let finding = finding(without: idle)
        if case .unknown = finding { return .open }
        if case .violated = finding {
            if idle.isEmpty { return .violated(finding) }
            let whole = self.finding(without: [])
            if case .violated = whole { return .violated(whole) }
            guard whole == .correct, idle.count <= Self.mostTried else { return .open }
            let findings = idle.map { self.finding(without: [$0]) }
            guard findings.allSatisfy({ if case .unknown = $0 { false } else { true } }) else { return .open }
            idle = zip(idle, findings).filter { $0.1 == .correct }.map(\.0)
            guard self.finding(without: idle) == .correct else { return .open }
        }
        return .settled(standIn(for: read) + idle.map { operations[Int($0)] })
    }

    private func finding(without left: [UInt32]) -> ConsistencyFinding {
        let budget = LinearizabilityChecker.Budget(time: max(.zero, deadline - .now), memoBytes: memoBytes)
        if left.isEmpty { return LinearizabilityChecker.check([group], budget) }
        let left = Set(left)
        return indices.filter { !left.contains($0) }.withUnsafeBufferPointer {
            LinearizabilityChecker.check([KeyGroup(operations: operations, indices: $0)], budget)
        }
    }

    /// The read that began after all other completed operations had returned, if any.
    private var lastRead: KeyValueOperation? {
        var last: UInt32?
        for index in indices where operations[Int(index)].kind == .get {
            let begun = operations[Int(index)].invokedNanoseconds
            if last.map({ operations[Int($0)].invokedNanoseconds < begun }) ?? true { last = index }
        }
        guard let last else { return nil }
        let read = operations[Int(last)]
        let isLast = indices.allSatisfy { index in
            index == last || !operations[Int(index)].hasReturned || operations[Int(index)].precedes(read)
        }
        return isLast ? read : nil
    }

    /// The unanswered writes that must have taken effect: each is the only write of a value that was observed, or that
    /// another such write expected.
    private func effective(among unanswered: [UInt32]) -> Set<UInt32> {
        if unanswered.isEmpty { return [] }
        let kinds = OperationKinds(group)
        guard kinds.increments + kinds.appends + kinds.concatenations == 0 else { return [] }
        var makers: [UInt64: (index: UInt32, count: Int)] = [:]
        for index in unanswered { makers[operations[Int(index)].valueLeft] = (index, 0) }
        makers[ValueIdentity.absent] = nil
        var seen: [UInt64] = []
        for index in indices {
            let operation = operations[Int(index)]
            if operation.writes { makers[operation.valueLeft]?.count += 1 }
            if let value = KeyValueModel.neededState(operation), makers[value] != nil { seen.append(value) }
        }
        var effective: Set<UInt32> = []
        while let value = seen.popLast() {
            guard let maker = makers[value], maker.count == 1, effective.insert(maker.index).inserted else { continue }
            let operation = operations[Int(maker.index)]
            if operation.kind == .compareAndSet { seen.append(operation.result) }
        }
        return effective
    }

    /// A synthetic write of the value that was read, ordered before all later operations; none for an absent key.
    private func standIn(for read: KeyValueOperation) -> [KeyValueOperation] {
        if read.result == ValueIdentity.absent { return [] }
        let span: KeyValueOperation.Span = (read.invokedNanoseconds, read.invokedNanoseconds)
        let kinds = OperationKinds(group)
        // Use an increment for a counter, because a history of only increments is faster to check.
        if kinds.increments == kinds.writes, let sum = ValueIdentity.integerValue(read.result), sum > 0 {
            return [.increment(read.key, adding: sum, returning: sum, by: LinearizabilityPieces.keeper, span)]
        }
        return [.put(read.key, read.result, by: LinearizabilityPieces.keeper, span)]
    }
}
