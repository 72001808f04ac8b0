import ByteCoding
import ProtocolKit
import Replication

/// Everything that a node's groups have for one peer in a pass. An empty message shows that the node is alive.
public struct DatabaseMessage: WireCodable, Sendable {
    static let mostParts = 1 << 16

    var parts: [GroupMessage] = []

    init() {}

    /// Appends the parts.
    public func encode(into writer: inout ByteWriter) { writer.write(parts) }

    /// Reads the parts.
    public init(from reader: inout ByteReader) throws(WireError) {
        parts = try reader.readList(limit: Self.mostParts, of: "number of parts")
    }
}

/// A message between the replicas of one group.
struct GroupMessage: Sendable {
    enum Body: Sendable {
        case askVote(last: SnapshotMark, isPreVote: Bool)
        case vote(isPreVote: Bool)
        /// AppendEntries. All members have the entries through `common`.
        case append(
            previous: SnapshotMark, commit: LogIndex, common: LogIndex, round: UInt64, ContiguousArray<LogRecord>)
        case answer(LogAgreement, round: UInt64)
        /// A heartbeat that needs no answer. The follower is known to have the entries through `commit`.
        case beat(commit: LogIndex, common: LogIndex)
        /// The leader has discarded the entries through `base`, which the follower may lack.
        case behind(base: LogIndex)
        /// The leader has stepped down for the receiver (Ongaro's thesis, section 3.10).
        case takeOver
        /// Only carries the term. A member that lacks the group learns that the sender has it.
        case hello
        case fetch(transfer: UInt64, number: UInt32)
        case piece(transfer: UInt64, number: UInt32, SnapshotMark, Bytes, isLast: Bool)
        /// A command for the leader of another group. It may be passed on `hops` more times.
        case command(Command, hops: UInt8)
    }

    var group: GroupID
    var term: Term
    var body: Body
}

extension GroupMessage: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(group, term)
        switch body {
        case .askVote(let last, let isPreVote): writer.write(UInt8(1), last, isPreVote)
        case .vote(let isPreVote): writer.write(UInt8(2), isPreVote)
        case .append(let previous, let commit, let common, let round, let entries):
            writer.write(UInt8(3), previous, commit, common, round)
            writer.write(entries)
        case .answer(let agreement, let round): writer.write(UInt8(4), agreement, round)
        case .beat(let commit, let common): writer.write(UInt8(5), commit, common)
        case .behind(let base): writer.write(UInt8(6), base)
        case .takeOver: writer.write(UInt8(7))
        case .hello: writer.write(UInt8(8))
        case .fetch(let transfer, let number): writer.write(UInt8(9), transfer, number)
        case .piece(let transfer, let number, let mark, let data, let isLast):
            writer.write(UInt8(10), transfer, number, mark, data, isLast)
        case .command(let command, let hops): writer.write(UInt8(11), command, hops)
        }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        (group, term) = (try reader.read(), try reader.read())
        switch try reader.read(UInt8.self) {
        case 1: body = .askVote(last: try reader.read(), isPreVote: try reader.readBool())
        case 2: body = .vote(isPreVote: try reader.readBool())
        case 3:
            let previous = try reader.read(SnapshotMark.self)
            body = .append(
                previous: previous, commit: try reader.read(), common: try reader.read(),
                round: try reader.readNumber("round"), try reader.readRecords(after: previous.index))
        case 4: body = .answer(try reader.read(), round: try reader.readNumber("round"))
        case 5: body = .beat(commit: try reader.read(), common: try reader.read())
        case 6: body = .behind(base: try reader.read())
        case 7: body = .takeOver
        case 8: body = .hello
        case 9: body = .fetch(transfer: try reader.read(), number: try reader.read())
        case 10:
            body = .piece(
                transfer: try reader.read(), number: try reader.read(), try reader.read(), try reader.readBytes(),
                isLast: try reader.readBool())
        case 11: body = .command(try reader.read(), hops: try reader.read())
        case let tag: throw .unknownTag(what: "message of a group", value: UInt64(tag))
        }
    }
}
