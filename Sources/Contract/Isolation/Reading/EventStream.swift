import UserText
import Verification

/// Reads the events of a Jepsen history in EDN, JSON or log lines, and gives them ascending times.
struct EventStream {
    typealias Source = () throws(HistoryError) -> [UInt8]

    enum EventType { case invoke, ok, fail, info }

    /// A client's event. Its spans are valid until the next event is read.
    struct Event {
        var type: EventType
        var process: TokenScanner.Span
        var function: TokenScanner.Span?
        /// A scanner at the start of the value; nil if there is none.
        var value: TokenScanner?
        /// Whether the event has a field `key`.
        var hasKey: Bool
        var moment: HistoryClock.Moment
        var line: Int

        var time: UInt64 { moment.now }
    }

    private let source: Source
    private let ignoresTimes: Bool
    private var buffer: [UInt8] = []
    private var place = 0
    private var line = 1
    private var hasEnded = false
    private var isInList = false
    private var clock = HistoryClock()
    private var namedClients: Set<[UInt8]> = []
    private var (skipped, early, unsettled) = (0, 0, 0)
    /// The lines of a log that have no event, and the first of them.
    private var otherLines = (count: 0, first: 0)
    private var hasLoggedEvent = false
    private(set) var format = HistoryFormat.edn

    init(_ source: @escaping Source, ignoresTimes: Bool) throws(HistoryError) {
        (self.source, self.ignoresTimes) = (HistoryReader.decoded(source), ignoresTimes)
        try fill()
        (place, line) = buffer.withUnsafeBufferPointer { bytes in
            var scanner = TokenScanner(bytes: bytes, isJSON: false, place: 0, line: 1)
            try? scanner.skipSpace()
            return (min(scanner.place, bytes.count), scanner.line)
        }
        guard place < buffer.count else {
            throw HistoryError(line: 0, "the file is empty", remedy: "a history has at least one operation")
        }
        format = HistoryReader.format(ofStart: buffer[place...])
        isInList = format != .log && "[(".utf8.contains(buffer[place])
        if isInList { place += 1 }
    }

    /// The unit of the events' times, if it isn't nanoseconds.
    var unit: String? { clock.hasTimes ? nil : "events" }

    var unsettledLine: Int? { clock.firstUnsettledLine }

    /// Notes on skipped input and on assumptions.
    var notes: [String] {
        let counted = [
            (otherLines.count, "lines without an event", "skipped"),
            (skipped, "events of the nemesis and other observers", "skipped"),
            (early, "events whose time is before an earlier event's", "taken by their indices"),
            (
                unsettled, "events without an index whose time steps back",
                "taken in the order of the file"
            ),
        ]
        return (format == .log ? ["events happened in the order of the lines; a log's times aren't read"] : [])
            + counted.filter { $0.0 > 0 }.map { "\($0.1): \($0.0); \($0.2)" }
    }

    /// Makes sure that the longest event fits between the place and the buffer's end.
    private mutating func fill() throws(HistoryError) {
        guard !hasEnded, buffer.count - place <= InputLimit.line.bytes else { return }
        buffer.removeFirst(place)
        place = 0
        while !hasEnded, buffer.count <= 4 * InputLimit.line.bytes {
            let piece = try source()
            hasEnded = piece.isEmpty
            buffer += piece
        }
    }

    /// Hands each event of a client to `body`, until that returns false.
    mutating func read(_ body: (Event, TokenScanner) throws(HistoryError) -> Bool) throws(HistoryError) {
        var goesOn = true
        while goesOn {
            try fill()
            let (bytes, end) = (buffer, hasEnded ? buffer.count : buffer.count - InputLimit.line.bytes)
            try bytes.withUnsafeBufferPointer { region throws(HistoryError) in
                var scanner = TokenScanner(bytes: region, isJSON: format == .json, place: place, line: line)
                while goesOn, scanner.place < end {
                    let event = format == .log ? try nextLine(&scanner) : try next(&scanner)
                    if let event { goesOn = try body(event, scanner) }
                }
                (place, line) = (min(scanner.place, region.count), scanner.line)
            }
            guard hasEnded else { continue }
            if format == .log, !hasLoggedEvent { throw Self.notAnEvent(otherLines.first) }
            guard isInList, goesOn else { return }
            throw HistoryError(
                line: line, "the file ends before its outer list is closed",
                remedy: "it was cut off: copy it again, or close the list after the last event")
        }
    }

    private struct Fields {
        var type, process, function, time, index, key: TokenScanner.Span?
        var value: TokenScanner?
    }

    /// Reads one line of a log; nil if it has no event of a client.
    private mutating func nextLine(_ scanner: inout TokenScanner) throws(HistoryError) -> Event? {
        let (bytes, start, line) = (scanner.bytes, scanner.place, scanner.line)
        let end = bytes[start...].firstIndex(of: UInt8(ascii: "\n")) ?? bytes.count
        guard end - start <= InputLimit.line.bytes else {
            throw HistoryError(line: line, "a line that is too long", remedy: InputLimit.line.sentence)
        }
        (scanner.place, scanner.line) = (end + 1, line + 1)
        guard let words = LogEvent(in: bytes, line: start..<end) else {
            if !bytes[start..<end].allSatisfy(\.isSpace) {
                otherLines = (otherLines.count + 1, otherLines.count == 0 ? line : otherLines.first)
            }
            return nil
        }
        hasLoggedEvent = true
        // A value ends with its line.
        var value = TokenScanner(
            bytes: UnsafeBufferPointer(rebasing: bytes[..<end]), isJSON: false, place: words.function.upperBound,
            line: line)
        try? value.skipSpace()
        var probe = value
        let isNull =
            value.isAtEnd || (value.next == UInt8(ascii: "n") && (try? probe.skipValue()).map(value.isNull) == true)
        let fields = Fields(
            type: words.type, process: words.process, function: words.function, value: isNull ? nil : value)
        return try event(of: fields, scanner, line: line)
    }

