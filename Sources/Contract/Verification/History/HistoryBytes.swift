/// A byte stream with a ``TokenScanner`` at its next byte. It holds only one chunk in memory.
final class HistoryBytes {
    /// Returns the next chunk, or an empty array at the end.
    typealias Source = () throws(HistoryError) -> [UInt8]

    private let source: Source
    /// The scanner's buffer is the chunk, which this object owns.
    var scanner = TokenScanner(bytes: UnsafeBufferPointer(start: nil, count: 0), isJSON: false, place: 0, line: 1)
    /// Whether the stream ends with the chunk.
    var isLastChunk = false
    private var chunkStart = 0

    init(_ source: @escaping Source) {
        self.source = source
    }

    /// The bytes of a short text.
    convenience init(of text: [UInt8]) {
        self.init { [] }
        append(text)
        isLastChunk = true
    }

    deinit { scanner.bytes.deallocate() }

    /// The line of the next byte, from 1.
    var line: Int { scanner.line }

    /// The number of bytes consumed.
    var position: Int { chunkStart &+ scanner.place }

    /// Returns the next byte without consuming it; `nil` at the end.
    @inline(__always)
    func peek() throws(HistoryError) -> UInt8? {
        if scanner.isAtEnd { guard try readChunk() else { return nil } }
        return scanner.bytes[scanner.place]
    }

    /// Consumes the byte that ``peek()`` returned, which must not be a line feed.
    @inline(__always)
    func advance() { scanner.place &+= 1 }

    /// Skips white space, commas and comments.
    @inline(__always)
    func skipSpace() throws(HistoryError) {
        var isInComment = scanner.skipBlank()
        while scanner.isAtEnd, try readChunk() {
            isInComment = (isInComment && scanner.skipRestOfLine()) || scanner.skipBlank()
        }
    }

    /// Appends the bytes that `skip` passes to `text`, across chunks. It stops early once `text` is longer than `limit`.
    @inline(__always)
    func append(to text: inout [UInt8], limit: Int, skip: (inout TokenScanner) -> Void) throws(HistoryError) {
        repeat {
            let start = scanner.place
            skip(&scanner)
            text.append(contentsOf: UnsafeBufferPointer(rebasing: scanner.bytes[start..<scanner.place]))
            guard scanner.isAtEnd, text.count <= limit else { return }
        } while try readChunk()
    }

    /// Up to `count` of the next bytes, which stay unconsumed.
    func lookAhead(_ count: Int) throws(HistoryError) -> ArraySlice<UInt8> {
        while scanner.bytes.count - scanner.place < count, try readChunk() {}
        return ArraySlice(scanner.bytes[scanner.place...].prefix(count))
    }

    /// The rest of the line without its terminator; `nil` at the end of the bytes.
    func restOfLine(atMost limit: Int) throws(HistoryError) -> [UInt8]? {
        guard try peek() != nil else { return nil }
        var text: [UInt8] = []
        try append(to: &text, limit: limit) { $0.skipRestOfLine() }
        guard text.count <= limit else {
            throw HistoryError(
                line: line, "the line is longer than \(limit) bytes",
                remedy: "a history has one operation or event on a line")
        }
        if !scanner.isAtEnd { (scanner.place, scanner.line) = (scanner.place + 1, line + 1) }
        return text
    }

    /// Returns whether the source had more bytes.
    @inline(never)
    private func readChunk() throws(HistoryError) -> Bool {
        if isLastChunk { return false }
        let more = try source()
        isLastChunk = more.isEmpty
        if !isLastChunk { append(more) }
        return !isLastChunk
    }

    /// Replaces the chunk by its unread rest, followed by `more`.
    private func append(_ more: [UInt8]) {
        let rest = UnsafeBufferPointer(rebasing: scanner.bytes[scanner.place...])
        let chunk = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: rest.count + more.count)
        _ = chunk[chunk.initialize(fromContentsOf: rest)...].initialize(fromContentsOf: more)
        scanner.bytes.deallocate()
        chunkStart = position
        (scanner.bytes, scanner.place) = (UnsafeBufferPointer(chunk), 0)
    }
}
