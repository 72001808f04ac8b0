/// Proves a key-value history sequentially consistent (Lamport 1979) by an order that the run itself recorded.
///
/// Whether *some* order explains a history is NP-complete to decide (Gibbons & Korach 1997). A system with a total
/// order of writes can report that order to its clients: each write gets its position, and each read gets the position
/// of the last write that it saw. Only this one order then needs to be verified:
///
/// - no two writes have the same position;
/// - a client's positions never decrease, and increase with each of its writes;
/// - writes respect real time: a write that began after another ended has a later position. Sequential consistency
///   doesn't require this, but total order broadcast guarantees it, and without it acknowledged writes could be lost
///   unnoticed;
/// - every result matches the key's state after the writes up to its position (``OrderReplay``). An unanswered write
///   may have any position after the last one its client had seen, or none.
///
/// Every operation other than a get counts as a write and has its own position, even if it changed nothing.
///
/// - Complexity: O(n log n), except for keys on which writes of unknown outcome can explain answers in several ways.
public enum OrderWitness {
    /// Checks `history` against the order given by `positions`.
    ///
    /// A position is positive for a write that returned, 0 for a read that saw no write, and ignored for an operation
    /// that didn't return.
    ///
    /// Each client is a process: its non-overlapping operations are in program order.
    ///
    /// - Parameters:
    ///   - history: the operations in any order.
    ///   - positions: the position of each operation.
    ///   - text: formats a position for a counter-example.
    public static func check(
        history: [KeyValueOperation], positions: [UInt64], text: (UInt64) -> String = { "\($0)" }
    ) -> Verdict {
        guard history.count == positions.count else { return .unknown(reason: "not every operation has a place") }
        let places = Places(history: history, positions: positions)
        if let reason = places.reasonNotToJudge { return .unknown(reason: reason) }
        if let found = places.sharedPlace() ?? places.brokenProgramOrder() ?? places.brokenRealTime() {
            return violation(found, places, text)
        }
        var replay = OrderReplay(places)
        switch replay.run() {
        case .explained: return .correct
        case .undecided(let key): return .unknown(reason: "key \(key): too many ways to place writes without an answer")
        case .unexplained(let finding): return violation(finding, places, text)
        }
    }

    private static func violation(_ finding: Finding, _ places: Places, _ text: (UInt64) -> String) -> Verdict {
        var notes = finding.operations.filter { places.history[$0].hasReturned }.map {
            "  \(places.history[$0]) of client \(places.history[$0].client) has place \(text(places.positions[$0]))"
        }
        notes += finding.notes
        return .violated(
            Counterexample(
                summary: "not sequential in the recorded order: \(finding.summary)",
                events: finding.operations.map {
                    $0 == finding.offender ? places.history[$0].event.asOffender : places.history[$0].event
                }, notes: notes))
    }
}

/// A violation and the operations that show it.
struct Finding {
    var summary: String
    var operations: [Int]
    var offender: Int
    var notes: [String] = []
}

/// A history with its positions, and the rules that don't depend on values.
struct Places {
    let history: [KeyValueOperation]
    let positions: [UInt64]
    /// Operations that returned and had, or may have had, an effect or an answer.
    let answered: [Int]
    /// Writes of unknown outcome.
    let unknown: [Int]

    init(history: [KeyValueOperation], positions: [UInt64]) {
        self.history = history
        self.positions = positions
        answered = history.indices.filter { history[$0].hasReturned && history[$0].outcome != .failed }
        unknown = history.indices.filter {
            !history[$0].hasReturned && history[$0].outcome != .failed && history[$0].kind != .get
        }
    }

    var reasonNotToJudge: String? {
        var hasObserved = false
        var hasWritten = false
        for index in answered {
            let operation = history[index]
            if operation.returnedNanoseconds < operation.invokedNanoseconds {
                return "\(operation) of client \(operation.client) returned before it was invoked"
            }
            if operation.kind != .get, positions[index] == 0 { return "\(operation) was answered without a place" }
            hasObserved = hasObserved || operation.observes
            hasWritten = hasWritten || (operation.kind != .get && operation.outcome == .ok)
        }
        if !hasObserved { return "nothing was observed: no read and no other informative result" }
        if !hasWritten && unknown.isEmpty { return "nothing was written" }
        return nil
    }

    /// Finds two writes with the same position.
    func sharedPlace() -> Finding? {
        let writes = answered.filter { history[$0].kind != .get }.sorted { positions[$0] < positions[$1] }
        for (first, second) in zip(writes, writes.dropFirst()) where positions[first] == positions[second] {
            return Finding(summary: "two writes have the same place", operations: [first, second], offender: second)
        }
        return nil
    }

    /// Finds an operation that a client began after it had seen a later position.
    func brokenProgramOrder() -> Finding? {
        for (earlier, later) in programOrder(answered) where !isInOrder(earlier, later) {
            return Finding(
                summary: "client \(history[later].client) went back in the order", operations: [earlier, later],
                offender: later)
        }
        return nil
    }

    /// Finds a write that began after another ended but has an earlier position.
    func brokenRealTime() -> Finding? {
        let writes = answered.filter { history[$0].kind != .get }
        for (earlier, later) in latestBefore(writes, among: writes) where positions[earlier] > positions[later] {
            return Finding(
                summary: "a write has its place before one that had ended", operations: [earlier, later],
                offender: later)
        }
        return nil
    }

    /// For each write of unknown outcome, the latest position that its client had seen before sending it.
    func lowerBounds() -> [Int: UInt64] {
        var bounds: [Int: UInt64] = [:]
        for (earlier, later) in programOrder(unknown) { bounds[later] = positions[earlier] }
        return bounds
    }

    private func isInOrder(_ earlier: Int, _ later: Int) -> Bool {
        history[later].kind == .get
            ? positions[earlier] <= positions[later] : positions[earlier] < positions[later]
    }

    /// Pairs each operation with the highest-positioned operation that its client had completed before it began.
    private func programOrder(_ operations: [Int]) -> [(earlier: Int, later: Int)] {
        let ended = Dictionary(grouping: answered) { history[$0].client }
        return Dictionary(grouping: operations) { history[$0].client }.sorted { $0.key < $1.key }.flatMap {
            latestBefore($0.value, among: ended[$0.key] ?? [])
        }
    }

    /// Pairs each operation with the highest-positioned operation in `others` that had ended before it began.
    private func latestBefore(_ operations: [Int], among others: [Int]) -> [(earlier: Int, later: Int)] {
        let begun = operations.sorted { history[$0].invokedNanoseconds < history[$1].invokedNanoseconds }
        let ended = others.sorted { history[$0].returnedNanoseconds < history[$1].returnedNanoseconds }
        var pairs: [(earlier: Int, later: Int)] = []
        var next = 0
        var latest: Int?
        for later in begun {
            while next < ended.count, history[ended[next]].returnedNanoseconds < history[later].invokedNanoseconds {
                if latest.map({ positions[$0] < positions[ended[next]] }) ?? true { latest = ended[next] }
                next += 1
            }
            if let latest { pairs.append((latest, later)) }
        }
        return pairs
    }
}
