import CKeeper
import Deployments
import Glibc
import LoopbackRuntime
import ProtocolKit
import Records

/// What a loss of power would leave of a member's folder. It follows no link, and skips the holes of files.
struct FolderImage: Sendable {
    struct FileID: Hashable, Sendable {
        let device: dev_t
        let inode: ino_t

        init(_ facts: stat) {
            device = facts.st_dev
            inode = facts.st_ino
        }
    }

    struct Bounds {
        var bytes = 2 << 30
        var entries = 100_000
        var nanoseconds = UInt64.seconds(10)
    }

    /// The state of a file when the image last took data from it.
    struct Version {
        let generation: Int
        let stamp: FolderListing.Stamp
    }

    static let sectorBytes = 512

    let folder: String
    private let bounds: Bounds
    /// The files that the image shares with the folder, so that their later writes stay.
    let kept: Set<FileID>
    /// The folder at the time of the latest sync.
    private(set) var listing = FolderListing()
    private(set) var generation = 0
    var copy: String { "\(folder).image\(builds)" }
    private var builds = 0
    /// When all data was last taken for durable, in nanoseconds since 1970.
    private var wholeTime = SyncLedger.now
    /// The files of the copy, with their paths within it. A new file may get the ID of an old one, but not its birth.
    private(set) var copied: [FileID: (path: String, birth: Int, version: Version?)] = [:]
    private(set) var everSynced = SyncedData()
    /// The files that still lacked their first sync when a synced file went or shrank.
    private(set) var overtaken: Set<FileID> = []
    /// The latest change of each folder at the time of the copy.
    private var folderTimes: [String: Int] = [:]
    private var entries = 0
    private var bytes = 0

    /// - Parameter remains: tells what is durable of each file that isn't kept.
    init(
        of folder: String, keeping kept: Set<FileID>,
        within bounds: Bounds = Bounds(), remains: (SeenFile) -> SyncLedger.Remains = { _ in .all }
    ) throws {
        self.folder = folder
        self.kept = kept
        self.bounds = bounds
        guard !Self.isMountedSynchronously(folder) else {
            throw DeploymentError("power-off needs a file system that isn't mounted with 'sync' or 'dirsync'")
        }
        try build { file in
            switch remains(file) {
            case .all, .untold: .present
            case .nothing: .empty
            case .copy(let path, let stamp): .earlier(path: path, Version(generation: 0, stamp: stamp))
            case .start(let stamp): .start(stamp)
            }
        }
    }

    /// The image at the member's death. A write to a kept file is a sync, so it may have made names durable.
    func atDeath() throws -> FolderImage { kept.isEmpty ? self : try advanced(by: SyncedData()) }

    /// Where a file of the image gets its data.
    private enum Content {
        case present
        case earlier(path: String, Version?)
        case empty
        /// The present file, cut to an earlier size.
        case start(FolderListing.Stamp)
        /// Some bytes from the present file, and the others from an earlier copy if there is one.
        case parts(Set<Range<Int>>, over: String?)
    }

    /// Returns the image after some syncs, and discards this one.
    ///
    /// Any sync makes all names durable, as it does on ext4. Data becomes durable only by a sync of its own file.
    func advanced(by synced: SyncedData) throws -> FolderImage {
        var next = try copying(synced)
        if next.hasDroppedData(of: self) { next.overtaken.formUnion(next.unsyncedFiles) }
        next.overtaken = next.overtaken.filter { !next.everSynced.touches($0) }
        return next
    }

    private func copying(_ synced: SyncedData) throws -> FolderImage {
        var next = self
        next.generation += 1
        next.everSynced = everSynced.union(synced)
        if synced.isAll { next.wholeTime = SyncLedger.now }
        if next.refresh(synced) { return next }
        try next.build { file in
            let id = file.identity.id
            let birth = file.identity.birth
            if synced.isAll || synced.files.contains(id) { return .present }
            if let known = copied[id], known.birth == birth {
                let earlier = copy + known.path
                return synced.parts[id].map { .parts($0, over: earlier) } ?? .earlier(path: earlier, known.version)
            }
            // A file may be synced before it has a name in the folder.
            if birth <= wholeTime || everSynced.files.contains(id) || everSynced.parts[id] != nil { return .present }
            return synced.parts[id].map { .parts($0, over: nil) } ?? .empty
        }
        discard()
        return next
    }

