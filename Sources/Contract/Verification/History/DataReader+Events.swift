// A short cut for events of the usual form, which builds no map and no string.
//
// It reports no error. It gives up at anything unusual and at the end of the chunk, and the event is then read as a map.
extension DataReader {
    private typealias Field = EventLayout.Field

    /// The most bytes of such an event, which keeps it within the limits of a value.
    private static let longestEvent = 1 << 19

    /// Consumes the next event if its process, time and index are integers, and its type and function are in lower case.
    /// Each of its other fields must be one of the ``HistoryNotes/skippedFields``.
    ///
    /// - Parameter event: an event without fields, which is valid afterwards only if the result is true.
    mutating func readUsual(_ event: inout HistoryEvent, _ layout: inout EventLayout, _ skipped: SkippedFields)
        -> Bool
    {
        let (start, isLastChunk) = (bytes.scanner, bytes.isLastChunk)
        bytes.isLastChunk = true
        defer { bytes.isLastChunk = isLastChunk }
        elementsLeft = Self.mostElements
        var scanner = start
        guard readFields(&scanner, into: &event, &layout, skipped),
            scanner.place &- start.place <= Self.longestEvent
        else {
            bytes.scanner = start
            return false
        }
        bytes.scanner = scanner
        return true
    }

    @inline(__always)
    private mutating func readFields(
        _ scanner: inout TokenScanner, into event: inout HistoryEvent, _ layout: inout EventLayout,
        _ skipped: SkippedFields
    ) -> Bool {
        guard scanner.skip("{") else { return false }
        var (seen, number, needsValue) = (UInt64(0), 0, false)
        while !scanner.skip("}") {
            let field: Field
            if let known = layout.skipLead(number, &scanner) {
                field = known
                scanner.skipBlank()
            } else {
                var ahead = scanner
                let found = Self.readLead(number, &ahead, &layout, skipped)
                (scanner.place, scanner.line) = (ahead.place, ahead.line)
                if case .end = found { break }
                guard case .field(let other) = found else { return false }
                field = other
            }
            guard seen & field.bit == 0, read(field, &scanner, into: &event) else { return false }
            (seen, number) = (seen | field.bit, number &+ 1)
            if case .skipped(_, let isRemark) = field {
                (event.skippedFields, needsValue) = (event.skippedFields &+ 1, needsValue || !isRemark)
            }
        }
        let required = Field.process.bit | Field.type.bit | Field.function.bit
        return seen & required == required && (event.hasValue || !needsValue)
    }

    private enum Lead { case field(Field), end, unusual }

    /// Moves past the closing brace, or to the value of the next field, whose lead it remembers.
    @inline(never)
    private static func readLead(
        _ number: Int, _ scanner: inout TokenScanner, _ layout: inout EventLayout, _ skipped: SkippedFields
    ) -> Lead {
        let start = scanner
        scanner.skipBlank()
        if scanner.skip("}") { return .end }
        let name = scanner.place
        var field = scanner.name().flatMap(Self.field)
        if field == nil {
            scanner.place = name
            field = scanner.otherName().flatMap { skipped.field(named: $0) }
        }
        guard let field, scanner.skipToValue() else { return .unusual }
        layout.remember(field, number, from: start, to: scanner)
        return .field(field)
    }

    @inline(__always)
    private static func field(_ name: UInt64) -> Field? {
        switch name {
        case packed("process"): .process
        case packed("type"): .type
        case packed("f"): .function
        case packed("value"): .value
        case packed("time"): .time
        case packed("index"): .index
        case packed("key"): .key
        default: nil
        }
    }

    /// The verbs that most events have. Any other makes the event unusual.
    @inline(__always)
    private static func verb(_ name: UInt64) -> HistoryModel.Verb? {
        switch name {
        case packed("read"): .read
        case packed("write"): .write
        case packed("cas"): .cas
        case packed("get"): .get
        case packed("put"): .put
        case packed("delete"): .delete
        case packed("append"): .append
        case packed("acquire"): .acquire
        case packed("release"): .release
        default: nil
        }
    }

