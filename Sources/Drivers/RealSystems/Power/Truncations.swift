/// The files of a member that were made shorter since their own latest sync.
///
/// A journal commits that like a change of names, with the next sync of any file. ZooKeeper relies on it when it drops
/// the end of its log.
struct Truncations: Sendable {
    private struct Entry: Sendable {
        var size: Int
        /// The file before the first such call, which may have failed.
        let earlier: FolderListing.Stamp
        /// Whether it was only opened with `O_TRUNC`. File systems then write the new data out when it is closed.
        var isReplaced: Bool
    }

    private var entries: [SeenFile.Identity: Entry] = [:]

    /// Takes a call before it is carried out.
    mutating func note(_ file: SeenFile, to size: Int, byOpening: Bool) {
        guard size < file.stamp.size, entries.count < SyncLedger.mostFiles else { return }
        var entry = entries[file.identity] ?? Entry(size: size, earlier: file.stamp, isReplaced: byOpening)
        entry.size = min(entry.size, size)
        entry.isReplaced = entry.isReplaced && byOpening
        entries[file.identity] = entry
    }

    /// Takes a sync that won't begin. Its file is still open, so nothing has written the new data out.
    mutating func note(comingSyncOf file: SeenFile) { entries[file.identity]?.isReplaced = false }

    mutating func note(syncOf file: SeenFile) { entries[file.identity] = nil }

    /// The most bytes that a file keeps after a sync of any other; nil if it has no such bound.
    func size(of file: SeenFile) -> Int? {
        guard let entry = entries[file.identity], file.stamp != entry.earlier else { return nil }
        return entry.isReplaced && file.stamp.size > 0 ? nil : entry.size
    }

    var isEmpty: Bool { entries.isEmpty }
}
