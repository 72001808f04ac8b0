import ByteCoding
import ProtocolKit

/// The session of a command, and the number of the client's connection on which it was sent.
///
/// A client that reconnects announces the next number. From then on the store refuses commands that still arrive on
/// earlier connections. So a command whose answer was lost has either taken effect by then or never will.
struct SessionSender: Hashable, Sendable, BitwiseCopyable {
    var session: SessionID
    var connection: UInt32

    /// No session.
    static let none = SessionSender(session: .none, connection: 0)
    static let largestConnection: UInt32 = 1 << 24 - 1

    /// The address of the session's notices. It differs for each connection, so that a late command of an earlier
    /// connection doesn't redirect them.
    var address: SessionID { SessionID(session.rawValue << 24 | UInt64(connection)) }
}

/// A decoded command to a ``SessionStore``.
public struct StoreCall: Hashable, Sendable {
    /// The command: one of ``SessionCommand``, or an operation of the service.
    var code: UInt8
    var sender = SessionSender.none
    var number: Int64 = 0
    var key = Bytes()
    var value = Bytes()
}

// The binary format of the log and the wire: fixed-size fields, the length-prefixed key, then the value.
extension StoreCall {
    private static var headerBytes: Int { 23 }
    private static var readFlag: UInt8 { 0x80 }

    func coded(isRead: Bool) -> Bytes {
        var writer = ByteWriter(capacity: Self.headerBytes + key.count + value.count)
        writer.write(
            code | (isRead ? Self.readFlag : 0), sender.session, sender.connection, number, UInt16(clamping: key.count))
        writer.write(raw: key)
        writer.write(raw: value)
        return writer.bytes()
    }

    /// Reads a command; nil if it is malformed. Key and value share the payload's memory.
    init?(_ payload: Bytes) {
        let header = try? payload.withUnsafeBytes { (region) throws(WireError) -> (call: StoreCall, keyBytes: Int) in
            var reader = ByteReader(region)
            var call = StoreCall(code: try reader.read(UInt8.self) & ~Self.readFlag)
            call.sender = SessionSender(
                session: try reader.read(SessionID.self), connection: try reader.read(UInt32.self))
            call.number = try reader.read(Int64.self)
            return (call, Int(try reader.read(UInt16.self)))
        }
        guard let header, header.call.sender.connection <= SessionSender.largestConnection,
            header.keyBytes <= StoreLimits.keyBytes
        else { return nil }
        let end = Self.headerBytes + header.keyBytes
        guard payload.count >= end, payload.count - end <= StoreLimits.valueBytes else { return nil }
        self = header.call
        key = payload[Self.headerBytes..<end]
        value = payload[end..<payload.count]
    }

    /// Whether a command in its binary form only reads.
    static func isRead(_ payload: Bytes) -> Bool { !payload.isEmpty && payload[0] & readFlag != 0 }
}
