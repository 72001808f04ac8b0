import UserText

/// The capabilities of a terminal.
public struct TextStyle: Sendable, Hashable {
    /// The width in columns.
    public var width: Int
    /// Whether ANSI colours are used.
    public var isColoured: Bool
    /// Whether it shows characters beyond ASCII; without, `µs` is written `us`.
    public var isUnicode: Bool
    /// Whether long lines are wrapped. This is off for files and pipes, so that text stays searchable.
    public var isWrapped: Bool

    /// The narrowest terminal that text is laid out for.
    package static let narrowest = 30

    /// Creates a style.
    public init(width: Int = 120, isColoured: Bool = false, isUnicode: Bool = true, isWrapped: Bool = true) {
        self.width = max(Self.narrowest, width)
        self.isColoured = isColoured
        self.isUnicode = isUnicode
        self.isWrapped = isWrapped
    }

    private static let replacements: [Character: String] = [
        "µ": "u", "×": "x", "–": "-", "—": "-", "−": "-", "…": "...", "≥": ">=", "≤": "<=", "±": "+-", "→": "->",
        "·": "|", "•": "-", "✓": "+", "✗": "x", "▁": "_", "▂": ".", "▃": "-", "▄": "=", "▅": "+", "▆": "*", "▇": "#",
        "█": "@", "─": "-", "’": "'", "“": "\"", "”": "\"",
    ]

    /// Converts text to a single line, escaping control characters and replacing any that the terminal can't show.
    func shown(_ text: String) -> String {
        var shown = ""
        for character in text {
            if character.isNewline || character == "\t" {
                shown.append(" ")
            } else if isUnicode || character.isASCII {
                shown.append(character)
            } else {
                shown += Self.replacements[character] ?? "?"
            }
        }
        return Printable.line(shown)
    }

    /// The text in lines of at most `width` characters.
    func lines(of text: String, width: Int) -> [String] {
        isWrapped ? WrappedText.lines(of: text, width: width) : [text]
    }

    /// The text in a tone's colour.
    func coloured(_ text: String, _ tone: Tone) -> String {
        guard isColoured, !text.isEmpty else { return text }
        switch tone {
        case .plain: return text
        case .good: return "\u{1B}[32m\(text)\u{1B}[0m"
        case .doubt: return "\u{1B}[33m\(text)\u{1B}[0m"
        case .bad: return "\u{1B}[31m\(text)\u{1B}[0m"
        }
    }

    func bold(_ text: String) -> String { isColoured ? "\u{1B}[1m\(text)\u{1B}[0m" : text }
}

/// Breaks text into lines.
enum WrappedText {
    /// The text's words in lines of at most `width` characters; a longer word is cut. At least one line.
    static func lines(of text: String, width: Int) -> [String] {
        var lines: [String] = []
        var line = ""
        for word in text.split(separator: " ") {
            if !line.isEmpty, line.count + 1 + word.count > width {
                lines.append(line)
                line = ""
            }
            line += (line.isEmpty ? "" : " ") + word
            while line.count > width {
                lines.append(String(line.prefix(width)))
                line = String(line.dropFirst(width))
            }
        }
        return line.isEmpty && !lines.isEmpty ? lines : lines + [line]
    }
}
