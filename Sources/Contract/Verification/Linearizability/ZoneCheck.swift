/// Judges a key whose every written value is distinct, in time O(n log n) whatever the concurrency.
///
/// Source: Gibbons & Korach, "Testing Shared Memories", SIAM J. Comput. 1997, section 4 (read-mapping known). All
/// operations on one value form a *cluster*: its write, then its reads. In a linearization a cluster is contiguous, so
/// only the order of clusters is open. Let f be a cluster's first return and s its last invocation; cluster A must come
/// before B exactly when f(A) < s(B), for then some operation of A ended before one of B began. An order exists exactly
/// when no two clusters must each come before the other: the relation on zones is such that every longer cycle contains
/// one of two. With *forward zones* (f < s) and *backward zones* (s ≤ f) that reads: no two forward zones overlap, and
/// no backward zone lies inside a forward one.
///
/// A compare-and-set that succeeded from e to n ties cluster n directly after cluster e. Such a *chain* is contiguous
/// and its inner order is fixed, so it is one large cluster with one zone, and the same theorem holds. Increments and
/// appends whose results are all known are chains as well.
///
/// - An indeterminate write that was read (or on which an effective compare-and-set rests) happened, with an open end;
///   one that was not is dropped: a linearization stays valid without it.
/// - A mismatched compare-and-set is left out. A violation is still conclusive, but a pass then proves nothing and the
///   result is ``KeyJudgement/notApplicable``.
struct ZoneCheck {
    /// The write of a value and what is known of its readers. Cluster 0 is the initial, absent value.
    struct Cluster {
        var writeInvoked: UInt64
        var firstReturn: UInt64
        var lastInvoked: UInt64
        var value: UInt64
    }

    let group: KeyGroup
    private let kinds: OperationKinds
    private var clusters: ContiguousArray<Cluster>
    private var numbers: ValueTable
    private var readsOfAbsent = false
    /// For each cluster the value that its write replaced, if that is known; empty when there are only plain writes.
    private var replaced: [(cluster: Int, value: UInt64)] = []
    private var listOfCount: [UInt64] = []

    init(_ group: KeyGroup, kinds: OperationKinds) {
        self.group = group
        self.kinds = kinds
        clusters = []
        clusters.reserveCapacity(kinds.writes + 1)
        numbers = ValueTable(capacity: kinds.writes + 1)
    }

    mutating func judge() -> KeyJudgement {
        guard kinds.deletes + kinds.concatenations == 0, prepareLists(), gatherWrites() else { return .notApplicable }
        if let violation = gatherReads() { return violation }
        let judgement = replaced.isEmpty ? judgeClusters() : judgeChains()
        if case .holds = judgement, kinds.mismatches > 0 { return .notApplicable }
        return judgement
    }

    // MARK: Gathering

    /// The value a write replaced and the value it left, as far as known; `nil` for reads and mismatches.
    private func transition(_ operation: KeyValueOperation) -> (from: UInt64?, to: UInt64)? {
        switch operation.kind {
        case .get, .delete, .concatenate: return nil
        case .put: return (nil, operation.argument)
        case .compareAndSet: return operation.outcome == .mismatch ? nil : (operation.result, operation.argument)
        case .increment:
            // Positive deltas only. Otherwise both an absent key and a stored zero could precede the same increment.
            guard Int64(bitPattern: operation.argument) > 0, let after = ValueIdentity.integerValue(operation.result)
            else { return nil }
            let (before, overflow) = after.subtractingReportingOverflow(Int64(bitPattern: operation.argument))
            guard !overflow, before >= -(1 << 61), before < 1 << 61 else { return nil }
            return (before == 0 ? ValueIdentity.absent : ValueIdentity.integer(before), operation.result)
        case .append:
            return (listOfCount[Int(operation.result) - 1], listOfCount[Int(operation.result)])
        }
    }

