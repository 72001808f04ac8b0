// A short cut for events of the usual form, which builds no map and no string.
//
// It reports no error. It gives up at anything unusual and at the end of the chunk, and the event is then read as a map.
extension DataReader {
    private enum Field: UInt8 { case process, type, function, value, time, index, key }

    /// The most bytes of such an event, which keeps it within the limits of a value.
    private static let longestEvent = 1 << 19

    /// Consumes the next event if its process, time and index are integers, and its type and function are in lower case.
    /// Each of its other fields must be one of the ``HistoryNotes/skippedFields``.
    mutating func usualEvent(_ notes: inout HistoryNotes) -> HistoryEvent? {
        let (start, isLastChunk) = (bytes.scanner, bytes.isLastChunk)
        bytes.isLastChunk = true
        defer { bytes.isLastChunk = isLastChunk }
        elementsLeft = Self.mostElements
        var (scanner, skipped) = (start, 0)
        guard let event = event(&scanner, notes, &skipped), scanner.place &- start.place <= Self.longestEvent else {
            bytes.scanner = start
            return nil
        }
        bytes.scanner = scanner
        for _ in 0..<skipped { notes.count(.unknownField, line: event.line) }
        return event
    }

    @inline(__always)
    private mutating func event(
        _ scanner: inout TokenScanner, _ notes: borrowing HistoryNotes, _ skipped: inout Int
    ) -> HistoryEvent? {
        guard scanner.skip("{") else { return nil }
        var event = HistoryEvent(
            client: nil, type: .info, function: "", value: .null, hasValue: false, line: scanner.line)
        // One bit for each known field, and then for each skipped one.
        var seen: UInt64 = 0
        var needsValue = false
        scanner.skipBlank()
        while !scanner.skip("}") {
            let start = scanner.place
            let bit: UInt64
            if let field = scanner.name().flatMap(Self.field) {
                guard scanner.skipToValue(), read(field, &scanner, into: &event) else { return nil }
                bit = 1 &<< UInt64(field.rawValue)
            } else {
                scanner.place = start
                guard let place = scanner.otherName().flatMap(notes.place(ofSkippedField:)), scanner.skipToValue(),
                    skipValue(&scanner)
                else { return nil }
                bit = 256 << place
                skipped += 1
                // A field that is no remark may hold the value under another name.
                if !notes.skippedFields[place].isRemark { needsValue = true }
            }
            guard seen & bit == 0 else { return nil }
            seen |= bit
            scanner.skipBlank()
        }
        // The first three fields are required.
        return seen & 7 == 7 && (event.hasValue || !needsValue) ? event : nil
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
            guard let name = scanner.name(), let place = Self.packedVerbs.firstIndex(of: name) else { return false }
            (event.function, event.verb) = (Self.verbs[place].rawValue, Self.verbs[place])
        case .value, .key:
            guard let value = value(&scanner) else { return false }
            if field == .value {
                (event.value, event.hasValue) = (value, true)
            } else if !value.isNull {
                event.key = value
            }
        case .process, .time, .index:
            guard let number = scanner.shortInteger() else { return false }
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
        var ahead = scanner
        if ahead.skip("["), let first = ahead.plainValue(), !ahead.skipBlank(), let second = ahead.plainValue(),
            ahead.skip("]")
        {
            scanner = ahead
            return .list([first, second])
        }
        bytes.scanner = scanner
        guard let value = try? value(depth: 1), !value.isDiscarded else { return nil }
        (scanner.place, scanner.line) = (bytes.scanner.place, bytes.scanner.line)
        return value
    }

    private static let verbs = HistoryModel.Verb.allCases
    private static let packedVerbs = verbs.map { $0.rawValue.utf8.reduce(UInt64(0)) { $0 << 8 | UInt64($1) } }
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

    /// Moves from the end of a field's name to its value.
    @inline(__always)
    fileprivate mutating func skipToValue() -> Bool {
        guard !isJSON || skip(":") else { return false }
        skipBlank()
        return true
    }
}