    /// Reads one item at the top level; nil if it is no event of a client.
    private mutating func next(_ scanner: inout TokenScanner) throws(HistoryError) -> Event? {
        var (fields, start) = (Fields(), scanner.line)
        do throws(TokenScanner.Stuck) {
            let before = scanner.place
            try scanner.skipSpace()
            start = scanner.line
            if scanner.isAtEnd, !hasEnded { throw TokenScanner.Stuck() }
            if scanner.place > before { return nil }
            if isInList, "])".utf8.contains(scanner.next) {
                (scanner.place, isInList) = (scanner.place + 1, false)
                return nil
            }
            guard let closing = scanner.enter(map: true) else { throw TokenScanner.Stuck() }
            while try scanner.hasElement(before: closing) { try Self.readField(&scanner, into: &fields) }
        } catch {
            guard scanner.isAtEnd else { throw Self.notAnEvent(start) }
            throw hasEnded
                ? HistoryError(
                    line: start, "the file ends inside the value that starts here",
                    remedy: "close its bracket or quote; if the file was cut off, copy it again")
                : HistoryError(line: start, "an event that is too long", remedy: InputLimit.line.sentence)
        }
        return try event(of: fields, scanner, line: start)
    }

    @inline(__always)
    private static func readField(_ scanner: inout TokenScanner, into fields: inout Fields) throws(TokenScanner.Stuck) {
        let name = try scanner.skipValue()
        try scanner.skipSpace()
        let before = scanner
        let span = try scanner.skipValue()
        let isRepeated: Bool
        func set(_ field: inout TokenScanner.Span?) -> Bool {
            defer { field = span }
            return field != nil
        }
        switch true {
        case scanner.spells(name, "value"):
            isRepeated = fields.value != nil
            fields.value = scanner.isNull(span) ? nil : before
        case scanner.spells(name, "type"): isRepeated = set(&fields.type)
        case scanner.spells(name, "process"): isRepeated = set(&fields.process)
        case scanner.spells(name, "f"): isRepeated = set(&fields.function)
        case scanner.spells(name, "time"): isRepeated = set(&fields.time)
        case scanner.spells(name, "index"): isRepeated = set(&fields.index)
        case scanner.spells(name, "key"): isRepeated = !scanner.isNull(span) && set(&fields.key)
        default: isRepeated = false
        }
        if isRepeated { throw TokenScanner.Stuck() }
    }

    private mutating func event(of fields: Fields, _ scanner: TokenScanner, line: Int) throws(HistoryError) -> Event? {
        guard let word = fields.type, let process = fields.process else {
            throw HistoryError(
                line: line, "an event without '\(fields.type == nil ? "type" : "process")'", remedy: Self.example)
        }
        let time = fields.time.flatMap(scanner.shortInteger) ?? Self.longInteger(fields.time, scanner)
        let index = fields.index.flatMap(scanner.shortInteger)
        if time == nil, index == nil, !ignoresTimes, let text = fields.time, !scanner.isNull(text) {
            try clock.checkOrder(ofTime: scanner.excerpt(text), line: line)
        }
        if ignoresTimes {
            clock.tick()
        } else if try clock.advance(to: (time, index, line)) {
            if clock.isUnsettled { unsettled += 1 } else { early += 1 }
        }
        guard !scanner.spells(process, "nemesis"), isClient(process, type: word, scanner) else {
            skipped += 1
            return nil
        }
        let type: EventType =
            switch true {
            case scanner.spells(word, "invoke"): .invoke
            case scanner.spells(word, "ok"): .ok
            case scanner.spells(word, "fail"): .fail
            case scanner.spells(word, "info"): .info
            default:
                throw HistoryError(
                    line: line, "no type of event \(scanner.excerpt(word))", remedy: "there are invoke, ok, fail, info")
            }
        return Event(
            type: type, process: process, function: fields.function, value: fields.value, hasKey: fields.key != nil,
            moment: clock.moment, line: line)
    }

    /// A process with a name in place of a number only reports, unless it has invoked something.
    private mutating func isClient(_ process: TokenScanner.Span, type: TokenScanner.Span, _ scanner: TokenScanner)
        -> Bool
    {
        guard scanner.shortInteger(process) == nil else { return true }
        if scanner.spells(type, "invoke") { namedClients.insert(Array(scanner.bytes[process])) }
        return !scanner.spells(type, "info") || namedClients.contains(Array(scanner.bytes[process]))
    }

    /// Nanoseconds since 1970 have 19 digits.
    private static func longInteger(_ span: TokenScanner.Span?, _ scanner: TokenScanner) -> Int64? {
        span.flatMap { Int64(String(decoding: scanner.bytes[$0], as: UTF8.self)) }
    }

    private static let example = "each is a map with each field once, such as {:process 0, :type :invoke, :value [...]}"

    private static func notAnEvent(_ line: Int) -> HistoryError {
        HistoryError(line: line, "something other than an event in EDN, JSON or a log", remedy: example)
    }
}
