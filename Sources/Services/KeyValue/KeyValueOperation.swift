import ProtocolKit
import ByteCoding

/// An operation on a replicated key-value store.
public enum KeyValueCommand: Hashable, Sendable {
    /// Reads a key's value.
    case get(key: Bytes)
    /// Writes a value.
    case put(key: Bytes, value: Bytes)
    /// Removes a key.
    case delete(key: Bytes)
    /// Writes `value` if the key holds `expected` (nil: if it is absent).
    case compareAndSet(key: Bytes, expected: Bytes?, value: Bytes)
    /// Adds to the decimal integer that the key holds, 0 when absent.
    case increment(key: Bytes, by: Int64)
    /// Appends to the value, empty when absent.
    case append(key: Bytes, value: Bytes)
}

/// A key-value store's response.
public enum KeyValueResponse: Hashable, Sendable {
    /// A write was done.
    case done
    /// A key's value.
    case value(Bytes)
    /// The key is absent.
    case absent
    /// A number: after an increment the integer, after an append the length, after a delete or compare-and-set whether
    /// it changed anything (1 or 0), after opening a session its identifier.
    case integer(Int64)
    /// The node didn't serve the request.
    case refused(Refusal)
}

/// The binary form of commands (``StampedCommand``): an operation byte, the stamp if any, the key after its length, the
/// rest.
@usableFromInline
enum CommandTag {
    @usableFromInline static let get: UInt8 = 1
    @usableFromInline static let put: UInt8 = 2
    @usableFromInline static let delete: UInt8 = 3
    @usableFromInline static let compareAndSet: UInt8 = 4
    @usableFromInline static let putIfAbsent: UInt8 = 5
    @usableFromInline static let increment: UInt8 = 6
    @usableFromInline static let append: UInt8 = 7
    @usableFromInline static let openSession: UInt8 = 8
}

/// Bounds of the key-value service.
public enum KeyValueLimits {
    /// Longest key in bytes.
    public static let keyBytes = 64 << 10
    /// Longest value in bytes.
    public static let valueBytes = 8 << 20
}
