import ByteCoding
import Dispatch
import Glibc
import ProtocolKit

/// A node's durable log with group commit: the records of a pass are written and synced together while the next batch
/// is staged.
///
/// Staging happens on the node's loop; writing on a serial queue of the log's own, since a sync blocks.
public final class WriteAheadLog: @unchecked Sendable {  // staging belongs to the loop, `writer` to the log's queue
    /// The default segment size. A debug build's is small, so that nodes start quickly and tests cross segments' ends.
    public static let defaultSegmentBytes = _isDebugAssertConfiguration() ? 1 << 20 : 32 << 20

    private let segmentBytes: Int
    private let identity: LogFormat.Identity
    private let queue: DispatchQueue
    private let writer: LogWriter
    private let lock: FolderLock
    // The staged batch lies in the log itself. As an object, it would be retained and released for each record.
    private var buffer = ByteWriter(capacity: Batch.usualBytes)
    private var steps: [Batch.Step] = []
    private var removable: [UInt64] = []
    /// Where the records that have no step yet begin, in the buffer and in the segment.
    private var run = (from: 0, at: 0)
    private var spare: Batch? = Batch()
    private var chain: UInt32 = 0
    private var epoch: UInt64
    private var offset: Int
    /// The offset of the staged batch in the segment; 0 if nothing in the segment is synced before it.
    private var batchStart = 0
    /// Whether each batch is synced before the next is written, and ends with a marker record.
    private let marksBatches: Bool
    private var hardState: Bytes?
    private var discardedThrough: LogIndex
    private var incarnation: UInt64
    private var highestIndex = LogIndex.zero
    /// The number of the last snapshot that was stored, and of the last one that was begun.
    private var snapshotNumber: UInt64
    private var begunSnapshot: UInt64
    private var predecessor: LogFormat.Predecessor
    private var closedSegments: [(epoch: UInt64, highestIndex: LogIndex)]
    /// Whether the node replaces one whose disk was lost and has stored nothing yet.
    let isReplacement: Bool
    /// The contents of the folder when the log was opened.
    let recovered: RecoveredLog
    let recoveredSnapshot: (mark: SnapshotMark, data: Bytes)?

    final class Batch: @unchecked Sendable {  // handed from the loop to the queue and back, never shared
        enum Step {
            case newSegment(epoch: UInt64)
            case records(from: Int, to: Int, at: Int)
            case beginSnapshot(SnapshotMark, number: UInt64)
            case writeSnapshot(Bytes)
            case commitSnapshot
        }
        static let usualBytes = 256 << 10

        var buffer = ByteWriter(capacity: usualBytes)
        var steps: [Step] = []
        /// Segments that aren't needed any more once all steps are done.
        var removable: [UInt64] = []

        func removeAll() {
            buffer.removeAll()
            buffer.shrink(to: 8 << 20)
            steps.removeAll(keepingCapacity: true)
            removable.removeAll()
        }
    }

    /// Opens a node's folder, creating it if there is none, and counts the start as a new incarnation, durably.
    ///
    /// - Parameter replaces: whether to move the folder's contents aside and start as an empty replacement.
    init(
        folder: String, identity: LogFormat.Identity, durability: Durability,
        segmentBytes: Int = WriteAheadLog.defaultSegmentBytes, faults: LogFaults = LogFaults(), replaces: Bool = false
    ) throws(RuntimeError) {
        try LogFolder.create(folder)
        lock = try FolderLock(folder: folder, holder: "node \(identity.node)")
        self.segmentBytes = segmentBytes
        self.identity = identity
        queue = DispatchQueue(label: "coordbench.log.\(identity.node)")
        let isSynced = durability == .synced
        marksBatches = isSynced && !faults.skipsSync
        let formerIncarnation = try LogReplacement.begin(folder: folder, identity: identity, isAsked: replaces)
        let snapshots = SnapshotFile(folder: folder, identity: identity, isSynced: isSynced)
        let recovery = try LogRecovery(folder: folder, identity: identity, snapshots: snapshots)
        recovered = recovery.log
        recoveredSnapshot = recovery.snapshot
        snapshotNumber = recovery.snapshotNumber
        begunSnapshot = snapshotNumber
        hardState = recovered.hardState
        discardedThrough = recovered.discardedThrough
        incarnation = (formerIncarnation ?? recovered.incarnation) + 1
        LostStarts(cluster: identity.cluster, node: identity.node).note(incarnation)
        isReplacement =
            formerIncarnation != nil || (recovered.isReplacement && recovered.isEmpty && snapshotNumber == 0)
        // A last segment that never got its header is recreated under its number.
        let segments = recovered.segments.filter { $0.end > 0 }
        closedSegments = segments.map { ($0.epoch, $0.highestIndex) }
        epoch = segments.last?.epoch ?? (recovered.segments.first?.epoch ?? 1) - 1
        offset = 0
        predecessor =
            segments.last.map {
                LogFormat.Predecessor(end: UInt64($0.end), chain: $0.chain, highestIndex: .zero)
            } ?? .absent
        writer = LogWriter(
            folder: folder, isSynced: isSynced, segmentBytes: segmentBytes, snapshots: snapshots,
            mark: try recovery.settle(isSynced: isSynced), faults: faults)
        beginSegment()
        if let error = write() { throw error }
        if formerIncarnation != nil { try LogReplacement.end(folder: folder) }
    }

