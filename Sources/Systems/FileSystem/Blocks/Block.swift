import ByteCoding

/// A generation stamp: the number of a lease, and a count within that lease.
///
/// A lease's number is the position of its grant in Raft's log. So stamps never go back, and a writer takes new ones
/// without asking the name nodes. A block is named after its first stamp.
struct Stamp: Hashable, Comparable, Sendable {
    private static let countBits = UInt64(16)
    static let zero = Stamp(rawValue: 0)

    let rawValue: UInt64

    var lease: UInt64 { rawValue >> Self.countBits }

    /// The next stamp of the same lease; nil if it has no more.
    var next: Stamp? {
        let next = Stamp(rawValue: rawValue &+ 1)
        return next.lease == lease ? next : nil
    }

    static func < (left: Stamp, right: Stamp) -> Bool { left.rawValue < right.rawValue }
}

extension Stamp: WireCodable {
    init(lease: UInt64) { rawValue = lease << Self.countBits }

    func encode(into writer: inout ByteWriter) { writer.write(rawValue) }

    init(from reader: inout ByteReader) throws(WireError) { rawValue = try reader.read() }
}

typealias BlockID = Stamp

/// A state of a block: the stamp under which it was last written, and its length.
///
/// Only one sequence of bytes is written under a stamp, and a replica takes a new stamp only if it has the bytes that
/// the new one builds on. So a replica that ``covers(_:)`` a synced version begins with that version's bytes.
struct Version: Hashable, Comparable, Sendable {
    /// The version of a block that isn't there.
    static let absent = Version(stamp: .zero, length: 0)
    /// A version that no replica exceeds.
    static let highest = Version(stamp: Stamp(rawValue: .max), length: FileLimits.blockBytes)

    var stamp: Stamp
    var length: Int

    func covers(_ other: Version) -> Bool { stamp >= other.stamp && length >= other.length }

    static func < (left: Version, right: Version) -> Bool { (left.stamp, left.length) < (right.stamp, right.length) }
}

extension Version: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(stamp, UInt32(length)) }

    init(from reader: inout ByteReader) throws(WireError) {
        stamp = try reader.read()
        length = try reader.readCount(limit: FileLimits.blockBytes, of: "length of a block")
    }
}

/// A block in one of its versions.
struct Block: Hashable, Sendable {
    var id: BlockID
    var version: Version
}

extension Block: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(id, version) }

    init(from reader: inout ByteReader) throws(WireError) { (id, version) = (try reader.read(), try reader.read()) }
}

/// Consecutive bytes of a block, with the CRC-32C that they had when they entered the cluster.
struct Piece: Hashable, Sendable {
    var data: Bytes
    var sum: UInt32

    var isIntact: Bool { Piece(data).sum == sum }
}

extension Piece: WireCodable {
    init(_ data: Bytes) { self.init(data: data, sum: data.withUnsafeBytes { checksum($0) }) }

    func encode(into writer: inout ByteWriter) { writer.write(sum, data) }

    init(from reader: inout ByteReader) throws(WireError) {
        sum = try reader.read()
        data = try reader.readBytes(limit: FileLimits.transferBytes)
    }
}

extension Block {
    /// The free bytes that a node needs for a copy.
    var roomForCopy: Int {
        version.length + FileLimits.blockBytes / FileLimits.transferBytes * BlockReplica.pieceOverhead
    }
}
