import ByteCoding
import ProtocolKit

/// Asks a peer for the next parts of its stored snapshot (``ReplicaSnapshots/partsPerRequest``).
public struct SnapshotFetchRequest: Hashable, Sendable {
    /// The byte offset of the first requested part.
    public var offset: UInt64

    package init(offset: UInt64) { self.offset = offset }
}

/// A part of a peer's stored snapshot.
public struct SnapshotFetchPart: Hashable, Sendable {
    /// The last log entry that the snapshot covers.
    public var mark: SnapshotMark
    /// Where the part starts, in bytes.
    public var offset: UInt64
    /// The bytes of this part.
    public var data: Bytes
    /// Whether this is the last part.
    public var isLast: Bool

    package init(mark: SnapshotMark, offset: UInt64, data: Bytes, isLast: Bool) {
        self.mark = mark
        self.offset = offset
        self.data = data
        self.isLast = isLast
    }
}

/// A snapshot that a node fetches from a peer, part by part, and puts together beside the state in use.
///
/// The lagging node pulls the parts in batches, so the peer keeps no transfer state. After a crash or a lost message,
/// the node asks again.
@usableFromInline
package struct SnapshotFetch<Machine: StateMachine>: Sendable {
    /// The result of handling a part.
    package enum Next {
        /// More parts are on their way, or the part was of no use.
        case nothing
        /// Ask for the parts from ``SnapshotFetch/nextOffset`` on.
        case ask
        /// All parts are there and on their way to the disk.
        case stored
        /// The snapshot can't be decoded, so the fetch must be abandoned.
        case malformed
    }

    /// The peer that is asked.
    @usableFromInline package let source: NodeID
    /// The snapshot that the parts so far belong to.
    @usableFromInline package var mark: SnapshotMark?
    @usableFromInline package var nextOffset = UInt64(0)
    /// Parts that were asked for and haven't come.
    @usableFromInline package var expected = 0
    @usableFromInline package var assembler: SnapshotAssembler<Machine>
    @usableFromInline package let hasHeader: Bool
    /// The complete state and the ticket after which it may be used.
    @usableFromInline package var complete: (machine: Machine, ticket: Ticket)?
    /// When the peer was last asked, and how often since the last part.
    @usableFromInline package var askedAt = UInt64(0)
    @usableFromInline package var attempts = 0

    /// - Parameter hasHeader: whether snapshots begin with a protocol-specific header.
    package init(source: NodeID, hasHeader: Bool) {
        self.source = source
        self.hasHeader = hasHeader
        assembler = SnapshotAssembler(hasHeader: hasHeader)
    }

    /// The request for the next parts.
    package mutating func request(at now: Now) -> SnapshotFetchRequest {
        askedAt = now.monotonic
        attempts += 1
        expected = ReplicaSnapshots<Machine>.partsPerRequest
        return SnapshotFetchRequest(offset: nextOffset)
    }

    /// Handles a part, and restarts the fetch if the peer has replaced its snapshot.
    package mutating func take(
        _ part: SnapshotFetchPart, effects: inout Effects<some ProtocolNode>, isHeader: (Bytes) -> Bool
    ) -> Next {
        guard complete == nil else { return .nothing }
        if part.mark != mark {
            if let mark, part.mark.index < mark.index { return .nothing }
            let isReplaced = mark != nil
            mark = nil
            nextOffset = 0
            guard part.offset == 0 else { return isReplaced ? .ask : .nothing }
            mark = part.mark
            assembler = SnapshotAssembler(hasHeader: hasHeader)
            effects.beginSnapshot(part.mark)
        }
        guard part.offset == nextOffset else { return .nothing }
        attempts = 0
        do {
            try assembler.take(part.data)
            effects.writeSnapshot(part.data)
            nextOffset += UInt64(part.data.count)
            expected -= 1
            guard part.isLast else { return expected > 0 ? .nothing : .ask }
            let machine = try assembler.finish()
            guard assembler.header.map(isHeader) ?? true else { return .malformed }
            complete = (machine, effects.commitSnapshot())
            return .stored
        } catch {
            return .malformed
        }
    }
}

extension SnapshotFetchRequest: WireCodable {
    /// Appends the offset.
    public func encode(into writer: inout ByteWriter) { writer.write(offset) }

    /// Reads an offset.
    public init(from reader: inout ByteReader) throws(WireError) {
        offset = try reader.readNumber("offset")
    }
}

extension SnapshotFetchPart: WireCodable {
    /// Appends mark, offset, whether it is the last, and the data.
    public func encode(into writer: inout ByteWriter) { writer.write(mark, offset, isLast, data) }

    /// Reads a part.
    public init(from reader: inout ByteReader) throws(WireError) {
        mark = try reader.read()
        offset = try reader.readNumber("offset")
        isLast = try reader.readBool()
        data = try reader.readBytes(limit: WireLimits.chunkBytes)
    }
}
