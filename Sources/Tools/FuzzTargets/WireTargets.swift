import ByteCoding
import LoopbackRuntime
import RESP
import RealSystems

extension FuzzTarget {
    /// The first bytes on any port, before the protocol is known.
    static let wire: [FuzzTarget] = [
        FuzzTarget("wire/frames") { region throws(FuzzFailure) in
            var rest = region
            var count = 0
            while let body = unlessRefused({ try PeerFrame.next(rest) }) ?? nil {
                let length = PeerFrame.headerBytes + body.count
                guard length <= rest.count else { throw FuzzFailure("a frame ends beyond the bytes that are there") }
                rest = UnsafeRawBufferPointer(rebasing: rest[length...])
                count += 1
            }
            return count > 0
        },
        value("wire/greeting", PeerHello.self),
        FuzzTarget("wire/commands", check: checkCommands),
        FuzzTarget("wire/values", check: checkValues),
        FuzzTarget("wire/http") { AnswerReaders.http($0) },
        FuzzTarget("wire/maelstrom") { AnswerReaders.message($0) },
        FuzzTarget("wire/protobuf") { AnswerReaders.protobuf($0) },
        FuzzTarget("wire/jute") { AnswerReaders.jute($0) },
        FuzzTarget("wire/limits") { AnswerReaders.limits($0) },
        FuzzTarget("wire/health") { AnswerReaders.health($0) },
        FuzzTarget("wire/slots") { AnswerReaders.slots($0) },
    ]

    /// A target that decodes exactly one binary value.
    static func value<Value: WireCodable & Sendable>(_ name: String, _ type: Value.Type) -> FuzzTarget {
        FuzzTarget(name) { region throws(FuzzFailure) in
            let read = unlessRefused {
                var reader = ByteReader(region)
                let value = try Value(from: &reader)
                try reader.expectEnd()
                return value
            }
            guard let read else { return false }
            let written = read.encoded()
            guard try readBack("\(read)", { try Value(decoding: written) }).encoded() == written else {
                throw FuzzFailure("\(read) changed in a round trip")
            }
            return true
        }
    }

    /// Reads consecutive commands, as a connection does.
    private static func checkCommands(_ region: UnsafeRawBufferPointer) throws(FuzzFailure) -> Bool {
        let parser = RESPCommandParser()
        var rest = region
        var count = 0
        while let step = unlessRefused({ try parser.parse(rest) }) {
            let length: Int
            switch step {
            case .needMore: return count > 0
            case .nothing(let consumed): length = consumed
            case .command(let command, let consumed):
                length = consumed
                count += 1
                try checkCommand(command, parser)
            }
            guard length > 0, length <= rest.count else {
                throw FuzzFailure("a command took \(length) of \(rest.count) bytes")
            }
            rest = UnsafeRawBufferPointer(rebasing: rest[length...])
        }
        return false
    }

    private static func checkCommand(_ command: RESPCommand, _ parser: RESPCommandParser) throws(FuzzFailure) {
        let arguments = (0..<command.count).map { command.bytes($0) }
        var writer = ByteWriter(capacity: 256)
        writer.writeArrayHeader(arguments.count)
        for argument in arguments { writer.writeBulk(argument) }
        guard case .command(let again, writer.count)? = unlessRefused({ try parser.parse(writer.readable) }),
            (0..<again.count).map({ again.bytes($0) }) == arguments
        else { throw FuzzFailure("the command \(arguments.map(\.text)) changed in a round trip") }
    }

    private static func checkValues(_ region: UnsafeRawBufferPointer) throws(FuzzFailure) -> Bool {
        guard case (let value, let consumed)?? = unlessRefused({ try RESPValue.parse(region) }) else { return false }
        guard consumed > 0, consumed <= region.count else {
            throw FuzzFailure("a value took \(consumed) of \(region.count) bytes")
        }
        var writer = ByteWriter(capacity: 256)
        writer.write(value)
        guard case (let again, writer.count)?? = unlessRefused({ try RESPValue.parse(writer.readable) }),
            again == withoutLineBreaks(value)
        else { throw FuzzFailure("\(value) changed in a round trip") }
        return true
    }

    /// The value as it is written: a line break in a status or an error would end it early, and becomes a space.
    private static func withoutLineBreaks(_ value: RESPValue) -> RESPValue {
        func line(_ text: Bytes) -> Bytes { Bytes(text.array.map { $0 == 0x0A ? 0x20 : $0 }) }
        return switch value {
        case .simple(let text): .simple(line(text))
        case .error(let text): .error(line(text))
        case .array(let elements): .array(elements.map(withoutLineBreaks))
        case .map(let elements): .map(elements.map(withoutLineBreaks))
        case .push(let elements): .push(elements.map(withoutLineBreaks))
        case .integer, .bulk, .null: value
        }
    }
}
