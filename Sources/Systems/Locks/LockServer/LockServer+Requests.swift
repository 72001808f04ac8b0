import ProtocolKit

extension LockServer {
    mutating func handle(
        _ request: LockRequest, _ token: RequestToken, _ now: UInt64, _ effects: inout Effects<LockServer>
    ) {
        func answer(_ isDone: Bool) { effects.reply(.number(isDone ? 1 : 0), to: token) }
        switch request {
        case .acquire(let name, let owner, let lease):
            acquire(LockWish(name, owner, leaseMilliseconds: lease), token, now, &effects)
        case .acquireShared(let name, let owner, let lease):
            acquire(LockWish(name, owner, leaseMilliseconds: lease, isShared: true), token, now, &effects)
        case .tryAcquire(let name, let owner, let lease):
            acquire(LockWish(name, owner, leaseMilliseconds: lease, waits: false), token, now, &effects)
        case .renew(let name, let owner, let grant, let lease):
            renew(name, owner, grant, leaseNanoseconds: .milliseconds(UInt64(lease)), token, now, &effects)
        case .release(let name, let owner, let grant): answer(release(name, owner, grant, now, &effects))
        case .cancel(let name, let owner): answer(cancel(name, owner, token.connection, now, &effects))
        case .fencedWrite(let name, let grant): fencedWrite(name, grant, token, &effects)
        }
    }

    private mutating func acquire(
        _ wish: LockWish, _ token: RequestToken, _ now: UInt64, _ effects: inout Effects<LockServer>
    ) {
        guard table.claimCount < Self.tableLimit, table.lockCount < Self.tableLimit else {
            return refuse(token, &effects)
        }
        let lock = table.number(making: wish.name)
        let place = table.locks[Int(lock)]
        let isFree =
            graceEnd == nil && place.head < 0 && (table.admits(shared: wish.isShared, to: lock) || forgetsHolder(lock))
        guard isFree || wish.waits else {
            table.forgetIfIdle(lock)
            return effects.reply(.withdrawn, to: token)
        }
        guard Int(place.waiting) < settings.queueLimit else { return refuse(token, &effects) }
        arrivals += 1
        let index = table.add(Claim(to: lock, wish, of: token, arrival: arrivals, arrivedAt: now))
        if isFree { grant(index, now, &effects) } else { table.enqueue(index) }
    }

    private func forgetsHolder(_ lock: Int32) -> Bool {
        !settings.asksForHolders && expiredOnce.contains(lock)
    }

    private func refuse(_ token: RequestToken, _ effects: inout Effects<LockServer>) {
        effects.count(.refused)
        effects.reply(.refused(.overloaded), to: token)
    }

    /// Grants a lock to a claim that isn't in the queue.
    private mutating func grant(_ index: Int32, _ now: UInt64, _ effects: inout Effects<LockServer>) {
        let claim = table.claims[Int(index)]
        assert(graceEnd == nil, "nothing is granted while former leases may run")
        if !table.admits(shared: claim.isShared, to: claim.lock) {
            assert(!settings.asksForHolders, "a held lock isn't granted")
            drop(table.locks[Int(claim.lock)].holder)
        }
        let (token, ticket) = tokens.take(lease: claim.leaseNanoseconds, &effects)
        table.hold(index, token: token)
        leases.insert(index, end: now + claim.leaseNanoseconds)
        leases.arm(Self.leaseTimer, &effects)
        effects.count(.lockGranted)
        let waited = (now - claim.arrivedAt) / 1_000
        effects.reply(
            .granted(LockGrant(token: token, arrival: claim.arrival, waitedMicroseconds: waited)), to: claim.request,
            after: ticket)
    }

    /// Grants a free lock to the head of its queue, or to consecutive shared requests at the head. Forgets the lock if
    /// it is idle.
    mutating func grantNext(_ lock: Int32, _ now: UInt64, _ effects: inout Effects<LockServer>) {
        guard graceEnd == nil else { return }
        while true {
            let place = table.locks[Int(lock)]
            let next = settings.servesInOrder ? place.head : place.tail
            guard next >= 0, table.admits(shared: table.claims[Int(next)].isShared, to: lock) else { break }
            table.dequeue(next)
            grant(next, now, &effects)
        }
        if settings.asksForHolders { table.forgetIfIdle(lock) }
    }

