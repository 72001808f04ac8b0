import Glibc

package enum FileTree {
    /// Removes the `trial-NUMBER-PROCESS` folders of processes that no longer exist.
    static func removeAbandonedTrials(in folder: String) {
        for name in AtomicFile.names(in: folder) {
            let parts = name.split(separator: "-")
            guard parts.count == 3, parts[0] == "trial", let process = Int32(parts[2]), process > 0 else { continue }
            if kill(process, 0) != 0, errno == ESRCH { remove("\(folder)/\(name)") }
        }
    }

    /// Removes a path recursively if it exists, without following links.
    package static func remove(_ path: String) {
        var facts = stat()
        guard lstat(path, &facts) == 0, facts.st_mode & S_IFMT == S_IFDIR else {
            unlink(path)
            return
        }
        for name in AtomicFile.names(in: path) { remove("\(path)/\(name)") }
        rmdir(path)
    }
}

/// The folder `data` in a results folder, for the logs of a run's nodes.
package struct DataFolder {
    package let path: String
    /// Whether this run created the folder; an existing folder is not removed.
    private let isNew: Bool

    package init(in folder: String) throws(RecordError) {
        path = "\(folder)/data"
        isNew = !AtomicFile.exists(path)
        try AtomicFile.makeFolder(path)
        FileTree.removeAbandonedTrials(in: path)
    }

    /// Removes the folder, which is empty once the run's trials have ended.
    package func remove() {
        if isNew { rmdir(path) }
    }
}
