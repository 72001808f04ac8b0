import ByteCoding
import ProtocolKit

/// The requirements that shards and transaction tables place on a node of a commit protocol.
protocol CommitNode: ProtocolNode where Message: CommitMessage, Request == CommitRequest, Response == BankResponse {}

/// The messages that all commit protocols have in common.
protocol CommitMessage {
    /// Part of a reading transaction.
    static func read(_ message: ReadMessage) -> Self
    /// Outcomes whose records are durable at the sender. The sender won't ask about these transactions again.
    static func acknowledge(_ ids: [UInt64]) -> Self
}

/// The messages of a transaction that only reads.
///
///     client        coordinator                      each participant touched
///       ├─ request ───▶│                                  │
///       │              ├── READ ─────────────────────────▶│ locks
///       │              │◀── values ───────────────────────┤
///       │              ├── PREPARE ──────────────────────▶│
///       │              │◀── read-only vote ───────────────┤ locks released
///       │◀── values ───┤                                  │
///
/// A reader has nothing to commit. So no protocol gives it a second phase, and nothing is written (Mohan, Lindsay &
/// Obermarck 1986, section 3.2, "read-only"). The votes confirm that all locks lasted until the last value was read.
/// With one round only, one participant could release its locks before another takes them, and an audit could see half
/// a transfer. A single participant is read in one round.
public enum ReadMessage: Hashable, Sendable {
    case read(Assignment)
    /// The values, read under the locks that the stamp identifies.
    case values(id: UInt64, stamp: UInt64, values: [Int64])
    case prepare(id: UInt64, stamp: UInt64)
    /// The read-only vote: the locks have been held continuously since the read.
    case readOnly(id: UInt64)
    case refuse(id: UInt64, AbortReason)
    /// The transaction has ended without this participant's vote.
    case release(id: UInt64)
}

extension ReadMessage: WireCodable {
    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .read(let assignment): writer.write(UInt8(1), assignment)
        case .values(let id, let stamp, let values):
            writer.write(UInt8(2), id, stamp)
            writer.write(values)
        case .prepare(let id, let stamp): writer.write(UInt8(3), id, stamp)
        case .readOnly(let id): writer.write(UInt8(4), id)
        case .refuse(let id, let reason): writer.write(UInt8(5), id, reason)
        case .release(let id): writer.write(UInt8(6), id)
        }
    }

    public init(from reader: inout ByteReader) throws(WireError) {
        switch try reader.read(UInt8.self) {
        case 1:
            let assignment = try reader.read(Assignment.self)
            guard assignment.work.isReading else { throw .invalid(what: "work of a reader") }
            self = .read(assignment)
        case 2:
            self = .values(
                id: try reader.read(), stamp: try reader.read(),
                values: try reader.readList(limit: 1 << 16, of: "number of values"))
        case 3: self = .prepare(id: try reader.read(), stamp: try reader.read())
        case 4: self = .readOnly(id: try reader.read())
        case 5: self = .refuse(id: try reader.read(), try reader.read())
        case 6: self = .release(id: try reader.read())
        case let tag: throw .unknownTag(what: "message of a reading transaction", value: UInt64(tag))
        }
    }
}
