import ByteCoding

/// The on-disk format of the write-ahead log, shared by the real log and the simulated disk's corruption faults.
///
/// A segment is a file `wal-<epoch>` that was filled with zeros before its first record, so that a sync has no block to
/// allocate and a missing sector can be distinguished from a corrupt one. It begins with a header (magic, version,
/// epoch, node, cluster, where the segment before it ended, a CRC), then come records:
///
/// | bytes | what |
/// |---|---|
/// | 4 | length n of kind and body, never 0 |
/// | 4 | CRC-32C of the length, continued from the previous record's CRC (from the header's for the first) |
/// | 4 | CRC-32C of length, kind and body, continued likewise |
/// | 1 | kind |
/// | n − 1 | body |
///
/// The length has its own CRC, because distinguishing a torn record from a corrupt one requires knowing where it should
/// end. Chained checksums make each record validate all earlier ones, and the epoch in the header makes a record
/// invalid in any other file. The header holds the previous segment's last checksum, so the chain spans all segments: a
/// segment that lost records doesn't match its successor.
///
/// A synced log writes a batch only after all earlier data is synced, and ends it with a marker record. The marker
/// contains its own offset, so it can be found even if the preceding records are unreadable.
public enum LogFormat {
    /// The first bytes of a segment: "COCHWAL1" read as a little-endian number.
    public static let magic: UInt64 = 0x314C_4157_4843_4F43
    /// The format version.
    public static let version: UInt32 = 4
    /// Length of a segment's header.
    public static let headerBytes = 56
    /// Length of the fields before a record's kind.
    public static let recordHeaderBytes = 12
    /// Length of the record that ends a batch.
    static let batchEndBytes = recordHeaderBytes + 1 + 16
    /// The size of a disk's atomic write unit.
    public static let sectorBytes = 512
    /// The exclusive upper bound of segment numbers, set by the width of the field in the synced mark.
    public static let epochBound: UInt64 = 1 << 24
    /// Longest record.
    public static let recordBound = 64 << 20

    /// The type of a record.
    public enum Kind: UInt8, Sendable {
        /// An entry of the node's log.
        case entry = 1
        /// The entries from a position on are removed.
        case truncateSuffix = 2
        /// The entries up to a position are no longer needed.
        case discardPrefix = 3
        /// The hard state from here on.
        case hardState = 4
        /// A start of the node.
        case incarnation = 5
        /// The snapshot with this number, or a later one, is on disk from here on.
        case snapshot = 6
        /// The node replaces one whose disk was lost.
        case replacement = 7
        /// The end of a batch, with its own offset in the segment and the offset of the batch's start.
        case batchEnd = 8
    }

    /// The header fields that describe the preceding segments. They are written after those segments have reached their
    /// final durability.
    public struct Predecessor: Equatable, Sendable {
        /// Where the records of the segment before end; 0 if there was none.
        public var end: UInt64
        /// The last checksum in the previous segment.
        public var chain: UInt32
        /// The highest entry in any earlier segment. Those segments may be deleted only after it is discarded.
        public var highestIndex: LogIndex

        /// Creates a predecessor.
        public init(end: UInt64, chain: UInt32, highestIndex: LogIndex) {
            self.end = end
            self.chain = chain
            self.highestIndex = highestIndex
        }

        /// There was no segment before.
        public static let absent = Predecessor(end: 0, chain: 0, highestIndex: .zero)
    }

    /// The cluster and the node that a log belongs to.
    public struct Identity: Equatable, Sendable {
        /// The cluster's number.
        public var cluster: UInt64
        /// The node's number.
        public var node: UInt32
        /// Creates an identity.
        public init(cluster: UInt64, node: UInt32) {
            self.cluster = cluster
            self.node = node
        }
    }

    /// Returns a segment's header and the seed of the first record's checksums.
    public static func header(
        epoch: UInt64, identity: Identity, after predecessor: Predecessor = .absent
    ) -> (bytes: Bytes, chain: UInt32) {
        var writer = ByteWriter(capacity: headerBytes)
        writer.write(magic, version, identity.node, epoch, identity.cluster)
        writer.write(predecessor.end, predecessor.highestIndex, predecessor.chain)
        let chain = checksum(writer.readable)
        writer.write(chain)
        return (writer.bytes(), chain)
    }