    /// Whether any increments or appends all have known results and are the only kind of write. For appends, also
    /// computes the list's identity at each length, since the returned counts determine the order.
    private mutating func prepareLists() -> Bool {
        if kinds.increments + kinds.appends == 0 { return true }
        guard kinds.unreported == 0, kinds.increments + kinds.appends == kinds.writes else { return false }
        guard kinds.increments == 0 || kinds.appends == 0 else { return false }
        if kinds.appends == 0 { return true }
        var pieces = [UInt64](repeating: 0, count: kinds.appends)
        for position in 0..<group.count where group[position].kind == .append {
            let count = group[position].result
            guard count >= 1, count <= pieces.count, pieces[Int(count) - 1] == 0 else { return false }
            pieces[Int(count) - 1] = group[position].argument
        }
        guard pieces.count < 1 << 22, !pieces.contains(0) else { return false }
        listOfCount = [ValueIdentity.absent]
        for piece in pieces { listOfCount.append(ValueIdentity.appending(piece, to: listOfCount.last!)) }
        return true
    }

    /// Makes a cluster of each write; false if two wrote the same value, or one wrote "absent".
    private mutating func gatherWrites() -> Bool {
        _ = numbers.insert(ValueIdentity.absent)
        clusters.append(Cluster(writeInvoked: 0, firstReturn: .max, lastInvoked: 0, value: ValueIdentity.absent))
        for position in 0..<group.count {
            let operation = group[position]
            if operation.kind == .get || operation.outcome == .mismatch { continue }
            guard let (from, to) = transition(operation) else { return false }
            let (number, isNew) = numbers.insert(to)
            guard isNew else { return false }
            if let from { replaced.append((number, from)) }
            clusters.append(
                Cluster(
                    writeInvoked: operation.invokedNanoseconds,
                    firstReturn: operation.hasReturned ? operation.returnedNanoseconds : .max,
                    lastInvoked: operation.invokedNanoseconds, value: to))
        }
        return true
    }

    /// Adds every read to its cluster.
    private mutating func gatherReads() -> KeyJudgement? {
        for position in 0..<group.count {
            let operation = group[position]
            guard operation.kind == .get else { continue }
            guard let number = numbers.number(of: operation.result) else {
                return .violated(reason: "a read of a value that nobody wrote", window: [operation])
            }
            if operation.returnedNanoseconds < clusters[number].writeInvoked {
                return .violated(
                    reason: "a read of a value before its write began",
                    window: operations { isWrite($0, of: operation.result) } + [operation])
            }
            if number == 0 { readsOfAbsent = true }
            clusters[number].firstReturn = min(clusters[number].firstReturn, operation.returnedNanoseconds)
            clusters[number].lastInvoked = max(clusters[number].lastInvoked, operation.invokedNanoseconds)
        }
        return nil
    }

    // MARK: Judging

    private func judgeClusters() -> KeyJudgement {
        var order = ZoneOrder(capacity: clusters.count)
        if readsOfAbsent { order.initialLastInvoked = clusters[0].lastInvoked }
        for number in 1..<max(1, clusters.count) {
            order.insert(Zone(clusters[number].firstReturn, clusters[number].lastInvoked, number))
        }
        switch order.conflict() {
        case nil: return .holds
        case .afterInitial(let zone)?:
            return .violated(
                reason: "a read of the initial value after another value was in place",
                window: witnesses([0, zone]))
        case .between(let first, let second)?:
            return .violated(
                reason: "two values that must each come before the other",
                window: witnesses([first, second]))
        }
    }

    private func judgeChains() -> KeyJudgement {
        switch ClusterChains(clusters: clusters, replaced: replaced, numbers: numbers) {
        case .neverWritten(let number, let value):
            return .violated(
                reason: "a successful update that expected \(ValueIdentity.text(value)), which was never there",
                window: witnesses([number]))
        case .replacedTwice(let number, let first, let second):
            return .violated(
                reason: "one value replaced by two successful updates",
                window: witnesses([number, first, second]))
        case .outOfOrder(let chain):
            return .violated(reason: "values that follow each other out of order", window: witnesses(chain))
        case .circular(let chain):
            return .violated(reason: "values that replace each other in a cycle", window: witnesses(chain))
        case .chains(let chains):
            return judge(chains)
        }
    }

    private func judge(_ chains: [[Int]]) -> KeyJudgement {
        var order = ZoneOrder(capacity: chains.count)
        for (position, chain) in chains.enumerated() {
            let firstReturn = chain.reduce(.max) { min($0, clusters[$1].firstReturn) }
            let lastInvoked = chain.reduce(0) { max($0, clusters[$1].lastInvoked) }
            if chain[0] == 0 {
                if readsOfAbsent || chain.count > 1 { order.initialLastInvoked = lastInvoked }
            } else {
                order.insert(Zone(firstReturn, lastInvoked, position))
            }
        }
        switch order.conflict() {
        case nil: return .holds
        case .afterInitial(let chain)?:
            let initial = chains.first { $0[0] == 0 } ?? []
            return .violated(
                reason: "the initial value, or what was made from it, seen after another was in place",
                window: witnesses(conflict(initial, chains[chain])))
        case .between(let first, let second)?:
            return .violated(
                reason: "answers that disagree about the order of two writes",
                window: witnesses(conflict(chains[first], chains[second])))
        }
    }

