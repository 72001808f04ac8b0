/// Finds a new name of a synced file that a member relies on before it is durable.
///
/// An image has the names of its latest sync. So have ext4, XFS and Btrfs, if that sync has changed a file's size or
/// blocks. But `fdatasync` after a write in place commits no journal. That depends on the disk's state, so undoing the
/// rename could take away what was durable.
struct Renames: Sendable {
    private struct Rename: Sendable {
        let file: SeenFile.Identity
        let path: String
        let time: Int
        var isCommitted = false
        /// The syncs in place before its commit: all, and those of its own file.
        var overtaking = 0
        var ownSyncs = 0
    }

    /// Other threads may sync other files between a rename and the sync of its folder.
    private static let graceNanoseconds = 200_000_000

    private var open: [Rename] = []
    /// The path of the first such file.
    private(set) var unsynced: String?
    /// The path of a log that an unsynced file has replaced. Other members hide that, unless they do it at the same time.
    var replacedLog: String?

    /// Takes a file with synced data under its new name.
    ///
    /// - Parameter time: in nanoseconds since 1970.
    mutating func note(_ file: SeenFile, at time: Int) {
        guard unsynced == nil, open.count < 64 else { return }
        open.append(Rename(file: file.identity, path: file.path, time: time))
    }

    /// Nothing relies on a name that is gone again.
    mutating func forget(_ path: String) { open.removeAll { $0.path == path } }

    mutating func noteSyncOfFolder() { open = [] }

    /// - Parameter earlier: the same file at its last sync.
    mutating func note(
        syncOf file: SeenFile, after earlier: (stamp: FolderListing.Stamp, bytes: Int)?, isDataOnly: Bool, at time: Int
    ) {
        guard !open.isEmpty else { return }
        if !isDataOnly { open.removeAll { $0.file == file.identity } }
        guard earlier?.stamp != file.stamp else { return }
        let isInPlace = isDataOnly && earlier?.stamp.size == file.stamp.size && earlier?.bytes == file.bytes
        for place in open.indices where !open[place].isCommitted {
            open[place].isCommitted = !isInPlace
            if isInPlace { open[place].overtaking += 1 }
            if isInPlace, open[place].file == file.identity { open[place].ownSyncs += 1 }
        }
        open.removeAll { $0.overtaking == 0 }
        // A store may sync the file first, then its folder, and answer after both.
        let relied = open.first { $0.ownSyncs > 1 || ($0.overtaking > 1 && time > $0.time + Self.graceNanoseconds) }
        unsynced = unsynced ?? relied?.path
    }
}
