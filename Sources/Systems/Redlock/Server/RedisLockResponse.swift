import ByteCoding
import ProtocolKit
import RESP

/// An answer of Redis to the commands that locks need.
public enum RedisLockResponse: Hashable, Sendable {
    /// The key was written.
    case done
    /// There is no such key, or the key to be written exists.
    case absent
    /// A key's value.
    case value(Bytes)
    /// How many keys were changed, or a time in milliseconds.
    case number(Int64)
    /// An error line, which begins with a word for its kind.
    case failure(String)
    /// The request wasn't served.
    case refused(Refusal)
}

extension RedisLockResponse: ClientResponse {
    public static func refusal(_ refusal: Refusal) -> Self { .refused(refusal) }

    public var refusal: Refusal? {
        if case .refused(let refusal) = self { refusal } else { nil }
    }

    /// Reads `OK`, null, a string or an integer; nil for anything else.
    public init?(_ value: RESPValue) {
        switch value {
        case .ok: self = .done
        case .null: self = .absent
        case .bulk(let bytes): self = .value(bytes)
        case .integer(let number): self = .number(number)
        default: return nil
        }
    }

    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .done: writer.writeSimple("OK")
        case .absent: writer.writeNull()
        case .value(let bytes): writer.writeBulk(bytes)
        case .number(let number): writer.writeInteger(number)
        case .failure(let line): writer.writeError(line)
        case .refused: preconditionFailure("a refusal is encoded by the client port")
        }
    }
}
