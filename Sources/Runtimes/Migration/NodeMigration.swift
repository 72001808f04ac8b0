import Glibc
import LoopbackRuntime
import ProtocolKit

/// Migrates a node's folder from log format 2 to format 4, so that a crash at any point loses nothing.
///
/// The work is done in the subfolder `migration`:
///
/// 1. The new files are written to `migration/new` and synced.
/// 2. The old files are moved to `migration/old.part`, which is then renamed to `migration/old`. This is the commit point.
/// 3. The new files are moved into the folder, and `migration/old` becomes the subfolder `format-2`.
///
/// A start after a crash undoes the work if it finds no `migration/old`, and finishes it otherwise.
///
/// The migration needs disk space and memory for one more copy of the node's data. The files in `format-2` get no later
/// writes. To begin again, copy them to the node's place in a new data folder.
package struct NodeMigration {
    let folder: String
    let system: String
    let nodes: Int
    let identity: LogFormat.Identity
    /// Called after each change to the folder, so that tests can see every state that a crash may leave.
    var afterStep: () -> Void = {}

    /// - Parameter system: the system's name, without options.
    package init(folder: String, system: String, nodes: Int, identity: LogFormat.Identity) {
        self.folder = folder
        self.system = system
        self.nodes = nodes
        self.identity = identity
    }

    private var work: String { "\(folder)/\(LogFolder.migration)" }
    private var new: String { "\(work)/new" }
    private var leaving: String { "\(work)/old.part" }
    private var old: String { "\(work)/old" }

    /// Whether the folder has files of format 2, or a migration that was interrupted.
    package var isDue: Bool {
        get throws(RuntimeError) {
            guard Self.exists(folder) else { return false }
            if Self.exists(work) { return true }
            return try LogFolder.headers(in: folder).contains { $0.format == Format2Files.version }
        }
    }

    /// Checks that the folder can be migrated, and changes nothing but the traces of an interrupted migration.
    ///
    /// - Returns: whether it has records and no hard state.
    func check() throws(RuntimeError) -> Bool {
        guard try isDue else { return false }
        let lock = try FolderLock(folder: folder, holder: "a migration")
        defer { lock.release() }
        try settleInterrupted()
        return try converted().map { $0.hardState == nil && !$0.records.isEmpty } ?? false
    }

    /// Migrates the folder if that is due.
    ///
    /// - Returns: the folder that keeps the old files; nil if nothing was to do.
    /// - Throws: `RuntimeError`. The old files are unchanged then.
    package func run() throws(RuntimeError) -> String? {
        guard try isDue else { return nil }
        let lock = try FolderLock(folder: folder, holder: "a migration")
        defer { lock.release() }
        if let kept = try settleInterrupted() { return kept }
        guard let state = try converted() else { return nil }
        do throws(RuntimeError) {
            for path in [work, new, leaving] { try step { () throws(RuntimeError) in try LogFolder.create(path) } }
            try step { () throws(RuntimeError) in try Format4Files(folder: new, identity: identity).write(state) }
            try LogFolder.syncFolder(work)
            try LogFolder.syncFolder(folder)
            try move(try LogFolder.names(in: folder).filter(Self.isData), from: folder, to: leaving)
        } catch {
            try? undo()
            throw error
        }
        try rename(leaving, to: old)
        try LogFolder.syncFolder(work)
        return try finish()
    }

    /// The folder's state in format 4; nil if it has no file of format 2.
    private func converted() throws(RuntimeError) -> StoredState? {
        let headers = try LogFolder.headers(in: folder)
        guard let first = headers.first(where: { $0.format == Format2Files.version }) else { return nil }
        if let newer = headers.first(where: { $0.format > LogFormat.version }) {
            throw .otherFormat(path: "\(folder)/\(newer.name)", format: newer.format)
        }
        if let writer = writer { throw .inUse(path: folder, holder: "process \(writer)") }
        if let other = headers.first(where: { $0.format != Format2Files.version }) {
            throw .mixedFormats(
                path: folder,
                reason: "\(first.name) has log format \(first.format), and \(other.name) has format \(other.format)")
        }
        let stored = try Format2Files(folder: folder, identity: identity).read()
        func converted(as system: Format2System) -> StoredState? {
            system.converted(stored, node: Int(identity.node), nodes: nodes)
        }
        if let state = Format2System(rawValue: system).flatMap(converted) { return state }
        let likely = Format2System.allCases.filter { converted(as: $0) != nil }.map(\.rawValue)
        throw .foreignData(
            path: folder,
            reason: "it has log format 2, and \(system) on \(nodes) node\(nodes == 1 ? "" : "s") can't have written it"
                + (likely.isEmpty ? "" : "; \(likely.joined(separator: " or ")) can"))
    }

    /// A process that has a segment open for writing. Revision 9730b2a doesn't lock its folder.
    private var writer: String? {
        var own = stat()
        let segments = ((try? LogFolder.epochs(in: folder)) ?? []).compactMap { epoch in
            stat("\(folder)/\(LogFolder.segmentName(epoch))", &own) == 0
                ? [UInt64(own.st_dev), UInt64(own.st_ino)] : nil
        }
        return ((try? LogFolder.names(in: "/proc")) ?? []).filter { Int($0) != nil }.first { process in
            ((try? LogFolder.names(in: "/proc/\(process)/fd")) ?? []).contains { descriptor in
                let path = "/proc/\(process)/fd/\(descriptor)"
                var (link, file) = (stat(), stat())
                var name = [CChar](repeating: 0, count: Int(PATH_MAX))
                // Only segments are followed, since another file may be on a mount that doesn't answer.
                return readlink(path, &name, name.count - 1) > 0 && strstr(name, "/wal-") != nil
                    && lstat(path, &link) == 0 && link.st_mode & S_IWUSR != 0 && stat(path, &file) == 0
                    && segments.contains([UInt64(file.st_dev), UInt64(file.st_ino)])
            }
        }
    }

    /// Finishes or undoes an interrupted migration, and returns the folder of the old files if it was finished.
    @discardableResult
    private func settleInterrupted() throws(RuntimeError) -> String? {
        if Self.exists(old) { return try finish() }
        if Self.exists(work) { try undo() }
        return nil
    }

    private func undo() throws(RuntimeError) {
        if Self.exists(leaving) { try move(try LogFolder.names(in: leaving), from: leaving, to: folder) }
        if Self.exists(new) {
            for name in try LogFolder.names(in: new) { try step { unlink("\(new)/\(name)") } }
        }
        for path in [leaving, new, work] { try remove(emptyFolder: path) }
    }

    private func finish() throws(RuntimeError) -> String {
        if Self.exists(new) { try move(try LogFolder.names(in: new), from: new, to: folder) }
        try remove(emptyFolder: new)
        let names = (1...).lazy.map { "\(folder)/format-2" + ($0 == 1 ? "" : ".\($0)") }
        let kept = names.first { !Self.exists($0) } ?? ""
        try rename(old, to: kept)
        try remove(emptyFolder: work)
        try LogFolder.syncFolder(folder)
        return kept
    }

    // MARK: Files

    private static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    private static func isData(_ name: String) -> Bool {
        name.hasPrefix("wal-") || name == "snapshot" || name == "synced"
    }

    private func step<Result>(_ change: () throws(RuntimeError) -> Result) throws(RuntimeError) {
        _ = try change()
        afterStep()
    }

    /// Moves files durably.
    private func move(_ names: [String], from source: String, to target: String) throws(RuntimeError) {
        for name in names { try rename("\(source)/\(name)", to: "\(target)/\(name)") }
        try LogFolder.syncFolder(target)
        try LogFolder.syncFolder(source)
    }

    private func rename(_ source: String, to target: String) throws(RuntimeError) {
        guard !Self.exists(target) else {
            throw .mixedFormats(
                path: folder, reason: "\(target) was written after a migration was interrupted, and hides \(source)")
        }
        try step { () throws(RuntimeError) in
            guard Glibc.rename(source, target) == 0 else {
                throw .cannotWrite(path: target, reason: String(cString: strerror(errno)))
            }
        }
    }

    private func remove(emptyFolder path: String) throws(RuntimeError) {
        try step { () throws(RuntimeError) in
            guard rmdir(path) == 0 || errno == ENOENT else {
                throw .cannotWrite(path: path, reason: String(cString: strerror(errno)))
            }
        }
    }
}
