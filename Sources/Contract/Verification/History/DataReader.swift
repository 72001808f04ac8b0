import UserText

/// Reads values of EDN (github.com/edn-format/edn) and JSON (RFC 8259) one after the other.
///
/// The parser is lenient: commas are whitespace, tags are dropped (`#jepsen.history.Op{...}` is the map), lists and
/// vectors are the same. Numbers follow the rules of each format:
///
/// - JSON has one kind, so `1`, `1.0` and `10e-1` are equal. They are compared in full precision, however long they are.
/// - EDN's integers are equal when their values are, with the suffix N or without. A floating-point number never equals
///   an integer and is rounded to 64 bits, as EDN specifies. With the suffix M it is an exact decimal, which is a third
///   kind.
struct DataReader {
    private static let deepest = 64
    private static let longestText = InputLimit.line.bytes
    static let mostElements = 1 << 20

    let bytes: HistoryBytes
    var elementsLeft = 0

    init(_ bytes: HistoryBytes, isJSON: Bool) {
        self.bytes = bytes
        bytes.scanner.isJSON = isJSON
    }

    private var isJSON: Bool { bytes.scanner.isJSON }

    /// The next value; `nil` at the end of the bytes.
    mutating func next() throws(HistoryError) -> DataValue? {
        elementsLeft = Self.mostElements
        try bytes.skipSpace()
        return try bytes.peek() == nil ? nil : try value(depth: 0)
    }

    // MARK: Values

    mutating func value(depth: Int) throws(HistoryError) -> DataValue {
        let line = bytes.line
        elementsLeft -= 1
        guard depth < Self.deepest, elementsLeft > 0 else {
            throw error(line, "a value that is too long or too deeply nested", "an operation's value is a few numbers")
        }
        try bytes.skipSpace()
        guard let byte = try bytes.peek() else { throw truncated(line) }
        switch byte {
        case UInt8(ascii: "{"):
            return .map(try inOrder(try pairs(depth), line, named: "key") { $0.key.encoding })
        case UInt8(ascii: "["): return .list(try elements(until: UInt8(ascii: "]"), depth))
        case UInt8(ascii: "("): return .list(try elements(until: UInt8(ascii: ")"), depth))
        case UInt8(ascii: "\""): return .text(try text())
        case UInt8(ascii: "#") where !isJSON: return try tagged(depth)
        case UInt8(ascii: "}"), UInt8(ascii: "]"), UInt8(ascii: ")"):
            throw error(
                line, "a closing \(Character(UnicodeScalar(byte))) that nothing opened",
                "every map must have an even number of keys and values")
        default:
            if let plain = bytes.scanner.plainValue() { return plain }
            return try atom()
        }
    }

    private mutating func elements(until end: UInt8, _ depth: Int) throws(HistoryError) -> [DataValue] {
        let line = bytes.line
        bytes.advance()
        var elements: [DataValue] = []
        elements.reserveCapacity(2)
        while true {
            try bytes.skipSpace()
            guard let byte = try bytes.peek() else { throw truncated(line) }
            if byte == end {
                bytes.advance()
                return elements
            }
            if let element = try elementUnlessDiscarded(depth) { elements.append(element) }
        }
    }

    private mutating func elementUnlessDiscarded(_ depth: Int) throws(HistoryError) -> DataValue? {
        let element = try value(depth: depth + 1)
        return element.isDiscarded ? nil : element
    }

