import Glibc
import Records

/// The files in some folders, to tell whether a server has done more than append to them or write in place.
struct FolderShape {
    private static let mostEntries = 10_000

    private struct File: Equatable {
        let inode: ino_t
        let size: off_t
        let changed: Int
    }

    private var files: [String: File] = [:]

    init(of folders: [String]) {
        var paths = folders
        var entries = 0
        while entries < Self.mostEntries, let path = paths.popLast() {
            entries += 1
            var facts = stat()
            // A server may have removed it meanwhile.
            guard lstat(path, &facts) == 0 else { continue }
            if facts.st_mode & S_IFMT == S_IFDIR {
                paths += AtomicFile.names(in: path).map { "\(path)/\($0)" }
            } else {
                let changed = facts.st_ctim.tv_sec &* 1_000_000_000 &+ facts.st_ctim.tv_nsec
                files[path] = File(inode: facts.st_ino, size: facts.st_size, changed: changed)
            }
        }
    }

    func isUntouched(since earlier: FolderShape) -> Bool { files == earlier.files }

    /// Whether a file has come, gone, been replaced or been cut.
    func differs(from earlier: FolderShape) -> Bool {
        guard files.count == earlier.files.count else { return true }
        return files.contains { path, file in
            guard let old = earlier.files[path] else { return true }
            return file.inode != old.inode || file.size < old.size
        }
    }
}
