/// Percolator's control (Peng & Dabek 2010, section 2.2): a transaction reads its snapshot and buffers its writes. The
/// prewrite fails if a key is locked, or was written after the snapshot.
struct SnapshotPrewrite: ConcurrencyControl {
    var keepsVersions: Bool { true }

    func admit(_ step: Branch.Step, on key: Int64, for branch: inout Branch, in data: inout ShardData) -> Admission {
        if case .write = step { .proceed(at: branch.id) } else { data.admitRead(of: key, for: branch, at: branch.id) }
    }

    func validate(_ branch: Branch, in data: ShardData) -> AbortCause? {
        for (key, _) in branch.writes {
            if data.versions.version(of: key).timestamp > branch.id { return .writeConflict }
            if !data.locks.rivals(of: branch.claim(isExclusive: true), at: key).isEmpty { return .lockConflict }
        }
        return nil
    }
}