    /// Ends a hold.
    private mutating func drop(_ holder: Int32) {
        leases.remove(holder)
        table.removeHolder(holder)
    }

    /// Renews the lease of an owner that holds a lock under this token.
    private mutating func renew(
        _ name: ShortName, _ owner: ShortName, _ grant: UInt64, leaseNanoseconds: UInt64, _ token: RequestToken,
        _ now: UInt64, _ effects: inout Effects<LockServer>
    ) {
        guard let holder = table.holder(of: name, owner, token: grant) else {
            return effects.reply(.number(0), to: token)
        }
        leases.remove(holder)
        leases.insert(holder, end: now + leaseNanoseconds)
        table.renew(holder, leaseNanoseconds: leaseNanoseconds)
        leases.arm(Self.leaseTimer, &effects)
        effects.reply(.number(1), to: token, after: tokens.renew(lease: leaseNanoseconds, &effects))
    }

    /// Releases the lock of an owner that holds it under this token.
    private mutating func release(
        _ name: ShortName, _ owner: ShortName, _ token: UInt64, _ now: UInt64, _ effects: inout Effects<LockServer>
    ) -> Bool {
        guard let lock = table.number(of: name) else { return false }
        var holder = table.holder(of: name, owner, token: token)
        if !settings.asksForOwners, holder == nil, table.locks[Int(lock)].holder >= 0 {
            holder = table.locks[Int(lock)].holder
        }
        guard let holder else { return false }
        drop(holder)
        grantNext(lock, now, &effects)
        return true
    }

    /// Ends the waits and holds of an owner on a connection. A cancelled wait is answered, so that it doesn't hold up
    /// the answers behind it on the connection.
    private mutating func cancel(
        _ name: ShortName, _ owner: ShortName, _ connection: ConnectionID, _ now: UInt64,
        _ effects: inout Effects<LockServer>
    ) -> Bool {
        guard let lock = table.number(of: name) else { return false }
        let own = table.claims(of: connection, on: name, by: owner)
        for index in own where table.claims[Int(index)].state == .waiting {
            effects.reply(.withdrawn, to: table.claims[Int(index)].request)
            table.dequeue(index)
            table.remove(index)
        }
        for index in own where table.claims[Int(index)].state == .holding { drop(index) }
        if !own.isEmpty { grantNext(lock, now, &effects) }
        return !own.isEmpty
    }

    /// Writes to the fenced resource, which refuses a token that is below the largest it has accepted or was never
    /// granted.
    private mutating func fencedWrite(
        _ name: ShortName, _ grant: UInt64, _ token: RequestToken, _ effects: inout Effects<LockServer>
    ) {
        writesTried += 1
        decisions += 1
        let isStale = grant >= tokens.next || !table.passFence(of: name, token: grant)
        guard !isStale || !settings.hasFence else {
            staleWritesRefused += 1
            return effects.reply(.number(-Int64(decisions)), to: token)
        }
        if isStale { staleWritesAccepted += 1 }
        effects.reply(.number(Int64(decisions)), to: token)
    }

    /// Ends the waits of a lost connection and, if the options say so, its holds.
    mutating func giveUp(_ connection: ConnectionID, _ now: UInt64, _ effects: inout Effects<LockServer>) {
        let own = table.claims(of: connection)
        let locks = own.map { table.claims[Int($0)].lock }
        for index in own {
            if table.claims[Int(index)].state == .waiting {
                table.dequeue(index)
                table.remove(index)
            } else if settings.releasesOnDisconnect {
                drop(index)
            } else {
                table.untie(index)
            }
        }
        // Grant only after all claims are removed, so that no lock goes to the lost connection.
        for lock in locks { grantNext(lock, now, &effects) }
    }

    /// Ends the holds whose leases have expired.
    mutating func expireLeases(_ now: UInt64, _ effects: inout Effects<LockServer>) {
        leases.armedEnd = nil
        while let end = leases.earliestEnd, let claim = leases.earliestClaim, end <= now {
            let lock = table.claims[Int(claim)].lock
            effects.count(.leaseExpired)
            if !settings.asksForHolders { expiredOnce.insert(lock) }
            drop(claim)
            grantNext(lock, now, &effects)
        }
        leases.arm(Self.leaseTimer, &effects)
    }
}
