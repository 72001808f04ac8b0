/// The writes that went out one at a time before a loss of power. A batch should be as durable as the least of them.
struct SingleWrites {
    var writes: [FollowedWrite] = []

    private var neededFiles: Set<FollowedWrite.File> {
        writes.reduce(writes.first?.synced ?? []) { $0.intersection($1.synced) }
    }

    /// Those of the first kind. Of another kind, a log may have only the difference to the old value.
    private var holders: [Set<Int>] { writes.filter { $0.kind == 0 }.flatMap(\.holders) }

    private var fewestMembers: Int { writes.map(\.syncedMembers).min() ?? 0 }

    /// The fewest images that had a write's marker at its answer; 0 if the members encode or compress what they store.
    var fewestHolders: Int { min(fewestMembers, holders.map(\.count).min() ?? 0) }

    func lacksSyncs(_ batch: FollowedWrite) -> Bool {
        !neededFiles.isSubset(of: batch.synced) || batch.syncedMembers < max(1, fewestMembers)
    }

    /// Whether an answered write is on too few disks, or not on one that had each single write.
    func lacksMarker(_ batch: FollowedWrite) -> Bool {
        let needed = holders.reduce(Set(neededFiles.map(\.member))) { $0.intersection($1) }
        return batch.holders.contains { $0.count < fewestHolders || !needed.isSubset(of: $0) }
    }

    /// Whether fewer members have synced all of a batch than any single write.
    func hasTooFewCopies(_ batch: FollowedWrite) -> Bool {
        let logs = batch.behind.filter { file in
            isCleanLog(file) && writes.allSatisfy { $0.synced.contains { $0.name == file.name } }
        }
        let finished = Set(batch.synced.map(\.member)).subtracting(logs.map(\.member))
        return !logs.isEmpty && finished.count < fewestMembers
    }

    /// The logs that a batch has changed, and whose members ask for no sync.
    func abandonedLogs(of batch: FollowedWrite) -> Set<FollowedWrite.File> { batch.abandoned.filter(isCleanLog) }

    /// Whether single writes sync a file when they change it.
    private func isCleanLog(_ file: FollowedWrite.File) -> Bool {
        let synced = writes.count { $0.synced.contains(file) }
        let abandoned = writes.count { $0.abandoned.contains(file) }
        return synced > 2 * abandoned && !writes.contains { $0.left.contains { $0.file.name == file.name } }
    }

    /// The files in which a write has left changes, without those that its member syncs in the background. The sync of such
    /// a file is under way, and other writes of that kind do without it.
    func suspectFiles(of write: FollowedWrite) -> Set<String> {
        let files = write.left.map(\.file).filter { file in
            write.abandoned.contains(file)
                || writes.allSatisfy { $0.kind != write.kind || $0.isEachCopy(in: file.name) }
        }
        return Set(files.map(\.name))
    }

    /// Whether each write goes to one of several shards, and some kind has yet to reach them all.
    func lacksShard(among members: Int) -> Bool {
        let shards = { (writes: [FollowedWrite]) in Set(writes.flatMap(\.synced).map(\.member)).count }
        guard writes.allSatisfy({ $0.syncedMembers == 1 }), shards(writes) > 1 else { return false }
        return Dictionary(grouping: writes, by: \.kind).values.contains {
            shards($0) < members && $0.count < 6 * members
        }
    }

    /// The median growth of the kind that adds most to its files.
    var usualGrowth: Int {
        Dictionary(grouping: writes, by: \.kind).values.map { $0.map(\.growth).sorted()[$0.count / 2] }.max() ?? 0
    }
}
