import Dispatch
import Glibc
import Synchronization

/// Keeps a log's next segment ready: a file of zeros, so that a sync doesn't have to allocate blocks.
///
/// A synced log reuses the files of discarded segments, because freeing blocks and allocating new ones stalls all syncs
/// on the disk. For the same reason, zeros are synced in small parts. Call it from one queue.
///
/// The files' names begin with `spare`: the next segment, and up to two discarded ones. They aren't part of the log,
/// and a start removes them.
final class SpareSegments: Sendable {
    /// The page cache makes folios as large as the writes that create them, and each sync walks through a whole folio.
    private static let pageBytes = 4 << 10
    private static let pieceBytes = 64 << 10
    /// The most zeros that a sync of records may have to wait for.
    private static let pacedBytes = 512 << 10

    private let folder: String
    private let bytes: Int
    private let isSynced: Bool
    private let queue: DispatchQueue
    private let readyPath: String
    private let partPath: String
    /// Where discarded segments wait to be reused.
    private let usedPaths: [String]
    /// Whether the log waits for the file that is being prepared. Syncing it in parts would then only delay the log.
    private let isAwaited = Atomic(false)

    init(folder: String, bytes: Int, isSynced: Bool) {
        (self.folder, self.bytes, self.isSynced) = (folder, bytes, isSynced)
        queue = DispatchQueue(label: "coordbench.log.spare")
        readyPath = "\(folder)/spare"
        partPath = "\(folder)/spare.part"
        usedPaths = (1...2).map { "\(folder)/spare.used-\($0)" }
        removeAll()
    }

    /// Waits for the file that is being prepared, and removes all spare files.
    func removeAll() {
        awaitPreparation()
        for path in usedPaths + [readyPath, partPath] { unlink(path) }
    }

    /// Gives the next segment its name, durably. Makes the file first if none is ready.
    func take(as path: String) throws(RuntimeError) {
        awaitPreparation()
        if access(readyPath, F_OK) != 0 { try make(isPaced: false, mayReserve: false) }
        guard rename(readyPath, path) == 0 else { throw .cannotWrite(path: path, reason: Socket.reason()) }
        if isSynced { try LogFolder.syncFolder(folder) }
    }

    /// Removes a segment from the log.
    func discard(_ path: String) {
        if isSynced, let free = usedPaths.first(where: { access($0, F_OK) != 0 }), rename(path, free) == 0 { return }
        unlink(path)
    }

    /// Makes the next file in the background. If that fails, the failure shows when the file is needed.
    ///
    /// - Parameter mayReserve: whether the space may be reserved instead. It then reads as zeros without being written,
    ///   and later syncs take a little longer. A used file then gives up its blocks.
    func prepare(mayReserve: Bool) {
        queue.async { [self] in
            do {
                try make(isPaced: isSynced, mayReserve: mayReserve)
            } catch {
                unlink(partPath)
            }
        }
    }

    private func awaitPreparation() {
        isAwaited.store(true, ordering: .relaxed)
        queue.sync {}
        isAwaited.store(false, ordering: .relaxed)
    }

    private func make(isPaced: Bool, mayReserve: Bool) throws(RuntimeError) {
        let isReused = usedPaths.contains { rename($0, partPath) == 0 }
        // Otherwise a power cut could bring the segment's name back, with zeros in the place of its records.
        if isReused { try LogFolder.syncFolder(folder) }
        let fd = try LogFolder.open(writing: partPath, flags: isReused && !mayReserve ? 0 : O_CREAT | O_TRUNC)
        defer { close(fd) }
        if !mayReserve || posix_fallocate(fd, 0, bytes) != 0 {
            try fill(fd, pieceBytes: isSynced && !isReused ? Self.pageBytes : Self.pieceBytes, isPaced: isPaced)
        }
        // A used segment's last record may end beyond the usual size.
        guard ftruncate(fd, bytes) == 0, !isSynced || fsync(fd) == 0, rename(partPath, readyPath) == 0 else {
            throw .cannotWrite(path: partPath, reason: Socket.reason())
        }
    }

    private func fill(_ fd: Int32, pieceBytes: Int, isPaced: Bool) throws(RuntimeError) {
        let zeros = UnsafeMutableRawBufferPointer.allocate(byteCount: pieceBytes, alignment: 8)
        defer { zeros.deallocate() }
        zeros.initializeMemory(as: UInt8.self, repeating: 0)
        for offset in stride(from: 0, to: bytes, by: pieceBytes) {
            let piece = UnsafeRawBufferPointer(rebasing: zeros.prefix(bytes - offset))
            try LogFolder.write(fd, piece, at: offset, path: partPath)
            if isPaced, (offset + pieceBytes) % Self.pacedBytes == 0, !isAwaited.load(ordering: .relaxed) {
                try LogFolder.sync(fd, path: partPath)
            }
        }
    }
}
