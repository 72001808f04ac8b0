/// Converts a text file's bytes, however it was saved, to UTF-8 with line feeds.
///
/// It removes a byte-order mark, converts UTF-16 and UTF-32, and turns CR LF and a lone CR into LF. Any other byte is
/// passed on, so the result needn't be valid UTF-8.
package struct TextDecoder {
    /// The reason why the bytes aren't text.
    package struct Failure: Error, Equatable {
        package let what: String
        package let remedy: String
    }

    private enum Encoding {
        case utf8
        case wide(unitBytes: Int, isBigEndian: Bool)
    }

    private static let marks: [(bytes: [UInt8], encoding: Encoding)] = [
        ([0xEF, 0xBB, 0xBF], .utf8),
        ([0xFF, 0xFE, 0, 0], .wide(unitBytes: 4, isBigEndian: false)),
        ([0, 0, 0xFE, 0xFF], .wide(unitBytes: 4, isBigEndian: true)),
        ([0xFF, 0xFE], .wide(unitBytes: 2, isBigEndian: false)),
        ([0xFE, 0xFF], .wide(unitBytes: 2, isBigEndian: true)),
    ]

    private static let unpack = "unpack it first; gzip is the only compression that is read"
    private static let export = "save it as CSV or plain text"
    private static let binaries: [(start: [UInt8], name: String, remedy: String)] = [
        ([0x50, 0x4B, 3, 4], "a zip archive or a workbook", "unpack it, or \(export)"),
        ([0xD0, 0xCF, 0x11, 0xE0], "a workbook or another Office file", export),
        ([0x28, 0xB5, 0x2F, 0xFD], "compressed with zstd", unpack),
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A], "compressed with xz", unpack),
        (Array("BZh91AY&SY".utf8), "compressed with bzip2", unpack),
        ([0x1F, 0x8B], "compressed", "unpack it first"),
        (Array("{\\rtf".utf8), "rich text (RTF)", "save it as plain text"),
        ([0, 0, 0, 0], "binary data, not text", "check its name"),
    ]
    private static let longestSignature = 10

    private var encoding: Encoding?
    /// The start of the text while its encoding is unknown, and then an incomplete character.
    private var pending: [UInt8] = []
    private var isAfterReturn = false

    package init() {}

    /// Decodes a whole text.
    package static func decode(_ bytes: [UInt8]) throws(Failure) -> [UInt8] {
        var decoder = TextDecoder()
        return try decoder.decode(bytes, isLast: true)
    }

    /// Decodes the next piece of a text. The result may be empty before the end.
    package mutating func decode(_ piece: [UInt8], isLast: Bool) throws(Failure) -> [UInt8] {
        var bytes = pending.isEmpty ? piece : pending + piece
        pending = []
        if encoding == nil {
            guard isLast || bytes.count >= Self.longestSignature else {
                pending = bytes
                return []
            }
            encoding = try Self.encoding(removingMarkFrom: &bytes)
        }
        if case .wide(let unitBytes, let isBigEndian)? = encoding {
            bytes = try narrowed(bytes, unitBytes, isBigEndian, isLast: isLast)
        }
        unifyLineEnds(&bytes)
        return bytes
    }

    private static func encoding(removingMarkFrom bytes: inout [UInt8]) throws(Failure) -> Encoding {
        if let mark = marks.first(where: { bytes.starts(with: $0.bytes) }) {
            bytes.removeFirst(mark.bytes.count)
            return mark.encoding
        }
        if let binary = binaries.first(where: { bytes.starts(with: $0.start) }) {
            throw Failure(what: "it is \(binary.name)", remedy: binary.remedy)
        }
        // Without a mark, UTF-16 shows by the zero bytes of its first two characters.
        switch bytes.prefix(4).map({ $0 == 0 }) {
        case [false, true, false, true]: return .wide(unitBytes: 2, isBigEndian: false)
        case [true, false, true, false]: return .wide(unitBytes: 2, isBigEndian: true)
        default: return .utf8
        }
    }

    private mutating func narrowed(
        _ bytes: [UInt8], _ unitBytes: Int, _ isBigEndian: Bool, isLast: Bool
    ) throws(Failure) -> [UInt8] {
        func unit(at start: Int) -> UInt32 {
            (0..<unitBytes).reduce(0) { $0 << 8 | UInt32(bytes[start + (isBigEndian ? $1 : unitBytes - 1 - $1)]) }
        }
        let damaged = Failure(what: "it is UTF-\(8 * unitBytes) with half a character", remedy: "save it as UTF-8")
        var text: [UInt8] = []
        var place = 0
        while place + unitBytes <= bytes.count {
            var (value, length) = (unit(at: place), unitBytes)
            if unitBytes == 2, (0xD800..<0xDC00).contains(value) {
                guard place + 4 <= bytes.count else { break }
                let low = unit(at: place + 2)
                guard (0xDC00..<0xE000).contains(low) else { throw damaged }
                (value, length) = (0x10000 + (value & 0x3FF) << 10 + low & 0x3FF, 4)
            }
            guard let scalar = Unicode.Scalar(value) else { throw damaged }
            UTF8.encode(scalar) { text.append($0) }
            place += length
        }
        pending = Array(bytes[place...])
        guard pending.isEmpty || !isLast else { throw damaged }
        return text
    }

    private mutating func unifyLineEnds(_ bytes: inout [UInt8]) {
        guard isAfterReturn || bytes.firstPlace(of: .carriageReturn) != nil else { return }
        var length = 0
        for place in bytes.indices {
            let byte = bytes[place]
            defer { isAfterReturn = byte == .carriageReturn }
            if isAfterReturn, byte == .lineFeed { continue }
            bytes[length] = byte == .carriageReturn ? .lineFeed : byte
            length += 1
        }
        bytes.removeLast(bytes.count - length)
    }
}
