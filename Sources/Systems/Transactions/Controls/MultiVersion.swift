/// Multi-version concurrency control: reads take no locks, and writes lock their keys by wait-die.
///
/// With snapshots a transaction reads the state at its start, and the first updater of a key wins (Berenson et al. 1995;
/// Fekete, O'Neil & O'Neil 2004). Without them each step sees the latest commit, which is read committed.
struct MultiVersion: ConcurrencyControl {
    let hasSnapshots: Bool
    let fault: StoreFault?

    var keepsVersions: Bool { hasSnapshots && fault != .collectEarly }

    func admit(_ step: Branch.Step, on key: Int64, for branch: inout Branch, in data: inout ShardData) -> Admission {
        if case .read = step { return data.admitRead(of: key, for: branch, at: hasSnapshots ? branch.id : .max) }
        if hasSnapshots, data.versions.version(of: key).timestamp > branch.id { return .abort(.writeConflict) }
        return LockPolicy.waitDie.lock(key, isExclusive: true, for: &branch, in: &data.locks) ?? .proceed(at: .max)
    }
}
