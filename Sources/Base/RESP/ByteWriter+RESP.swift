import ByteCoding

extension ByteWriter {
    /// Appends `CR LF`.
    @inlinable
    @inline(__always)
    public mutating func writeLineEnd() {
        write(UInt16(0x0A0D))
    }

    /// Appends an integer's decimal digits.
    @inlinable
    public mutating func write(decimal value: Int) {
        guard value >= 0, value < 1_000 else { return write(longDecimal: value) }
        _ = fill(4) { Self.store(shortDecimal: value, at: $0) }
    }

    /// Stores a number below 1,000 where there is room for four bytes, and returns the number of its digits.
    @inlinable @inline(__always)
    static func store(shortDecimal value: Int, at place: UnsafeMutableRawPointer) -> Int {
        let number = UInt32(truncatingIfNeeded: value)
        let digits = 0x30_3030 &+ number / 100 &+ (number / 10 % 10) << 8 &+ (number % 10) << 16
        let count = number < 10 ? 1 : number < 100 ? 2 : 3
        place.storeBytes(of: (digits &>> UInt32(24 &- 8 &* count)).littleEndian, as: UInt32.self)
        return count
    }

    /// Appends a bulk string.
    package mutating func writeBulk(region: UnsafeRawBufferPointer) {
        guard region.count < 1_000, let source = region.baseAddress else {
            writeBulkHeader(region.count)
            write(raw: region)
            return writeLineEnd()
        }
        let lineEnd = UInt16(0x0A0D).littleEndian
        _ = fill(region.count &+ 8) { room in
            room.storeBytes(of: 0x24, as: UInt8.self)
            let start = 3 &+ Self.store(shortDecimal: region.count, at: room + 1)
            room.storeBytes(of: lineEnd, toByteOffset: start &- 2, as: UInt16.self)
            (room + start).copyMemory(from: source, byteCount: region.count)
            room.storeBytes(of: lineEnd, toByteOffset: start &+ region.count, as: UInt16.self)
            return start &+ region.count &+ 2
        }
    }

    @usableFromInline @inline(never)
    mutating func write(longDecimal value: Int) {
        _ = fill(20) { digits in
            var magnitude = value.magnitude
            var count = value < 0 ? 1 : 0
            var rest = magnitude
            repeat {
                rest /= 10
                count += 1
            } while rest > 0
            if value < 0 { digits.storeBytes(of: 0x2D, as: UInt8.self) }
            var place = count
            repeat {
                place -= 1
                let digit = UInt8(truncatingIfNeeded: 0x30 + magnitude % 10)
                digits.storeBytes(of: digit, toByteOffset: place, as: UInt8.self)
                magnitude /= 10
            } while magnitude > 0
            return count
        }
    }

    /// Appends a status line.
    @inlinable
    public mutating func writeSimple(_ status: StaticString) {
        write(UInt8(0x2B))
        write(literal: status)
        writeLineEnd()
    }

    /// Appends an error line; line breaks in the text become spaces.
    public mutating func writeError(_ text: String) {
        var text = text
        text.withUTF8 { writeLine(0x2D, UnsafeRawBufferPointer($0)) }
    }

    /// Appends a line of text; line breaks in it become spaces, so that it can't end early.
    private mutating func writeLine(_ tag: UInt8, _ text: UnsafeRawBufferPointer) {
        write(tag)
        _ = fill(text.count) { room in
            let line = UnsafeMutableRawBufferPointer(start: room, count: text.count)
            line.copyMemory(from: text)
            // In place and without a branch, the loop is vectorised.
            for place in 0..<line.count {
                line[place] = line[place] == 0x0A || line[place] == 0x0D ? 0x20 : line[place]
            }
            return text.count
        }
        writeLineEnd()
    }

    /// Appends an integer.
    @inlinable
    public mutating func writeInteger(_ value: Int64) {
        write(UInt8(0x3A))
        write(decimal: Int(value))
        writeLineEnd()
    }

    /// Appends the header of a bulk string of `count` bytes.
    @inlinable
    @inline(__always)
    public mutating func writeBulkHeader(_ count: Int) {
        write(UInt8(0x24))
        write(decimal: count)
        writeLineEnd()
    }

    /// Appends a bulk string.
    @inlinable
    public mutating func writeBulk(_ bytes: Bytes) {
        writeBulkHeader(bytes.count)
        write(raw: bytes)
        writeLineEnd()
    }

    /// Appends a bulk string.
    @inlinable
    public mutating func writeBulk(literal word: StaticString) {
        writeBulkHeader(word.utf8CodeUnitCount)
        write(literal: word)
        writeLineEnd()
    }

    /// Appends an integer as a bulk string of its digits.
    public mutating func writeBulk(decimal value: Int) {
        var count = value < 0 ? 2 : 1
        var rest = value.magnitude
        while rest >= 10 {
            rest /= 10
            count += 1
        }
        writeBulkHeader(count)
        write(decimal: value)
        writeLineEnd()
    }

    /// Appends null: the null bulk string, or RESP3's own form.
    @inlinable
    public mutating func writeNull() {
        write(literal: speaksRESP3 ? "_\r\n" : "$-1\r\n")
    }

    /// Appends the header of an array (a command, too) of `count` elements.
    @inlinable
    public mutating func writeArrayHeader(_ count: Int) {
        write(UInt8(0x2A))
        write(decimal: count)
        writeLineEnd()
    }

    /// Appends the header of a push of `count` elements. The first is a string that says what kind of push it is.
    public mutating func writePushHeader(_ count: Int) {
        write(UInt8(0x3E))
        write(decimal: count)
        writeLineEnd()
    }

    /// Appends any value.
    public mutating func write(_ value: RESPValue) {
        switch value {
        case .simple(let text): text.withUnsafeBytes { writeLine(0x2B, $0) }
        case .error(let text): text.withUnsafeBytes { writeLine(0x2D, $0) }
        case .integer(let number): writeInteger(number)
        case .bulk(let bytes): writeBulk(bytes)
        case .null: writeNull()
        case .array(let elements):
            writeArrayHeader(elements.count)
            for element in elements { write(element) }
        case .map(let elements):
            precondition(elements.count % 2 == 0, "a key of a map has no value")
            write(UInt8(0x25))
            write(decimal: elements.count / 2)
            writeLineEnd()
            for element in elements { write(element) }
        case .push(let elements):
            writePushHeader(elements.count)
            for element in elements { write(element) }
        }
    }
}
