import UserText

/// Finds a rename that a member never syncs, although later syncs don't make it durable either.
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
        /// Whether a sync in place has come before its commit.
        var isOvertaken = false
    }

    /// Other threads may sync between a rename and the sync of its folder.
    private static let graceNanoseconds = 1_000_000_000

    private var open: [Rename] = []
    /// The former path of the first such file.
    private(set) var unsynced: String?
    /// The path of a log that an unsynced file has replaced. Other members hide that, unless they do it at the same time.
    var replacedLog: String?

    /// Takes a file with synced data that is about to move.
    ///
    /// - Parameter time: in nanoseconds since 1970.
    mutating func note(_ file: SeenFile, at time: Int) {
        guard unsynced == nil, open.count < 64 else { return }
        open.append(Rename(file: file.identity, path: file.path, time: time))
    }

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
            if isInPlace { open[place].isOvertaken = true } else { open[place].isCommitted = true }
        }
        open.removeAll { !$0.isOvertaken }
        unsynced = unsynced ?? open.first { time > $0.time + Self.graceNanoseconds }?.path
    }
}

extension SyncLedger {
    /// Why a member's renames stand against a pass; nil if they don't.
    func doubtOfRename(at member: Int) -> String? {
        func name(_ path: String) -> String { Printable.line("$DATA" + path.dropFirst(folder.count)) }
        if let log = renames.replacedLog {
            return
                "node \(member) replaced \(name(log)) with a file that it hadn't synced, though no read has shown a loss"
        }
        return renames.unsynced.map {
            "node \(member) renamed \(name($0)) without a sync of its folder, so a real loss of power may undo that rename"
        }
    }
}