    private mutating func pairs(_ depth: Int) throws(HistoryError) -> [DataValue.Field] {
        let line = bytes.line
        bytes.advance()
        var pairs: [DataValue.Field] = []
        while true {
            try bytes.skipSpace()
            guard let byte = try bytes.peek() else { throw truncated(line) }
            if byte == UInt8(ascii: "}") {
                bytes.advance()
                return pairs
            }
            guard let key = try elementUnlessDiscarded(depth) else { continue }
            if isJSON {
                try bytes.skipSpace()
                guard try bytes.peek() == UInt8(ascii: ":") else {
                    throw error(bytes.line, "no colon after the name \(key)", "write \"name\": value")
                }
                bytes.advance()
            }
            var content = DataValue.discarded
            while content.isDiscarded {
                try bytes.skipSpace()
                guard try bytes.peek() != nil else { throw truncated(line) }
                content = try value(depth: depth + 1)
            }
            pairs.append(DataValue.Field(key: key, value: content))
        }
    }

    /// Sorts the elements of a set or map into canonical order.
    private func inOrder<Element>(
        _ elements: [Element], _ line: Int, named name: String, by encoding: (Element) -> [UInt8]
    ) throws(HistoryError) -> [Element] {
        if elements.count < 2 { return elements }
        let sorted = elements.map { (encoding: encoding($0), element: $0) }
            .sorted { $0.encoding.lexicographicallyPrecedes($1.encoding) }
        for (one, next) in zip(sorted, sorted.dropFirst()) where one.encoding == next.encoding {
            throw error(line, "a set or map that has the same \(name) twice", "leave one of them out")
        }
        return sorted.map(\.element)
    }

    /// Parses the form after `#`: a set, a discarded value, or a tagged value, whose tag is dropped.
    private mutating func tagged(_ depth: Int) throws(HistoryError) -> DataValue {
        let line = bytes.line
        bytes.advance()
        switch try bytes.peek() {
        case UInt8(ascii: "{"):
            return .set(
                try inOrder(try elements(until: UInt8(ascii: "}"), depth), line, named: "element", by: \.encoding))
        case UInt8(ascii: "#"):
            // ##Inf, ##-Inf and ##NaN
            return .symbol(try token())
        case UInt8(ascii: "_"):
            bytes.advance()
            _ = try value(depth: depth + 1)
            return .discarded
        default:
            _ = try token()
            return try value(depth: depth + 1)
        }
    }

    // MARK: Atoms

    private mutating func atom() throws(HistoryError) -> DataValue {
        let line = bytes.line
        let token = try token()
        guard let first = token.first else {
            throw error(line, "a byte that can't start a value", "is this a history in EDN or JSON?")
        }
        if (0x30...0x39).contains(first) || first == UInt8(ascii: "-") || first == UInt8(ascii: "+") {
            return try number(token, line) ?? .symbol(token)
        }
        switch String(decoding: token, as: UTF8.self) {
        case "nil", "null": return .null
        case "true": return .boolean(true)
        case "false": return .boolean(false)
        default: return .symbol(token)
        }
    }

    private func number(_ token: [UInt8], _ line: Int) throws(HistoryError) -> DataValue? {
        let suffix = isJSON ? nil : token.last.flatMap { "NM".utf8.contains($0) ? $0 : nil }
        let digits = suffix == nil ? token[...] : token.dropLast()
        guard let number = DecimalNumber(digits) else { return nil }
        if number.isOutOfRange {
            throw error(line, "a number with an exponent beyond a billion", "no store holds such a number")
        }
        if suffix == UInt8(ascii: "M") { return .number("\(number.text)M") }
        guard number.isFloat, !isJSON else { return number.integer.map { .integer($0) } ?? .number(number.text) }
        guard let float = Double(String(decoding: digits, as: UTF8.self)), float.isFinite else {
            throw error(
                line, "a floating-point number that 64 bits can't hold", "give it the suffix M, for full precision")
        }
        return .number("\(float == 0 ? 0 : float)")
    }

    /// A word as ``TokenScanner/letters()`` returns it.
    @inline(__always)
    static func packed(_ word: StaticString) -> UInt64 {
        (0..<word.utf8CodeUnitCount).reduce(0) { $0 << 8 | UInt64(word.utf8Start[$1]) }
    }

