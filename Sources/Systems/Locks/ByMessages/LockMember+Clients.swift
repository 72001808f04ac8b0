import ProtocolKit

extension LockMember {
    mutating func handle(
        _ request: LockRequest, _ token: RequestToken, _ now: Now, _ effects: inout Effects<LockMember>
    ) {
        switch request {
        case .acquire(let name, let owner, let lease):
            acquire(LockWish(name, owner, leaseMilliseconds: lease), token, now, &effects)
        case .release(let name, let owner, let grant):
            let holder = table.holder(of: name, owner, token: grant)
            if let holder { drop(holder, now, &effects) }
            effects.reply(.number(holder == nil ? 0 : 1), to: token)
        case .cancel(let name, let owner):
            let own = table.claims(of: token.connection, on: name, by: owner)
            withdraw(own, isAnswered: true, now, &effects)
            effects.reply(.number(own.isEmpty ? 0 : 1), to: token)
        case .fencedWrite:
            effects.reply(.refused(.rejected("this lock guards no resource of its own")), to: token)
        case .acquireShared, .tryAcquire, .renew:
            effects.reply(.refused(.rejected("this lock knows LOCK, UNLOCK and CANCEL only")), to: token)
        }
    }

    private mutating func acquire(
        _ wish: LockWish, _ token: RequestToken, _ now: Now, _ effects: inout Effects<LockMember>
    ) {
        let known = table.number(of: wish.name)
        guard hasRoom, table.claimCount < Self.claimLimit, known != nil || table.lockCount < Self.lockLimit,
            known.map({ table.locks[Int($0)].waiting < Self.queueLimit }) ?? true
        else {
            effects.count(.refused)
            return effects.reply(.refused(.overloaded), to: token)
        }
        let lock = number(of: wish.name)
        table.enqueue(table.add(Claim(to: lock, wish, of: token, arrival: 0, arrivedAt: now.monotonic)))
        ask(for: lock, now, &effects)
    }

    /// Grants a lock to the first waiting client, after the node has entered its critical section.
    ///
    /// - Returns: whether a client waits.
    mutating func grant(_ lock: Int32, _ now: Now, _ effects: inout Effects<LockMember>) -> Bool {
        let index = table.locks[Int(lock)].head
        guard index >= 0 else { return false }
        let claim = table.claims[Int(index)]
        table.dequeue(index)
        table.hold(index, token: clock)
        leases.insert(index, end: now.monotonic + claim.leaseNanoseconds)
        leases.arm(Self.leaseTimer, &effects)
        effects.count(.lockGranted)
        // The node number in the low bits makes arrival numbers unique across nodes.
        let arrival = places[Int(lock)].asked << 6 | UInt64(site)
        effects.reply(
            .granted(
                LockGrant(
                    token: clock, arrival: arrival, waitedMicroseconds: (now.monotonic - claim.arrivedAt) / 1_000)),
            to: claim.request)
        return true
    }

    /// Ends a hold, and leaves the critical section.
    private mutating func drop(_ holder: Int32, _ now: Now, _ effects: inout Effects<LockMember>) {
        let lock = table.claims[Int(holder)].lock
        leases.remove(holder)
        table.removeHolder(holder)
        leave(lock, now, &effects)
    }

    /// Removes claims. Waiting ones go first, so that a released lock isn't granted to one of them.
    private mutating func withdraw(
        _ claims: [Int32], isAnswered: Bool, _ now: Now, _ effects: inout Effects<LockMember>
    ) {
        for index in claims where table.claims[Int(index)].state == .waiting {
            if isAnswered { effects.reply(.withdrawn, to: table.claims[Int(index)].request) }
            table.dequeue(index)
            table.remove(index)
        }
        for index in claims where table.claims[Int(index)].state == .holding { drop(index, now, &effects) }
    }

    /// Ends all claims of a lost connection.
    mutating func giveUp(_ connection: ConnectionID, _ now: Now, _ effects: inout Effects<LockMember>) {
        withdraw(table.claims(of: connection), isAnswered: false, now, &effects)
    }

    /// Ends the holds whose leases have expired.
    mutating func expireLeases(_ now: Now, _ effects: inout Effects<LockMember>) {
        leases.armedEnd = nil
        while let end = leases.earliestEnd, let holder = leases.earliestClaim, end <= now.monotonic {
            effects.count(.leaseExpired)
            drop(holder, now, &effects)
        }
        leases.arm(Self.leaseTimer, &effects)
    }
}
