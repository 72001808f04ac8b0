import ProtocolKit

/// The parameters of a client's request for a lock.
package struct LockWish: Sendable {
    package let name: ShortName
    package let owner: ShortName
    package let leaseNanoseconds: UInt64
    /// Whether the lock is requested in shared mode.
    package let isShared: Bool
    /// Whether the client waits for a lock that isn't free.
    package let waits: Bool

    package init(
        _ name: ShortName, _ owner: ShortName, leaseMilliseconds: UInt32, isShared: Bool = false, waits: Bool = true
    ) {
        self.name = name
        self.owner = owner
        leaseNanoseconds = .milliseconds(UInt64(leaseMilliseconds))
        self.isShared = isShared
        self.waits = waits
    }
}

/// One request for a lock from its arrival until it is released, expired or cancelled.
package struct Claim: Sendable {
    package enum State: Sendable { case free, waiting, holding }

    package fileprivate(set) var state = State.free
    package let lock: Int32
    package let owner: ShortName
    /// The request and its client, which is a connection or a session.
    package let request: RequestToken
    package fileprivate(set) var leaseNanoseconds: UInt64
    /// Whether the lock is requested in shared mode.
    package let isShared: Bool
    package let arrival: UInt64
    package let arrivedAt: UInt64
    package fileprivate(set) var token: UInt64 = 0
    /// Neighbours in the lock's queue, or among its holders.
    fileprivate var previous: Int32 = -1
    fileprivate var next: Int32 = -1
    /// Neighbours among the claims of the client.
    fileprivate var previousOfClient: Int32 = -1
    fileprivate var nextOfClient: Int32 = -1
    /// Whether the claim is linked to its client's connection or session, and ends with it.
    fileprivate var isTied = false

    /// A claim that neither waits nor holds.
    package init(to lock: Int32, _ wish: LockWish, of request: RequestToken, arrival: UInt64, arrivedAt: UInt64) {
        self.lock = lock
        owner = wish.owner
        self.request = request
        leaseNanoseconds = wish.leaseNanoseconds
        isShared = wish.isShared
        self.arrival = arrival
        self.arrivedAt = arrivedAt
    }
}

/// A lock's holders, queue and fence.
package struct Lock: Sendable {
    package let name: ShortName
    /// The first holder, or -1. Only a shared lock has several.
    package fileprivate(set) var holder: Int32 = -1
    package fileprivate(set) var isShared = false
    /// The first and the last of its queue.
    package fileprivate(set) var head: Int32 = -1
    package fileprivate(set) var tail: Int32 = -1
    package fileprivate(set) var waiting: Int32 = 0
    /// The largest token that the guarded resource has accepted, or a larger one that was granted before this lock was
    /// known.
    package fileprivate(set) var fence: UInt64
    /// False for a free slot.
    package fileprivate(set) var isKnown = true
}