    /// Reads up to the next delimiter.
    private mutating func token() throws(HistoryError) -> [UInt8] {
        var token: [UInt8] = []
        // The character of an EDN character literal may be a delimiter.
        if !isJSON, try skip(UInt8(ascii: "\\")) {
            token.append(UInt8(ascii: "\\"))
            if let byte = try bytes.peek(), byte > 32, try skip(byte) { token.append(byte) }
        }
        try bytes.append(to: &token, limit: Self.longestText) { $0.skipWord() }
        guard token.count <= Self.longestText else { throw tooLong(bytes.line) }
        return token
    }

    /// Reads a string as raw bytes, without validating them as UTF-8.
    private mutating func text() throws(HistoryError) -> [UInt8] {
        let line = bytes.line
        bytes.advance()
        var text: [UInt8] = []
        while true {
            try bytes.append(to: &text, limit: Self.longestText) { $0.skipUnescapedText() }
            guard text.count <= Self.longestText else { throw tooLong(line) }
            guard let byte = try bytes.peek() else { throw truncated(line) }
            bytes.advance()
            if byte == UInt8(ascii: "\"") { return text }
            try unescape(into: &text, line)
        }
    }

    private mutating func unescape(into text: inout [UInt8], _ line: Int) throws(HistoryError) {
        guard let byte = try bytes.peek() else { throw truncated(line) }
        bytes.advance()
        switch byte {
        case UInt8(ascii: "n"): text.append(10)
        case UInt8(ascii: "t"): text.append(9)
        case UInt8(ascii: "r"): text.append(13)
        case UInt8(ascii: "b"): text.append(8)
        case UInt8(ascii: "f"): text.append(12)
        case UInt8(ascii: "u"): text += Array(String(try scalar(line)).utf8)
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): text.append(byte)
        default:
            throw error(
                line, "an escape \\\(DataValue.shown([byte])), which \(isJSON ? "JSON" : "EDN") doesn't have",
                "write a literal backslash as \\\\")
        }
    }

    /// Decodes one \u escape, or two that form a surrogate pair.
    private mutating func scalar(_ line: Int) throws(HistoryError) -> Character {
        let first = try hexadecimal(line)
        if let scalar = UnicodeScalar(first) { return Character(scalar) }
        if first < 0xdc00, try skip(UInt8(ascii: "\\")), try skip(UInt8(ascii: "u")) {
            let second = try hexadecimal(line)
            if (0xdc00...0xdfff).contains(second),
                let scalar = UnicodeScalar(0x10000 + (first & 0x3ff) << 10 + second & 0x3ff)
            {
                return Character(scalar)
            }
        }
        throw error(
            line, "an escape \\u\(String(first, radix: 16)) that is half of a character",
            "such a text has no bytes to compare; write both halves, or another text")
    }

    private func skip(_ expected: UInt8) throws(HistoryError) -> Bool {
        guard try bytes.peek() == expected else { return false }
        bytes.advance()
        return true
    }

    private mutating func hexadecimal(_ line: Int) throws(HistoryError) -> UInt32 {
        var value: UInt32 = 0
        for _ in 0..<4 {
            guard let byte = try bytes.peek(), let digit = Character(UnicodeScalar(byte)).hexDigitValue else {
                throw error(line, "an escape \\u without four hexadecimal digits", "write it as \\u00e9")
            }
            bytes.advance()
            value = value << 4 | UInt32(digit)
        }
        return value
    }

    // MARK: Errors

    private func error(_ line: Int, _ what: String, _ remedy: String) -> HistoryError {
        HistoryError(line: line, what, remedy: remedy)
    }

    private func truncated(_ line: Int) -> HistoryError {
        error(
            line, "the file ends inside the value that starts here",
            "close its bracket or quote; if the file was cut off, copy it again")
    }

    private func tooLong(_ line: Int) -> HistoryError {
        error(line, "a value longer than \(Self.longestText) bytes", "is this a history?")
    }
}
