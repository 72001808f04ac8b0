import Isolation
import Workload

/// A few transactions on a few keys, and what an exhaustive search says about them.
struct SmallHistory {
    struct Step {
        var key: Int
        /// Nil for a read.
        var written: Int64?
        var answer: [Int64] = []
    }

    struct Transaction {
        var steps: [Step]
        var outcome: TransactionHistory.Outcome
        var invoked: UInt64
        var returned: UInt64

        var writtenKeys: Set<Int> { Set(steps.filter { $0.written != nil }.map(\.key)) }
    }

    typealias State = [[Int64]]

    let hasLists: Bool
    let keys: Int
    var transactions: [Transaction] = []

    /// Runs transactions one after the other, with reads of old states, reads of aborted writes and wrong answers.
    init(seed: UInt64, hasLists: Bool) {
        var random = SeededGenerator(seed: seed)
        (self.hasLists, keys) = (hasLists, 1 + random.below(3))
        var states = [State(repeating: [], count: keys)]
        var value: Int64 = 0
        let (staleness, skew) = ([0, 0.3, 0.8][random.below(3)], [0, 0, 0.3][random.below(3)])
        for number in 0..<2 + random.below(5) {
            var (state, steps) = (states[states.count - 1], [Step]())
            let snapshot = random.chance(staleness) ? states[random.below(states.count)] : state
            for _ in 0..<1 + random.below(4) {
                let key = random.below(keys)
                if random.chance(0.5) {
                    value += 1
                    steps.append(Step(key: key, written: value))
                    apply(steps[steps.count - 1], to: &state)
                } else {
                    let isOwn = steps.contains { $0.key == key && $0.written != nil }
                    let seen = isOwn ? state : random.chance(skew) ? states[random.below(states.count)] : snapshot
                    steps.append(Step(key: key, answer: seen[key]))
                }
            }
            let outcome: TransactionHistory.Outcome =
                random.chance(0.85) ? .committed : random.chance(0.5) ? .unknown : .aborted
            if outcome == .committed || random.chance(outcome == .unknown ? 0.5 : 0.2) { states.append(state) }
            let start = UInt64(10 * number + random.below(25))
            transactions.append(
                Transaction(steps: steps, outcome: outcome, invoked: start, returned: start + UInt64(random.below(30))))
        }
        if random.chance(0.3) { falsifyAnswer(values: value, &random) }
    }

    private mutating func falsifyAnswer(values: Int64, _ random: inout SeededGenerator) {
        let number = random.below(transactions.count)
        let place = random.below(transactions[number].steps.count)
        var answer = transactions[number].steps[place].answer
        switch random.below(3) {
        case 0: answer = answer.dropLast()
        case 1: random.shuffle(&answer)
        default: answer = (hasLists ? answer : []) + [1 + Int64(random.below(Int(values) + 1))]
        }
        transactions[number].steps[place].answer = answer
    }

    private func apply(_ step: Step, to state: inout State) {
        if let value = step.written { state[step.key] = (hasLists ? state[step.key] : []) + [value] }
    }

    /// The process of each transaction: the first whose last transaction was answered before.
    var processes: [Int] {
        var ends: [UInt64] = []
        return transactions.map { transaction in
            let free = ends.firstIndex { $0 < transaction.invoked } ?? ends.count
            if free == ends.count { ends.append(0) }
            ends[free] = transaction.outcome == .unknown ? .max : transaction.returned
            return free
        }
    }

    var history: TransactionHistory {
        var history = TransactionHistory()
        let processes = processes
        for (number, transaction) in transactions.enumerated() {
            for step in transaction.steps {
                let key = history.place(ofKey: Int64(step.key))
                if let value = step.written {
                    hasLists ? history.append(value, to: key) : history.write(value, to: key)
                } else if transaction.outcome == .committed {
                    hasLists
                        ? history.read(list: step.answer[...], at: key)
                        : history.read(value: step.answer.first, at: key)
                }
            }
            history.end(
                transaction.outcome, process: Int64(processes[number]), invoked: transaction.invoked,
                returned: transaction.returned)
        }
        return history
    }

    /// Tries every order of commits, with and without each unanswered transaction.
    func meets(_ level: IsolationLevel) -> Bool { meets(min(level, .serializable), keeping: NamedLevel(level).order) }

    func meets(_ level: IsolationLevel, keeping kept: NamedLevel.Order?) -> Bool {
        let processes = processes
        func precedes(_ first: Int, _ second: Int) -> Bool {
            kept != nil && transactions[first].outcome == .committed
                && transactions[first].returned < transactions[second].invoked
                && (kept == .realTime || processes[first] == processes[second])
        }
        func extends(_ order: [Int], _ states: [State]) -> Bool {
            let left = transactions.indices.filter { !order.contains($0) && transactions[$0].outcome != .aborted }
            let owed = left.filter { transactions[$0].outcome == .committed }
            return owed.isEmpty
                || left.contains { next in
                    let seen = (order.lastIndex { precedes($0, next) } ?? -1) + 1
                    guard !owed.contains(where: { precedes($0, next) }),
                        explains(transactions[next], after: order, seeing: seen, states, level)
                    else { return false }
                    var state = states[states.count - 1]
                    for step in transactions[next].steps { apply(step, to: &state) }
                    return extends(order + [next], states + [state])
                }
        }
        return extends([], [State(repeating: [], count: keys)])
    }

    private func explains(
        _ transaction: Transaction, after order: [Int], seeing seen: Int, _ states: [State], _ level: IsolationLevel
    ) -> Bool {
        guard transaction.outcome == .committed else { return true }
        func reads(from start: State, or others: [State]) -> Bool {
            var (state, written) = (start, Set<Int>())
            return transaction.steps.allSatisfy { step in
                apply(step, to: &state)
                if step.written != nil { written.insert(step.key) }
                return step.written != nil || state[step.key] == step.answer
                    || (!written.contains(step.key) && others.contains { $0[step.key] == step.answer })
            }
        }
        guard level == .snapshotIsolation else {
            return reads(from: states[states.count - 1], or: level == .readCommitted ? states : [])
        }
        let lastRival = order.lastIndex { !transactions[$0].writtenKeys.isDisjoint(with: transaction.writtenKeys) }
        return states[max(seen, (lastRival ?? -1) + 1)...].contains { reads(from: $0, or: []) }
    }
}