    @inline(__always)
    private mutating func read(_ field: Field, _ scanner: inout TokenScanner, into event: inout HistoryEvent) -> Bool {
        switch field {
        case .type:
            switch scanner.name() {
            case Self.packed("invoke"): event.type = .invoke
            case Self.packed("ok"): event.type = .ok
            case Self.packed("fail"): event.type = .fail
            case Self.packed("info"): event.type = .info
            default: return false
            }
        case .function:
            guard let verb = scanner.name().flatMap(Self.verb) else { return false }
            event.verb = verb
        case .value:
            var ahead = scanner
            if ahead.skip("["), let first = ahead.plainValue(), !ahead.skipBlank(), let second = ahead.plainValue(),
                ahead.skip("]")
            {
                scanner = ahead
                event.setValue(first, second)
            } else {
                guard let value = value(&scanner) else { return false }
                event.setValue(value)
            }
        case .key:
            guard let value = value(&scanner) else { return false }
            if !value.isNull { event.key = value }
        case .skipped: return skipValue(&scanner)
        case .process, .time, .index:
            guard let number = scanner.shortInteger() else { return false }
            switch field {
            case .process: event.client = .integer(number)
            case .time: event.time = number
            default: event.index = number
            }
        }
        return true
    }

    /// Steps over the value of a skipped field, and returns whether it is well-formed.
    @inline(__always)
    private mutating func skipValue(_ scanner: inout TokenScanner) -> Bool {
        if scanner.next == UInt8(ascii: "\"") { return scanner.plainText() != nil }
        return !scanner.isJSON && scanner.next == UInt8(ascii: ":")
            ? scanner.otherName() != nil : value(&scanner) != nil
    }

    /// The value of a field; nil if it is malformed or discarded.
    @inline(__always)
    private mutating func value(_ scanner: inout TokenScanner) -> DataValue? {
        if let plain = scanner.plainValue() { return plain }
        bytes.scanner = scanner
        guard let value = try? value(depth: 1), !value.isDiscarded else { return nil }
        (scanner.place, scanner.line) = (bytes.scanner.place, bytes.scanner.line)
        return value
    }
}

extension TokenScanner {
    /// Reads a short integer or nil. At any other token it doesn't move.
    @inline(__always)
    mutating func plainValue() -> DataValue? {
        if let integer = shortInteger() { return .integer(integer) }
        var ahead = self
        guard let word = ahead.letters(), word == DataReader.packed("nil") || word == DataReader.packed("null"),
            ahead.isAtDelimiter
        else { return nil }
        place = ahead.place
        return .some(.null)
    }

    /// A keyword, or a string of JSON, of at most eight small letters, as one number.
    @inline(__always)
    fileprivate mutating func name() -> UInt64? {
        guard skip(isJSON ? "\"" : ":"), let word = letters(), isJSON ? skip("\"") : isAtDelimiter else { return nil }
        return word
    }

    /// A keyword without its colon, or a string of JSON without its quotes.
    @inline(__always)
    fileprivate mutating func otherName() -> UnsafeBufferPointer<UInt8>? {
        if isJSON { return plainText() }
        guard skip(":") else { return nil }
        let start = place
        skipWord()
        return UnsafeBufferPointer(rebasing: bytes[start..<place])
    }

    /// A string that has no escapes, without its quotes.
    @inline(__always)
    fileprivate mutating func plainText() -> UnsafeBufferPointer<UInt8>? {
        guard skip("\"") else { return nil }
        let start = place
        skipUnescapedText()
        return skip("\"") ? UnsafeBufferPointer(rebasing: bytes[start..<place &- 1]) : nil
    }

    /// Moves from the end of a field's name to its value. It fails in a comment that the buffer cuts off.
    @inline(__always)
    fileprivate mutating func skipToValue() -> Bool {
        guard !isJSON || skip(":") else { return false }
        return !skipBlank()
    }
}
