import Deployments
import Glibc
import Records

/// The files that a member's processes can write to without opening them, at one moment.
struct WritableFiles: Sendable {
    private struct Entry: Sendable {
        let path: String
        let flags: Int32
        /// Seen through the descriptor's link in /proc.
        let file: SeenFile
    }

    #if arch(arm64)
        private static let directFlag: Int32 = 0o200_000
    #else
        private static let directFlag: Int32 = 0o40_000
    #endif

    private var entries: [Entry] = []
    /// The files that are mapped so that writes to the memory reach them.
    private(set) var mapped: [String] = []

    init(of processes: [pid_t]) throws {
        for process in processes where ProcessStates.of(process).contains(where: { $0.state != "Z" }) {
            guard let files = try? Self.mappedFiles(of: process), access("/proc/\(process)/fd", R_OK) == 0
            else {
                throw DeploymentError(
                    "power-off can't see the files of process \(process), which has changed its user or hides them")
            }
            mapped += files
            for number in AtomicFile.names(in: "/proc/\(process)/fd") { try add(descriptor: number, of: process) }
        }
    }

    static func mappedFiles(of process: pid_t) throws -> [String] {
        let lines = try AtomicFile.read("/proc/\(process)/maps").split(separator: 0x0A)
        let shared = lines.filter { $0.drop { $0 != 0x20 }.starts(with: " rw-s".utf8) }
        let paths = shared.map { String(decoding: $0.drop { $0 != UInt8(ascii: "/") }, as: UTF8.self) }
        // Java keeps its counters in such a file.
        return paths.filter { !$0.isEmpty && !$0.hasSuffix(" (deleted)") && !$0.contains("/hsperfdata_") }
    }

    private mutating func add(descriptor number: String, of process: pid_t) throws {
        let link = "/proc/\(process)/fd/\(number)"
        var facts = stat()
        guard stat(link, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG, facts.st_nlink > 0,
            let path = AtomicFile.linkTarget(link)
        else { return }
        let lines = try AtomicFile.read("/proc/\(process)/fdinfo/\(number)").split(separator: 0x0A)
        let line = lines.first { $0.starts(with: "flags:\t".utf8) } ?? []
        guard let flags = Int32(String(decoding: line.dropFirst(7), as: UTF8.self), radix: 8) else {
            throw DeploymentError("power-off can't see how \(path) was opened")
        }
        if flags & O_ACCMODE != O_RDONLY {
            entries.append(Entry(path: path, flags: flags, file: SeenFile(link, facts)))
        }
    }

    /// The files that may get durable writes without a call that can be held.
    ///
    /// - Parameter hasSubmitted: whether a direct write may still be under way, which can carry its own sync.
    func synchronous(hasSubmitted: Bool) -> Set<FolderImage.FileID> {
        let flags = O_DSYNC | (hasSubmitted ? Self.directFlag : 0)
        return Set(entries.filter { $0.flags & flags != 0 }.map { $0.file.identity.id })
    }

    var synchronousFiles: [SeenFile] { entries.filter { $0.flags & O_DSYNC != 0 }.map(\.file) }

    /// The files with `O_DSYNC` that can also be written to without it.
    var mixed: [String] {
        let plain = entries.filter { $0.flags & O_DSYNC == 0 }.map(\.path) + mapped
        return entries.filter { $0.flags & O_DSYNC != 0 }.map(\.path).filter(plain.contains)
    }

    /// The files that have been written to since, and are still open.
    var changed: [String] {
        entries.filter { entry in
            SeenFile(at: entry.file.path).map { $0.identity == entry.file.identity && $0.stamp != entry.file.stamp }
                == true
        }.map(\.path)
    }

    func hasFile(in folder: String) -> Bool { entries.contains { $0.path.hasPrefix(folder + "/") } }

    static func isKernels(_ path: String) -> Bool {
        !isSharedMemory(path) && ["/dev/", "/proc/", "/sys/"].contains(where: path.hasPrefix)
    }

    static func isSharedMemory(_ path: String) -> Bool { path.hasPrefix("/dev/shm/") }
}

enum ProcessStates {
    /// The letter of each thread's state, as in proc_pid_stat(5).
    static func of(_ process: pid_t) -> [(thread: pid_t, state: Unicode.Scalar)] {
        AtomicFile.names(in: "/proc/\(process)/task").compactMap { pid_t($0) }.compactMap { thread in
            let line = (try? AtomicFile.read("/proc/\(process)/task/\(thread)/stat")) ?? []
            return line.lastIndex(of: UInt8(ascii: ")")).flatMap { line.dropFirst($0 + 2).first }.map {
                (thread, Unicode.Scalar($0))
            }
        }
    }
}
