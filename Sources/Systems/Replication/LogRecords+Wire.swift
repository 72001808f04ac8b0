import ByteCoding
import ProtocolKit

/// Bounds on what a peer may send.
package enum WireLimits {
    /// Log records or requests in a message.
    package static let entries = 1 << 16
    /// Bytes per record or request.
    package static let entryBytes = 64 << 20
    /// Total payload bytes per message.
    package static let messageBytes = 256 << 20
    /// Bytes of a part of a snapshot.
    package static let chunkBytes = 64 << 20
    /// The bound on indices, terms and counts, low enough that arithmetic on them cannot overflow.
    package static let number = UInt64(1) << 56
}

// Log records in a message: their number, a table of tags, kinds and lengths, and then all payloads contiguously, so
// that the receiver copies them with a single allocation.

extension ByteWriter {
    /// Bytes of a row of the table.
    package static let recordBytes = 13

    /// Appends consecutive log records.
    public mutating func write(_ records: ContiguousArray<LogRecord>) {
        write(UInt32(records.count))
        for record in records {
            write(record.tag)
            write(record.kind)
            write(UInt32(record.payload.count))
        }
        for place in records.indices { write(count: records[place].payload.count, raw: records[place].payload) }
    }
}

extension ByteReader {
    /// Reads an index, term or count within its bound.
    package mutating func readNumber(_ what: StaticString) throws(WireError) -> UInt64 {
        let number = try read(UInt64.self)
        guard number <= WireLimits.number else {
            throw .tooLarge(what: what, value: number, limit: WireLimits.number)
        }
        return number
    }

    /// Reads the records that follow `previous`.
    ///
    /// - Parameter check: throws if a record's tag or content is invalid.
    public mutating func readRecords(
        after previous: LogIndex,
        _ check: (_ record: LogRecord) throws(WireError) -> Void = { (_) throws(WireError) in }
    ) throws(WireError) -> ContiguousArray<LogRecord> {
        let count = try readCount(limit: WireLimits.entries, of: "number of entries")
        guard count > 0 else { return [] }
        var table = ByteReader(try readRegion(count: count * ByteWriter.recordBytes))
        let payloads = Bytes(copying: try readRegion(count: try Self.payloadBytes(table, count: count)))
        var records: ContiguousArray<LogRecord> = []
        records.reserveCapacity(count)
        var (index, offset) = (previous, 0)
        for _ in 0..<count {
            index = index.next
            let tag = try table.read(UInt64.self)
            let kind = try table.read(UInt8.self)
            guard EntryKind(rawValue: kind) != nil else {
                throw .unknownTag(what: "kind of entry", value: UInt64(kind))
            }
            let length = Int(try table.read(UInt32.self))
            let record = LogRecord(index: index, tag: tag, kind: kind, payload: payloads[offset..<offset + length])
            try check(record)
            records.append(record)
            offset += length
        }
        return records
    }

    /// The length of all payloads, within its bound.
    private static func payloadBytes(_ table: ByteReader, count: Int) throws(WireError) -> Int {
        var lengths = table
        var total = 0
        for _ in 0..<count {
            _ = try lengths.readRegion(count: ByteWriter.recordBytes - 4)
            total += try lengths.readCount(limit: WireLimits.entryBytes, of: "length of an entry")
        }
        guard total <= WireLimits.messageBytes else {
            throw .tooLarge(what: "length of all entries", value: UInt64(total), limit: UInt64(WireLimits.messageBytes))
        }
        return total
    }
}

extension LogAgreement: WireCodable {
    /// Appends a tag and the fields that belong to it.
    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .matched(let index): writer.write(UInt8(0), index)
        case .conflict(let previousIndex, let conflictTerm, let conflictIndex):
            writer.write(UInt8(1), previousIndex, conflictTerm, conflictIndex)
        }
    }

    public init(from reader: inout ByteReader) throws(WireError) {
        let tag = try reader.read(UInt8.self)
        switch tag {
        case 0: self = .matched(try reader.read())
        case 1:
            self = .conflict(
                previousIndex: try reader.read(), conflictTerm: try reader.read(), conflictIndex: try reader.read())
        default: throw .unknownTag(what: "outcome", value: UInt64(tag))
        }
    }
}
