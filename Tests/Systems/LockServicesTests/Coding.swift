import ByteCoding
import ProtocolKit
import RESP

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

/// A request from a command's words.
func parse<Request: ClientRequest>(_ words: [String], as type: Request.Type = Request.self) throws -> Request {
    var writer = ByteWriter()
    writer.writeArrayHeader(words.count)
    for word in words { writer.writeBulk(Bytes(word)) }
    guard case .command(let command, _) = try RESPCommandParser().parse(writer.readable) else {
        throw WireError.truncated
    }
    return try Request(command)
}
