/// A value that can be appended to a message.
public protocol WireEncodable {
    /// Appends the binary form.
    func encode(into writer: inout ByteWriter)
}

/// A value with a bounded binary form: no reflection, no dictionaries, every length checked on the way in.
public protocol WireCodable: WireEncodable {
    /// Reads the binary form.
    init(from reader: inout ByteReader) throws(WireError)
}

extension ByteReader {
    /// Reads a value.
    @inlinable
    @inline(__always)
    public mutating func read<Value: WireCodable>(_ type: Value.Type = Value.self) throws(WireError) -> Value {
        try Value(from: &self)
    }
}

extension ByteWriter {
    /// Appends a value.
    @inlinable
    @inline(__always)
    public mutating func write<Value: WireEncodable>(_ value: Value) { value.encode(into: &self) }
}

extension WireCodable {
    /// Encodes the value into new storage.
    public func encoded() -> Bytes {
        var writer = ByteWriter(capacity: 256)
        encode(into: &writer)
        return writer.bytes()
    }

    /// Decodes all of `bytes`, which must hold nothing else.
    public init(decoding bytes: Bytes) throws(WireError) {
        self = try bytes.withUnsafeBytes { (region) throws(WireError) -> Self in
            var reader = ByteReader(region)
            let value = try Self(from: &reader)
            try reader.expectEnd()
            return value
        }
    }
}
