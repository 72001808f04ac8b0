import ByteCoding
import Glibc
import ProtocolKit

/// File calls of the log with typed errors.
package enum LogFolder {
    /// The subfolder of a migration that is under way.
    package static let migration = "migration"

    package static func segmentName(_ epoch: UInt64) -> String {
        let digits = String(epoch, radix: 16)
        return "wal-" + String(repeating: "0", count: 16 - digits.count) + digits
    }

    /// The numbers of the segments in a folder, in order.
    package static func epochs(in folder: String) throws(RuntimeError) -> [UInt64] {
        try names(in: folder).compactMap { $0.hasPrefix("wal-") ? UInt64($0.dropFirst(4), radix: 16) : nil }
    }

    /// The format and cluster that the segments and the snapshot name, unchecked. Files without a header are left out.
    package static func headers(
        in folder: String
    ) throws(RuntimeError) -> [(name: String, format: UInt32, cluster: UInt64)] {
        try names(in: folder).filter { $0.hasPrefix("wal-") || $0 == "snapshot" }.compactMap { name in
            let fd = Glibc.open("\(folder)/\(name)", O_RDONLY | O_CLOEXEC)
            guard fd >= 0 else { return nil }
            defer { close(fd) }
            var words = [UInt64](repeating: 0, count: 4)
            guard pread(fd, &words, 32, 0) == 32 else { return nil }
            words = words.map { UInt64(littleEndian: $0) }
            guard words[0] == LogFormat.magic || words[0] == SnapshotFormat.magic else { return nil }
            return (name, UInt32(truncatingIfNeeded: words[1]), words[0] == LogFormat.magic ? words[3] : words[2])
        }
    }

    /// Writes the mark that says up to where a folder's log is synced.
    package static func markSynced(_ folder: String, epoch: UInt64, offset: Int) throws(RuntimeError) {
        let end = SyncedMark.End(epoch: epoch, offset: offset)
        _ = try SyncedMark(folder: folder, synced: end, written: .beginning, isSynced: true)
    }

    package static func create(_ path: String) throws(RuntimeError) {
        guard mkdir(path, 0o755) == 0 || errno == EEXIST else {
            throw .cannotWrite(path: path, reason: Socket.reason())
        }
    }

    package static func names(in path: String) throws(RuntimeError) -> [String] {
        guard let folder = opendir(path) else { throw .cannotRead(path: path, reason: Socket.reason()) }
        defer { closedir(folder) }
        var names: [String] = []
        while let entry = readdir(folder) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name != "." && name != ".." { names.append(name) }
        }
        return names.sorted()
    }

    package static func read(_ path: String) throws(RuntimeError) -> Bytes {
        let fd = Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard fd >= 0 else { throw .cannotRead(path: path, reason: Socket.reason()) }
        defer { close(fd) }
        var facts = stat()
        guard fstat(fd, &facts) == 0 else { throw .cannotRead(path: path, reason: Socket.reason()) }
        var contents = [UInt8](repeating: 0, count: Int(facts.st_size))
        var offset = 0
        while offset < contents.count {
            let count = contents.withUnsafeMutableBytes {
                pread(fd, $0.baseAddress! + offset, $0.count - offset, off_t(offset))
            }
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { throw .cannotRead(path: path, reason: Socket.reason()) }
            offset += count
        }
        return Bytes(contents)
    }

    package static func open(writing path: String, flags: Int32) throws(RuntimeError) -> Int32 {
        let fd = Glibc.open(path, O_RDWR | O_CLOEXEC | flags, 0o644)
        guard fd >= 0 else { throw .cannotWrite(path: path, reason: Socket.reason()) }
        return fd
    }

    package static func write(_ fd: Int32, _ region: UnsafeRawBufferPointer, at start: Int, path: String)
        throws(RuntimeError)
    {
        var offset = 0
        while offset < region.count {
            let count = pwrite(fd, region.baseAddress! + offset, region.count - offset, off_t(start + offset))
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { throw .cannotWrite(path: path, reason: Socket.reason()) }
            offset += count
        }
    }

    package static func sync(_ fd: Int32, path: String) throws(RuntimeError) {
        guard fdatasync(fd) == 0 else { throw .cannotWrite(path: path, reason: "sync failed: \(Socket.reason())") }
    }

    static func syncFile(_ path: String) throws(RuntimeError) {
        let fd = try open(writing: path, flags: 0)
        defer { close(fd) }
        guard fsync(fd) == 0 else { throw .cannotWrite(path: path, reason: "sync failed: \(Socket.reason())") }
    }

    package static func syncFolder(_ path: String) throws(RuntimeError) {
        let fd = Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard fd >= 0 else { throw .cannotWrite(path: path, reason: Socket.reason()) }
        defer { close(fd) }
        guard fsync(fd) == 0 else { throw .cannotWrite(path: path, reason: "sync failed: \(Socket.reason())") }
    }
}
