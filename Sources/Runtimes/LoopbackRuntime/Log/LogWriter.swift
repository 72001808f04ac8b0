import ByteCoding
import Glibc
import ProtocolKit

/// Puts batches of a write-ahead log on disk. Belongs to one queue.
///
/// It doesn't use `O_DIRECT`. That gained 5 % with one write in flight, but cost 11 % of the throughput under load.
final class LogWriter {
    let snapshots: SnapshotFile
    private let folder: String
    private let isSynced: Bool
    private let faults: LogFaults
    private let mark: SyncedMark
    private let spares: SpareSegments
    private var fd: Int32 = -1
    /// The path of the open segment.
    private var path = ""
    private var epoch: UInt64 = 0
    private var end = 0
    /// The writes before the open segment.
    private var earlierWrites = UInt64(0)
    /// The mean size of a segment's writes from which on zeros cost more than they save, since they double the bytes.
    private static let bulkBytes = 512 << 10
    private var hasUnsynced = false
    /// The end of the last sync, until the mark has it.
    private var unpublished: SyncedMark.End?
    private var isClosed = false
    private(set) var counters = LogCounters()

    init(
        folder: String, isSynced: Bool, segmentBytes: Int, snapshots: SnapshotFile, mark: SyncedMark, faults: LogFaults
    ) {
        self.folder = folder
        self.isSynced = isSynced
        self.snapshots = snapshots
        self.faults = faults
        self.mark = mark
        spares = SpareSegments(folder: folder, bytes: segmentBytes, isSynced: isSynced)
    }

    deinit {
        close()
    }

    func close() {
        // The folder may have another owner by the time of a second call.
        guard !isClosed else { return }
        isClosed = true
        spares.removeAll()
        guard fd >= 0 else { return }
        Glibc.close(fd)
        fd = -1
        // After a clean stop the next start can tell whether the log is whole, even if the machine was restarted.
        if isSynced { mark.sync() }
    }

    /// Executes a batch's steps in order. Its contents are durable on return.
    ///
    /// - Parameter defersMark: whether a ``PowerCut`` takes the records away until ``publishMark()`` is called.
    func perform(_ batch: WriteAheadLog.Batch, defersMark: Bool) throws(RuntimeError) {
        for step in batch.steps {
            switch step {
            case .newSegment(let epoch): try beginSegment(epoch)
            case .records(let from, let to, let at): try write(batch, from..<to, at: at)
            case .beginSnapshot(let mark, let number): try snapshots.begin(mark, number: number)
            case .writeSnapshot(let data): try snapshots.write(data)
            case .commitSnapshot:
                try sync()
                try snapshots.commit()
            }
        }
        // A record that has let segments go must not be lost.
        try sync(defersMark: defersMark && batch.removable.isEmpty)
        for epoch in batch.removable { spares.discard("\(folder)/\(LogFolder.segmentName(epoch))") }
    }

    private func write(_ batch: WriteAheadLog.Batch, _ range: Range<Int>, at offset: Int) throws(RuntimeError) {
        let region = UnsafeRawBufferPointer(rebasing: batch.buffer.readable[range])
        if let most = faults.writesUntilFull, counters.writes >= most {
            // A partial write always ends at a sector boundary.
            let sector = LogFormat.sectorBytes
            let half = max(0, (offset + region.count / 2) / sector * sector - offset)
            try LogFolder.write(fd, UnsafeRawBufferPointer(rebasing: region[..<half]), at: offset, path: path)
            throw .cannotWrite(path: path, reason: String(cString: strerror(ENOSPC)))
        }
        try LogFolder.write(fd, region, at: offset, path: path)
        end = offset + range.count
        hasUnsynced = true
        counters.writes += 1
        counters.bytes += UInt64(range.count)
        if !isSynced { mark.publish(written: SyncedMark.End(epoch: epoch, offset: end)) }
    }

    private func sync(defersMark: Bool = false) throws(RuntimeError) {
        guard isSynced, hasUnsynced, !faults.skipsSync else { return }
        if let most = faults.syncsUntilFailure, counters.syncs >= most {
            throw .cannotWrite(path: path, reason: "sync failed: \(String(cString: strerror(EIO)))")
        }
        try LogFolder.sync(fd, path: path)
        hasUnsynced = false
        counters.syncs += 1
        unpublished = SyncedMark.End(epoch: epoch, offset: end)
        if !defersMark { publishMark() }
    }

    func publishMark() {
        if let end = unpublished.take() { mark.publish(synced: end) }
    }

    /// Renames the preallocated file to the new segment's name.
    private func beginSegment(_ epoch: UInt64) throws(RuntimeError) {
        if fd >= 0 {
            try sync()
            Glibc.close(fd)
            fd = -1
        }
        path = "\(folder)/\(LogFolder.segmentName(epoch))"
        try spares.take(as: path)
        fd = try LogFolder.open(writing: path, flags: 0)
        self.epoch = epoch
        spares.prepare(mayReserve: end / Int(max(1, counters.writes - earlierWrites)) >= Self.bulkBytes)
        (end, earlierWrites) = (0, counters.writes)
    }
}
