import ByteCoding
import Glibc
import LoopbackRuntime
import ProtocolKit

/// Reads a node's folder in log format 2, which revision 9730b2a wrote.
///
/// Records are as in format 4. A segment's header has 48 bytes and doesn't describe the segment before it. A snapshot's
/// header has 48 bytes and no number. The file `synced` is one word.
struct Format2Files {
    static let version: UInt32 = 2
    private static let headerBytes = 48

    let folder: String
    let identity: LogFormat.Identity

    /// Reads and checks the log and the snapshot.
    ///
    /// - Throws: `RuntimeError` if they are damaged, incomplete or another node's.
    func read() throws(RuntimeError) -> StoredState {
        let log = try readSegments()
        try checkEnd(of: log)
        let snapshot = try readSnapshot()
        guard snapshot != nil || log.discardedThrough == .zero else {
            throw .recordsLost(path: "\(folder)/snapshot", reason: "it is missing, but the log requires it")
        }
        return StoredState(
            incarnation: log.incarnation, hardState: log.hardState, snapshot: snapshot,
            discardedThrough: log.discardedThrough, records: log.records)
    }

    private func readSegments() throws(RuntimeError) -> RecoveredLog {
        let epochs = try LogFolder.epochs(in: folder)
        var scanner = LogScanner(identity: identity)
        for (position, epoch) in epochs.enumerated() {
            if position > 0, epoch != epochs[position - 1] + 1 {
                throw .corrupt(
                    path: folder, offset: 0, reason: "segment \(epochs[position - 1] + 1) between two others is missing"
                )
            }
            let path = "\(folder)/\(LogFolder.segmentName(epoch))"
            let isLast = position == epochs.count - 1
            try Self.check(path) { (region) throws(LogDamage) in
                // The last segment may have been created without getting its header.
                if isLast, Self.isZero(region) { return }
                var header = ByteWriter(capacity: Self.headerBytes)
                header.write(LogFormat.magic, Self.version, identity.node, epoch, identity.cluster)
                header.write(UInt64(0), UInt32(0))
                let chain = try Self.check(header, in: region)
                try scanner.readRecords(region, from: Self.headerBytes, chain: chain, epoch: epoch, isLast: isLast)
            }
        }
        do throws(LogDamage) {
            try scanner.finish()
        } catch {
            throw RuntimeError(error, in: folder)
        }
        return scanner.log
    }

    /// Checks the log against the end that was published after its last sync.
    private func checkEnd(of log: RecoveredLog) throws(RuntimeError) {
        let path = "\(folder)/synced"
        // Revision 9730b2a starts without this file, and doesn't sync it.
        guard access(path, F_OK) == 0,
            let word = try? LogFolder.read(path).readWhole({ (reader) throws(WireError) in try reader.read(UInt64.self)
            })
        else { return }
        let (epoch, offset) = (word >> 40, Int(word & 0xFF_FFFF_FFFF))
        guard epoch >= log.segments.first?.epoch ?? 1 else { return }
        let segment = "\(folder)/\(LogFolder.segmentName(epoch))"
        guard let end = log.segments.first(where: { $0.epoch == epoch })?.end else {
            throw .recordsLost(path: segment, reason: "it is missing")
        }
        guard end >= offset else {
            throw .recordsLost(path: segment, reason: "its records end at byte \(end), but had reached byte \(offset)")
        }
    }

    private func readSnapshot() throws(RuntimeError) -> (mark: SnapshotMark, data: Bytes)? {
        let path = "\(folder)/snapshot"
        guard access(path, F_OK) == 0 else { return nil }
        return try Self.check(path) { (region) throws(LogDamage) in
            let end = region.count - SnapshotFormat.trailerBytes
            guard end >= Self.headerBytes else { throw LogDamage(offset: 0, reason: "it is too short for a snapshot") }
            let index = UInt64(littleEndian: region.loadUnaligned(fromByteOffset: 24, as: UInt64.self))
            let tag = UInt64(littleEndian: region.loadUnaligned(fromByteOffset: 32, as: UInt64.self))
            var header = ByteWriter(capacity: Self.headerBytes)
            header.write(SnapshotFormat.magic, Self.version, identity.node, identity.cluster, index, tag)
            try Self.check(header, in: region)
            let data = UnsafeRawBufferPointer(rebasing: region[Self.headerBytes..<end])
            let trailer = SnapshotFormat.trailer(count: data.count, checksum: checksum(data))
            guard trailer.equals(UnsafeRawBufferPointer(rebasing: region[end...])) else {
                throw LogDamage(offset: Self.headerBytes, reason: "the data's checksum doesn't match")
            }
            return (SnapshotMark(index: LogIndex(index), tag: tag), Bytes(copying: data))
        }
    }

    private static func isZero(_ region: UnsafeRawBufferPointer) -> Bool {
        guard let start = region.baseAddress, !region.isEmpty else { return true }
        return region[0] == 0 && memcmp(start, start + 1, region.count - 1) == 0
    }

    /// Checks that a file begins with these fields and their checksum, and returns the checksum.
    @discardableResult
    private static func check(
        _ fields: borrowing ByteWriter, in region: UnsafeRawBufferPointer
    ) throws(LogDamage) -> UInt32 {
        let count = fields.count
        guard region.count >= count + 4 else { throw LogDamage(offset: 0, reason: "its header is cut off") }
        let stored = UInt32(littleEndian: region.loadUnaligned(fromByteOffset: count, as: UInt32.self))
        guard checksum(UnsafeRawBufferPointer(rebasing: region[..<count])) == stored else {
            throw LogDamage(offset: 0, reason: "the header's checksum doesn't match")
        }
        guard region.starts(with: fields.readable) else {
            throw LogDamage(offset: 0, isForeign: true, reason: "its header names another node, cluster or segment")
        }
        return stored
    }

    private static func check<Value>(
        _ path: String, _ body: (UnsafeRawBufferPointer) throws(LogDamage) -> Value
    ) throws(RuntimeError) -> Value {
        let contents = try LogFolder.read(path)
        do throws(LogDamage) {
            return try contents.withUnsafeBytes(body)
        } catch {
            throw RuntimeError(error, in: path)
        }
    }
}
