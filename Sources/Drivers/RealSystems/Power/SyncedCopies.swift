import CKeeper
import Deployments
import Glibc
import LoopbackRuntime
import Records

/// Copies of a member's files as they were at their latest syncs. The member waits for each, so they have a budget.
struct SyncedCopies: Sendable {
    private static let mostSavedBytes = 32 << 20
    private static let bytesPerMillisecond = 8 << 10
    private static let leastCost = 64 << 10

    private let source: String
    private var folder: String { source + ".synced" }
    private var files: Set<SeenFile.Identity> = []
    private var budget = mostSavedBytes
    private var budgetTime = 0
    private var spentSincePruning = 0

    init(of source: String) { self.source = source }

    func path(of file: SeenFile.Identity) -> String? { files.contains(file) ? place(of: file) : nil }

    private func place(of file: SeenFile.Identity) -> String {
        "\(folder)/\(file.id.device)-\(file.id.inode)-\(file.birth)"
    }

    /// Pays for a copy if that takes at most half of the budget, so that large files leave room for small ones.
    mutating func spend(bytes: Int, at time: Int) -> Bool {
        let milliseconds = max(0, time - budgetTime) / 1_000_000
        budget = min(Self.mostSavedBytes, budget + milliseconds * Self.bytesPerMillisecond)
        budgetTime += milliseconds * 1_000_000
        let cost = max(bytes, Self.leastCost)
        guard 2 * cost <= budget else { return false }
        budget -= cost
        spentSincePruning += cost
        if spentSincePruning > 2 * Self.mostSavedBytes { removeDeletedFiles() }
        return true
    }

    /// The file has no copy afterwards if it lies outside the member's folder, or changes meanwhile.
    ///
    /// - Parameter ranges: the bytes to take, if it has a copy already; nil for all.
    mutating func save(_ file: SeenFile, ranges: Set<Range<Int>>? = nil) {
        let target = place(of: file.identity)
        guard let path = ownPath(of: file) else { return remove(file.identity) }
        let isCopied: Bool
        if let ranges, files.contains(file.identity) {
            isCopied = ranges.allSatisfy { cfiles_copy_part(path, target, $0.lowerBound, $0.upperBound) == 0 }
        } else {
            mkdir(folder, 0o700)
            unlink(target)
            isCopied = cfiles_copy_data(path, target) == 0
        }
        files.insert(file.identity)
        let isSound = isCopied && cfiles_copy_attributes(path, target) == 0 && file.isUnchanged
        if !isSound || ownPath(of: file) != path { remove(file.identity) }
    }

    mutating func saveEmpty(_ file: SeenFile.Identity) {
        mkdir(folder, 0o700)
        if mknod(place(of: file), S_IFREG | 0o600, 0) == 0 { files.insert(file) }
    }

    /// Compares the data, since a write through memory may leave the file's time as it is.
    func matches(_ file: SeenFile) -> Bool {
        guard let copy = path(of: file.identity), let path = ownPath(of: file) else { return false }
        return cfiles_copy_changes(path, copy, FolderImage.sectorBytes, 0) == 0
    }

    /// The path without a descriptor's link in /proc.
    private func ownPath(of file: SeenFile) -> String? {
        guard let path = realPath(file.path), path.hasPrefix(source + "/") else { return nil }
        return SeenFile(at: path)?.identity == file.identity ? path : nil
    }

    mutating func remove(_ file: SeenFile.Identity) {
        if files.remove(file) != nil { unlink(place(of: file)) }
    }

    private mutating func removeDeletedFiles() {
        spentSincePruning = 0
        for file in files.subtracting(SeenFile.all(in: source).map(\.identity)) { remove(file) }
    }

    mutating func removeAll() {
        files = []
        FileTree.remove(folder)
    }
}
