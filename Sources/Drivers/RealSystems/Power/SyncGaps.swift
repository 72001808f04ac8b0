/// A moment within a write or a batch, at which some syncs have passed and the next answer needs another.
///
/// A loss of power at an answer never shows how a half-done write is recovered, so each gap needs a loss of its own.
struct SyncGap: Hashable {
    /// Stands for work that no answer waits for, such as a checkpoint.
    static let backgroundKind = -2

    /// The kind of write, ``FollowedWrite/batchKind`` or ``backgroundKind``.
    let kind: Int
    /// The number of syncs before it.
    let syncs: Int
    /// The name of the file of the last of these, and that of the next.
    let after: String
    let before: String
}

/// The syncs that have passed since the latest answer, each with the names of its files.
typealias PassedSyncs = [(member: Int, files: Set<String>)]

/// Counts the losses of power in each gap of a store.
///
/// A sync that may end an untested gap is held. If no answer comes without it, the power goes at once.
struct SyncGaps {
    /// Whether one write may change several keys, and so be half done at several members.
    var spansKeys = false
    private var losses: [SyncGap: Int] = [:]

    /// The gaps that a member's next syncs may end, without those that have had their losses.
    func openGaps(in kind: Int, after passed: PassedSyncs, before next: (member: Int, files: Set<String>)) -> Set<
        SyncGap
    > {
        let isBatch = kind == FollowedWrite.batchKind
        // Otherwise another member has synced only a copy of the write, or another write.
        let earlier = spansKeys && !isBatch ? passed : passed.filter { $0.member == next.member }
        guard let last = earlier.last else { return [] }
        let all = last.files.flatMap { after in
            next.files.map { SyncGap(kind: kind, syncs: earlier.count, after: after, before: $0) }
        }
        return Set(all.filter { losses[$0, default: 0] < neededLosses(in: $0) })
    }

    /// The gaps between the syncs of different files, without the pairs that any loss has come between.
    func openGaps(from earlier: Set<String>, to next: Set<String>) -> Set<SyncGap> {
        let all = earlier.flatMap { after in
            next.subtracting([after]).map { SyncGap(kind: SyncGap.backgroundKind, syncs: 1, after: after, before: $0) }
        }
        return Set(all.filter { gap in !losses.keys.contains { $0.after == gap.after && $0.before == gap.before } })
    }

    mutating func note(lossIn gaps: Set<SyncGap>) {
        for gap in gaps { losses[gap, default: 0] += 1 }
    }

    private func neededLosses(in gap: SyncGap) -> Int {
        // The users' own writes differ, and only some may be at risk.
        guard gap.kind == FollowedWrite.batchKind else { return spansKeys ? 3 : 1 }
        let ofSingles = losses.keys.filter { $0.kind >= 0 }
        if ofSingles.contains(where: { $0.before == gap.before }) { return 1 }
        // A batch that is synced in parts is often split between two writes, which does no harm.
        return max(1, 12 >> (gap.syncs - 1))
    }
}
