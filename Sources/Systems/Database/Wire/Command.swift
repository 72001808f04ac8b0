import ByteCoding
import ProtocolKit

/// A transaction's lock on a key.
struct LockName: Hashable, Sendable {
    var start: UInt64
    var key: Int64
    var primary: Int64
}

extension LockName: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(start, key, primary) }

    init(from reader: inout ByteReader) throws(WireError) {
        self.init(start: try reader.read(), key: try reader.read(), primary: try reader.read())
    }
}

/// An entry of a group's log, or a command from one group to another. A command on a plain key is logged in the
/// key-value store's own form instead.
enum Command: Sendable {
    case prewrite(start: UInt64, primary: Int64, [RowWrite])
    /// Checks and commits the writes of a transaction inside one partition.
    case commitOne(start: UInt64, commit: UInt64, [RowWrite])
    case commit(Decision)
    /// Commits a locked key, or rolls it back.
    case resolve(LockName, commit: UInt64?)
    /// Tells the primary's partition that a key has its commit.
    case resolved(LockName)
    /// Asks the primary's partition about an old lock, and aborts the transaction unless it has committed.
    case inquire(LockName)
    /// Splits the partition, or moves it if there are members.
    case reshape(position: UInt64, members: [NodeID]?)
    /// Enters a partition in the catalogue.
    case publish(Partition)
    /// The catalogue has recorded the new partition.
    case handedOver(GroupID)
    /// A leader asks for a timestamp. This and its answer are never logged.
    case askTime(GroupID, Term)
    case time(GroupID, Term, UInt64)

    /// The key-value store's tags are below this one.
    static let firstTag: UInt8 = 32

    /// The position whose partition gets the command; nil for the catalogue's group.
    func position(by partitioning: Partitioning) -> UInt64? {
        switch self {
        case .prewrite(_, _, let writes), .commitOne(_, _, let writes): partitioning.position(ofRow: writes[0].key)
        case .commit(let decision): partitioning.position(ofRow: decision.primary)
        case .resolve(let name, _): partitioning.position(ofRow: name.key)
        case .resolved(let name), .inquire(let name): partitioning.position(ofRow: name.primary)
        case .reshape(let position, _): position
        case .handedOver(let id), .time(let id, _, _): id.start
        case .publish, .askTime: nil
        }
    }
}

extension Command: WireCodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .prewrite(let start, let primary, let writes):
            writer.write(UInt8(32), start, primary)
            writer.write(writes)
        case .commitOne(let start, let commit, let writes):
            writer.write(UInt8(33), start, commit)
            writer.write(writes)
        case .commit(let decision): writer.write(UInt8(34), decision)
        case .resolve(let name, let commit): writer.write(UInt8(35), name, commit)
        case .resolved(let name): writer.write(UInt8(36), name)
        case .inquire(let name): writer.write(UInt8(37), name)
        case .reshape(let position, let members):
            writer.write(UInt8(38), position, members != nil)
            if let members { writer.write(members) }
        case .publish(let partition): writer.write(UInt8(39), partition)
        case .handedOver(let id): writer.write(UInt8(40), id)
        case .askTime(let id, let term): writer.write(UInt8(41), id, term)
        case .time(let id, let term, let time): writer.write(UInt8(42), id, term, time)
        }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        switch try reader.read(UInt8.self) {
        case 32: self = .prewrite(start: try reader.read(), primary: try reader.read(), try reader.readWrites())
        case 33: self = .commitOne(start: try reader.read(), commit: try reader.read(), try reader.readWrites())
        case 34: self = .commit(try reader.read())
        case 35: self = .resolve(try reader.read(), commit: try reader.readOptional())
        case 36: self = .resolved(try reader.read())
        case 37: self = .inquire(try reader.read())
        case 38:
            self = .reshape(
                position: try reader.read(), members: try reader.readBool() ? try reader.readMembers() : nil)
        case 39: self = .publish(try reader.read())
        case 40: self = .handedOver(try reader.read())
        case 41: self = .askTime(try reader.read(), try reader.read())
        case 42: self = .time(try reader.read(), try reader.read(), try reader.read())
        case let tag: throw .unknownTag(what: "command of a partition", value: UInt64(tag))
        }
    }
}

extension ByteReader {
    fileprivate mutating func readWrites() throws(WireError) -> [RowWrite] {
        let writes: [RowWrite] = try readList(limit: RowWrite.most, of: "number of writes")
        guard !writes.isEmpty else { throw .invalid(what: "writes") }
        return writes
    }
}
