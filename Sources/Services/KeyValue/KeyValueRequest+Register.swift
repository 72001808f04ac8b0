import ProtocolKit

/// The location of key and value in an encoded get or put, the only operations that a replicated register serves.
public struct RegisterAccess: Hashable, Sendable {
    /// Whether it reads; otherwise it writes ``value``.
    public let isRead: Bool
    /// The byte range of the key.
    public let key: Range<Int>
    /// The byte range of the value to write; empty for a read.
    public let value: Range<Int>
}

extension KeyValueRequest {
    /// The request as a read or write of one register; nil for every other operation, for commands of a session and for
    /// malformed requests.
    public var registerAccess: RegisterAccess? {
        payload.withUnsafeBytes { region in
            guard region.count >= 5, region[0] == CommandTag.get || region[0] == CommandTag.put else { return nil }
            let keyCount = Int(UInt32(littleEndian: region.loadUnaligned(fromByteOffset: 1, as: UInt32.self)))
            guard keyCount <= region.count - 5 else { return nil }
            return RegisterAccess(
                isRead: region[0] == CommandTag.get, key: 5..<5 + keyCount, value: 5 + keyCount..<region.count)
        }
    }
}
