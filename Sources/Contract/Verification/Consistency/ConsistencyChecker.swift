/// Checks a key-value history against a ``ConsistencyModel``.
///
/// | model | judged by | key by key | cost |
/// |---|---|---|---|
/// | linearizable | ``LinearizabilityChecker`` | yes | O(n log n) for distinct values, else a bounded search |
/// | sequential | ``SequentialConsistency`` | no: it is not local | a bounded search, after cheap tests both ways |
/// | regular | ``Regularity`` | yes | O(n log n) |
/// | session | ``SessionGuarantees`` | yes | O(n log n) for distinct values, else a bounded search |
/// | eventual | ``NoThinAir`` | yes | O(n log n) |
///
/// The *session* of an operation is its ``KeyValueOperation/client``; every connection of every user has its own
/// number. Within a session, an operation follows another if it was sent after the other returned. Concurrent
/// operations and operations that never returned are unordered. Keys start absent.
public enum ConsistencyChecker {
    /// The time and memory limits of a search.
    public typealias Budget = LinearizabilityChecker.Budget

    /// Judges `history`, which may be in any order, by `model`.
    ///
    /// The verdict is unknown if nothing was observed or nothing was written, an operation returns before it was
    /// invoked, a search exceeds `budget`, or the model doesn't cover an operation (regularity doesn't cover
    /// increments). A violation takes precedence over an unknown verdict.
    public static func check(
        history: [KeyValueOperation], model: ConsistencyModel, budget: Budget = Budget()
    ) -> Verdict {
        judge(history: history, model: model, budget: budget).verdict()
    }

    /// Like ``check(history:model:budget:)``, but returns the operations that show a violation.
    public static func judge(
        history: [KeyValueOperation], model: ConsistencyModel, budget: Budget = Budget()
    ) -> ConsistencyFinding {
        history.withUnsafeBufferPointer { operations in
            if let reason = operations.reasonNotToJudge { return .unknown(reason: reason) }
            return operations.withKeyGroups { groups in
                switch model {
                case .linearizable: LinearizabilityChecker.check(groups, budget)
                case .sequential: SequentialConsistency.check(groups, budget)
                case .regular, .session, .eventual: eachByItself(groups, model, budget)
                }
            }
        }
    }

    private static func eachByItself(
        _ groups: [KeyGroup], _ model: ConsistencyModel, _ budget: Budget
    ) -> ConsistencyFinding {
        let deadline = ContinuousClock.now + budget.time
        var finding = ConsistencyFinding.correct
        var undecided: [KeyGroup] = []
        for (position, group) in groups.enumerated() {
            let now = ContinuousClock.now
            if now >= deadline, position > 0 {
                return .unknown(reason: "out of time with \(groups.count - position) keys yet to be judged")
            }
            let share = (deadline - now) / (groups.count - position)
            let judge = { (group: KeyGroup, until: ContinuousClock.Instant, memoBytes: Int) in
                switch model {
                case .regular: Regularity.judge(group)
                case .session: SessionGuarantees.judge(group, deadline: until, memoBytes: memoBytes)
                default: NoThinAir.judge(group, inRealTime: false)
                }
            }
            switch judge(group, now + share, budget.memoBytes) {
            case .holds, .notApplicable: continue
            case .violated(let reason, let window):
                let again = { (few: [KeyGroup]) in judge(few[0], ContinuousClock.now + .milliseconds(20), 16 << 20) }
                let few =
                    if model == .session, case .holds = SequentialConsistency.contradiction(group) {
                        ViolationWindow(searched: [group], stuck: window, judge: again)
                    } else {
                        ViolationWindow(witnesses: window, in: group, judge: again)
                    }
                return .violated(few.violation(of: model, key: group[0].key, reason))
            case .unknown(let reason):
                if case .correct = finding { finding = .unknown(reason: "key \(group[0].key): \(reason)") }
                undecided.append(group)
            }
        }
        // A few hot keys get the time that many cold ones have left.
        let rest = Budget(time: deadline - ContinuousClock.now, memoBytes: budget.memoBytes)
        guard !undecided.isEmpty, 2 * undecided.count <= groups.count, rest.time > .zero else { return finding }
        return eachByItself(undecided, model, rest)
    }
}
