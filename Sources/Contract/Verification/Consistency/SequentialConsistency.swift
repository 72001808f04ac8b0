/// Judges whether a key-value history is sequentially consistent (Lamport 1979): one order of all operations on all keys
/// explains every answer and keeps every session's own order; real time plays no part.
///
/// The property isn't local: each key may be consistent while the whole is not. So the history is never split by key.
/// The problem is NP-complete, so cheap tests come first:
///
/// 1. A violation of one key's session guarantees also violates this model. The test is near-linear
///    (``SessionGuarantees``).
/// 2. A linearizable history is also sequentially consistent. The test is near-linear for distinct values.
/// 3. Most stores with stale reads still order their writes in real time (``TimelyOrder``).
/// 4. Otherwise a search decides, within its budget (``SequentialSearch``).
enum SequentialConsistency {
    static func check(_ groups: [KeyGroup], _ budget: ConsistencyChecker.Budget) -> ConsistencyFinding {
        let deadline = ContinuousClock.now + budget.time
        if let violation = violation(groups) { return .violated(violation) }
        if hasSimpleOrder(groups, deadline: deadline, memoBytes: budget.memoBytes) { return .correct }
        var search = SequentialSearch(SequentialHistory(groups), deadline: deadline, memoBytes: budget.memoBytes)
        switch search.judge() {
        case .holds, .notApplicable: return .correct
        case .unknown(let reason): return .unknown(reason: reason)
        case .violated(let reason, let stuck):
            let few = ViolationWindow(searched: groups, stuck: stuck) { groups in
                var search = SequentialSearch(
                    SequentialHistory(groups), deadline: ContinuousClock.now + .milliseconds(20), memoBytes: 16 << 20)
                return search.judge()
            }
            return .violated(few.violation(of: .sequential, key: nil, reason))
        }
    }

    /// Tests 2 and 3. False proves nothing.
    static func hasSimpleOrder(_ groups: [KeyGroup], deadline: ContinuousClock.Instant, memoBytes: Int) -> Bool {
        let time = max(.zero, deadline - ContinuousClock.now)
        let quarter = ConsistencyChecker.Budget(time: time / 4, memoBytes: memoBytes)
        if case .correct = LinearizabilityChecker.check(groups, quarter) { return true }
        let retried = Set(groups.flatMap(retriedPuts))
        if !retried.isEmpty {
            let simpler = SequentialHistory(groups, without: retried)
            var timely = TimelyOrder(simpler, deadline: min(deadline, ContinuousClock.now + time / 4))
            if timely.exists() { return true }
        }
        var timely = TimelyOrder(SequentialHistory(groups), deadline: min(deadline, ContinuousClock.now + time / 2))
        return timely.exists()
    }

    /// The unanswered puts of a value that an answered put has written too.
    ///
    /// The searches are fast only if each value has one writer. An order without these puts is still a proof.
    private static func retriedPuts(_ group: KeyGroup) -> [KeyValueOperation] {
        let puts = (0..<group.count).map { group[$0] }.filter { $0.kind == .put }
        let answered = Set(puts.filter { $0.hasReturned }.map { $0.argument })
        return puts.filter { !$0.hasReturned && answered.contains($0.argument) }
    }

    /// Finds a violation that involves only one key.
    private static func violation(_ groups: [KeyGroup]) -> ConsistencyViolation? {
        for group in groups {
            guard case .violated(let reason, let window) = contradiction(group) else { continue }
            let few = ViolationWindow(witnesses: window, in: group) { contradiction($0[0]) }
            return few.violation(of: .sequential, key: group[0].key, reason)
        }
        return nil
    }

    /// Finds a violation on one key without a search.
    static func contradiction(_ group: KeyGroup) -> KeyJudgement {
        let judgement = NoThinAir.judge(group, inRealTime: false)
        if case .violated = judgement { return judgement }
        return SessionGuarantees.contradiction(group, KeyVersions(group)) ?? .holds
    }
}
