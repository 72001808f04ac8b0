import ByteCoding
import ProtocolKit
import RESP
import Testing
import Workload

/// Checks that every message round-trips, and is rejected if truncated or followed by extra bytes.
func expectCoding<Message: WireCodable & Equatable>(of messages: [Message]) throws {
    for message in messages {
        let bytes = message.encoded()
        #expect(try Message(decoding: bytes) == message)
        for count in 0..<bytes.count {
            #expect(throws: WireError.self) { try Message(decoding: bytes[0..<count]) }
        }
        #expect(throws: WireError.trailingBytes(1)) { try Message(decoding: Bytes(bytes.array + [0])) }
    }
}

/// Calls `take` with each random or corrupted message that still decodes.
func forEachDamaged<Message: WireCodable>(
    _ messages: [Message], rounds: Int = 6_000, _ take: (_ message: Message, _ random: inout SeededGenerator) -> Void
) {
    var random = SeededGenerator(seed: 11)
    var understood = 0
    for round in 0..<rounds {
        var bytes: [UInt8]
        if round % 4 == 0 {
            bytes = (0..<random.below(80)).map { _ in UInt8(truncatingIfNeeded: random.next()) }
        } else {
            bytes = messages[random.below(messages.count)].encoded().array
            for _ in 0...random.below(3) {
                bytes[random.below(bytes.count)] = UInt8(truncatingIfNeeded: random.next())
            }
        }
        guard let message = try? Message(decoding: Bytes(bytes)) else { continue }
        understood += 1
        take(message, &random)
    }
    #expect(understood > rounds / 12)
}

/// Checks that decoding rejects the named part of a message.
func expectInvalid<Message: WireCodable>(_ message: Message, what: StaticString) {
    #expect(throws: WireError.invalid(what: what)) { try Message(decoding: message.encoded()) }
}

/// Parses a request from the words of a RESP command.
func parseRequest<Request: ClientRequest>(_ words: [String]) throws -> Request {
    var writer = ByteWriter()
    writer.writeArrayHeader(words.count)
    for word in words { writer.writeBulk(Bytes(word)) }
    let parser = RESPCommandParser()
    guard case .command(let command, _) = try parser.parse(writer.readable) else {
        throw CommandError.unknownCommand("nothing")
    }
    return try Request(command)
}
