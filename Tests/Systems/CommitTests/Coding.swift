import ByteCoding
import ProtocolKit
import RESP
import Testing

/// Checks that a message round-trips, and that truncated or padded encodings are rejected.
func checkCoding<Message: WireCodable & Equatable>(of message: Message) throws {
    let bytes = message.encoded()
    #expect(try Message(decoding: bytes) == message)
    for count in 0..<bytes.count {
        #expect(throws: WireError.self) { try Message(decoding: bytes[0..<count]) }
    }
    #expect(throws: WireError.self) { try Message(decoding: Bytes(bytes.array + [0])) }
}

/// A request as a node reads it; nil if its bytes aren't exactly one command.
func readBack<Request: ClientRequest>(_ request: Request) throws -> Request? {
    var writer = ByteWriter()
    request.encode(into: &writer)
    guard case .command(let command, writer.count) = try RESPCommandParser().parse(writer.readable) else { return nil }
    return try Request(command)
}

/// A response as a client reads it; nil if its bytes aren't exactly one value.
func readBack<Response: ClientResponse>(_ response: Response) throws -> Response? {
    var writer = ByteWriter()
    response.encode(into: &writer)
    guard let (value, consumed) = try RESPValue.parse(writer.readable), consumed == writer.count else { return nil }
    return Response(value)
}

/// A request from a line of text.
func parse<Request: ClientRequest>(_ line: String, as type: Request.Type) throws -> Request? {
    try Array((line + "\r\n").utf8).withUnsafeBytes { region in
        guard case .command(let command, _) = try RESPCommandParser().parse(region) else { return nil }
        return try Request(command)
    }
}