    var currentIncarnation: UInt64 { incarnation }

    var counters: LogCounters { queue.sync { writer.counters } }

    var stagedBytes: Int { buffer.count }

    var hasStaged: Bool { !buffer.isEmpty || !steps.isEmpty }

    private func beginSegment() {
        if offset > 0 {
            closedSegments.append((epoch, highestIndex))
            predecessor = LogFormat.Predecessor(end: UInt64(offset), chain: chain, highestIndex: .zero)
        }
        predecessor.highestIndex = closedSegments.reduce(.zero) { max($0, $1.highestIndex) }
        epoch += 1
        batchStart = 0
        highestIndex = .zero
        let header = LogFormat.header(epoch: epoch, identity: identity, after: predecessor)
        stage(.newSegment(epoch: epoch))
        run.at = 0
        buffer.write(raw: header.bytes)
        offset = buffer.count - run.from
        chain = header.chain
        write(index: LogIndex(incarnation), .incarnation)
        if isReplacement { endRecord(LogFormat.begin(.replacement, in: &buffer)) }
        if snapshotNumber > 0 { write(index: LogIndex(snapshotNumber), .snapshot) }
        if let hardState { writeHardStateRecord(hardState) }
        if discardedThrough > .zero { write(index: discardedThrough, .discardPrefix) }
    }

    private func beginRecord(_ kind: LogFormat.Kind) -> Int {
        if offset >= segmentBytes { beginSegment() }
        return LogFormat.begin(kind, in: &buffer)
    }

    private func endRecord(_ start: Int) {
        chain = LogFormat.end(start, in: &buffer, chain: chain)
        offset += buffer.count - start
    }

    /// Makes a step of the records since the last one.
    private func endRun() {
        if buffer.count > run.from { steps.append(.records(from: run.from, to: buffer.count, at: run.at)) }
        run = (buffer.count, offset)
    }

    private func stage(_ step: Batch.Step) {
        endRun()
        steps.append(step)
    }

    /// Moves everything that is staged into an empty batch.
    private func seal(into batch: Batch) {
        endBatch()
        endRun()
        swap(&buffer, &batch.buffer)
        swap(&steps, &batch.steps)
        swap(&removable, &batch.removable)
        run.from = 0
    }

    /// Ends the staged batch. The next one is written once this one is synced.
    private func endBatch() {
        guard marksBatches, buffer.count > 0 else { return }
        if batchStart > 0 {
            let start = LogFormat.begin(.batchEnd, in: &buffer)
            buffer.write(UInt64(offset))
            buffer.write(UInt64(batchStart))
            endRecord(start)
        }
        batchStart = offset
    }

    private func write(index: LogIndex, _ kind: LogFormat.Kind) {
        let start = LogFormat.begin(kind, in: &buffer)
        buffer.write(index.rawValue)
        endRecord(start)
    }

    private func writeHardStateRecord(_ state: Bytes) {
        let start = LogFormat.begin(.hardState, in: &buffer)
        buffer.write(raw: state)
        endRecord(start)
    }

    func append(_ record: LogRecord) {
        let start = beginRecord(.entry)
        LogFormat.encode(record, into: &buffer)
        endRecord(start)
        if record.index > highestIndex { highestIndex = record.index }
    }

    func truncateSuffix(from index: LogIndex) {
        let start = beginRecord(.truncateSuffix)
        buffer.write(index.rawValue)
        endRecord(start)
    }

