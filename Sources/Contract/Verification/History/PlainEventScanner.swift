/// Reads an event of the usual form straight from a chunk of the file, without building its map.
///
/// It takes only known fields in lower case, whose values are short integers, nil, keywords, strings without escapes, or
/// lists of those. For anything else, and at the end of the chunk, it gives up, and ``DataReader`` reads the event. So it
/// reports no error, and has to agree with that reader only on what it takes.
struct PlainEventScanner {
    private enum Field: UInt8 { case process, type, function, value, time, index, key }

    private static let deepest = 8
    /// The most bytes of an event, which keeps it within the limits of ``DataReader``.
    private static let longest = 1 << 14

    private let text: UnsafeBufferPointer<UInt8>
    private let isJSON: Bool
    /// The bytes and the line ends that have been read.
    private(set) var place = 0
    private(set) var lineEnds = 0

    init(_ text: UnsafeBufferPointer<UInt8>, isJSON: Bool) {
        (self.text, self.isJSON) = (UnsafeBufferPointer(rebasing: text.prefix(Self.longest)), isJSON)
    }

    /// The event with which the text begins.
    mutating func event(line: Int) -> HistoryEvent? {
        guard skip("{") else { return nil }
        var event = HistoryEvent(client: nil, type: .info, function: "", value: .null, hasValue: false, line: line)
        var seen: UInt8 = 0
        while !skip("}") {
            guard let field = field(), seen & 1 << field.rawValue == 0, read(field, into: &event) else { return nil }
            seen |= 1 << field.rawValue
            if next == UInt8(ascii: ",") { place &+= 1 }
            if next == UInt8(ascii: " ") { place &+= 1 }
        }
        // The first three fields are required.
        return seen & 7 == 7 ? event : nil
    }

    @inline(__always)
    private mutating func field() -> Field? {
        guard let name = name(), !isJSON || skip(":") else { return nil }
        if next == UInt8(ascii: " ") { place &+= 1 }
        switch name {
        case Self.packed("process"): return .process
        case Self.packed("type"): return .type
        case Self.packed("f"): return .function
        case Self.packed("value"): return .value
        case Self.packed("time"): return .time
        case Self.packed("index"): return .index
        case Self.packed("key"): return .key
        default: return nil
        }
    }

    @inline(__always)
    private mutating func read(_ field: Field, into event: inout HistoryEvent) -> Bool {
        switch field {
        case .type:
            switch name() {
            case Self.packed("invoke"): event.type = .invoke
            case Self.packed("ok"): event.type = .ok
            case Self.packed("fail"): event.type = .fail
            case Self.packed("info"): event.type = .info
            default: return false
            }
        case .function:
            guard let name = name(), let place = Self.packedVerbs.firstIndex(of: name) else { return false }
            (event.function, event.verb) = (Self.verbs[place].rawValue, Self.verbs[place])
        case .value, .key:
            guard let value = value(depth: 0) else { return false }
            if field == .value {
                (event.value, event.hasValue) = (value, true)
            } else if !value.isNull {
                event.key = value
            }
        case .process, .time, .index:
            guard let number = integer() else { return false }
            if field == .process {
                event.client = .integer(number)
            } else if field == .time {
                event.time = number
            } else {
                event.index = number
            }
        }
        return true
    }

    // MARK: Words

    private static let verbs = HistoryModel.Verb.allCases
    private static let packedVerbs = verbs.map { $0.rawValue.utf8.reduce(UInt64(0)) { $0 << 8 | UInt64($1) } }

    @inline(__always)
    private static func packed(_ word: StaticString) -> UInt64 {
        (0..<word.utf8CodeUnitCount).reduce(0) { $0 << 8 | UInt64(word.utf8Start[$1]) }
    }

    /// The next eight bytes, the first one lowest, and how many of them in a row lie in a range of ASCII; nil near the end.
    @inline(__always)
    private func run(from low: Unicode.Scalar, to high: Unicode.Scalar) -> (bytes: UInt64, count: Int)? {
        guard place &+ 8 <= text.count else { return nil }
        let bytes = UnsafeRawBufferPointer(text).loadUnaligned(fromByteOffset: place, as: UInt64.self).littleEndian
        let ones: UInt64 = 0x0101_0101_0101_0101
        // A sum has its top bit set if the byte has reached the bound. Only a byte outside ASCII carries, and it ends the run.
        let inside = (bytes &+ ones &* UInt64(128 - low.value)) & ~(bytes &+ ones &* UInt64(127 - high.value)) & ~bytes
        return (bytes, (~inside & ones << 7).trailingZeroBitCount >> 3)
    }