    /// Replaces the synced files in place. Returns false if the image must be built again, as after a change of names.
    private mutating func refresh(_ synced: SyncedData) -> Bool {
        guard !synced.isAll, synced.parts.isEmpty else { return false }
        let present = FolderListing(of: folder)
        guard present.names == listing.names else { return false }
        for (id, file) in present.files where file.stamp != listing.files[id]?.stamp && !kept.contains(id) {
            guard cfiles_birth(folder + file.path) == copied[id]?.birth else { return false }
        }
        for id in synced.files {
            guard let file = present.files[id], copied[id]?.birth == cfiles_birth(folder + file.path),
                replace(file.path)
            else { return false }
            copied[id]?.version = Version(generation: generation, stamp: file.stamp)
        }
        listing = present
        return true
    }

    /// Fails for a file with several names.
    private func replace(_ path: String) -> Bool {
        var facts = stat()
        guard lstat(folder + path, &facts) == 0, facts.st_nlink == 1, unlink(copy + path) == 0 else { return false }
        return cfiles_copy_data(folder + path, copy + path) == 0
            && cfiles_copy_attributes(folder + path, copy + path) == 0
    }

    private mutating func build(_ content: (SeenFile) -> Content) throws {
        builds += 1
        copied = [:]
        listing = FolderListing()
        entries = 0
        bytes = 0
        do {
            try add("", content, Patience(nanoseconds: bounds.nanoseconds))
        } catch {
            discard()
            throw error
        }
    }

    private mutating func add(_ path: String, _ content: (SeenFile) -> Content, _ patience: Patience) throws {
        let source = folder + path
        let target = copy + path
        var facts = stat()
        try require(lstat(source, &facts), path)
        try admit(path, facts, patience)
        listing.add(path, facts)
        switch facts.st_mode & S_IFMT {
        case S_IFDIR:
            folderTimes[path] = facts.st_mtim.tv_nsec
            try require(access(source, R_OK), path)
            try require(mkdir(target, 0o700), path)
            for name in AtomicFile.names(in: source) { try add("\(path)/\(name)", content, patience) }
        case S_IFREG where !kept.contains(FileID(facts)):
            if let first = copied[FileID(facts)] { return try require(link(copy + first.path, target), path) }
            let file = SeenFile(source, facts)
            copied[FileID(facts)] = (path, file.identity.birth, Version(generation: generation, stamp: file.stamp))
            switch content(file) {
            case .start(let stamp):
                copied[FileID(facts)]?.version = Version(generation: generation, stamp: stamp)
                try require(cfiles_copy_data(source, target), path)
                try require(truncate(target, stamp.size), path)
            case .present: try require(cfiles_copy_data(source, target), path)
            case .parts(let ranges, let earlier):
                try require(earlier.map { link($0, target) } ?? mknod(target, S_IFREG | 0o600, 0), path)
                try copyParts(ranges, of: path)
            case .earlier(let earlier, let version):
                copied[FileID(facts)]?.version = version
                return try require(link(earlier, target), path)
            case .empty:
                copied[FileID(facts)]?.version = nil
                try require(mknod(target, S_IFREG | 0o600, 0), path)
            }
        default:
            guard !path.isEmpty else { throw DeploymentError("power-off needs $DATA to stay a folder") }
            return try require(link(source, target), path)
        }
        try require(cfiles_copy_attributes(source, target), path)
    }

    /// Copies the whole file if the copy is read-only, or its file system can't replace a part.
    private func copyParts(_ ranges: Set<Range<Int>>, of path: String) throws {
        let (source, target) = (folder + path, copy + path)
        if ranges.allSatisfy({ cfiles_copy_part(source, target, $0.lowerBound, $0.upperBound) == 0 }) { return }
        try require(unlink(target), path)
        try require(cfiles_copy_data(source, target), path)
    }

