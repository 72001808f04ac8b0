/// The entries of a text in the format of `java.util.Properties`.
enum JavaProperties {
    struct Entry: Equatable {
        var name: String
        var value: String
        /// The line on which the entry begins, from 1.
        var line: Int
    }

    /// A name ends at `=`, `:` or a space. A backslash at a line's end continues the line, and elsewhere is an escape.
    static func entries(of text: String) -> [Entry] {
        var (entries, joined, first) = ([Entry](), [Unicode.Scalar](), 0)
        for (index, whole) in text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
        {
            let line = whole.drop(while: isSpace)
            if joined.isEmpty {
                guard let start = line.first, start != "#", start != "!" else { continue }
                first = index + 1
            }
            joined += line
            guard line.reversed().prefix(while: { $0 == "\\" }).count % 2 == 0 else {
                joined.removeLast()
                continue
            }
            entries.append(entry(joined[...], line: first))
            joined = []
        }
        return entries + (joined.isEmpty ? [] : [entry(joined[...], line: first)])
    }

    private static func isSpace(_ scalar: Unicode.Scalar) -> Bool { scalar.properties.isWhitespace }

    private static func entry(_ text: ArraySlice<Unicode.Scalar>, line: Int) -> Entry {
        var rest = text
        let name = unescaped(&rest) { $0 == "=" || $0 == ":" || isSpace($0) }
        rest = rest.drop(while: isSpace)
        if rest.first == "=" || rest.first == ":" { rest = rest.dropFirst().drop(while: isSpace) }
        return Entry(name: name, value: unescaped(&rest) { _ in false }, line: line)
    }

    /// Consumes text up to an end that has no backslash before it.
    private static func unescaped(_ rest: inout ArraySlice<Unicode.Scalar>, until isEnd: (Unicode.Scalar) -> Bool)
        -> String
    {
        let controls: [Unicode.Scalar: Unicode.Scalar] = ["t": "\t", "n": "\n", "r": "\r", "f": "\u{C}"]
        var text = String.UnicodeScalarView()
        while let scalar = rest.first, !isEnd(scalar) {
            rest.removeFirst()
            guard scalar == "\\", let escaped = rest.popFirst() else {
                text.append(scalar)
                continue
            }
            if escaped == "u", rest.count >= 4,
                let code = UInt32(String(String.UnicodeScalarView(rest.prefix(4))), radix: 16)
            {
                text.append(Unicode.Scalar(code) ?? "\u{FFFD}")
                rest.removeFirst(4)
            } else {
                text.append(controls[escaped] ?? escaped)
            }
        }
        return String(text)
    }
}
