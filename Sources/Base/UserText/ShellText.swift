/// Shell quoting.
package enum ShellText {
    package static func text(of commandLine: [String]) -> String { commandLine.map(quoted).joined(separator: " ") }

    /// Quotes a word if necessary.
    static func quoted(_ word: String) -> String {
        let plain = word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./:=,+@%".contains($0)) }
        if plain, !word.isEmpty { return word }
        return "'" + word.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    }
}