    private mutating func admit(_ path: String, _ facts: stat, _ patience: Patience) throws {
        entries += 1
        bytes += min(facts.st_size, Int(facts.st_blocks) * Self.sectorBytes)
        guard entries <= bounds.entries, bytes <= bounds.bytes, !patience.isOver else {
            throw DeploymentError(
                "a node's folder is too large for power-off, which copies at most \(Quantity.describe(bytes: Double(bounds.bytes))) "
                    + "in \(bounds.entries) files, within \(Quantity.describe(nanoseconds: bounds.nanoseconds))")
        }
        if generation == 0, [S_IFDIR, S_IFREG].contains(facts.st_mode & S_IFMT), cfiles_is_synchronous(folder + path) {
            throw DeploymentError("power-off can't follow $DATA\(path), which chattr has made synchronous")
        }
    }

    private static func isMountedSynchronously(_ path: String) -> Bool {
        let lines = ((try? AtomicFile.read("/proc/self/mounts")) ?? []).split(separator: 0x0A)
        var longest = 0
        var options: [Substring] = []
        for line in lines {
            let fields: [Substring] = String(decoding: line, as: UTF8.self).split(separator: " ")
            guard fields.count > 3 else { continue }
            let point: String = fields[1] == "/" ? "" : String(fields[1]).replacing("\\040", with: " ")
            guard path.hasPrefix(point + "/"), point.count >= longest else { continue }
            longest = point.count
            options = fields[3].split(separator: ",")
        }
        return options.contains("sync") || options.contains("dirsync")
    }

    func require(_ status: Int32, _ path: String) throws {
        guard status != 0 else { return }
        let reason = String(cString: strerror(errno))
        throw DeploymentError("power-off couldn't copy $DATA\(path): \(reason)")
    }

    /// Makes the truncations durable that a ledger has seen. It belongs to each moment at which the names become so.
    func truncateFiles(as ledger: SyncLedger?) throws {
        guard let ledger, !ledger.truncations.isEmpty else { return }
        for (id, known) in copied {
            guard let file = listing.files[id].flatMap({ SeenFile(at: folder + $0.path) }),
                file.identity.id == id, file.identity.birth == known.birth,
                let size = ledger.truncatedSize(of: file), size < AtomicFile.size(of: copy + known.path) ?? 0
            else { continue }
            try require(truncate(copy + known.path, size), known.path)
        }
    }

    /// Whether the folder has changed since.
    var isOutdated: Bool {
        var facts = stat()
        return copied.values.contains { hasChanged($0.path) }
            || folderTimes.contains { lstat(folder + $0, &facts) != 0 || facts.st_mtim.tv_nsec != $1 }
    }

    func hasChanged(_ path: String) -> Bool {
        var (old, new) = (stat(), stat())
        guard lstat(copy + path, &old) == 0, lstat(folder + path, &new) == 0 else { return true }
        return old.st_size != new.st_size || old.st_mtim.tv_nsec != new.st_mtim.tv_nsec
    }

    /// Puts the image in the folder's place. Folders keep their inodes, by which PostgreSQL finds its old shared memory.
    func restore() throws {
        try restore("")
        discard()
    }

    private func restore(_ path: String) throws {
        let source = copy + path
        let target = folder + path
        guard let mode = Self.modeOfFolder(source) else { return try require(rename(source, target), path) }
        if Self.modeOfFolder(target) == nil { try require(mkdir(target, 0o700), path) }
        try require(cfiles_copy_attributes(source, target), path)
        for own in [source, target] { try require(chmod(own, mode | 0o700), path) }
        for name in AtomicFile.names(in: target) {
            let stays = [source, target].allSatisfy { Self.modeOfFolder("\($0)/\(name)") != nil }
            if !stays { FileTree.remove("\(target)/\(name)") }
        }
        for name in AtomicFile.names(in: source) { try restore("\(path)/\(name)") }
        try require(chmod(target, mode), path)
    }

    private static func modeOfFolder(_ path: String) -> mode_t? {
        var facts = stat()
        return lstat(path, &facts) == 0 && facts.st_mode & S_IFMT == S_IFDIR ? facts.st_mode & 0o7777 : nil
    }

    func discard() { FileTree.remove(copy) }
}
