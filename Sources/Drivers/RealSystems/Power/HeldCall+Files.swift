import CSeccomp
import Glibc
import Records

extension HeldCall {
    /// The file of its descriptor; nil if that can't be told.
    var file: FolderImage.FileID? {
        var found = stat()
        return stat("/proc/\(facts.thread)/fd/\(facts.descriptor)", &found) == 0 ? FolderImage.FileID(found) : nil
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
