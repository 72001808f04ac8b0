import ByteCoding
import Glibc

/// A lower bound on a log's length, stored in the file `synced` beside it.
///
/// Checksums only validate earlier records, so a truncated log looks like a valid shorter one. This file detects that:
/// recovery rejects a log that ends before the mark. It holds two end positions, each published by a single store to a
/// shared mapping:
///
/// - The synced end, after each sync. It is valid after a power loss too. (The file itself is synced at a clean stop
///   only. Until then the kernel writes it about twice a minute. The copy on disk may be stale, but is still a lower
///   bound.)
/// - The written end of a log that isn't synced, after each write. It is valid while the machine runs, since the page
///   cache outlives a killed process, and is void after a restart of the machine.
///
/// Crash tests cut a log back to the synced end (``PowerCut``).
final class SyncedMark {
    struct End: Equatable {
        var epoch: UInt64
        var offset: Int
        static let beginning = End(epoch: 0, offset: 0)

    }

    /// The first bytes of the file: "COCHEND1" read as a little-endian number.
    private static let magic: UInt64 = 0x3144_4E45_4843_4F43
    private static let bytes = 32
    private static let syncedOffset = 8
    private static let writtenOffset = 16

    private let mapping: UnsafeMutableRawPointer

    static func path(in folder: String) -> String { "\(folder)/synced" }

    /// Atomically replaces the mark of an earlier start.
    init(folder: String, synced: End, written: End, isSynced: Bool) throws(RuntimeError) {
        let path = Self.path(in: folder)
        var writer = ByteWriter(capacity: Self.bytes)
        writer.write(Self.magic, synced.word, written.word, Self.systemStart())
        let temporary = "\(path).part"
        let fd = try LogFolder.open(writing: temporary, flags: O_CREAT | O_TRUNC)
        defer { close(fd) }
        try LogFolder.write(fd, writer.readable, at: 0, path: temporary)
        if isSynced { try LogFolder.sync(fd, path: temporary) }
        guard rename(temporary, path) == 0 else { throw .cannotWrite(path: path, reason: Socket.reason()) }
        let mapping = mmap(nil, Self.bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)
        guard let mapping, mapping != MAP_FAILED else { throw .cannotWrite(path: path, reason: Socket.reason()) }
        self.mapping = mapping
    }

    deinit {
        munmap(mapping, Self.bytes)
    }

    func publish(synced end: End) {
        mapping.storeBytes(of: end.word.littleEndian, toByteOffset: Self.syncedOffset, as: UInt64.self)
    }

    /// Publishes the end of writes that won't be synced.
    func publish(written end: End) {
        mapping.storeBytes(of: end.word.littleEndian, toByteOffset: Self.writtenOffset, as: UInt64.self)
    }

    /// Syncs the mark itself. If that fails, the disk keeps an earlier position, which is still a lower bound.
    func sync() { msync(mapping, Self.bytes, MS_SYNC) }

    /// The published ends that are still valid; nil if there is no file.
    static func read(folder: String) throws(RuntimeError) -> (synced: End, written: End)? {
        let path = path(in: folder)
        guard access(path, F_OK) == 0 else { return nil }
        let contents = try LogFolder.read(path)
        guard contents.count == bytes else {
            throw .corrupt(path: path, offset: 0, reason: "it has \(contents.count) bytes, not \(bytes)")
        }
        let words = contents.withUnsafeBytes { region in
            stride(from: 0, to: bytes, by: 8).map {
                UInt64(littleEndian: region.loadUnaligned(fromByteOffset: $0, as: UInt64.self))
            }
        }
        guard words[0] == magic else { throw .corrupt(path: path, offset: 0, reason: "it isn't the mark of a log") }
        let isSameStart = words[3] != 0 && words[3] == systemStart()
        return (End(word: words[1]), isSameStart ? End(word: words[2]) : .beginning)
    }

    /// A hash of the machine's boot ID; 0 if it is unavailable.
    private static func systemStart() -> UInt64 {
        let fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC)
        guard fd >= 0 else { return 0 }
        defer { close(fd) }
        var text = [UInt8](repeating: 0, count: 64)
        let count = Glibc.read(fd, &text, text.count)
        guard count > 0 else { return 0 }
        return text[..<count].withUnsafeBytes { stableHash($0) }
    }
}

extension SyncedMark.End {
    /// 24 bits of epoch, 40 of offset.
    fileprivate var word: UInt64 { epoch << 40 | UInt64(offset) }

    fileprivate init(word: UInt64) {
        self.init(epoch: word >> 40, offset: Int(word & 0xFF_FFFF_FFFF))
    }
}