/// The locks and claims of a server: arrays of reusable slots with intrusive lists, so that a request allocates
/// nothing.
///
/// An idle lock is forgotten together with its fence. All forgotten locks share one common fence, the maximum of
/// theirs. It never refuses a current holder's write, because later grants have larger tokens.
package struct LockTable: Sendable {
    private var numbers: [ShortName: Int32] = [:]
    /// The latest claim of each client.
    private var clients: [UInt64: Int32] = [:]
    package private(set) var locks: [Lock] = []
    package private(set) var claims: [Claim] = []
    private var freeLocks: [Int32] = []
    private var freeClaims: [Int32] = []
    /// The fence of every lock that isn't known.
    package private(set) var commonFence: UInt64

    /// Creates an empty table whose resources refuse tokens below `commonFence`.
    package init(commonFence: UInt64 = 0) { self.commonFence = commonFence }

    package var lockCount: Int { locks.count - freeLocks.count }
    package var claimCount: Int { claims.count - freeClaims.count }

    // MARK: Locks

    /// The number of a lock that is known.
    package func number(of name: ShortName) -> Int32? { numbers[name] }

    /// The number of a lock, which is created if necessary.
    package mutating func number(making name: ShortName) -> Int32 {
        if let number = numbers[name] { return number }
        let number = freeLocks.popLast() ?? Int32(locks.count)
        let lock = Lock(name: name, fence: commonFence)
        if Int(number) < locks.count { locks[Int(number)] = lock } else { locks.append(lock) }
        numbers[name] = number
        return number
    }

    /// Forgets a lock that is neither held nor awaited.
    package mutating func forgetIfIdle(_ lock: Int32) {
        let place = locks[Int(lock)]
        guard place.isKnown, place.holder < 0, place.head < 0 else { return }
        commonFence = max(commonFence, place.fence)
        numbers[place.name] = nil
        locks[Int(lock)].isKnown = false
        freeLocks.append(lock)
    }

    /// Checks a write against a lock's fence. A token that isn't below the fence is accepted and becomes the new fence.
    ///
    /// - Precondition: the token was granted. Otherwise the next holder of a lock would be refused.
    package mutating func passFence(of name: ShortName, token: UInt64) -> Bool {
        guard let lock = numbers[name] else {
            guard token >= commonFence else { return false }
            commonFence = token
            return true
        }
        guard token >= locks[Int(lock)].fence else { return false }
        locks[Int(lock)].fence = token
        return true
    }

    /// Restores a lock's fence from a snapshot.
    package mutating func restoreFence(of lock: Int32, _ fence: UInt64) { locks[Int(lock)].fence = fence }

    // MARK: Claims

    /// Adds a claim, tied to its client, neither waiting nor holding.
    package mutating func add(_ claim: Claim) -> Int32 {
        let index = freeClaims.popLast() ?? Int32(claims.count)
        if Int(index) < claims.count { claims[Int(index)] = claim } else { claims.append(claim) }
        let client = claim.request.connection.rawValue
        let first = clients.updateValue(index, forKey: client) ?? -1
        claims[Int(index)].nextOfClient = first
        claims[Int(index)].isTied = true
        if first >= 0 { claims[Int(first)].previousOfClient = index }
        return index
    }

    /// Removes a claim that is neither waiting nor holding.
    package mutating func remove(_ index: Int32) {
        untie(index)
        claims[Int(index)].state = .free
        freeClaims.append(index)
    }

    /// Takes a claim out of its client's list.
    package mutating func untie(_ index: Int32) {
        let claim = claims[Int(index)]
        guard claim.isTied else { return }
        if claim.nextOfClient >= 0 {
            claims[Int(claim.nextOfClient)].previousOfClient = claim.previousOfClient
        }
        if claim.previousOfClient >= 0 {
            claims[Int(claim.previousOfClient)].nextOfClient = claim.nextOfClient
        } else {
            clients[claim.request.connection.rawValue] = claim.nextOfClient >= 0 ? claim.nextOfClient : nil
        }
        claims[Int(index)].isTied = false
        claims[Int(index)].previousOfClient = -1
        claims[Int(index)].nextOfClient = -1
    }

    /// Puts a claim at the end of its lock's queue.
    package mutating func enqueue(_ index: Int32) {
        let lock = Int(claims[Int(index)].lock)
        claims[Int(index)].state = .waiting
        claims[Int(index)].previous = locks[lock].tail
        claims[Int(index)].next = -1
        if locks[lock].tail >= 0 {
            claims[Int(locks[lock].tail)].next = index
        } else {
            locks[lock].head = index
        }
        locks[lock].tail = index
        locks[lock].waiting += 1
    }

    /// Takes a waiting claim out of its lock's queue.
    package mutating func dequeue(_ index: Int32) {
        let claim = claims[Int(index)]
        let lock = Int(claim.lock)
        assert(claim.state == .waiting, "only a waiting claim stands in a queue")
        if claim.previous >= 0 { claims[Int(claim.previous)].next = claim.next } else { locks[lock].head = claim.next }
        if claim.next >= 0 {
            claims[Int(claim.next)].previous = claim.previous
        } else {
            locks[lock].tail = claim.previous
        }
        locks[lock].waiting -= 1
    }

    /// Whether a request is compatible with a lock's current holders, regardless of the queue.
    package func admits(shared isShared: Bool, to lock: Int32) -> Bool {
        locks[Int(lock)].holder < 0 || (isShared && locks[Int(lock)].isShared)
    }

    /// Adds a claim to its lock's holders. The claim must not be in the queue.
    package mutating func hold(_ index: Int32, token: UInt64) {
        let lock = Int(claims[Int(index)].lock)
        let other = locks[lock].holder
        claims[Int(index)].state = .holding
        claims[Int(index)].token = token
        claims[Int(index)].previous = -1
        claims[Int(index)].next = other
        if other >= 0 { claims[Int(other)].previous = index }
        locks[lock].holder = index
        locks[lock].isShared = claims[Int(index)].isShared
    }

    /// Changes the length of a hold's lease.
    package mutating func renew(_ index: Int32, leaseNanoseconds: UInt64) {
        claims[Int(index)].leaseNanoseconds = leaseNanoseconds
    }

    /// Ends a holder's claim.
    package mutating func removeHolder(_ index: Int32) {
        let claim = claims[Int(index)]
        assert(claim.state == .holding, "the claim holds its lock")
        if claim.previous >= 0 {
            claims[Int(claim.previous)].next = claim.next
        } else {
            locks[Int(claim.lock)].holder = claim.next
        }
        if claim.next >= 0 { claims[Int(claim.next)].previous = claim.previous }
        remove(index)
    }

    /// The claim under which an owner holds a lock with this token.
    package func holder(of name: ShortName, _ owner: ShortName, token: UInt64) -> Int32? {
        guard let lock = numbers[name] else { return nil }
        var holder = locks[Int(lock)].holder
        while holder >= 0 {
            if claims[Int(holder)].token == token, claims[Int(holder)].owner == owner { return holder }
            holder = claims[Int(holder)].next
        }
        return nil
    }

    // MARK: Clients

    /// The claim that a client's request has made, if it still waits or holds, and how many claims of the client are
    /// later.
    package func claim(of request: RequestToken) -> (claim: Int32?, later: Int) {
        var index = clients[request.connection.rawValue] ?? -1
        var later = 0
        while index >= 0 {
            if claims[Int(index)].request.sequence == request.sequence { return (index, later) }
            index = claims[Int(index)].nextOfClient
            later += 1
        }
        return (nil, later)
    }

    /// The claims to a lock that an owner has on a connection, latest first.
    func claims(of connection: ConnectionID, on name: ShortName, by owner: ShortName) -> [Int32] {
        guard let lock = numbers[name] else { return [] }
        return claims(of: connection).filter { claims[Int($0)].lock == lock && claims[Int($0)].owner == owner }
    }

    /// The claims of a client, latest first.
    package func claims(of client: ConnectionID) -> [Int32] {
        var found: [Int32] = []
        var index = clients[client.rawValue] ?? -1
        while index >= 0 {
            found.append(index)
            index = claims[Int(index)].nextOfClient
        }
        return found
    }
}
