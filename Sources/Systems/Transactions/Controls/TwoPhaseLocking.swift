/// Two-phase locking (Eswaran, Gray, Lorie & Traiger 1976): each step locks its key.
///
/// Shared locks last until the vote, when the transaction has all its locks at all shards, and exclusive ones until the
/// outcome.
struct TwoPhaseLocking: ConcurrencyControl {
    let policy: LockPolicy
    let fault: StoreFault?

    var servesOldestFirst: Bool { policy == .woundWait }

    func admit(_ step: Branch.Step, on key: Int64, for branch: inout Branch, in data: inout ShardData) -> Admission {
        let reads = if case .read = step { true } else { false }
        if reads, fault == .releaseEarly { return data.admitRead(of: key, for: branch) }
        return policy.lock(key, isExclusive: !reads, for: &branch, in: &data.locks) ?? .proceed(at: .max)
    }
}
