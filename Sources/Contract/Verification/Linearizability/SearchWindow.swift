/// Reduces a key's non-linearizable history to a readable size, in three steps that each preserve the violation:
///
/// 1. Cut off the end after the furthest event that the search reached. Because the search looks ahead, the cut may
///    have to move later until the prefix is non-linearizable. Operations in flight there count as unanswered.
/// 2. Cut off the beginning as long as the rest is non-linearizable for *every* initial value. The values tried are
///    those that some operation needs, plus one that none needs. Operations in flight at the cut may have taken effect
///    before it.
/// 3. Remove unnecessary operations from the rest (``WindowReduction``).
struct SearchWindow {
    /// The operations to show, as they were recorded, in order of invocation.
    private(set) var operations: [KeyValueOperation] = []
    /// The first operation whose result no order can explain.
    private(set) var offender: KeyValueOperation?
    /// Whether the beginning was cut off.
    private(set) var isCut = false
    private(set) var caveat: ConsistencyViolation.Caveat?

    private static let patience = Duration.seconds(1)
    private static let shown = 24
    private static let longestCut = 256

    /// An operation as recorded, and the possibly weaker form that the proof relies on.
    private struct Part {
        var recorded: KeyValueOperation
        var relied: KeyValueOperation
    }

    /// The window of a history whose search got no further than `event`.
    init(_ history: SearchHistory, upTo event: Int) {
        if let pair = Self.equalCounts(history.recorded) {
            operations = pair
            offender = pair.max { $0.returnedNanoseconds < $1.returnedNanoseconds }
            isCut = true
            return
        }
        let all = history.recorded.map { Part(recorded: $0, relied: $0) }
        let deadline = ContinuousClock.now + Self.patience
        let ends = [0, 4, 12, 28, 60, 124].map { min(event + $0, history.events.count - 1) }
        let prefixes = ends.map { Self.parts(all, until: history.events[$0].time) }
        for prefix in prefixes {
            guard let rest = Self.cut(prefix, deadline) else { continue }
            self = SearchWindow(rest, isCut: true)
            return
        }
        for prefix in prefixes where ContinuousClock.now < deadline {
            guard Self.isViolated(prefix.map(\.relied), isCut: false, within: Self.patience / 4) else { continue }
            self = SearchWindow(prefix, isCut: false)
            return
        }
        // Minimisation ran out of time. Show the last operations before the search got stuck.
        operations = prefixes[0].suffix(Self.shown).map(\.recorded)
        caveat = .unreduced
    }

    /// The window of a few operations that are known to be wrong by themselves.
    ///
    /// - Parameter relied: returns the form of an operation that the proof relies on.
    init(witnesses: [KeyValueOperation], relied: (KeyValueOperation) -> KeyValueOperation) {
        var seen: Set<KeyValueOperation> = []
        let distinct = witnesses.filter { seen.insert($0).inserted }
            .sorted {
                ($0.invokedNanoseconds, $0.returnedNanoseconds) < ($1.invokedNanoseconds, $1.returnedNanoseconds)
            }
        self.init(distinct.map { Part(recorded: $0, relied: relied($0)) }, isCut: false)
    }

    /// The window of operations that are wrong by themselves.
    private init(_ all: [Part], isCut: Bool) {
        self.isCut = isCut
        let reduction = WindowReduction(all.map(\.relied), deadline: ContinuousClock.now + Self.patience) {
            Self.isViolated($0, isCut: isCut)
        }
        let parts = reduction.kept.map { all[$0] }
        operations = parts.map(\.recorded)
        offender = Self.offender(parts, isCut: isCut)
        if parts.contains(where: { $0.relied.kind != $0.recorded.kind }) { caveat = .earlierWrites }
    }

    /// Two updates with the same answer, of a counter or a list that only grows. The history of such a key can't be cut.
    private static func equalCounts(_ operations: some Sequence<KeyValueOperation>) -> [KeyValueOperation]? {
        let writes = operations.filter(\.writes)
        let isCounter = writes.allSatisfy { $0.kind == .increment && Int64(bitPattern: $0.argument) > 0 }
        guard isCounter || writes.allSatisfy({ $0.kind == .append }) else { return nil }
        var byAnswer: [UInt64: KeyValueOperation] = [:]
        for write in writes where write.isTold {
            if let other = byAnswer.updateValue(write, forKey: write.result), other != write { return [other, write] }
        }
        return nil
    }

