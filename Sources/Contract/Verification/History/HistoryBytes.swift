/// A byte stream with one byte of lookahead and a line count. It holds only one chunk in memory.
final class HistoryBytes {
    /// Returns the next chunk, or an empty array at the end.
    typealias Source = () throws(HistoryError) -> [UInt8]

    private let source: Source
    private var chunk: [UInt8] = []
    private var place = 0
    private var isAtEnd = false
    /// The line of the next byte, from 1.
    private(set) var line = 1

    init(_ source: @escaping Source) {
        self.source = source
    }

    /// The bytes of a short text.
    convenience init(of text: [UInt8]) {
        self.init { [] }
        chunk = text
    }

    /// Returns the next byte without consuming it; `nil` at the end.
    @inline(__always)
    func peek() throws(HistoryError) -> UInt8? {
        if place < chunk.count { return chunk[place] }
        return try refill()
    }

    /// Consumes the byte that ``peek()`` returned.
    @inline(__always)
    func advance() {
        if chunk[place] == UInt8(ascii: "\n") { line += 1 }
        place += 1
    }

    /// Consumes the next event if it is of the usual form, and lies within the chunk.
    func plainEvent(isJSON: Bool) -> HistoryEvent? {
        chunk.withUnsafeBufferPointer { chunk in
            var scanner = PlainEventScanner(UnsafeBufferPointer(rebasing: chunk[place...]), isJSON: isJSON)
            guard let event = scanner.event(line: line) else { return nil }
            (place, line) = (place + scanner.place, line + scanner.lineEnds)
            return event
        }
    }

    private func refill() throws(HistoryError) -> UInt8? {
        if isAtEnd { return nil }
        chunk = try source()
        place = 0
        isAtEnd = chunk.isEmpty
        return chunk.first
    }

    /// Up to `count` of the next bytes, which stay unconsumed.
    func lookAhead(_ count: Int) throws(HistoryError) -> ArraySlice<UInt8> {
        while chunk.count - place < count, !isAtEnd {
            let more = try source()
            isAtEnd = more.isEmpty
            chunk += more
        }
        return chunk[place...].prefix(count)
    }

    /// The rest of the line without its terminator; `nil` at the end of the bytes.
    func restOfLine(atMost limit: Int) throws(HistoryError) -> [UInt8]? {
        guard try peek() != nil else { return nil }
        let start = line
        var text: [UInt8] = []
        while let byte = try peek() {
            advance()
            if byte == UInt8(ascii: "\n") { break }
            text.append(byte)
            if text.count > limit {
                throw HistoryError(
                    line: start, "the line is longer than \(limit) bytes",
                    remedy: "a history has one operation or event on a line")
            }
        }
        return text
    }
}
