import ByteCoding
import Glibc

/// The contents of a log after recovery.
public struct RecoveredLog: Sendable {
    /// The last hard state.
    public var hardState: Bytes?
    /// How often the node was started.
    public var incarnation: UInt64 = 0
    /// The entries after the discarded prefix.
    public var records: [LogRecord] = []
    /// Everything up to here is no longer needed.
    public var discardedThrough = LogIndex.zero
    /// Segments in order: epoch, where its records end, the last checksum, the highest entry in it.
    public var segments: [(epoch: UInt64, end: Int, chain: UInt32, highestIndex: LogIndex)] = []
    /// The size of the record torn by a power cut. It was dropped with everything after it.
    public var droppedBytes = 0
    /// The minimum number of the snapshot that must exist; 0 if none is required.
    public var snapshotNumber: UInt64 = 0
    /// Whether the node has begun as a replacement of one whose disk was lost.
    public var isReplacement = false

    /// Whether the node has stored nothing.
    public var isEmpty: Bool { hardState == nil && records.isEmpty && discardedThrough == .zero && snapshotNumber == 0 }

    /// An empty log.
    public init() {}

    /// Checks that the snapshot on which the log depends exists.
    ///
    /// - Parameter number: the number of the snapshot that was found, or nil for none.
    /// - Throws: ``LogDamage`` if the snapshot is missing or too old.
    public func check(snapshot number: UInt64?) throws(LogDamage) {
        guard number ?? 0 < snapshotNumber else { return }
        throw LogDamage(
            offset: 0,
            reason: number.map { "it is number \($0), but the log requires number \(snapshotNumber)" }
                ?? "it is missing, but the log requires it")
    }
}

/// Damage in a log or snapshot. A node can't start with it.
public struct LogDamage: Error, Sendable, Hashable {
    /// The byte offset in the segment.
    public var offset: Int
    /// Whether the data is intact but doesn't belong to this node.
    public var isForeign: Bool
    /// The check that failed.
    public var reason: String
    /// The data's format, if it is another than ``LogFormat/version``.
    public var format: UInt32?

    /// Data of another format.
    init(format: UInt32) {
        self.init(offset: 0, isForeign: true, reason: "it has log format \(format), not \(LogFormat.version)")
        self.format = format
    }

    /// Creates a description of the damage.
    public init(offset: Int, isForeign: Bool = false, reason: String) {
        self.offset = offset
        self.isForeign = isForeign
        self.reason = reason
    }
}

/// Reads a log's segments back, in order.
///
/// Each segment's header is checked against the previous segment. The log is rejected if that segment is truncated, or
/// is missing while its entries are still needed. Only the mark stored beside the log can validate the end of the last
/// segment.
///
/// A power cut while a batch is written may leave any of its sectors on the disk. The others hold the zeros that the
/// segment was filled with. So if a record in the last segment lacks a sector, the log ends before it, unless a later
/// batch shows that the record had been synced. Any other invalid record is an error, since dropping it could break a
/// promise.
public struct LogScanner {
    private let identity: LogFormat.Identity
    /// The contents read so far.
    public private(set) var log = RecoveredLog()
    /// The first segment's description of its deleted predecessors.
    private var removed = LogFormat.Predecessor.absent

    /// A reader of a node's log.
    public init(identity: LogFormat.Identity) { self.identity = identity }

    /// Ends the reading: drops the entries of the discarded prefix.
    ///
    /// - Throws: ``LogDamage`` if entries are missing.
    public mutating func finish() throws(LogDamage) {
        let discarded = log.discardedThrough
        guard removed.highestIndex <= discarded else {
            throw LogDamage(offset: 0, reason: "the first segments are missing, with entry \(removed.highestIndex)")
        }
        log.records.removeAll { $0.index <= discarded }
        if let first = log.records.first, first.index != discarded.next {
            throw LogDamage(offset: 0, reason: "entries \(discarded.next) to \(first.index.previous) are missing")
        }
    }

    /// Reads the next segment.
    ///
    /// - Throws: ``LogDamage`` for invalid data that a torn batch can't explain.
    public mutating func read(_ region: UnsafeRawBufferPointer, epoch: UInt64, isLast: Bool) throws(LogDamage) {
        if isLast, region.prefix(LogFormat.sectorBytes).isZero, !wasSynced(region, from: 0) {
            // The segment was created but its header never reached the disk, so no promise depends on it.
            log.segments.append((epoch, 0, 0, .zero))
            return
        }
        let header = try LogFormat.readHeader(region, epoch: epoch, identity: identity)
        try follow(header.predecessor)
        try readRecords(region, from: LogFormat.headerBytes, chain: header.chain, epoch: epoch, isLast: isLast)
    }

    /// Reads the records of a segment whose header has been checked.
    ///
    /// - Parameters:
    ///   - start: where the header ends.
    ///   - seed: the header's checksum.
    package mutating func readRecords(
        _ region: UnsafeRawBufferPointer, from start: Int, chain seed: UInt32, epoch: UInt64, isLast: Bool
    ) throws(LogDamage) {
        var offset = start
        var chain = seed
        var highest = LogIndex.zero
        while true {
            let (end, next) = check(region, at: offset, chain)
            guard let next else {
                if region[offset...].isZero { break }
                guard isLast, lacksSector(region, offset..<end), !wasSynced(region, from: offset) else {
                    throw LogDamage(offset: offset, reason: "a record's checksum doesn't match")
                }
                log.droppedBytes = min(end, region.count) - offset
                break
            }
            try apply(
                UnsafeRawBufferPointer(rebasing: region[(offset + LogFormat.recordHeaderBytes)..<end]), at: offset,
                highest: &highest)
            chain = next
            offset = end
        }
        log.segments.append((epoch, offset, chain, highest))
    }

