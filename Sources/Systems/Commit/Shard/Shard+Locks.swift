import ProtocolKit

extension Work {
    /// Whether the work locks the whole shard: in shared mode to read, or exclusively to open accounts.
    var isShardWide: Bool {
        switch self {
        case .pay, .find: false
        case .read, .open: true
        }
    }

    /// Whether two shard-wide transactions may hold the shard at once.
    func shares(with other: Work) -> Bool { isReading && other.isReading }
}

extension Shard {
    /// Whether a branch can have its locks.
    enum Conflict {
        /// The locks are free.
        case none
        /// All conflicting branches are younger: the branch waits.
        case wait
        /// A conflicting branch is as old or older, or the locking rule is `no-wait`.
        case die
    }

    func conflict(of index: Int) -> Conflict {
        let age = branches[index].age
        var found = Conflict.none
        findObstacle(of: index) { other in
            found = settings.waits && age < branches[other].age ? .wait : .die
            return found == .die
        }
        return found
    }

    /// Whether a conflicting branch is blocked.
    func meetsBlocked(_ index: Int) -> Bool { findObstacle(of: index) { branches[$0].isBlocked } }

    /// Whether any branch that conflicts with the one at `index` satisfies `isFound`.
    @discardableResult
    private func findObstacle(of index: Int, _ isFound: (Int) -> Bool) -> Bool {
        let (id, work) = (branches[index].id, branches[index].work)
        if case .find = work { return false }
        guard case .pay(let payment) = work else {
            guard shardWide > 0 || accountHolders > 0 else { return false }
            return branches.indices.contains { other in
                branches[other].holdsLocks && branches[other].id != id && !work.shares(with: branches[other].work)
                    && isFound(other)
            }
        }
        if let place = accounts.payer(of: payment), let holder = holder(place), isFound(holder) { return true }
        for place in accounts.payees(of: payment) {
            if let holder = holder(place), isFound(holder) { return true }
        }
        // A request that waits for the shard counts as a conflict too, or a steady stream of transfers would starve it.
        return shardWide > 0
            && branches.indices.contains { other in
                branches[other].work.isShardWide
                    && (branches[other].holdsLocks || branches[other].state == .waiting) && isFound(other)
            }
    }

    /// How many accounts a branch locks here.
    func lockedAccounts(_ index: Int) -> Int {
        guard case .pay(let payment) = branches[index].work else { return accounts.balances.count }
        return (accounts.payer(of: payment) == nil ? 0 : 1) + accounts.payees(of: payment).count
    }

    private func holder(_ place: Int) -> Int? {
        place < holders.count && holders[place] >= 0 ? Int(holders[place]) : nil
    }

    mutating func takeLocks(_ index: Int) {
        if case .find = branches[index].work { return }
        branches[index].holdsLocks = true
        branches[index].lockedAt = meter.now
        guard case .pay(let payment) = branches[index].work else {
            shardWide += 1
            return
        }
        accountHolders += 1
        if let place = accounts.payer(of: payment), place < holders.count { holders[place] = Int32(index) }
        for place in accounts.payees(of: payment) where place < holders.count { holders[place] = Int32(index) }
    }

    /// Releases the branch's locks, if it holds them.
    mutating func releaseLocks(_ index: Int) {
        guard branches[index].holdsLocks else { return }
        branches[index].holdsLocks = false
        meter.release(takenAt: branches[index].lockedAt)
        guard case .pay(let payment) = branches[index].work else {
            shardWide -= 1
            return
        }
        accountHolders -= 1
        if let place = accounts.payer(of: payment) { letGo(place, index) }
        for place in accounts.payees(of: payment) { letGo(place, index) }
    }

    private mutating func letGo(_ place: Int, _ index: Int) {
        if place < holders.count, holders[place] == Int32(index) { holders[place] = -1 }
    }

    /// Grants free locks to waiting branches, in order, until no more can be granted. A branch dies if it now conflicts
    /// with an older one.
    mutating func wake() {
        var isSettled = waiting.isEmpty
        while !isSettled {
            isSettled = true
            var round: [Int] = []
            swap(&round, &waiting)
            for index in round where branches[index].state == .waiting {
                // Keep the branch from conflicting with itself.
                if branches[index].work.isShardWide { shardWide -= 1 }
                branches[index].state = .starting
                switch conflict(of: index) {
                case .none:
                    takeLocks(index)
                    work(index)
                    isSettled = false
                case .wait:
                    branches[index].state = .waiting
                    if branches[index].work.isShardWide { shardWide += 1 }
                    waiting.append(index)
                case .die: refuse(index, .lockConflict)
                }
            }
            if waiting.isEmpty { isSettled = true }
        }
    }
}
