import ByteCoding
import ProtocolKit
import RESP

/// A command or a read of the ``Namespace``.
enum NameCommand: Hashable, Sendable {
    // From clients.
    case create(FilePath, verifier: UInt64)
    case makeDirectory(FilePath)
    case rename(FilePath, to: FilePath)
    case delete(FilePath, isRecursive: Bool)
    case stat(FilePath)
    case list(FilePath, cursor: UInt64)

    // From data nodes, which repeat them until they are answered.
    /// Asks for a file's lease. `writer` is unique in the cluster.
    case open(FilePath, writer: UInt64, isForced: Bool)
    /// Makes the blocks that have changed under a lease a part of its file.
    case commit(lease: UInt64, [Block], closes: Bool)
    case locate(FilePath, offset: UInt64)

    /// From the leader: a lease wasn't renewed.
    case expire(lease: UInt64)

    /// The tags from this one on are those of reads.
    fileprivate static let firstRead = UInt8(16)
}

extension NameCommand: WireCodable {
    func encode(into writer: inout ByteWriter) {
        switch self {
        case .create(let path, let verifier): writer.write(UInt8(1), path, verifier)
        case .makeDirectory(let path): writer.write(UInt8(2), path)
        case .rename(let path, let target): writer.write(UInt8(3), path, target)
        case .delete(let path, let isRecursive): writer.write(UInt8(4), path, isRecursive)
        case .open(let path, let id, let isForced): writer.write(UInt8(5), path, id, isForced)
        case .commit(let lease, let blocks, let closes):
            writer.write(UInt8(6), lease, closes)
            writer.write(blocks)
        case .expire(let lease): writer.write(UInt8(7), lease)
        case .stat(let path): writer.write(UInt8(16), path)
        case .list(let path, let cursor): writer.write(UInt8(17), path, cursor)
        case .locate(let path, let offset): writer.write(UInt8(18), path, offset)
        }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        let tag = try reader.read(UInt8.self)
        switch tag {
        case 1: self = .create(try reader.read(), verifier: try reader.read())
        case 2: self = .makeDirectory(try reader.read())
        case 3: self = .rename(try reader.read(), to: try reader.read())
        case 4: self = .delete(try reader.read(), isRecursive: try reader.read())
        case 5: self = .open(try reader.read(), writer: try reader.read(), isForced: try reader.read())
        case 6:
            let (lease, closes) = (try reader.read(UInt64.self), try reader.readBool())
            self = .commit(
                lease: lease, try reader.readList(limit: FileLimits.blocksOfFile, of: "blocks"), closes: closes)
        case 7: self = .expire(lease: try reader.read())
        case 16: self = .stat(try reader.read())
        case 17: self = .list(try reader.read(), cursor: try reader.read())
        case 18: self = .locate(try reader.read(), offset: try reader.read())
        default: throw .unknownTag(what: "command of the names", value: UInt64(tag))
        }
    }
}

/// A ``NameCommand`` in the form that Raft's log carries.
struct NameRequest: ReplicatedRequest {
    let payload: Bytes

    init(payload: Bytes) { self.payload = payload }

    init(_ command: NameCommand) { payload = command.encoded() }

    var isRead: Bool { !payload.isEmpty && payload[0] >= NameCommand.firstRead }

    init(_ command: RESPCommand) throws(CommandError) {
        guard case .name(let name) = try FileRequest(command).command else { throw .unknownCommand(command.text(0)) }
        self.init(name)
    }

    func encode(into writer: inout ByteWriter) {
        guard let command = try? NameCommand(decoding: payload) else { return }
        FileRequest(.name(command)).encode(into: &writer)
    }
}
