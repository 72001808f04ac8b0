import Records
import UserText
import Yams

/// The pairs of a YAML mapping whose keys have been checked.
package struct YAMLFields {
    package let yaml: YAMLFile
    package let place: ScenarioPlace
    package let pairs: [(key: Placed<String>, node: Node)]

    /// - Parameter valid: the keys that it may have; nil for any.
    package init(_ node: Node, in yaml: YAMLFile, what: String, valid: [String]?) throws(ScenarioError) {
        (self.yaml, place, pairs) = (yaml, yaml.place(node), try yaml.mapping(node, what: what))
        for (key, _) in pairs where valid?.contains(key.value) == false { throw yaml.unknown(key, valid: valid ?? []) }
    }

    package subscript(name: String) -> Node? { pairs.first { $0.key.value == name }?.node }

    package func place(of name: String) -> ScenarioPlace { pairs.first { $0.key.value == name }?.key.place ?? place }

    package func fields(_ name: String, valid: [String]?) throws(ScenarioError) -> YAMLFields? {
        guard let node = self[name] else { return nil }
        return try YAMLFields(node, in: yaml, what: name, valid: valid)
    }

    package func text(_ name: String) throws(ScenarioError) -> Placed<String>? {
        guard let node = self[name] else { return nil }
        guard let text = node.scalar?.string else {
            throw ScenarioError("\(name) must be text; put it in quotes if it begins with { or [", at: place(of: name))
        }
        guard !text.trimmed.isEmpty, !text.contains("\0") else {
            throw ScenarioError("\(name) has no value", at: place(of: name))
        }
        return Placed(text, at: yaml.place(node))
    }

    package func needed(_ name: String, _ expected: String) throws(ScenarioError) -> Placed<String> {
        guard let text = try text(name) else { throw missing(name, expected) }
        return text
    }

    package func missing(_ name: String, _ expected: String) -> ScenarioError {
        ScenarioError("\(name): is missing; expected \(expected)", at: place)
    }

    /// A value, or each value of a list.
    package func items(_ name: String) -> [Node] { self[name].map { $0.sequence.map(Array.init) ?? [$0] } ?? [] }

    /// The words under a key, each one of the valid ones, in any letter case.
    package func words(_ name: String, among valid: [String]) throws(ScenarioError) -> [String] {
        try items(name).map { node throws(ScenarioError) in
            let typed = node.scalar?.string ?? ""
            let word = typed.trimmed.lowercased().replacing(" ", with: "-")
            guard valid.contains(word) else {
                throw ScenarioError(
                    "\(name) can't be '\(typed)'\(NearestName.question(for: word, among: valid)) "
                        + "Valid: \(valid.joined(separator: ", "))", at: yaml.place(node))
            }
            return word
        }
    }

    package func word(_ name: String, among valid: [String]) throws(ScenarioError) -> String? {
        try text(name) == nil ? nil : try words(name, among: valid).first
    }
}
