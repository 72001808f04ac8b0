import Records
import Yams

/// Reads the nodes of a YAML file, with errors that name their line and column.
package struct YAMLFile {
    package let path: String

    /// Whether a file that it names is looked for beside it first, and only then in the current folder.
    package let prefersOwnFolder: Bool

    package init(path: String, prefersOwnFolder: Bool = false) {
        self.path = path
        self.prefersOwnFolder = prefersOwnFolder
    }

    /// The file's name without folders and extension.
    package var stem: String {
        let name = path.split(separator: "/").last.map(String.init) ?? path
        return name.split(separator: ".").first.map(String.init) ?? name
    }

    package var start: ScenarioPlace { .file(path: path, line: 1, column: 1) }

    package func place(_ node: Node) -> ScenarioPlace {
        .file(path: path, line: node.mark?.line ?? 1, column: node.mark?.column ?? 1)
    }

    package func compose(_ text: String, needs key: String = "trials") throws(ScenarioError) -> Node {
        guard let root = try YAMLText(text, path: path).root() else {
            throw ScenarioError("the file is empty; it needs \(key):", at: start)
        }
        return root
    }

    package func mapping(_ node: Node, what: String) throws(ScenarioError) -> [(key: Placed<String>, node: Node)] {
        guard let mapping = node.mapping else {
            throw ScenarioError("\(what) must be made of 'key: value' lines", at: place(node))
        }
        var pairs: [(key: Placed<String>, node: Node)] = []
        var merged = pairs
        for (key, value) in mapping {
            guard let text = key.scalar?.string else {
                throw ScenarioError("a key must be a plain word", at: place(key))
            }
            if text == "<<" {
                for other in value.sequence.map(Array.init) ?? [value] { merged += try self.mapping(other, what: "<<") }
            } else {
                pairs.append((Placed(text, at: place(key)), value))
            }
        }
        // YAML's merge key adds the pairs whose keys aren't there yet.
        var names = Set(pairs.map(\.key.value))
        return merged.filter { names.insert($0.key.value).inserted } + pairs
    }

    package func unknown(_ key: Placed<String>, valid: [String]) -> ScenarioError {
        ScenarioError(
            "no key '\(key.value)' here\(NearestName.question(for: key.value, among: valid)) "
                + "Valid keys: \(valid.joined(separator: ", "))", at: key.place)
    }

    package func word(_ top: [(key: Placed<String>, node: Node)], _ name: String) throws(ScenarioError) -> String? {
        guard let (key, node) = top.first(where: { $0.key.value == name }) else { return nil }
        guard let text = node.scalar?.string else {
            throw ScenarioError("\(name) must be text", at: key.place)
        }
        return text
    }
}