    /// The operations as they were known at time `end`.
    private static func parts(_ all: [Part], until end: UInt64) -> [Part] {
        all.compactMap { part in
            let operation = part.relied
            guard operation.invokedNanoseconds <= end else { return nil }
            guard operation.hasReturned, operation.returnedNanoseconds > end else { return part }
            // An unanswered read carries no information, but an unanswered write may have happened.
            return KeyValueModel.isReadOnly(operation)
                ? nil : Part(recorded: part.recorded, relied: operation.withoutAnswer)
        }
    }

    // MARK: Cutting

    /// The shortest suffix that is non-linearizable for every initial value, found by doubling and then bisecting.
    private static func cut(_ parts: [Part], _ deadline: ContinuousClock.Instant) -> [Part]? {
        // These operations depend on the previous value, so there are too many initial values to try.
        guard !parts.contains(where: { [.increment, .append, .concatenate].contains($0.relied.kind) }) else {
            return nil
        }
        func end(_ length: Int) -> [Part]? {
            let start = parts[parts.count - length].relied.invokedNanoseconds
            let rest = parts.compactMap { part in
                part.relied.rest(from: start).map { Part(recorded: part.recorded, relied: $0) }
            }
            return isViolated(rest.map(\.relied), isCut: true) ? rest : nil
        }
        var (tooShort, length) = (0, 1)
        var found: [Part]?
        while found == nil, length < min(parts.count, Self.longestCut), ContinuousClock.now < deadline {
            found = end(length)
            if found == nil { (tooShort, length) = (length, 2 * length) }
        }
        while found != nil, length - tooShort > 1, ContinuousClock.now < deadline {
            let middle = (tooShort + length) / 2
            if let shorter = end(middle) {
                (found, length) = (shorter, middle)
            } else {
                tooShort = middle
            }
        }
        return found
    }

    /// The initial states to try: absent or, after a cut, every needed state plus one that no operation needs.
    private static func beginnings(_ operations: [KeyValueOperation], isCut: Bool) -> [UInt64] {
        guard isCut else { return [ValueIdentity.absent] }
        let needed = Set(
            operations.compactMap { $0.kind == .compareAndSet ? $0.result : KeyValueModel.neededState($0) })
        return needed.union([ValueIdentity.absent, ValueIdentity.foreign(digest: 1 << 62)]).sorted()
    }

    private static func isViolated(
        _ operations: [KeyValueOperation], from state: UInt64, within limit: Duration
    ) -> Bool {
        let indices = (0..<UInt32(operations.count)).map { $0 }
        return operations.withUnsafeBufferPointer { operations in
            indices.withUnsafeBufferPointer { indices in
                let group = KeyGroup(operations: operations, indices: indices)
                var search = LinearizationSearch(
                    SearchHistory(group, kinds: OperationKinds(group)), from: state,
                    deadline: ContinuousClock.now + limit, memoBytes: 16 << 20)
                if case .violated = search.run() { return true }
                return false
            }
        }
    }

    private static func isViolated(
        _ operations: [KeyValueOperation], isCut: Bool, within limit: Duration = .milliseconds(50)
    ) -> Bool {
        beginnings(operations, isCut: isCut).allSatisfy { isViolated(operations, from: $0, within: limit) }
    }

    /// The first operation whose response makes the window non-linearizable.
    private static func offender(_ parts: [Part], isCut: Bool) -> KeyValueOperation? {
        let answered = parts.filter(\.relied.hasReturned)
            .sorted {
                ($0.relied.returnedNanoseconds, $0.relied.observes ? 0 : 1)
                    < ($1.relied.returnedNanoseconds, $1.relied.observes ? 0 : 1)
            }
        return answered.first { part in
            isViolated(Self.parts(parts, until: part.relied.returnedNanoseconds).map(\.relied), isCut: isCut)
        }?.recorded
    }
}

extension KeyValueOperation {
    /// The operation as if it had never been answered.
    fileprivate var withoutAnswer: KeyValueOperation {
        var open = self
        open.outcome = .indeterminate
        open.returnedNanoseconds = Self.never
        return open
    }

    /// The operation in a history that starts at `time`; `nil` if it is irrelevant there.
    fileprivate func rest(from time: UInt64) -> KeyValueOperation? {
        if invokedNanoseconds >= time { return self }
        if hasReturned, returnedNanoseconds < time { return nil }
        return KeyValueModel.isReadOnly(self) ? nil : withoutAnswer
    }
}
