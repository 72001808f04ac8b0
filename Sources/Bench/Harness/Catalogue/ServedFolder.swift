import Glibc
import LoopbackRuntime
import Records

/// The folder for the logs of a cluster that `coordbench serve` runs: one that the user names, or a temporary one.
///
/// It is locked while the cluster runs. A temporary folder is removed at the end; one whose server was killed is
/// removed by the next server that needs a temporary folder.
package final class ServedFolder {
    package let path: String
    private let lock: FolderLock
    private let isTemporary: Bool

    /// The names of temporary folders begin with this and end with six random characters.
    private static let temporaryPrefix = "coordbench-serve-"

    /// Creates the folder if there is none, and locks it.
    ///
    /// - Parameters:
    ///   - named: the folder that the user names, or nil.
    ///   - system: the system's name, shown to other processes that find the folder locked.
    /// - Throws: `RuntimeError.inUse` if another process serves from it, `RecordError` if it can't be created.
    package init(_ named: String?, serving system: String) throws {
        isTemporary = named == nil
        let parent = Self.temporaryParent
        if let named {
            path = named
            try AtomicFile.makeFolder(named)
        } else {
            Self.removeAbandoned(in: parent)
            path = try Self.makeTemporary(in: parent)
        }
        lock = try FolderLock(folder: path, holder: "a server of \(system)")
        // Nodes whose server was killed end by themselves, but not at once.
        Self.awaitNodes(in: path, nanoseconds: 10_000_000_000)
    }

    /// The size of the cluster previously served from this folder; nil for a new folder.
    package var servedNodes: Int? {
        get throws { try ClusterRecord.read(folder: path)?.nodes }
    }

    /// Unlocks the folder, and removes it if it is temporary.
    package func release() {
        if isTemporary { FileTree.remove(path) }
        lock.release()
    }

    private static var temporaryParent: String {
        let chosen = getenv("TMPDIR").map { String(cString: $0) } ?? ""
        return chosen.isEmpty ? "/tmp" : chosen
    }

    private static func makeTemporary(in parent: String) throws(RecordError) -> String {
        var template = Array("\(parent)/\(temporaryPrefix)XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else {
            throw .cannotCreate(path: parent, reason: String(cString: strerror(errno)))
        }
        return String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// Removes temporary folders whose server was killed. A folder with a missing or empty lock file is still being
    /// created.
    private static func removeAbandoned(in parent: String) {
        for name in AtomicFile.names(in: parent) where name.hasPrefix(temporaryPrefix) {
            let folder = "\(parent)/\(name)"
            var facts = stat()
            guard lstat(folder, &facts) == 0, facts.st_uid == getuid(),
                AtomicFile.size(of: "\(folder)/lock") ?? 0 > 0,
                FolderLock.awaitRelease(of: folder, nanoseconds: 0),
                awaitNodes(in: folder, nanoseconds: 2_000_000_000)
            else { continue }
            FileTree.remove(folder)
        }
    }

    @discardableResult
    private static func awaitNodes(in folder: String, nanoseconds: UInt64) -> Bool {
        AtomicFile.names(in: folder).filter { $0.hasPrefix("node-") }
            .allSatisfy { FolderLock.awaitRelease(of: "\(folder)/\($0)", nanoseconds: nanoseconds) }
    }
}