    // MARK: Windows

    private func isWrite(_ operation: KeyValueOperation, of value: UInt64) -> Bool {
        operation.kind != .get && transition(operation)?.to == value
    }

    private func operations(where isIncluded: (KeyValueOperation) -> Bool) -> [KeyValueOperation] {
        (0..<group.count).lazy.map { group[$0] }.filter(isIncluded)
    }

    /// Short stretches of two chains that must still each come before the other.
    private func conflict(_ first: [Int], _ second: [Int]) -> [Int] {
        let shortened = stretch(of: first, against: second)
        return shortened + stretch(of: second, against: shortened)
    }

    /// The shortest stretch of a chain with a cluster that must precede `rival`, and one that must follow it.
    private func stretch(of chain: [Int], against rival: [Int]) -> [Int] {
        let firstReturn = rival.reduce(.max) { min($0, clusters[$1].firstReturn) }
        let lastInvoked = rival.reduce(0) { max($0, clusters[$1].lastInvoked) }
        var shortest = chain[...]
        var early: Int?
        var late: Int?
        for (place, number) in chain.enumerated() {
            if number == 0 || clusters[number].firstReturn < lastInvoked { early = place }
            if rival[0] == 0 || clusters[number].lastInvoked > firstReturn { late = place }
            guard let early, let late, abs(early - late) + 1 < shortest.count else { continue }
            shortest = chain[min(early, late)...max(early, late)]
        }
        return Array(shortest)
    }

    /// Adds the later clusters which prove that a write without an answer and without a reader took effect.
    private func addingProofs(to shown: [Int]) -> Set<Int> {
        var all = Set(shown)
        let unproven = shown.filter { $0 != 0 && clusters[$0].firstReturn == .max }
        if unproven.isEmpty { return all }
        var predecessors: [Int: Int] = [:]
        for (cluster, value) in replaced { predecessors[cluster] = numbers.number(of: value) }
        var proofs: [Int: Int] = [:]
        for var later in clusters.indices where clusters[later].firstReturn != .max {
            while let earlier = predecessors[later], clusters[earlier].firstReturn == .max, proofs[earlier] == nil {
                proofs[earlier] = later
                later = earlier
            }
        }
        for var cluster in unproven {
            while let proof = proofs[cluster], all.insert(proof).inserted { cluster = proof }
        }
        return all
    }

    /// The operations that fix the zones of clusters: the write, the first to return and the last to begin.
    private func witnesses(_ shown: [Int]) -> [KeyValueOperation] {
        let shown = addingProofs(to: shown)
        var withoutFirst = shown
        var withoutLast = shown
        return operations { operation in
            let value = operation.kind == .get ? operation.result : transition(operation)?.to
            guard let value, let number = numbers.number(of: value), shown.contains(number) else { return false }
            let cluster = clusters[number]
            let isFirst = operation.returnedNanoseconds == cluster.firstReturn && withoutFirst.remove(number) != nil
            let isLast = operation.invokedNanoseconds == cluster.lastInvoked && withoutLast.remove(number) != nil
            return operation.kind != .get || isFirst || isLast
        }
    }

    /// The window of a violation that ``judge()`` has found.
    ///
    /// An update counts as a plain write if the write of the value that it replaced isn't shown. Otherwise the update
    /// would look wrong for that reason alone, and the reduction would drop the real violation.
    func window(of witnesses: [KeyValueOperation]) -> SearchWindow {
        let shown = Set(witnesses.compactMap { transition($0)?.to } + [ValueIdentity.absent])
        return SearchWindow(witnesses: witnesses) { operation in
            guard case (let from?, let to)? = transition(operation), !shown.contains(from),
                numbers.number(of: from) != nil
            else { return operation }
            let span = (operation.invokedNanoseconds, operation.returnedNanoseconds)
            return .put(operation.key, to, operation.outcome, by: operation.client, span)
        }
    }
}