    /// Checks a header's predecessor fields against the segments already read.
    private mutating func follow(_ predecessor: LogFormat.Predecessor) throws(LogDamage) {
        guard let last = log.segments.last else {
            removed = predecessor
            return
        }
        guard UInt64(last.end) == predecessor.end, last.chain == predecessor.chain else {
            throw LogDamage(
                offset: 0,
                reason:
                    "the segment before it has lost records or was exchanged: it ends at byte \(last.end) and ended "
                    + "at byte \(predecessor.end) when this one was begun")
        }
    }

    /// Returns the end of the record at `offset`, as far as it is readable, and its checksum, which is nil on a
    /// mismatch.
    private func check(_ region: UnsafeRawBufferPointer, at offset: Int, _ chain: UInt32) -> (end: Int, next: UInt32?) {
        let start = offset + LogFormat.recordHeaderBytes
        guard start <= region.count else { return (start, nil) }
        func number(_ place: Int) -> UInt32 {
            UInt32(littleEndian: region.loadUnaligned(fromByteOffset: offset + place, as: UInt32.self))
        }
        let length = Int(number(0))
        let seeded = checksum(UnsafeRawBufferPointer(rebasing: region[offset..<(offset + 4)]), seed: chain)
        guard seeded == number(4), length > 0, length <= LogFormat.recordBound else { return (start, nil) }
        let end = start + length
        guard end <= region.count else { return (end, nil) }
        let next = checksum(UnsafeRawBufferPointer(rebasing: region[start..<end]), seed: seeded)
        return (end, next == number(8) ? next : nil)
    }

    /// Whether a sector that overlaps `bytes` was never written: it is all zeros from the start of the overlap, or lies
    /// beyond the end of the file.
    private func lacksSector(_ region: UnsafeRawBufferPointer, _ bytes: Range<Int>) -> Bool {
        guard bytes.upperBound <= region.count else { return true }
        var start = bytes.lowerBound
        while start < bytes.upperBound {
            let next = (start / LogFormat.sectorBytes + 1) * LogFormat.sectorBytes
            if region[start..<min(next, region.count)].isZero { return true }
            start = next
        }
        return false
    }

    /// Whether the bytes at `place` had been synced, as proved by a batch that starts after them.
    private func wasSynced(_ region: UnsafeRawBufferPointer, from place: Int) -> Bool {
        guard let base = region.baseAddress else { return false }
        // The record that ends a batch begins with its length. Most other bytes are zeros, which are passed over
        // quickly.
        let length = Int32(LogFormat.batchEndBytes - LogFormat.recordHeaderBytes)
        var next = place
        while let found = memchr(base + next, length, region.count - next) {
            let end = base.distance(to: found)
            if let start = LogFormat.batchStart(region, endedAt: end), start > UInt64(place) { return true }
            next = end + 1
        }
        return false
    }

    private mutating func apply(
        _ record: UnsafeRawBufferPointer, at offset: Int, highest: inout LogIndex
    ) throws(LogDamage) {
        let body = UnsafeRawBufferPointer(rebasing: record[1...])
        func number(_ what: String) throws(LogDamage) -> LogIndex {
            guard let index = LogFormat.decodeIndex(body) else {
                throw LogDamage(offset: offset, reason: "\(what) is malformed")
            }
            return index
        }
        switch LogFormat.Kind(rawValue: record[0]) {
        case .entry:
            guard let entry = LogFormat.decodeEntry(body) else {
                throw LogDamage(offset: offset, reason: "an entry is malformed")
            }
            if let last = log.records.last, entry.index != last.index.next {
                throw LogDamage(offset: offset, reason: "entry \(entry.index) follows entry \(last.index)")
            }
            highest = max(highest, entry.index)
            log.records.append(entry)
        case .truncateSuffix:
            let from = try number("a truncation")
            while let last = log.records.last, last.index >= from { log.records.removeLast() }
        case .discardPrefix:
            let through = try number("a discard")
            log.discardedThrough = max(log.discardedThrough, through)
            if let last = log.records.last, last.index <= through { log.records.removeAll() }
        case .hardState: log.hardState = Bytes(copying: body)
        case .incarnation: log.incarnation = try number("an incarnation").rawValue
        case .snapshot: log.snapshotNumber = try number("a snapshot's number").rawValue
        case .replacement: log.isReplacement = true
        case .batchEnd: break
        case nil: throw LogDamage(offset: offset, reason: "unknown record kind \(record[0])")
        }
    }
}

extension Slice<UnsafeRawBufferPointer> {
    /// Whether all bytes are zero. Segments are mostly zeros, so this uses one `memcmp` to check that each byte equals
    /// its predecessor.
    fileprivate var isZero: Bool {
        let region = UnsafeRawBufferPointer(rebasing: self)
        guard let start = region.baseAddress, region.count > 0 else { return true }
        return region[0] == 0 && memcmp(start, start + 1, region.count - 1) == 0
    }
}