    /// A keyword, or a string of JSON, of at most eight small letters, as one number.
    @inline(__always)
    private mutating func name() -> UInt64? {
        guard skip(isJSON ? "\"" : ":"), let word = letters() else { return nil }
        guard isJSON else { return isAtDelimiter ? word : nil }
        guard next == UInt8(ascii: "\"") else { return nil }
        place += 1
        return word
    }

    @inline(__always)
    private mutating func letters() -> UInt64? {
        guard let (bytes, count) = run(from: "a", to: "z"), count > 0 else { return nil }
        // A longer word has no delimiter here, which the caller checks.
        place &+= count
        return bytes.byteSwapped &>> UInt64(truncatingIfNeeded: 64 &- 8 &* count)
    }

    // MARK: Values

    private mutating func value(depth: Int) -> DataValue? {
        if skip("[") {
            guard depth < Self.deepest else { return nil }
            var elements: [DataValue] = []
            elements.reserveCapacity(2)
            while !skip("]") {
                guard let element = value(depth: depth + 1) else { return nil }
                elements.append(element)
            }
            return .list(elements)
        }
        let start = place
        switch next {
        case UInt8(ascii: "\""):
            guard
                let end = text[(start + 1)...].firstIndex(where: {
                    $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") || $0 < 32
                }),
                text[end] == UInt8(ascii: "\"")
            else { return nil }
            place = end + 1
            return .text(Array(text[start + 1..<end]))
        case UInt8(ascii: ":") where !isJSON: return name().map { _ in .symbol(Array(text[start..<place])) }
        case UInt8(ascii: "n"):
            let word = letters()
            return (word == Self.packed("nil") || word == Self.packed("null")) && isAtDelimiter ? .null : nil
        default: return integer().map { .integer($0) }
        }
    }

    /// An integer of at most 18 digits.
    @inline(__always)
    private mutating func integer() -> Int64? {
        let isNegative = skip("-")
        var (number, end) = (Int64(0), place)
        if let (bytes, count) = run(from: "0", to: "9"), count > 0 {
            // Neighbours are joined into numbers of two, four and eight digits.
            var digits = (bytes & 0x0F0F_0F0F_0F0F_0F0F) &<< UInt64(truncatingIfNeeded: 64 &- 8 &* count)
            digits = (digits &* 10 &+ digits >> 8) & 0x00FF_00FF_00FF_00FF
            digits = (digits &* 100 &+ digits >> 16) & 0x0000_FFFF_0000_FFFF
            (number, end) = (Int64((digits &* 10_000 &+ digits >> 32) & 0xFFFF_FFFF), end &+ count)
        }
        while end < text.count, text[end] &- UInt8(ascii: "0") < 10 {
            (number, end) = (number &* 10 &+ Int64(text[end] & 15), end &+ 1)
        }
        guard (1...18).contains(end &- place) else { return nil }
        place = end
        return isAtDelimiter ? (isNegative ? -number : number) : nil
    }

    // MARK: Bytes

    /// The next byte; 0 at the end.
    private var next: UInt8 { place < text.count ? text[place] : 0 }

    private var isAtDelimiter: Bool {
        let byte = next
        return byte == UInt8(ascii: ",") || byte == UInt8(ascii: " ") || byte == UInt8(ascii: "}")
            || byte == UInt8(ascii: "]") || byte == UInt8(ascii: "\n")
    }

    /// Skips space, and then a byte if it is the expected one.
    @inline(__always)
    private mutating func skip(_ expected: Unicode.Scalar) -> Bool {
        // Most often it comes at once.
        if next == UInt8(ascii: expected) {
            place &+= 1
            return true
        }
        while case let byte = next, byte == UInt8(ascii: " ") || byte == UInt8(ascii: ",") || byte == UInt8(ascii: "\n")
        {
            if byte == UInt8(ascii: "\n") { lineEnds &+= 1 }
            place &+= 1
        }
        guard next == UInt8(ascii: expected) else { return false }
        place &+= 1
        return true
    }
}
