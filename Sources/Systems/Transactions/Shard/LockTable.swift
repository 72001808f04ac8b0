/// Shared and exclusive locks on keys, and the transactions that wait for them. It has no policy.
struct LockTable: Sendable {
    /// A transaction that holds or wants a lock.
    struct Claim: Sendable {
        var id: UInt64
        /// The start of its first attempt.
        var age: UInt64
        var isExclusive = false
        /// Whether it has voted. It then waits for no lock, and only its outcome can end it.
        var isPrepared = false

        func isOlder(than other: Claim) -> Bool { (age, id) < (other.age, other.id) }
    }

    private struct Lock: Sendable {
        var holders: [Claim] = []
        var waiters: [Claim] = []
    }

    private var locks: [Int64: Lock] = [:]

    var count: Int { locks.count }

    /// The other holders whose locks exclude a claim.
    func rivals(of claim: Claim, at key: Int64) -> [Claim] {
        locks[key]?.holders.filter { $0.id != claim.id && ($0.isExclusive || claim.isExclusive) } ?? []
    }

    /// Whether a newcomer would pass an older transaction that waits to write.
    func wouldOvertake(_ claim: Claim, at key: Int64) -> Bool {
        guard let lock = locks[key] else { return false }
        return lock.waiters.contains { $0.isExclusive && $0.isOlder(than: claim) }
            && !lock.holders.contains { $0.id == claim.id }
    }

    /// Grants a lock, or raises the one that the transaction has. Returns whether it is new.
    mutating func grant(_ claim: Claim, at key: Int64) -> Bool { Self.grant(claim, in: &locks[key, default: Lock()]) }

    private static func grant(_ claim: Claim, in lock: inout Lock) -> Bool {
        guard let place = lock.holders.firstIndex(where: { $0.id == claim.id }) else {
            lock.holders.append(claim)
            return true
        }
        if claim.isExclusive { lock.holders[place].isExclusive = true }
        if claim.isPrepared { lock.holders[place].isPrepared = true }
        return false
    }

    /// Releases a lock, and returns all that waited for the key. They no longer do.
    mutating func release(_ key: Int64, of id: UInt64) -> [Claim] {
        guard var lock = locks.removeValue(forKey: key) else { return [] }
        lock.holders.removeAll { $0.id == id }
        if !lock.holders.isEmpty { locks[key] = Lock(holders: lock.holders) }
        return lock.waiters
    }

    /// - Precondition: another transaction holds the key.
    mutating func enqueue(_ claim: Claim, at key: Int64) { locks[key]?.waiters.append(claim) }

    mutating func dequeue(_ id: UInt64, at key: Int64) { locks[key]?.waiters.removeAll { $0.id == id } }
}
