/// Checks that the final balances equal the initial balances plus the transfers that took effect.
///
/// Indeterminate transfers are resolved one by one. If few of them touch an account, its balance mostly shows which
/// took effect, which may in turn resolve their other accounts. The remainder falls into groups that share no account.
/// Each is a subset-sum problem: a small one is solved by search. A large one has so many subsets that they would
/// explain almost any balances, so it gives an unknown verdict.
struct BalanceExplanation {
    private(set) var verdict = Verdict.correct

    private let final: [Int64]
    private var missing: [Int64]
    private var open: [TransferRecord]
    /// For each account the indices in `open` that touch it and are not settled.
    private var touching: [[Int]]
    /// Many equal transfers allow few choices, but would explain the loss of any small one.
    private static let largestGroup = 60
    private static let mostChoices = Double(1 << 20)
    /// The most open transfers of one account that its balance alone may resolve.
    private static let mostOfAccount = 8
    private let deadline: ContinuousClock.Instant?
    private var trials = 0

    init(
        _ history: BankHistory, _ decisions: TransactionDecisions, _ final: [Int64],
        deadline: ContinuousClock.Instant? = nil
    ) {
        self.deadline = deadline
        self.final = final
        missing = zip(final, history.initialBalances).map { $0 &- $1 }
        open = []
        touching = Array(repeating: [], count: final.count)
        for transfer in history.transfers {
            switch decisions.fate(transfer) {
            case .committed: apply(transfer)
            case .aborted: break
            case .unknown where transfer.from == transfer.to || transfer.amount == 0: break
            case .unknown:
                transfer.forEachChange { account, _ in touching[account].append(open.count) }
                open.append(transfer)
            }
        }
        settle()
    }

    private mutating func apply(_ transfer: TransferRecord) {
        transfer.forEachChange { missing[$0] &-= $1 }
    }

    private var isOutOfTime: Bool { deadline.map { ContinuousClock.now >= $0 } ?? false }

    private static let late = Verdict.unknown(reason: "out of time among the transfers without an answer")

    private mutating func settle() {
        var queue = Array(touching.indices)
        var steps = 0
        while let account = queue.popLast() {
            steps += 1
            if steps % 1024 == 0, isOutOfTime {
                verdict = Self.late
                return
            }
            if touching[account].isEmpty {
                if missing[account] != 0 {
                    verdict = unexplained(account)
                    return
                }
            } else if touching[account].count == 1 {
                let index = touching[account][0]
                let effect = effect(of: index, on: account)
                // If neither outcome fits, the violation names the smaller difference.
                resolve(index, tookEffect: (missing[account] &- effect).magnitude < missing[account].magnitude, &queue)
            } else if touching[account].count <= Self.mostOfAccount {
                guard let fates = forcedFates(at: account) else {
                    verdict = unexplained(account)
                    return
                }
                for (index, tookEffect) in fates { resolve(index, tookEffect: tookEffect, &queue) }
            }
        }
        var isGrouped = Array(repeating: false, count: open.count)
        for account in touching.indices where touching[account].contains(where: { !isGrouped[$0] }) {
            verdict = verdict.combined(with: explain(group(around: account, &isGrouped)))
            if verdict.isViolated { return }
        }
    }

    private func effect(of index: Int, on account: Int) -> Int64 {
        var effect: Int64 = 0
        open[index].forEachChange { if $0 == account { effect &+= $1 } }
        return effect
    }

    private mutating func resolve(_ index: Int, tookEffect: Bool, _ queue: inout [Int]) {
        if tookEffect { apply(open[index]) }
        open[index].forEachChange { account, _ in
            touching[account].removeAll { $0 == index }
            queue.append(account)
        }
    }

    /// The open transfers of an account on which all explanations of its balance agree; nil if there is no explanation.
    private func forcedFates(at account: Int) -> [(index: Int, tookEffect: Bool)]? {
        // A payout may have its payer among its payees.
        let own = Set(touching[account]).sorted()
        // Bit n of a position says whether its sum includes transfer n.
        var sums: [Int64] = [0]
        for index in own {
            let effect = effect(of: index, on: account)
            sums += sums.map { $0 &+ effect }
        }
        let fitting = sums.indices.filter { sums[$0] == missing[account] }
        guard let first = fitting.first else { return nil }
        let disputed = fitting.reduce(0) { $0 | ($1 ^ first) }
        return own.indices.filter { disputed >> $0 & 1 == 0 }.map { (own[$0], first >> $0 & 1 == 1) }
    }

