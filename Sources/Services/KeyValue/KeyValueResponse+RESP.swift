import ProtocolKit
import ByteCoding
import RESP

extension KeyValueResponse: ClientResponse {
    @inlinable
    public static func refusal(_ refusal: Refusal) -> KeyValueResponse { .refused(refusal) }

    @inlinable
    public var refusal: Refusal? {
        if case .refused(let refusal) = self { refusal } else { nil }
    }

    /// Bytes of the value that was read.
    @inlinable
    public var valueBytes: Int {
        if case .value(let bytes) = self { bytes.count } else { 0 }
    }

    @inlinable
    public init?(_ value: RESPValue) {
        switch value {
        case .simple where value.isOK: self = .done
        case .bulk(let bytes): self = .value(bytes)
        case .null: self = .absent
        case .integer(let number): self = .integer(number)
        default: return nil
        }
    }

    @inlinable
    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .done: writer.writeSimple("OK")
        case .value(let bytes): writer.writeBulk(bytes)
        case .absent: writer.writeNull()
        case .integer(let number): writer.writeInteger(number)
        case .refused: preconditionFailure("refusals are written by the client port")
        }
    }
}
