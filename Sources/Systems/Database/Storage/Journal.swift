import ByteCoding
import ProtocolKit
import Replication

/// The records of a node's log, which all its groups share. A checkpoint is a sequence of them too.
enum JournalKind: UInt8, WireCase {
    /// The node, the partitioning, all nodes and the first partitions.
    case founded = 1
    /// A group's term and vote.
    case vote
    /// A ``GroupMark`` with the index and the term of the entries that follow.
    case entries
    /// The payload of one entry. It replaces the group's entries from its index on.
    case entry
    /// A ``GroupMark`` through which the entries are committed.
    case applied
    /// The first piece of a group's state, and a further one.
    case firstPiece, piece
    /// The ``GroupMark`` of the pieces before it. They count only with this record.
    case installed
    /// The groups that the catalogue shows to be obsolete are gone.
    case pruned
}

/// A position in a group's log.
struct GroupMark: WireCodable {
    let group: GroupID
    let mark: SnapshotMark

    init(_ group: GroupID, _ mark: SnapshotMark) { (self.group, self.mark) = (group, mark) }
    init(from reader: inout ByteReader) throws(WireError) { self.init(try reader.read(), try reader.read()) }
    func encode(into writer: inout ByteWriter) { writer.write(group, mark) }
}

extension Group {
    var voteRecord: Bytes {
        var writer = ByteWriter(capacity: 64)
        writer.write(id, term, vote)
        return writer.bytes()
    }

    /// Calls `body` with the records of the entries from an index on. They share the entries' payloads.
    func forEachRecord(from first: LogIndex, _ body: (JournalKind, Bytes) -> Void) {
        var (index, tag) = (first, UInt64?.none)
        while index <= log.lastIndex {
            let entry = log[index]
            if entry.tag != tag { body(.entries, GroupMark(id, SnapshotMark(index: index, tag: entry.tag)).encoded()) }
            body(.entry, entry.payload)
            (index, tag) = (index.next, entry.tag)
        }
    }
}

/// The groups of a node as they were when a checkpoint began.
struct Checkpoint: StateSnapshot {
    private let groups: ContiguousArray<Group>
    private var place = 0
    private var pieces: StatePieces?
    /// The records that follow the pieces of a group.
    private var rest = Fifo<(JournalKind, Bytes)>()

    init(_ groups: ContiguousArray<Group>, founding: Bytes) {
        self.groups = groups
        rest.append((.founded, founding))
    }

    mutating func nextChunk(bytes: Int) -> Bytes? {
        var writer = ByteWriter(capacity: 2 * bytes)
        while writer.count < bytes, let (kind, payload) = nextRecord(bytes: bytes) { writer.write(kind, payload) }
        return writer.isEmpty ? nil : writer.bytes()
    }

    private mutating func nextRecord(bytes: Int) -> (JournalKind, Bytes)? {
        if pieces?.isDone == false, let piece = pieces?.next(bytes: bytes) { return (.piece, piece) }
        if let record = rest.popFirst() { return record }
        guard place < groups.count else { return nil }
        let group = groups[place]
        place += 1
        rest.append((.installed, GroupMark(group.id, group.appliedMark).encoded()))
        rest.append((.vote, group.voteRecord))
        group.forEachRecord(from: group.applied.next) { rest.append(($0, $1)) }
        pieces = StatePieces(group.state)
        return (pieces?.next(bytes: bytes)).map { (.firstPiece, $0) }
    }
}