    /// The open transfers that are connected with an account, nearest first.
    private func group(around first: Int, _ isGrouped: inout [Bool]) -> [Int] {
        var group: [Int] = []
        var seen: Set<Int> = []
        func visit(_ account: Int) {
            guard seen.insert(account).inserted else { return }
            for index in touching[account] where !isGrouped[index] {
                isGrouped[index] = true
                group.append(index)
            }
        }
        visit(first)
        var next = 0
        while next < group.count {
            open[group[next]].forEachChange { account, _ in visit(account) }
            next += 1
        }
        return group
    }

    /// Open transfers with the same effect. It only matters how many of them have happened.
    private struct Equals {
        let transfer: TransferRecord
        var count = 1

        func includes(_ other: TransferRecord) -> Bool {
            (other.from, other.to, other.receivers, other.amount)
                == (transfer.from, transfer.to, transfer.receivers, transfer.amount)
        }
    }

    /// Nil if they allow too many choices.
    private func equals(in group: [Int]) -> [Equals]? {
        var all: [Equals] = []
        for index in group {
            if let place = all.firstIndex(where: { $0.includes(open[index]) }) {
                all[place].count += 1
            } else {
                all.append(Equals(transfer: open[index]))
            }
            guard all.reduce(1, { $0 * Double($1.count + 1) }) <= Self.mostChoices else { return nil }
        }
        return all
    }

    private mutating func explain(_ group: [Int]) -> Verdict {
        guard group.count <= Self.largestGroup, let equals = equals(in: group) else {
            return .unknown(
                reason: "\(group.count) transfers without an answer can't be told apart by the final balances; "
                    + "that needs more accounts; raise --key-count")
        }
        // An account's balance must be explained once its last transfer has been chosen or left out.
        var closed = [[Int]](repeating: [], count: equals.count)
        var seen: Set<Int> = []
        for step in equals.indices.reversed() {
            equals[step].transfer.forEachChange { account, _ in
                if seen.insert(account).inserted { closed[step].append(account) }
            }
        }
        switch isExplained(equals[...], closed) {
        case true?: return .correct
        case false?: return unexplained(seen.filter { missing[$0] != 0 }.min() ?? 0)
        case nil: return Self.late
        }
    }

    /// Whether a subset of the remaining transfers explains the differences; `nil` if time ran out.
    private mutating func isExplained(_ left: ArraySlice<Equals>, _ closed: [[Int]]) -> Bool? {
        trials += 1
        if trials % 256 == 0, isOutOfTime { return nil }
        if left.startIndex > 0, closed[left.startIndex - 1].contains(where: { missing[$0] != 0 }) { return false }
        guard let next = left.first else { return true }
        var applied = 0
        var result = isExplained(left.dropFirst(), closed)
        while result == false, applied < next.count {
            apply(next.transfer)
            applied += 1
            result = isExplained(left.dropFirst(), closed)
        }
        next.transfer.forEachChange { missing[$0] &+= $1 &* Int64(applied) }
        return result
    }

    private func unexplained(_ account: Int) -> Verdict {
        // Only a transfer that is half done changes the total.
        let cause = missing.reduce(0, &+) == 0 ? "a whole transfer was lost, or happened without a commit" : "atomicity"
        let expected = final[account] &- missing[account]
        var summary = "\(cause): account \(account) has \(final[account]), but its transfers leave it \(expected)"
        if touching[account].count > 1 {
            summary += ", and the \(touching[account].count) without an answer don't explain that"
        }
        let others = missing.indices.filter { missing[$0] != 0 && $0 != account && touching[$0].isEmpty }
        let shown = others.count > 4 ? 3 : 4
        var notes = others.prefix(shown).map { "  account \($0) differs by \(missing[$0])" }
        if others.count > shown { notes.append("  \(others.count - shown) more accounts differ") }
        return .violated(Counterexample(summary: summary, notes: notes))
    }
}
