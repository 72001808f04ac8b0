import ByteCoding

/// The value of a key: a list of numbers, of which only the length and the last elements are kept.
///
/// So a list can grow for ever in constant memory, and each answer still shows which appends came just before.
public struct StoredValue: Sendable, Hashable {
    /// The most elements that are kept.
    public static let keptElements = 8
    private static let longest = 1 << 48

    /// The number of elements, those that weren't kept included.
    public private(set) var length = 0
    /// The last elements.
    public private(set) var elements: [Int64] = []

    /// The value of a key that was never written.
    public init() {}

    /// Nil unless `elements` are as many as are kept of a list of this length.
    public init?(length: Int, elements: [Int64]) {
        guard (0...Self.longest).contains(length), elements.count == min(length, Self.keptElements) else { return nil }
        (self.length, self.elements) = (length, elements)
    }

    package func appending(_ element: Int64) -> StoredValue {
        var longer = StoredValue()
        longer.length = min(length + 1, Self.longest)
        longer.elements.reserveCapacity(Self.keptElements)
        longer.elements += elements.suffix(Self.keptElements - 1)
        longer.elements.append(element)
        return longer
    }
}

extension StoredValue: WireCodable {
    public func encode(into writer: inout ByteWriter) {
        writer.write(UInt64(length))
        writer.write(elements)
    }

    public init(from reader: inout ByteReader) throws(WireError) {
        let length = Int(clamping: try reader.read(UInt64.self))
        let elements: [Int64] = try reader.readList(limit: Self.keptElements, of: "number of elements")
        guard let value = StoredValue(length: length, elements: elements) else { throw .invalid(what: "list") }
        self = value
    }
}
