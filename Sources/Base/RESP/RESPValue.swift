import ByteCoding

/// A value sent by a server. Maps and pushes are RESP3; the rest is RESP2.
public enum RESPValue: Hashable, Sendable {
    /// A status line such as `OK`.
    case simple(Bytes)
    /// An error line; its first word is the kind (`ERR`, `MOVED`).
    case error(Bytes)
    /// A 64-bit integer.
    case integer(Int64)
    /// A string of bytes.
    case bulk(Bytes)
    /// The null bulk string, null array, or RESP3's null.
    case null
    /// An array of values.
    case array([RESPValue])
    /// The keys and values of a map, alternating.
    case map([RESPValue])
    /// An unsolicited message, whose first element names its kind.
    case push([RESPValue])

    /// The status `OK`; doesn't allocate.
    public static let ok = RESPValue.simple(okBytes)
    /// Whether it is the status `OK`. This is faster than `==`.
    @inlinable package var isOK: Bool {
        if case .simple(let word) = self { word.count == 2 && word[0] == 0x4F && word[1] == 0x4B } else { false }
    }
    @usableFromInline static var okBytes: Bytes { Bytes(okLetters) }
    /// A literal array is static, so threads don't count references to it.
    @usableFromInline static let okLetters: [UInt8] = [0x4F, 0x4B]
}

extension RESPValue {
    /// Reads one value from the start of `region`: the value and the bytes it took, or nil while it is incomplete.
    @inlinable
    public static func parse(
        _ region: UnsafeRawBufferPointer, limits: RESPLimits = RESPLimits()
    ) throws(RESPError) -> (value: RESPValue, consumed: Int)? {
        var offset = 0
        guard let value = try parse(region, &offset, limits, depth: 0) else {
            guard region.count <= limits.messageBytes else {
                throw .tooLarge(what: "value", limit: limits.messageBytes)
            }
            return nil
        }
        return (value, offset)
    }

    @usableFromInline
    static func parse(
        _ region: UnsafeRawBufferPointer, _ offset: inout Int, _ limits: RESPLimits, depth: Int
    ) throws(RESPError) -> RESPValue? {
        guard offset < region.count else { return nil }
        let tag = region[offset]
        guard let (start, end) = try line(region, from: offset + 1, limits) else { return nil }
        let body = UnsafeRawBufferPointer(rebasing: region[start..<end])
        switch tag {
        case 0x2B:
            offset = end + 2
            if body.count == 2, body[0] == 0x4F, body[1] == 0x4B { return .simple(okBytes) }
            return .simple(Bytes(copying: body))
        case 0x2D:
            offset = end + 2
            return .error(Bytes(copying: body))
        case 0x3A:
            guard let number = parseDecimal(body) else { throw .invalidNumber }
            offset = end + 2
            return .integer(number)
        case 0x24:
            return try bulk(region, &offset, limits, length: body, start: end + 2)
        case 0x5F:
            guard body.isEmpty else { throw .invalidNumber }
            offset = end + 2
            return .null
        case 0x2A, 0x25, 0x3E:
            return try aggregate(region, &offset, limits, tag, length: body, start: end + 2, depth: depth)
        default:
            throw .unexpectedByte(tag, expected: "one of + - : $ * _ % >")
        }
    }

    private static func line(
        _ region: UnsafeRawBufferPointer, from start: Int, _ limits: RESPLimits
    ) throws(RESPError) -> (Int, Int)? {
        var end = start
        while end < region.count, region[end] != 0x0D { end += 1 }
        guard end - start <= limits.lineBytes else { throw .tooLarge(what: "line", limit: limits.lineBytes) }
        guard end + 1 < region.count else { return nil }
        guard region[end + 1] == 0x0A else { throw .unexpectedByte(region[end + 1], expected: "LF after CR") }
        return (start, end)
    }

    private static func bulk(
        _ region: UnsafeRawBufferPointer, _ offset: inout Int, _ limits: RESPLimits, length: UnsafeRawBufferPointer,
        start: Int
    ) throws(RESPError) -> RESPValue? {
        guard let count = parseDecimal(length), count >= -1 else { throw .invalidNumber }
        guard count >= 0 else {
            offset = start
            return .null
        }
        guard count <= limits.bulkBytes else { throw .tooLarge(what: "bulk string", limit: limits.bulkBytes) }
        let end = start + Int(count)
        guard region.count >= end + 2 else { return nil }
        guard region[end] == 0x0D, region[end + 1] == 0x0A else {
            throw .unexpectedByte(region[end], expected: "CR LF after a bulk string")
        }
        offset = end + 2
        return .bulk(Bytes(copying: UnsafeRawBufferPointer(rebasing: region[start..<end])))
    }

    /// An array, a map or a push.
    private static func aggregate(
        _ region: UnsafeRawBufferPointer, _ offset: inout Int, _ limits: RESPLimits, _ tag: UInt8,
        length: UnsafeRawBufferPointer, start: Int, depth: Int
    ) throws(RESPError) -> RESPValue? {
        guard let count = parseDecimal(length), count >= (tag == 0x2A ? -1 : 0) else { throw .invalidNumber }
        guard depth < limits.depth else { throw .tooDeep(limit: limits.depth) }
        guard count <= limits.arguments else { throw .tooLarge(what: "array", limit: limits.arguments) }
        guard count >= 0 else {
            offset = start
            return .null
        }
        var elements: [RESPValue] = []
        var position = start
        for _ in 0..<(tag == 0x25 ? 2 * count : count) {
            guard let element = try parse(region, &position, limits, depth: depth + 1) else { return nil }
            elements.append(element)
        }
        offset = position
        return tag == 0x2A ? .array(elements) : tag == 0x25 ? .map(elements) : .push(elements)
    }
}
