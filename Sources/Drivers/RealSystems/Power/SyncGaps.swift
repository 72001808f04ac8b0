/// A moment within a write or a batch, at which some syncs have passed and the next answer needs another.
///
/// A loss of power at an answer never shows how a half-done write is recovered, so each gap needs a loss of its own.
struct SyncGap: Hashable {
    /// The kind of write, or ``FollowedWrite/batchKind``.
    let kind: Int
    /// The syncs before it.
    let syncs: Int
}

/// The syncs since the latest answer, each as the names of its files.
struct SyncProgress {
    /// By member.
    var passed: [Int: [Set<String>]] = [:]
    var waiting: [Int: Set<String>] = [:]
    /// By member, how many of its next syncs belong to an earlier write.
    var leftovers: [Int: Int] = [:]

    mutating func notePass(of member: Int) {
        if leftovers[member, default: 0] > 0 {
            leftovers[member]? -= 1
        } else {
            passed[member, default: []].append(waiting[member] ?? [])
        }
    }

    /// The syncs that precede a member's next one; 0 if work in the background may be all that delays the answer.
    ///
    /// - Parameter countsAll: whether those of other members count too. Otherwise each has only a copy of the write.
    func syncs(before member: Int, countsAll: Bool, background: Set<String>) -> Int {
        guard waiting[member]?.isDisjoint(with: background) == true else { return 0 }
        return syncs(of: member, countsAll: countsAll, background: background)
    }

    func syncs(of member: Int, countsAll: Bool, background: Set<String>) -> Int {
        let earlier = countsAll ? passed.values.flatMap(\.self) : passed[member, default: []]
        return earlier.count { !$0.isSubset(of: background) }
    }
}

/// Finds the gaps of a store. The next sync is held once at each possible gap, to see whether the answer comes without it.
struct SyncGaps {
    /// Further stalls would outlast a request's timeout. Beyond this, each sync of an answered write counts.
    private static let deepest = 4

    /// Whether one write may change several keys, and so be half done at several members.
    var spansKeys = false
    private var stalls: [(kind: Int, progress: SyncProgress)] = []
    /// The syncs of answered writes. Other requests may have caused a stall, such as the releases of several locks.
    private var answers: [(kind: Int, progress: SyncProgress)] = []
    /// The files that were synced while no write was under way.
    private var idleFiles: Set<String> = []
    /// The files that some write has synced alone, and those that all have synced.
    private var loneFiles: Set<String> = []
    private var commonFiles: Set<String>?

    mutating func note(_ write: FollowedWrite) {
        let names = Set(write.synced.map(\.name))
        if names.count == 1 { loneFiles.formUnion(names) }
        commonFiles = names.intersection(commonFiles ?? names)
    }

    mutating func note(idleSyncsOf files: Set<String>) { idleFiles.formUnion(files) }

    /// Takes a moment at which all waiting syncs were held, and no answer came.
    mutating func note(stall progress: SyncProgress, in kind: Int) { stalls.append((kind, progress)) }

    mutating func note(answerAfter progress: SyncProgress, in kind: Int) {
        if progress.passed.values.joined().count > 1 { answers.append((kind, progress)) }
    }

    /// A member that lags syncs its log between writes too.
    private var background: Set<String> { idleFiles.subtracting(loneFiles).subtracting(commonFiles ?? []) }

    /// The next gap to look for in a kind of write; nil if none is left.
    func wanted(in kind: Int) -> SyncGap? {
        let known = deepestStall(in: kind, countsAll: countsAll(in: kind))
        guard kind == FollowedWrite.batchKind else {
            return known < Self.deepest ? SyncGap(kind: kind, syncs: known + 1) : nil
        }
        return known > depthOfSingles ? nil : SyncGap(kind: kind, syncs: depthOfSingles + 1)
    }

    /// Whether a member's next sync would end a gap.
    func ends(_ gap: SyncGap, member: Int, _ progress: SyncProgress) -> Bool {
        progress.syncs(before: member, countsAll: countsAll(in: gap.kind), background: background) >= gap.syncs
    }

    /// In the order of their tests. A write to an old key has most to lose, and stands for that of a new key.
    var all: [SyncGap] {
        let kinds = Set(stalls.map(\.kind)).filter { $0 > 0 }.sorted()
        var found = kinds.flatMap { gaps(in: $0, beyond: 0) }
        found += gaps(in: 0, beyond: kinds.map(depth).max() ?? 0)
        if deepestStall(in: FollowedWrite.batchKind, countsAll: false) > depthOfSingles {
            found.append(SyncGap(kind: FollowedWrite.batchKind, syncs: depthOfSingles + 1))
        }
        return found
    }

    private func gaps(in kind: Int, beyond known: Int) -> [SyncGap] {
        stride(from: depth(of: kind), to: known, by: -1).map { SyncGap(kind: kind, syncs: $0) }
    }

    /// Of a batch, any member may have synced another write.
    private func countsAll(in kind: Int) -> Bool { spansKeys && kind != FollowedWrite.batchKind }

    /// The number of gaps in a kind of single write.
    private func depth(of kind: Int) -> Int { depth(of: kind, countsAll: spansKeys) }

    private func depth(of kind: Int, countsAll: Bool) -> Int {
        let syncs = answers.filter { $0.kind == kind }.flatMap { _, progress in
            progress.passed.keys.map { progress.syncs(of: $0, countsAll: countsAll, background: background) }
        }
        let most = max(0, (syncs.max() ?? 0) - 1)
        let stall = deepestStall(in: kind, countsAll: countsAll)
        return stall < Self.deepest ? min(stall, most) : most
    }

    /// The gaps of a batch up to here are those of its writes.
    var depthOfSingles: Int { Set(answers.map(\.kind)).map { depth(of: $0, countsAll: false) }.max() ?? 0 }

    private func deepestStall(in kind: Int, countsAll: Bool) -> Int {
        let depths = stalls.filter { $0.kind == kind }.compactMap { _, progress in
            progress.waiting.keys.map { progress.syncs(before: $0, countsAll: countsAll, background: background) }.min()
        }
        return depths.max() ?? 0
    }
}
