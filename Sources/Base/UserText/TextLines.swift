import Glibc

/// Splits decoded text, which arrives in pieces, into numbered lines. Lines of nothing but white space are skipped.
package struct TextLines {
    /// A line is longer than its limit.
    package struct TooLong: Error {
        package let line: Int
    }

    private let longestBytes: Int
    private var bytes: [UInt8] = []
    private var place = 0
    private var hasEnded = false
    /// The number of the line that was returned last, from 1.
    package private(set) var number = 0

    package init(longestBytes: Int = InputLimit.line.bytes) { self.longestBytes = longestBytes }

    /// Adds the next piece of the text. The last line needs no line feed.
    package mutating func append(_ piece: [UInt8], isLast: Bool) {
        bytes = place == bytes.count ? piece : bytes[place...] + piece
        place = 0
        hasEnded = isLast
    }

    /// The next line without its end; nil if that needs another piece.
    package mutating func next() throws(TooLong) -> ArraySlice<UInt8>? {
        while true {
            skipLineFeeds()
            let feed = bytes.firstPlace(of: .lineFeed, from: place)
            guard (feed ?? bytes.count) - place <= longestBytes else { throw TooLong(line: number + 1) }
            guard let end = feed ?? (hasEnded && place < bytes.count ? bytes.count : nil) else { return nil }
            var line = bytes[place..<end]
            place = min(end + 1, bytes.count)
            number += 1
            // Files that were joined have a byte-order mark at the start of each.
            if line.first == 0xEF, line.starts(with: [0xEF, 0xBB, 0xBF]) { line.removeFirst(3) }
            if !line.allSatisfy(\.isSpace) { return line }
        }
    }

    /// A text without its last line feed, and with spaces before every line but the first and the empty ones.
    package static func indenting(_ text: String, by spaces: Int) -> String {
        var bytes: [UInt8] = []
        for byte in text.utf8 {
            if bytes.last == .lineFeed, byte != .lineFeed { bytes += repeatElement(0x20, count: spaces) }
            bytes.append(byte)
        }
        return String(decoding: bytes.dropLast(bytes.last == .lineFeed ? 1 : 0), as: UTF8.self)
    }

    private mutating func skipLineFeeds() {
        let end = bytes.withUnsafeBufferPointer { [place] bytes in
            var end = place
            while end < bytes.count, bytes[end] == .lineFeed { end += 1 }
            return end
        }
        number += end - place
        place = end
    }
}

extension UInt8 {
    static var lineFeed: UInt8 { 0x0A }
    static var carriageReturn: UInt8 { 0x0D }

    /// Whether the byte is a space or a tab.
    package var isSpace: Bool { self == 0x20 || self == 0x09 }

    package var isDigit: Bool { self &- 0x30 < 10 }
}

extension [UInt8] {
    func firstPlace(of byte: UInt8, from start: Int = 0) -> Int? {
        withUnsafeBytes { region in
            guard let base = region.baseAddress, start < region.count else { return nil }
            return memchr(base + start, Int32(byte), region.count - start).map { UnsafeRawPointer($0) - base }
        }
    }
}

extension StringProtocol {
    /// The text without white space at its ends.
    package var trimmed: String {
        var rest = drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest = rest.dropLast() }
        return String(rest)
    }
}
