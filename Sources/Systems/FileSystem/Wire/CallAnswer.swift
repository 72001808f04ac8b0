import ByteCoding
import ProtocolKit

/// A name node's answer to a data node.
struct CallAnswer: WireCodable, Sendable {
    let answer: FileResponse.Answer

    init(_ answer: FileResponse.Answer) { self.answer = answer }

    func encode(into writer: inout ByteWriter) {
        switch answer {
        case .granted(let grant):
            writer.write(UInt8(1), grant.lease, UInt64(grant.length), UInt32(grant.blockCount), grant.last)
        case .committed: writer.write(UInt8(2))
        case .located(let block, let offset, let length): writer.write(UInt8(3), block, UInt32(offset), UInt64(length))
        case .data(_, let length): writer.write(UInt8(4), UInt64(length))
        case .missing: writer.write(UInt8(5))
        case .leased: writer.write(UInt8(6))
        case .noLease: writer.write(UInt8(7))
        case .refused(.rejected(let reason)): writer.write(UInt8(8), Bytes(reason))
        case .refused(.redirect(let leader)): writer.write(UInt8(9), leader)
        // All else makes the data node ask again.
        default: writer.write(UInt8(10))
        }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        let tag = try reader.read(UInt8.self)
        switch tag {
        case 1:
            answer = .granted(
                Grant(
                    lease: try reader.read(), length: try Self.length(&reader),
                    blockCount: try reader.readCount(limit: FileLimits.blocksOfFile, of: "blocks"),
                    last: try reader.readOptional()))
        case 2: answer = .committed
        case 3:
            let block = try reader.read(Block.self)
            let offset = try reader.readCount(limit: block.version.length, of: "offset")
            answer = .located(block, offset: offset, fileLength: try Self.length(&reader))
        case 4: answer = .data(Bytes(), fileLength: try Self.length(&reader))
        case 5: answer = .missing
        case 6: answer = .leased
        case 7: answer = .noLease
        case 8: answer = .refused(.rejected(try reader.readBytes(limit: 1_024).text))
        case 9: answer = .refused(.redirect(try reader.read()))
        case 10: answer = .refused(.noLeader)
        default: throw .unknownTag(what: "answer of a name node", value: UInt64(tag))
        }
    }

    private static func length(_ reader: inout ByteReader) throws(WireError) -> Int {
        let (length, limit) = (try reader.read(UInt64.self), UInt64(FileLimits.blocksOfFile * FileLimits.blockBytes))
        guard length <= limit else { throw .tooLarge(what: "length of a file", value: length, limit: limit) }
        return Int(length)
    }
}
