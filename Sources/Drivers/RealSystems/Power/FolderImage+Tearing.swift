import CKeeper
import Glibc
import Records
import Workload

extension FolderImage {
    /// A file of which only some changed sectors may reach the disk.
    struct TearableFile {
        let path: String
        let changedSectors: Int
        /// Whether it has kept its size. If not, it has only grown at its end.
        let isOverwritten: Bool
    }

    /// Lets the first changed sectors of some files into the image, as if they had just reached the disk.
    ///
    /// One file is always torn, and each other in half of the cases. A copy that should repair it may be lost whole.
    ///
    /// - Returns: the files that could have been torn.
    @discardableResult
    func tear(_ random: inout SeededGenerator) throws -> [TearableFile] {
        let files = copied.keys.compactMap(tearableFile).sorted { $0.path < $1.path }
        guard !files.isEmpty else { return [] }
        let certain = random.below(files.count)
        for (place, file) in files.enumerated() where place == certain || random.chance(0.5) {
            let sectors = 1 + random.below(file.changedSectors - 1)
            let status = cfiles_copy_changes(folder + file.path, copy + file.path, Self.sectorBytes, sectors)
            try require(status < 0 ? -1 : 0, file.path)
        }
        return files
    }

    private func tearableFile(_ id: FileID) -> TearableFile? {
        guard let (path, birth, _) = copied[id], hasChanged(path) else { return nil }
        var now = stat()
        guard lstat(folder + path, &now) == 0, FileID(now) == id, cfiles_birth(folder + path) == birth else {
            return nil
        }
        let changed = cfiles_copy_changes(folder + path, copy + path, Self.sectorBytes, 0)
        // Any other file may have been truncated, and its old sectors can't follow new ones then.
        let growth = now.st_size - (AtomicFile.size(of: copy + path) ?? 0)
        let isAppended = growth > 0 && changed <= growth / Self.sectorBytes + 2
        guard changed > 1, growth == 0 || isAppended else { return nil }
        return TearableFile(path: path, changedSectors: changed, isOverwritten: growth == 0)
    }
}
