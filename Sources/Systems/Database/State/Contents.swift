import ByteCoding

/// The data in a range of positions. Plain keys and the keys of transactions are separate spaces, as in TiKV.
struct Contents: Sendable {
    /// The number of tags that ``drain(from:into:bytes:)`` uses.
    static let tags: UInt8 = 4

    var plain = OrderedTable<PlainValue>()
    var rows = OrderedTable<Row>()
    var locks = OrderedTable<RowLock>()
    /// By primary key and start timestamp.
    var decisions = OrderedTable<Decision>()
    /// Transactions that began at or before this timestamp can lock nothing here. It stands for their abort records.
    var fence: UInt64 = 0

    var keyCount: Int { plain.count + rows.count }
    var weight: Int { plain.weight + rows.weight + locks.weight + decisions.weight }
    var isEmpty: Bool { keyCount + locks.count + decisions.count == 0 }
    var median: UInt64? { plain.count > rows.count ? plain.median : rows.median }

    /// Removes and returns everything from a position on.
    mutating func split(at position: UInt64) -> Contents {
        Contents(
            plain: plain.split(at: position), rows: rows.split(at: position), locks: locks.split(at: position),
            decisions: decisions.split(at: position), fence: fence)
    }

    /// Moves items to a writer until it has `bytes`. Their tags begin at `tag`.
    mutating func drain(from tag: UInt8, into writer: inout ByteWriter, bytes: Int) {
        plain.drain(tag: tag, into: &writer, bytes: bytes)
        rows.drain(tag: tag + 1, into: &writer, bytes: bytes)
        locks.drain(tag: tag + 2, into: &writer, bytes: bytes)
        decisions.drain(tag: tag + 3, into: &writer, bytes: bytes)
    }

    mutating func restore(table: UInt8, from reader: inout ByteReader) throws(WireError) {
        switch table {
        case 0: try plain.restore(from: &reader)
        case 1: try rows.restore(from: &reader)
        case 2: try locks.restore(from: &reader)
        default: try decisions.restore(from: &reader)
        }
    }
}
