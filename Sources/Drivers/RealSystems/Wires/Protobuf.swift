import ByteCoding

/// Writes a message in the encoding of Protocol Buffers. The few messages of etcd don't justify minutes of building
/// swift-protobuf.
struct ProtobufWriter {
    private(set) var bytes: [UInt8] = []

    init(_ fields: (inout ProtobufWriter) -> Void = { _ in }) {
        bytes.reserveCapacity(400)
        fields(&self)
    }

    mutating func write(_ field: UInt8, _ number: UInt64) {
        bytes.append(field << 3)
        append(number)
    }

    mutating func write(_ field: UInt8, _ value: Bytes) { value.withUnsafeBytes { write(field, region: $0) } }

    mutating func write(_ field: UInt8, message fields: (inout ProtobufWriter) -> Void) {
        ProtobufWriter(fields).bytes.withUnsafeBytes { write(field, region: $0) }
    }

    private mutating func write(_ field: UInt8, region: UnsafeRawBufferPointer) {
        bytes.append(field << 3 | 2)
        append(UInt64(region.count))
        bytes += region
    }

    private mutating func append(_ number: UInt64) {
        var rest = number
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }
}

/// A message in the encoding of Protocol Buffers, whose fields are found by their numbers.
struct ProtobufMessage {
    private let bytes: Bytes

    /// Returns nil if the bytes are no message.
    init?(_ bytes: Bytes) {
        self.bytes = bytes
        guard walk({ _, _, _ in }) else { return nil }
    }

    /// A number or a truth value; 0 if the field is absent.
    func number(_ field: UInt64) -> UInt64 {
        var found: UInt64 = 0
        walk { if $0 == field, $2 == nil { found = $1 } }
        return found
    }

    /// A string; empty if the field is absent.
    func bytes(_ field: UInt64) -> Bytes {
        var found = 0..<0
        walk { if $0 == field, let range = $2 { found = range } }
        return bytes[found]
    }

    /// An inner message; nil if it is absent or broken.
    func message(_ field: UInt64) -> ProtobufMessage? { list(field).last.flatMap(ProtobufMessage.init) }

    /// The strings or messages of a repeated field.
    func list(_ field: UInt64) -> [Bytes] {
        var found: [Bytes] = []
        walk { if $0 == field, let range = $2 { found.append(bytes[range]) } }
        return found
    }

    /// Visits the numbers and strings, and returns whether the message is well-formed.
    @discardableResult
    private func walk(_ visit: (_ field: UInt64, _ number: UInt64, _ range: Range<Int>?) -> Void) -> Bool {
        var place = 0
        func next() -> UInt64? {
            var number: UInt64 = 0
            for shift in stride(from: 0, to: 70, by: 7) where place < bytes.count {
                number |= UInt64(bytes[place] & 0x7F) << shift
                place += 1
                if bytes[place - 1] < 0x80 { return number }
            }
            return nil
        }
        while place < bytes.count {
            guard let tag = next() else { return false }
            switch tag & 7 {
            case 0:
                guard let number = next() else { return false }
                visit(tag >> 3, number, nil)
            case 2:
                guard let count = next(), count <= bytes.count - place else { return false }
                visit(tag >> 3, 0, place..<place + Int(count))
                place += Int(count)
            case 1: place += 8
            case 5: place += 4
            default: return false
            }
        }
        return place == bytes.count
    }
}
