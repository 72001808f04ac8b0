import Deployments
import Glibc
import LoopbackRuntime
import Measurement
import Records

/// The names in a member's folder at one moment, with what changes when a file is written to.
struct FolderListing: Sendable {
    struct Stamp: Equatable, Sendable {
        let size: Int
        /// In nanoseconds since 1970.
        let time: Int

        init(_ facts: stat) {
            size = facts.st_size
            time = facts.st_mtim.tv_sec * 1_000_000_000 + facts.st_mtim.tv_nsec
        }
    }

    private(set) var names: [String: FolderImage.FileID] = [:]
    /// The regular files, with their paths within the folder.
    private(set) var files: [FolderImage.FileID: (path: String, stamp: Stamp)] = [:]
    /// The paths of the folders; that of its own is empty.
    private(set) var folders: [String] = []

    init() {}

    init(of folder: String) {
        var paths = [""]
        while let path = paths.popLast(), names.count < FolderImage.Bounds().entries {
            var facts = stat()
            guard lstat(folder + path, &facts) == 0 else { continue }
            add(path, facts)
            if facts.st_mode & S_IFMT == S_IFDIR {
                paths += AtomicFile.names(in: folder + path).map { path + "/" + $0 }
            }
        }
    }

    mutating func add(_ path: String, _ facts: stat) {
        names[path] = FolderImage.FileID(facts)
        if facts.st_mode & S_IFMT == S_IFDIR { folders.append(path) }
        if facts.st_mode & S_IFMT == S_IFREG { files[FolderImage.FileID(facts)] = (path, Stamp(facts)) }
    }

    /// Waits until any further write gives its file another time.
    func awaitNextTick() { FileClock.awaitTick(after: files.values.map(\.stamp.time).max() ?? 0) }
}
