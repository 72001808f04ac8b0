import Testing
import UserText

@Suite("Text as it is saved")
struct SavedTextTests {
    private static let text = "größe 😀\nlast"

    private static func wide(_ units: some Sequence<UInt32>, bytes: Int, isBigEndian: Bool) -> [UInt8] {
        units.flatMap { unit in
            (0..<bytes).map { UInt8(truncatingIfNeeded: unit >> (8 * (isBigEndian ? bytes - 1 - $0 : $0))) }
        }
    }

    private static func forms(of text: String) -> [[UInt8]] {
        let marked = "\u{FEFF}" + text
        return [Array(text.utf8), Array(marked.utf8)]
            + [false, true].flatMap { order in
                [text, marked].map { wide($0.utf16.map(UInt32.init), bytes: 2, isBigEndian: order) }
                    + [wide(marked.unicodeScalars.map(\.value), bytes: 4, isBigEndian: order)]
            }
    }

    @Test("every encoding and line end gives the same text, in pieces of any size", arguments: ["\n", "\r\n", "\r"])
    func encodings(end: String) throws {
        for bytes in Self.forms(of: Self.text.replacing("\n", with: end)) {
            for size in [1, 3, 1000] {
                var decoder = TextDecoder()
                var decoded: [UInt8] = []
                for start in stride(from: 0, to: bytes.count, by: size) {
                    decoded += try decoder.decode(Array(bytes[start...].prefix(size)), isLast: false)
                }
                decoded += try decoder.decode([], isLast: true)
                #expect(decoded == Array(Self.text.utf8), "\(bytes) in pieces of \(size)")
            }
        }
    }

    @Test("what isn't text is named")
    func binaries() {
        let samples: [([UInt8], String)] = [
            ([0x50, 0x4B, 3, 4, 0], "workbook"), ([0x28, 0xB5, 0x2F, 0xFD], "zstd"),
            ([0xFF, 0xFE, 0x61, 0, 0x62], "half a character"), ([0xFF, 0xFE, 0, 0xD8, 0x61, 0], "half a character"),
        ]
        for (bytes, cause) in samples {
            let failure = #expect(throws: TextDecoder.Failure.self) { try TextDecoder.decode(bytes) }
            #expect(failure?.what.contains(cause) == true, "\(bytes)")
        }
    }

    @Test("blank lines are skipped and counted, and a line has a limit")
    func lines() throws {
        var lines = TextLines(longestBytes: 5)
        lines.append(Array("\n \t\none\n\ntw".utf8), isLast: false)
        #expect(try lines.next() == Array("one".utf8)[...])
        #expect(lines.number == 3)
        #expect(try lines.next() == nil)
        lines.append(Array("o\ntoo long".utf8), isLast: true)
        #expect(try lines.next() == Array("two".utf8)[...])
        #expect(#expect(throws: TextLines.TooLong.self) { try lines.next() }?.line == 6)
    }

    @Test("cells may be quoted, and numbers have either decimal mark")
    func cells() {
        func cells(_ line: String) -> [String]? {
            SeparatedValues.cells(of: Array(line.utf8)[...], separator: UInt8(ascii: ";"))
        }
        #expect(cells(#"a; "b;""c""" ;;1,5"#) == ["a", #"b;"c""#, "", "1,5"])
        #expect(cells(#""open"#) == nil)
        #expect(DecimalMark(shownBy: "1.234,5") == .comma)
        #expect(DecimalMark(shownBy: "1,234") == nil)
        #expect(DecimalMark.comma.number("-1.234,5") == -1234.5)
        #expect(DecimalMark.point.number("1,5") == nil)
    }
}
