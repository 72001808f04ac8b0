import CSeccomp
import Glibc
import Records

extension HeldCall {
    var isSync: Bool { [CSECCOMP_FSYNC, CSECCOMP_MSYNC, CSECCOMP_OTHER_SYNC].contains(facts.kind) }

    var descriptorLink: String { "/proc/\(facts.thread)/fd/\(facts.descriptor)" }

    /// The file of its descriptor; nil if that can't be told.
    var file: FolderImage.FileID? {
        var found = stat()
        return stat(descriptorLink, &found) == 0 ? FolderImage.FileID(found) : nil
    }

    /// The parts of files that lie in the pages of an `msync`; nil if one of the files can't be told.
    var mappedParts: [(file: SeenFile, range: Range<Int>)]? {
        guard let maps = try? AtomicFile.read("/proc/\(facts.thread)/maps"),
            let start = Int(exactly: facts.address), facts.length < 1 << 56, start < 1 << 56
        else { return nil }
        let page = sysconf(Int32(_SC_PAGESIZE))
        let pages = start..<start + (Int(facts.length) + page - 1) / page * page
        var parts: [(file: SeenFile, range: Range<Int>)] = []
        for line in String(decoding: maps, as: UTF8.self).split(separator: "\n") {
            // The addresses, the rights, the offset, the device, the inode and the path.
            let fields = line.split(separator: " ", maxSplits: 5)
            let ends = fields[0].split(separator: "-").compactMap { Int($0, radix: 16) }
            guard ends.count == 2, pages.overlaps(ends[0]..<ends[1]) else { continue }
            guard fields.count == 6, let offset = Int(fields[2], radix: 16) else { return nil }
            let path = "/proc/\(facts.thread)/root\(fields[5].drop { $0 == " " })"
            guard let file = SeenFile(at: path), file.identity.id.inode == ino_t(fields[4]) else { return nil }
            let covered = pages.clamped(to: ends[0]..<ends[1])
            let first = offset + covered.lowerBound - ends[0]
            parts.append((file, first..<first + covered.count))
        }
        return parts.isEmpty ? nil : parts
    }

    /// Whether it is the same sync as an earlier call.
    func repeats(_ earlier: HeldCall) -> Bool {
        guard facts.kind == earlier.facts.kind, facts.descriptor == earlier.facts.descriptor else { return false }
        return facts.kind != CSECCOMP_MSYNC || facts.length == earlier.facts.length
    }

    /// Whether it is an `io_submit` that certainly makes nothing durable, just as `pwrite` doesn't.
    var isPlainSubmit: Bool {
        // Its second and third arguments are the number of requests, and where their addresses lie.
        guard facts.kind == CSECCOMP_SUBMIT, (1...1_024).contains(facts.address),
            let list = memory(at: facts.flags, count: 8 * Int(facts.address))
        else { return false }
        return stride(from: 0, to: list.count, by: 8).allSatisfy { offset in
            let address = list.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: UInt64.self) }
            return memory(at: address, count: 18).map(Self.isPlain) == true
        }
    }

    /// - Parameter request: the start of a `struct iocb`, as in io_submit(2).
    static func isPlain(request: [UInt8]) -> Bool {
        let flags = request.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 12, as: UInt32.self) }
        let opcode = request.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 16, as: UInt16.self) }
        let syncFlags: UInt32 = 2 | 4
        let syncOpcodes: [UInt16] = [2, 3]
        return flags & syncFlags == 0 && !syncOpcodes.contains(opcode)
    }

    /// Nil for other calls, or if they can't be read.
    var openFlags: Int32? {
        if facts.kind == CSECCOMP_OPEN { return Int32(truncatingIfNeeded: facts.flags) }
        guard facts.kind == CSECCOMP_OPEN_HOW else { return nil }
        return memory(at: facts.flags, count: 4)?.withUnsafeBytes { $0.loadUnaligned(as: Int32.self) }
    }

    /// The real path of the regular file that it opens or creates; nil for anything else.
    var openedFile: String? {
        guard let bytes = memory(at: facts.address, count: Int(PATH_MAX)) else { return nil }
        let given = String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
        guard !WritableFiles.isKernels(given) else { return nil }
        let start = given.hasPrefix("/") ? "root" : facts.descriptor < 0 ? "cwd/" : "fd/\(facts.descriptor)/"
        let path = "/proc/\(facts.thread)/\(start)\(given)"
        var found = stat()
        if stat(path, &found) == 0, found.st_mode & S_IFMT != S_IFREG { return nil }
        let slash = path.lastIndex(of: "/") ?? path.startIndex
        return Self.resolved(path) ?? Self.resolved(String(path[...slash])).map { $0 + path[slash...] }
    }

    /// Unlike `realpath`, this follows a link of /proc into another mount namespace.
    private static func resolved(_ path: String) -> String? {
        let onlyPath: Int32 = 0o10_000_000
        let handle = open(path, onlyPath | O_CLOEXEC)
        guard handle >= 0 else { return nil }
        defer { close(handle) }
        return AtomicFile.linkTarget("/proc/self/fd/\(handle)")
    }
}