    func discardPrefix(through index: LogIndex) {
        discardedThrough = max(discardedThrough, index)
        let start = beginRecord(.discardPrefix)
        buffer.write(index.rawValue)
        endRecord(start)
        let covered = closedSegments.prefix { $0.highestIndex <= discardedThrough }
        removable += covered.map(\.epoch)
        closedSegments.removeFirst(covered.count)
    }

    func writeHardState(_ state: Bytes) {
        hardState = state
        let start = beginRecord(.hardState)
        buffer.write(raw: state)
        endRecord(start)
    }

    func beginSnapshot(_ mark: SnapshotMark) {
        begunSnapshot += 1
        stage(.beginSnapshot(mark, number: begunSnapshot))
    }

    func writeSnapshot(_ data: Bytes) { stage(.writeSnapshot(data)) }

    /// Commits the snapshot in progress, then logs that it must exist.
    func commitSnapshot() {
        guard begunSnapshot > snapshotNumber else { return }
        stage(.commitSnapshot)
        snapshotNumber = begunSnapshot
        let start = beginRecord(.snapshot)
        buffer.write(snapshotNumber)
        endRecord(start)
    }

    /// Writes the staged records, and syncs them if the durability requires it.
    ///
    /// - Parameters:
    ///   - isEmulated: whether the sync counts as under way until ``endEmulatedSync()``.
    ///   - completion: called on the log's queue.
    func submit(isEmulated: Bool = false, completion: @escaping @Sendable (RuntimeError?) -> Void) {
        guard let batch = spare.take() else { preconditionFailure("one batch at a time") }
        seal(into: batch)
        queue.async { [self] in
            completion(Self.outcome { () throws(RuntimeError) in try writer.perform(batch, defersMark: isEmulated) })
        }
        inFlight = batch
    }

    private var inFlight: Batch?

    /// Recycles the submitted batch after it has completed.
    func reclaim() {
        inFlight?.removeAll()
        spare = inFlight
        inFlight = nil
    }

    /// Writes the staged records at once, on the caller's thread; only while no submitted batch is under way.
    func write(isEmulated: Bool = false) -> RuntimeError? {
        guard let batch = spare else { preconditionFailure("one batch at a time") }
        seal(into: batch)
        defer { batch.removeAll() }
        return queue.sync {
            Self.outcome { () throws(RuntimeError) in try writer.perform(batch, defersMark: isEmulated) }
        }
    }

    /// Lets the last batch survive a ``PowerCut``. Call it before the node learns that the batch is durable.
    func endEmulatedSync() { queue.sync { writer.publishMark() } }

    private static func outcome(_ body: () throws(RuntimeError) -> Void) -> RuntimeError? {
        do {
            try body()
            return nil
        } catch {
            return error
        }
    }

    /// Reads a part of the stored snapshot on the log's queue; nil if there is no such part.
    func readSnapshot(
        transfer: UInt64, offset: UInt64, maximumBytes: Int,
        completion: @escaping @Sendable (Result<SnapshotPart?, RuntimeError>) -> Void
    ) {
        queue.async { [self] in
            completion(
                Result { () throws(RuntimeError) in
                    try writer.snapshots.read(transfer: transfer, offset: offset, maximumBytes: maximumBytes)
                })
        }
    }

    /// Sets the description that other processes see, next to this process's ID, when they find the folder locked.
    func describeHolder(_ holder: String) throws(RuntimeError) { try lock.describe(holder) }

    /// Waits for the running batch, closes the files and releases the folder.
    func close() {
        queue.sync { writer.close() }
        lock.release()
    }
}

/// Counts of a log's work.
public struct LogCounters: Sendable, Hashable {
    /// Writes to the file.
    public var writes: UInt64 = 0
    /// Syncs of the file.
    public var syncs: UInt64 = 0
    /// Bytes written.
    public var bytes: UInt64 = 0
}

/// Planted faults of the log layer, for tests of the crash checks.
public struct LogFaults: Sendable, Hashable {
    /// Whether to report batches as synced without syncing them.
    public var skipsSync = false
    /// The number of writes after which the disk is full; nil for no limit. Only the first sectors of the next write
    /// reach the disk.
    public var writesUntilFull: UInt64?
    /// The number of syncs that succeed before one fails; nil for a healthy disk.
    public var syncsUntilFailure: UInt64?
    /// No faults.
    public init(skipsSync: Bool = false, writesUntilFull: UInt64? = nil, syncsUntilFailure: UInt64? = nil) {
        self.skipsSync = skipsSync
        self.writesUntilFull = writesUntilFull
        self.syncsUntilFailure = syncsUntilFailure
    }
}
