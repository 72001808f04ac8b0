/// Makes text from outside harmless for terminals, Markdown and spreadsheets.
///
/// Control characters are written as JSON writes them (`\u001b`), so a JSON document keeps its meaning.
package enum Printable {
    /// The text as one line.
    package static func line(_ text: String) -> String { escaped(text, keepsLayout: false) }

    /// The text with its line ends and tabs, and without any other control character.
    package static func lines(_ text: String) -> String { escaped(text, keepsLayout: true) }

    /// The text as a cell that a spreadsheet doesn't evaluate: an apostrophe precedes what would begin a formula.
    package static func cell(_ text: String) -> String { (isFormula(text[...]) ? "'" : "") + line(text) }

    /// The text that ``cell(_:)`` has put an apostrophe before; any other cell as it is.
    package static func text(ofCell cell: String) -> String {
        cell.first == "'" && isFormula(cell.dropFirst()) ? String(cell.dropFirst()) : cell
    }

    private static func isFormula(_ text: Substring) -> Bool {
        text.utf8.first { !$0.isSpace }.map("=+-@".utf8.contains) ?? false
    }

    private static func escaped(_ text: String, keepsLayout: Bool) -> String {
        // All characters that are escaped begin with one of these bytes.
        let isSuspect = text.utf8.contains {
            ($0 < 0x20 && !(keepsLayout && $0 == .lineFeed)) || $0 == 0x7F || $0 == 0xC2 || $0 == 0xE2
        }
        guard isSuspect else { return text }
        var shown = String.UnicodeScalarView()
        var rest = text.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            let isLayout = scalar == "\n" || scalar == "\t" || (scalar == "\r" && rest.first == "\n")
            if !isControl(scalar) || (keepsLayout && isLayout) {
                shown.append(scalar)
            } else {
                shown.append(contentsOf: escape(scalar).unicodeScalars)
            }
        }
        return String(shown)
    }

    /// Whether a character moves the cursor, starts an escape sequence or reverses the direction of what follows.
    private static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0..<0x20, 0x7F..<0xA0, 0x2028...0x202E, 0x2066...0x2069: true
        default: false
        }
    }

    private static func escape(_ scalar: Unicode.Scalar) -> String {
        switch scalar {
        case "\n": "\\n"
        case "\r": "\\r"
        case "\t": "\\t"
        default: "\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst()
        }
    }
}
