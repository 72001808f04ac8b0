/// Finds passwords by their form, in text that wasn't expected to hold one.
package enum Credentials {
    /// The text that replaces a password in messages.
    package static let mask = "***"

    /// What comes before a password: a variable or option with `=`, a flag, a setting of Redis, or a key of JSON or YAML.
    private static var introduction: Regex<Substring> {
        #/
        (?i) (?: pass(?:word|wd|phrase)? | pwd | auth | token | secret | (?:api|access|secret)[-_]?key ) (?: = | ":\ * )
        | (?: ^ | \s ) --? (?: [\w-]*- )? (?: pass(?:word|wd|phrase)? | auth | token | secret | api-?key ) \ +
        | (?: requirepass | masterauth | primaryauth ) \ +
        | ^ \s* \w* password: \ +
        /#
    }

    /// Whether a word is an address with a login: `scheme://secret@host`, `user:secret@host:1` or `host?password=secret`.
    package static func areIn(address word: String) -> Bool {
        let lower = word.lowercased()
        if ["?", "&", ","].contains(where: { lower.contains($0 + "password=") || lower.contains($0 + "token=") }) {
            return true
        }
        guard let at = word.lastIndex(of: "@"), !word[..<at].hasSuffix(":") else { return false }
        let port = word[at...].split(separator: ":").dropFirst().last
        return word[..<at].contains("://") || (word[..<at].contains(":") && port?.first?.isNumber == true)
    }

    /// The text without the logins of URLs and the values of password options and variables.
    ///
    /// - Parameter command: the command that printed the text. Its passwords are hidden in any context.
    package static func hidden(in text: String, printedBy command: String = "") -> String {
        let introduction = introduction
        let named = command.matches(of: introduction).map { value(atStartOf: command[$0.range.upperBound...]) }
        // A rule of a Redis user gives a password as '>secret'.
        let ruled = command.matches(of: /['"]>([^'"\s]+)/).map(\.output.1)
        let known = (named + ruled).map { $0.filter { $0 != "'" && $0 != "\"" } }.filter { $0.count >= 4 }
        let lines = known.reduce(text) { $0.replacing($1, with: mask) }
            .split(separator: "\n", omittingEmptySubsequences: false)
        return lines.map { hidden(inLine: String($0), introduction) }.joined(separator: "\n")
    }

    private static func hidden(inLine line: String, _ introduction: Regex<Substring>) -> String {
        let parts = line.split(separator: "://", omittingEmptySubsequences: false)
        let text = ([String(parts[0])] + parts.dropFirst().map(withoutLogin)).joined(separator: "://")
        var (shown, rest) = ("", text[...])
        while let match = rest.firstMatch(of: introduction) {
            shown += rest[..<match.range.upperBound] + mask
            rest = rest[value(atStartOf: rest[match.range.upperBound...]).endIndex...]
        }
        return (shown + rest).replacing(/(['"]>)[^'"\s]+(['"])/) { $0.output.1 + mask + $0.output.2 }
    }

    /// The text after a scheme. A user without a password, `ann:@host`, stays.
    private static func withoutLogin(_ text: Substring) -> String {
        guard let at = text.lastIndex(of: "@"), text.first != "/", text.firstIndex(of: ":") != text.before(at) else {
            return String(text)
        }
        return mask + text[at...]
    }

    /// The first word, or the text in quotes with its quotes.
    private static func value(atStartOf text: Substring) -> Substring {
        guard let quote = text.first, quote == "'" || quote == "\"" else { return text.prefix { !$0.isWhitespace } }
        return text.dropFirst().firstIndex(of: quote).map { text[...$0] } ?? text
    }
}

extension Substring {
    fileprivate func before(_ place: Index) -> Index? { place == startIndex ? nil : index(before: place) }
}