    /// Validates a segment's header, and returns its predecessor fields and the seed of the first record's checksums.
    ///
    /// - Throws: ``LogDamage`` if the header is invalid or belongs to another segment.
    static func readHeader(
        _ region: UnsafeRawBufferPointer, epoch: UInt64, identity: Identity
    ) throws(LogDamage) -> (predecessor: Predecessor, chain: UInt32) {
        func number<Number: FixedWidthInteger & BitwiseCopyable>(_ offset: Int, _ type: Number.Type) -> Number {
            Number(littleEndian: region.loadUnaligned(fromByteOffset: offset, as: type))
        }
        guard region.count >= headerBytes, number(0, UInt64.self) == magic else {
            throw LogDamage(offset: 0, reason: "the header isn't a log segment's")
        }
        guard number(8, UInt32.self) == version else { throw LogDamage(format: number(8, UInt32.self)) }
        let chain = number(headerBytes - 4, UInt32.self)
        guard checksum(UnsafeRawBufferPointer(rebasing: region[..<(headerBytes - 4)])) == chain else {
            throw LogDamage(offset: 0, reason: "the header's checksum doesn't match")
        }
        guard number(12, UInt32.self) == identity.node, number(24, UInt64.self) == identity.cluster else {
            throw LogDamage(offset: 0, isForeign: true, reason: "its header names another node or cluster")
        }
        guard number(16, UInt64.self) == epoch else {
            throw LogDamage(offset: 0, reason: "the header is that of segment \(number(16, UInt64.self))")
        }
        let predecessor = Predecessor(
            end: number(32, UInt64.self), chain: number(48, UInt32.self),
            highestIndex: LogIndex(number(40, UInt64.self)))
        return (predecessor, chain)
    }

    /// Begins a record at the end of the writer and returns its offset.
    @inlinable
    @inline(__always)
    public static func begin(_ kind: Kind, in writer: inout ByteWriter) -> Int {
        let start = writer.count
        writer.write(UInt64(0))
        writer.write(UInt32(0))
        writer.write(kind.rawValue)
        return start
    }

    /// Completes the record that was begun at `start` and returns the chain after it.
    @inlinable
    @inline(__always)
    public static func end(_ start: Int, in writer: inout ByteWriter, chain: UInt32) -> UInt32 {
        let length = UInt32(writer.count - start - recordHeaderBytes)
        writer.patch(length, at: start)
        let region = writer.readable
        let seeded = checksum(UnsafeRawBufferPointer(rebasing: region[start..<(start + 4)]), seed: chain)
        let next = checksum(UnsafeRawBufferPointer(rebasing: region[(start + recordHeaderBytes)...]), seed: seeded)
        writer.patch(seeded, at: start + 4)
        writer.patch(next, at: start + 8)
        return next
    }

    /// Writes an entry's body.
    @inlinable
    public static func encode(_ record: LogRecord, into writer: inout ByteWriter) {
        writer.write(record.index.rawValue)
        writer.write(record.tag)
        writer.write(record.kind)
        writer.write(raw: record.payload)
    }

    /// The start offset of the batch whose end marker is at `place`; nil if there is no marker there.
    static func batchStart(_ region: UnsafeRawBufferPointer, endedAt place: Int) -> UInt64? {
        let body = place + recordHeaderBytes + 1
        guard place + batchEndBytes <= region.count, region[body - 1] == Kind.batchEnd.rawValue,
            UInt64(littleEndian: region.loadUnaligned(fromByteOffset: body, as: UInt64.self)) == UInt64(place)
        else { return nil }
        return UInt64(littleEndian: region.loadUnaligned(fromByteOffset: body + 8, as: UInt64.self))
    }

    /// A bound far enough below the type's maximum that arithmetic on positions never overflows.
    static let positionBound = UInt64(1) << 56

    /// Decodes an entry; nil if the body is too short or the position is out of bounds.
    public static func decodeEntry(_ body: UnsafeRawBufferPointer) -> LogRecord? {
        guard body.count >= 17, let index = decodeIndex(UnsafeRawBufferPointer(rebasing: body[..<8])) else {
            return nil
        }
        return LogRecord(
            index: index,
            tag: UInt64(littleEndian: body.loadUnaligned(fromByteOffset: 8, as: UInt64.self)), kind: body[16],
            payload: Bytes(copying: UnsafeRawBufferPointer(rebasing: body[17...])))
    }

    /// Decodes a body that holds only a position; nil if it is malformed or out of bounds.
    public static func decodeIndex(_ body: UnsafeRawBufferPointer) -> LogIndex? {
        guard body.count == 8 else { return nil }
        let number = UInt64(littleEndian: body.loadUnaligned(as: UInt64.self))
        return number <= positionBound ? LogIndex(number) : nil
    }
}
