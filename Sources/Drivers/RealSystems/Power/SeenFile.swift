import CKeeper
import Glibc

/// A regular file at one moment.
struct SeenFile: Sendable {
    /// A new file may get the ID of an old one, but not its birth.
    struct Identity: Hashable, Sendable {
        let id: FolderImage.FileID
        /// In nanoseconds since 1970; 0 if the file system keeps none.
        let birth: Int
    }

    let path: String
    let identity: Identity
    let stamp: FolderListing.Stamp
    /// When its data or its attributes last changed.
    let changeTime: Int
    /// Its size without holes.
    let bytes: Int

    init(_ path: String, _ facts: stat) {
        self.path = path
        identity = Identity(id: FolderImage.FileID(facts), birth: cfiles_birth(path))
        stamp = FolderListing.Stamp(facts)
        changeTime = facts.st_ctim.tv_sec * 1_000_000_000 + facts.st_ctim.tv_nsec
        bytes = min(facts.st_size, Int(facts.st_blocks) * FolderImage.sectorBytes)
    }

    /// Follows links. Nil if there is no regular file, or it was replaced meanwhile.
    init?(at path: String) {
        var facts = stat()
        guard stat(path, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else { return nil }
        self.init(path, facts)
        guard stat(path, &facts) == 0, FolderImage.FileID(facts) == identity.id else { return nil }
    }

    /// Nil if the path is a link, or names no regular file.
    init?(named path: String) {
        var facts = stat()
        guard lstat(path, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else { return nil }
        self.init(path, facts)
    }

    /// The files of a folder, the smallest first.
    static func all(in folder: String) -> [SeenFile] {
        FolderListing(of: folder).files.values.compactMap { SeenFile(at: folder + $0.path) }
            .sorted { $0.bytes < $1.bytes }
    }

    var isUnchanged: Bool { SeenFile(at: path).map { $0.identity == identity && $0.stamp == stamp } == true }
}
