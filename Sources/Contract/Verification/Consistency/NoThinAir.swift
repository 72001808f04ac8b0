/// Checks that every observed value was written, which even an eventually consistent store guarantees.
///
/// Each recorded result is checked separately. A value that was read, or matched by a compare-and-set, must have been
/// written to the key by an operation that wasn't refused. "Absent" is always a valid result. For integers and lists a
/// history records only totals, so they are checked against bounds: an integer lies between the sum of the decrements
/// and the sum of the increments, and a list is no longer than the number of appends. Concatenated strings aren't
/// checked. ``ReplicaConvergence`` checks that replicas eventually agree.
///
/// Models based on real time also require that the write, increment or append began before the read returned. The other
/// models don't, since the clocks of two clients may differ.
enum NoThinAir {
    static func judge(_ group: KeyGroup, inRealTime: Bool) -> KeyJudgement {
        let writes = BegunWrites(group, inRealTime: inRealTime)
        for position in 0..<group.count {
            let operation = group[position]
            guard operation.isTold, let reason = writes.objection(to: operation) else { continue }
            return .violated(reason: reason, window: writes.latecomers(operation) + [operation])
        }
        return .holds
    }
}

/// The writes of a key, by invocation time.
private struct BegunWrites {
    private let group: KeyGroup
    private let inRealTime: Bool
    /// The invocation time of the first write of each value or list piece.
    private var began: ContiguousArray<UInt64> = []
    private var values: ValueTable
    private var hasTexts = false
    /// The sorted invocation times of all writes except deletes.
    private var leaving: [UInt64] = []
    /// The sorted invocation times of appends and of writes that an append may extend.
    private var pieces: [UInt64] = []
    /// The increments by invocation time, with running sums of the positive and of the negative deltas.
    private var increments: [(began: UInt64, up: Int64, down: Int64)] = []

    init(_ group: KeyGroup, inRealTime: Bool) {
        self.group = group
        self.inRealTime = inRealTime
        values = ValueTable(capacity: group.count)
        for position in 0..<group.count where group[position].writes { add(group[position]) }
        leaving.sort()
        pieces.sort()
        increments.sort { $0.began < $1.began }
        for index in increments.indices.dropFirst() {
            increments[index].up = increments[index].up.addingClamped(increments[index - 1].up)
            increments[index].down = increments[index].down.addingClamped(increments[index - 1].down)
        }
    }

    private mutating func add(_ operation: KeyValueOperation) {
        let time = operation.invokedNanoseconds
        switch operation.kind {
        case .get, .delete: return
        case .put, .compareAndSet, .append:
            pieces.append(time)
            let (number, isNew) = values.insert(operation.argument)
            if isNew { began.append(time) } else { began[number] = min(began[number], time) }
        case .concatenate: hasTexts = true
        case .increment:
            let delta = Int64(bitPattern: operation.argument)
            increments.append((time, max(0, delta), min(0, delta)))
        }
        leaving.append(time)
    }

    /// The reason why a recorded result is impossible, or `nil`.
    func objection(to operation: KeyValueOperation) -> String? {
        let ended = inRealTime ? operation.returnedNanoseconds : .max
        switch operation.kind {
        case .put, .concatenate: return nil
        case .get: return objection(toValue: operation.result, by: ended)
        case .compareAndSet:
            return operation.outcome == .mismatch ? nil : objection(toValue: operation.result, by: ended)
        case .delete:
            if operation.result > 1 { return "an answer that no delete can give" }
            return operation.result == 1 && count(leaving, by: ended) == 0
                ? "a delete removed a value before any was written" : nil
        case .increment: return objection(toInteger: operation.result, by: ended)
        case .append:
            let isPossible = operation.result >= 1 && operation.result <= UInt64(count(pieces, by: ended))
            return isPossible ? nil : "a list longer than what had been appended"
        }
    }

    private func objection(toValue value: UInt64, by ended: UInt64) -> String? {
        if value == ValueIdentity.absent || hasTexts { return nil }
        if let number = values.number(of: value) {
            return began[number] > ended ? "a read of a value before its write began" : nil
        }
        if ValueIdentity.isList(value) {
            let appended = count(pieces, by: ended)
            // Lengths are known modulo 2^22 only.
            let isPossible = appended >= 1 << 22 || ValueIdentity.pieceCount(value) <= UInt64(appended)
            return isPossible ? nil : "a list longer than what had been appended"
        }
        if ValueIdentity.integerValue(value) != nil { return objection(toInteger: value, by: ended) }
        return "a read of a value that nobody wrote"
    }

    private func objection(toInteger value: UInt64, by ended: UInt64) -> String? {
        guard let integer = ValueIdentity.integerValue(value) else { return "an increment that answered no integer" }
        let begun = increments.partitioningIndex { $0.began > ended }
        if begun == 0 { return "a read of a value that nobody wrote" }
        let (_, up, down) = increments[begun - 1]
        return (down...up).contains(integer) ? nil : "an integer that the increments begun by then can't reach"
    }

    private func count(_ times: [UInt64], by ended: UInt64) -> Int {
        times.partitioningIndex { $0 > ended }
    }

    /// The writes of the returned value, all of which began too late or were refused.
    func latecomers(_ operation: KeyValueOperation) -> [KeyValueOperation] {
        guard operation.kind == .get || operation.kind == .compareAndSet else { return [] }
        return (0..<group.count).lazy.map { group[$0] }
            .filter { $0.writes && $0.kind != .increment && $0.kind != .concatenate && $0.argument == operation.result }
    }
}

extension Int64 {
    /// Saturating addition.
    fileprivate func addingClamped(_ other: Int64) -> Int64 {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? (other < 0 ? .min : .max) : sum
    }
}
