/// Optimistic concurrency control with backward validation (Kung & Robinson 1981): steps take no locks, and a branch may
/// commit if all that it has read is unchanged.
///
/// Shards validate at different times. So validated reads stay locked until the outcome, or two transactions that two
/// shards validate in opposite orders could each overwrite what the other has read.
struct OptimisticValidation: ConcurrencyControl {
    let fault: StoreFault?

    var guardsReads: Bool { fault != .unlockReads }

    func admit(_ step: Branch.Step, on key: Int64, for branch: inout Branch, in data: inout ShardData) -> Admission {
        if case .write = step { .proceed(at: .max) } else { data.admitRead(of: key, for: branch) }
    }

    func validate(_ branch: Branch, in data: ShardData) -> AbortCause? {
        let isLocked = { (key: Int64, isExclusive: Bool) in
            !data.locks.rivals(of: branch.claim(isExclusive: isExclusive), at: key).isEmpty
        }
        for (key, timestamp) in branch.reads where fault != .skipValidation || branch.hasWritten(key) {
            if data.versions.version(of: key).timestamp != timestamp || isLocked(key, false) { return .validation }
        }
        return branch.writes.contains { isLocked($0.key, true) } ? .validation : nil
    }
}
