// Wire coding for the field types of messages, and overloads that append several fields at once. A message then needs
// one line to encode and one to decode.

extension WireCodable where Self: FixedWidthInteger & BitwiseCopyable {
    /// Appends the integer in little-endian order.
    @inlinable
    @inline(__always)
    public func encode(into writer: inout ByteWriter) { writer.append(self) }

    /// Reads an integer in little-endian order.
    @inlinable
    @inline(__always)
    public init(from reader: inout ByteReader) throws(WireError) { self = try reader.readInteger() }
}

extension UInt8: WireCodable {}
extension UInt16: WireCodable {}
extension UInt32: WireCodable {}
extension UInt64: WireCodable {}
extension Int32: WireCodable {}
extension Int64: WireCodable {}

extension Bool: WireCodable {
    /// Appends one byte, 0 or 1.
    @inlinable
    @inline(__always)
    public func encode(into writer: inout ByteWriter) { writer.write(UInt8(self ? 1 : 0)) }

    /// Reads a byte that is 0 or 1.
    @inlinable
    public init(from reader: inout ByteReader) throws(WireError) { self = try reader.readBool() }
}

extension Bytes: WireCodable {
    /// Appends the length in 32 bits and the bytes.
    @inlinable
    public func encode(into writer: inout ByteWriter) { writer.write(self) }

    /// Reads what ``encode(into:)`` wrote; ``ByteReader/readBytes(limit:)`` has a bound of its own.
    @inlinable
    public init(from reader: inout ByteReader) throws(WireError) { self = try reader.readBytes() }
}

extension Optional: WireEncodable where Wrapped: WireEncodable {
    /// Appends a presence flag, followed by the value if there is one.
    @inlinable
    public func encode(into writer: inout ByteWriter) {
        writer.write(self != nil)
        if let self { writer.write(self) }
    }
}

extension ByteReader {
    /// Reads a value that may be missing. (`read()` always reads a non-optional value, even into an optional.)
    @inlinable
    public mutating func readOptional<Value: WireCodable>() throws(WireError) -> Value? {
        try readBool() ? try Value(from: &self) : nil
    }

    /// Reads a list of at most `limit` values, each of at least a byte.
    @inlinable
    public mutating func readList<List: RangeReplaceableCollection>(
        limit: Int, of what: StaticString
    ) throws(WireError) -> List where List.Element: WireCodable {
        let count = try readCount(limit: limit, of: what)
        var list = List()
        list.reserveCapacity(min(count, remaining))
        for _ in 0..<count { list.append(try read()) }
        return list
    }
}

/// An enumeration that is encoded as its one-byte raw value.
public protocol WireCase: WireCodable, RawRepresentable where RawValue == UInt8 {}

extension WireCase {
    /// Appends the number.
    @inlinable
    public func encode(into writer: inout ByteWriter) { writer.write(rawValue) }

    /// Reads a raw value, and rejects an unknown one.
    @inlinable
    public init(from reader: inout ByteReader) throws(WireError) {
        let number = try reader.read(UInt8.self)
        guard let value = Self(rawValue: number) else { throw .unknownTag(what: "case", value: UInt64(number)) }
        self = value
    }
}

extension ByteWriter {
    /// Appends a list: its number of values in 32 bits, then the values.
    @inlinable
    public mutating func write<List: Collection>(_ list: List) where List.Element: WireCodable {
        write(UInt32(list.count))
        for value in list { write(value) }
    }

    /// Appends two values.
    @inlinable
    @inline(__always)
    public mutating func write(_ first: some WireEncodable, _ second: some WireEncodable) {
        write(first)
        write(second)
    }

    /// Appends three values.
    @inlinable
    @inline(__always)
    public mutating func write(_ first: some WireEncodable, _ second: some WireEncodable, _ third: some WireEncodable) {
        write(first)
        write(second, third)
    }

    /// Appends four values.
    @inlinable
    @inline(__always)
    public mutating func write(
        _ first: some WireEncodable, _ second: some WireEncodable, _ third: some WireEncodable,
        _ fourth: some WireEncodable
    ) {
        write(first, second)
        write(third, fourth)
    }

    /// Appends five values.
    @inlinable
    @inline(__always)
    public mutating func write(
        _ first: some WireEncodable, _ second: some WireEncodable, _ third: some WireEncodable,
        _ fourth: some WireEncodable,
        _ fifth: some WireEncodable
    ) {
        write(first, second)
        write(third, fourth, fifth)
    }

    /// Appends six values.
    @inlinable
    @inline(__always)
    public mutating func write(
        _ first: some WireEncodable, _ second: some WireEncodable, _ third: some WireEncodable,
        _ fourth: some WireEncodable,
        _ fifth: some WireEncodable, _ sixth: some WireEncodable
    ) {
        write(first, second, third)
        write(fourth, fifth, sixth)
    }
}
