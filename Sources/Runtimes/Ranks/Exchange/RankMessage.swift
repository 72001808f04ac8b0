import ByteCoding
import Foundation

/// A value as JSON, and bytes that need no coding. All ranks run the same build, so the format isn't versioned.
package struct RankMessage: Sendable {
    let head: Bytes
    package let body: Bytes

    /// A message without content.
    package static let empty = RankMessage(head: Bytes(), body: Bytes())

    init(head: Bytes, body: Bytes) { (self.head, self.body) = (head, body) }

    package init(_ value: some Encodable, body: Bytes = Bytes()) {
        let encoder = JSONEncoder()
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "+", negativeInfinity: "-", nan: "?")
        // A value that can't be written can't be read either, and the receiver says so.
        self.init(head: Bytes(Array((try? encoder.encode(value)) ?? Data())), body: body)
    }

    package func value<Value: Decodable>(as type: Value.Type = Value.self) throws(RankError) -> Value {
        let decoder = JSONDecoder()
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "+", negativeInfinity: "-", nan: "?")
        do {
            return try decoder.decode(type, from: Data(head.array))
        } catch {
            throw RankError("a message of another rank can't be read as \(type); start the same build on all hosts")
        }
    }
}

/// A message with its purpose and its receiver.
struct Envelope {
    enum Kind: UInt8 {
        case open, question, order, close, answer, failure, news
    }

    var kind: Kind
    /// The number that pairs an answer with its question.
    var call: UInt64 = 0
    var service: UInt64 = 0
    var message = RankMessage.empty

    var bytes: Bytes {
        var writer = ByteWriter(capacity: message.head.count + message.body.count + 64)
        writer.write(kind.rawValue, call, service, message.head, message.body)
        return writer.bytes()
    }
}

extension Envelope {
    init?(_ bytes: Bytes) {
        let read: Envelope? = bytes.withUnsafeBytes { region in
            var reader = ByteReader(region)
            guard let kind = (try? reader.read(UInt8.self)).flatMap(Kind.init) else { return nil }
            return try? Envelope(
                kind: kind, call: reader.read(), service: reader.read(),
                message: RankMessage(head: reader.readBytes(), body: reader.readBytes()))
        }
        guard let read else { return nil }
        self = read
    }
}
