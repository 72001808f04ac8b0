import ByteCoding
import Glibc
import ProtocolKit

/// Reads a node's folder and checks that it is complete.
///
/// Four things validate a log: checksums for the records, each segment's header for the segments before it, the file
/// `synced` for the end of the last one, and the log for its snapshot. Any mismatch is refused, because a node that has
/// forgotten a promise breaks it.
///
/// Each of these is written only after the data that it validates is durable. So the two agree after any crash.
struct LogRecovery {
    let folder: String
    let identity: LogFormat.Identity
    private(set) var log = RecoveredLog()
    private(set) var snapshot: (mark: SnapshotMark, data: Bytes)?
    private(set) var snapshotNumber: UInt64 = 0
    /// The position up to which the log is known to be synced.
    private var synced = SyncedMark.End.beginning

    /// Reads a node's folder.
    ///
    /// - Throws: ``RuntimeError`` if data is damaged, missing or another node's.
    init(folder: String, identity: LogFormat.Identity, snapshots: SnapshotFile) throws(RuntimeError) {
        self.folder = folder
        self.identity = identity
        guard access("\(folder)/\(LogFolder.migration)", F_OK) != 0 else { throw .otherFormat(path: folder, format: 2) }
        let epochs = try LogFolder.epochs(in: folder)
        log = try readSegments(epochs)
        try checkEnd()
        snapshot = try snapshots.recover()
        do throws(LogDamage) {
            try log.check(snapshot: snapshots.recoveredNumber)
        } catch {
            throw .recordsLost(path: snapshots.path, reason: error.reason)
        }
        snapshotNumber = max(log.snapshotNumber, snapshots.recoveredNumber ?? 0)
    }

    private func readSegments(_ epochs: [UInt64]) throws(RuntimeError) -> RecoveredLog {
        var scanner = LogScanner(identity: identity)
        for (position, epoch) in epochs.enumerated() {
            guard epoch > 0, epoch < LogFormat.epochBound else {
                throw .corrupt(path: folder, offset: 0, reason: "there can be no segment \(epoch)")
            }
            if position > 0, epoch != epochs[position - 1] + 1 {
                throw .corrupt(
                    path: folder, offset: 0, reason: "segment \(epochs[position - 1] + 1) between two others is missing"
                )
            }
            let path = path(epoch)
            let contents = try LogFolder.read(path)
            let isLast = position == epochs.count - 1
            try contents.withUnsafeBytes { (region) throws(RuntimeError) in
                do throws(LogDamage) {
                    try scanner.read(region, epoch: epoch, isLast: isLast)
                } catch {
                    throw RuntimeError(error, in: path)
                }
            }
        }
        do throws(LogDamage) {
            try scanner.finish()
        } catch {
            throw RuntimeError(error, in: folder)
        }
        return scanner.log
    }

    /// Checks the log against the end positions that were published while it was written.
    private mutating func checkEnd() throws(RuntimeError) {
        guard let mark = try SyncedMark.read(folder: folder) else {
            guard log.segments.allSatisfy({ $0.end == 0 }) else {
                throw .recordsLost(
                    path: SyncedMark.path(in: folder),
                    reason: "it is missing, so the log can't be checked for completeness")
            }
            return
        }
        synced = mark.synced
        for end in [mark.synced, mark.written] where end != .beginning {
            if let segment = log.segments.first(where: { $0.epoch == end.epoch }) {
                guard segment.end < end.offset else { continue }
                throw .recordsLost(
                    path: path(end.epoch),
                    reason: "its records end at byte \(segment.end), but had reached byte \(end.offset)")
            }
            // A segment is removed when nothing in it is needed any more, and only once a later one has records.
            guard let first = log.segments.first, first.end > 0, end.epoch < first.epoch else {
                throw .recordsLost(path: path(end.epoch), reason: "it is missing")
            }
        }
    }

    private func path(_ epoch: UInt64) -> String { "\(folder)/\(LogFolder.segmentName(epoch))" }

    /// Prepares a recovered log for new records.
    ///
    /// Cuts off everything after the last record: the rest of a batch that was cut short, and the zeros, which would
    /// take up the disk. For a synced log, syncs data that a killed process may have left in memory: the next segment's
    /// header relies on it, and so will the node.
    ///
    /// - Returns: the mark for the log from here on.
    func settle(isSynced: Bool) throws(RuntimeError) -> SyncedMark {
        if let last = log.segments.last {
            let fd = try LogFolder.open(writing: path(last.epoch), flags: 0)
            defer { close(fd) }
            guard ftruncate(fd, off_t(last.end)) == 0 else {
                throw .cannotWrite(path: path(last.epoch), reason: Socket.reason())
            }
        }
        let end = log.segments.last { $0.end > 0 }.map { SyncedMark.End(epoch: $0.epoch, offset: $0.end) } ?? .beginning
        guard isSynced else {
            return try SyncedMark(folder: folder, synced: synced, written: end, isSynced: false)
        }
        for segment in log.segments { try LogFolder.syncFile(path(segment.epoch)) }
        if snapshot != nil { try LogFolder.syncFile("\(folder)/snapshot") }
        return try SyncedMark(folder: folder, synced: end, written: .beginning, isSynced: true)
    }
}

extension RuntimeError {
    package init(_ damage: LogDamage, in path: String) {
        if let format = damage.format {
            self = .otherFormat(path: path, format: format)
        } else if damage.isForeign {
            self = .foreignData(path: path, reason: damage.reason)
        } else {
            self = .corrupt(path: path, offset: damage.offset, reason: damage.reason)
        }
    }
}
