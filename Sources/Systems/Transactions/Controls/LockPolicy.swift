/// How a conflict over a lock is resolved without deadlocks (Rosenkrantz, Stearns & Lewis 1978).
///
/// A retry keeps its age, so it becomes the oldest in the end. A prepared holder waits for no lock, so waiting for it
/// can't close a cycle.
enum LockPolicy: String, CaseIterable, Sendable {
    /// An older transaction waits for a younger one, and a younger one aborts.
    case waitDie = "wait-die"
    /// An older transaction aborts a younger one, and a younger one waits.
    case woundWait = "wound-wait"
    /// The transaction that meets a lock aborts.
    case noWait = "no-wait"

    /// Takes a lock and returns nil, or says what the transaction must do instead.
    func lock(_ key: Int64, isExclusive: Bool, for branch: inout Branch, in locks: inout LockTable) -> Admission? {
        let claim = branch.claim(isExclusive: isExclusive)
        let rivals = locks.rivals(of: claim, at: key)
        guard !rivals.isEmpty else {
            // Otherwise a stream of readers would starve a writer.
            if self == .waitDie, locks.wouldOvertake(claim, at: key) { return .abort(.lockConflict) }
            branch.lock(key, isExclusive: isExclusive, in: &locks)
            return nil
        }
        switch self {
        case .noWait: return .abort(.lockConflict)
        case .waitDie:
            return rivals.allSatisfy { $0.isPrepared || claim.isOlder(than: $0) } ? .wait : .abort(.lockConflict)
        case .woundWait:
            let victims = rivals.filter { !$0.isPrepared && claim.isOlder(than: $0) }
            return victims.isEmpty ? .wait : .wound(victims.map(\.id))
        }
    }
}
