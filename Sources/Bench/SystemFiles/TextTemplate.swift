import InputFiles

/// A text with variables: `$NAME` or `${NAME}`. `$$` is a dollar sign.
package struct TextTemplate: Sendable {
    package enum Part: Sendable, Hashable {
        case text(String)
        case variable(String)
    }

    package var parts: [Part] = []

    package init(parts: [Part]) { self.parts = parts }

    /// - Throws: ``ScenarioError`` for a variable that isn't among the known ones.
    init(_ text: Placed<String>, knowing names: [String]) throws(ScenarioError) {
        var rest = text.value[...]
        while let match = rest.firstMatch(of: /\$(?:\$|([A-Za-z_][A-Za-z0-9_]*)|\{([A-Za-z_][A-Za-z0-9_]*)\})/) {
            parts.append(.text(String(rest[..<match.range.lowerBound])))
            parts.append((match.1 ?? match.2).map { .variable(String($0)) } ?? .text("$"))
            rest = rest[match.range.upperBound...]
        }
        parts = (parts + [.text(String(rest))]).filter { $0 != .text("") }
        guard let unknown = variables.first(where: { !names.contains($0) }) else { return }
        throw ScenarioError(
            "there is no variable $\(unknown) here; there are \(names.map { "$" + $0 }.joined(separator: ", ")), "
                + "and $$ is a dollar sign", at: text.place)
    }

    package var variables: [String] {
        parts.compactMap { if case .variable(let name) = $0 { name } else { nil } }
    }

    /// The text with the variables' values. One without a value is empty.
    package func filled(with values: [String: String]) -> String {
        parts.map { part in
            switch part {
            case .text(let text): text
            case .variable(let name): values[name] ?? ""
            }
        }.joined()
    }
}
