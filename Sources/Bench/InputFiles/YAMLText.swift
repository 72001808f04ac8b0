import CYaml
import Yams

/// The text of a YAML file. It is parsed within bounds, and an error names its likely cause.
package struct YAMLText {
    /// The most values that a file may have once its aliases are expanded. A file without aliases never has as many.
    static let mostValues = 300_000
    static let deepest = 32

    private let text: String
    private let path: String
    private var start: ScenarioPlace { .file(path: path, line: 1, column: 1) }

    package init(_ text: String, path: String) {
        self.text = text
        self.path = path
    }

    /// The document; nil if the text has none.
    package func root() throws(ScenarioError) -> Node? {
        try checkSize()
        do {
            return try Yams.compose(yaml: text)
        } catch let error as YamlError {
            throw syntaxError(error)
        } catch {
            throw ScenarioError("can't be read as YAML: \(error)", at: start)
        }
    }

    /// Measures the document from the parser's events. Yams follows aliases when it compares keys, and a few nested ones
    /// stand for billions of values.
    private func checkSize() throws(ScenarioError) {
        var parser = yaml_parser_t()
        yaml_parser_initialize(&parser)
        defer { yaml_parser_delete(&parser) }
        var size = ExpandedSize()
        let line = Array(text.utf8).withUnsafeBufferPointer { bytes -> Int? in
            guard let base = bytes.baseAddress else { return nil }
            yaml_parser_set_input_string(&parser, base, bytes.count)
            var event = yaml_event_t()
            while yaml_parser_parse(&parser, &event) == 1 {
                defer { yaml_event_delete(&event) }
                if event.type == YAML_STREAM_END_EVENT { break }
                size.add(event)
                if size.values > Self.mostValues || size.depth > Self.deepest { return event.start_mark.line + 1 }
            }
            return nil
        }
        guard let line else { return }
        throw ScenarioError(
            size.depth > Self.deepest
                ? "values are nested more than \(Self.deepest) deep"
                : "the aliases (*name) stand for more than \(Self.mostValues) values",
            at: .file(path: path, line: line, column: 1))
    }

    private func syntaxError(_ error: YamlError) -> ScenarioError {
        func at(_ mark: Mark) -> ScenarioPlace { .file(path: path, line: mark.line, column: mark.column) }
        switch error {
        case .scanner(_, let problem, let mark, _), .parser(_, let problem, let mark, _),
            .composer(_, let problem, let mark, _):
            return ScenarioError("not YAML: \(cause(onLine: mark.line, problem))", at: at(mark))
        case .duplicatedKeysInMapping(let keys, let context):
            let names = keys.sorted().map { "'\($0)'" }.joined(separator: ", ")
            return ScenarioError("\(names) is there twice", at: at(context.mark))
        case .reader(let problem, _, _, _): return ScenarioError("not readable text: \(problem)", at: start)
        default: return ScenarioError("can't be read as YAML", at: start)
        }
    }

    /// The parser's problem, or its cause if the line shows one.
    private func cause(onLine number: Int, _ problem: String) -> String {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        let line = lines.dropFirst(number - 1).first ?? ""
        let indentation = line.prefix { $0.isWhitespace || $0 == "-" }
        if indentation.contains("\t") { return "the line is indented with a tab; YAML takes only spaces" }
        // After a key, it makes the parser fail on a later line.
        if let place = lines.prefix(number).lastIndex(where: { $0.prefix { $0 != "#" }.contains("\u{A0}") }) {
            return "\(problem); line \(place + 1) has a no-break space, which YAML doesn't take for a space"
        }
        if line.hasPrefix("```") { return "the line is a code fence of Markdown; remove it" }
        if line.contains(where: "“”‘’".contains) {
            return "\(problem); the line has typographic quotes, which YAML doesn't take for quotes"
        }
        if line.contains(/\{.*\$\{/) {
            return "\(problem); within {…}, write $NAME without braces, or put the text in quotes"
        }
        if number > 1, lines.dropFirst(number - 2).first?.contains(/^\s*[A-Za-z-]+:[^\s\/]/) == true {
            return "\(problem); line \(number - 1) needs a space after its colon"
        }
        let hasOptions = zip(line, line.dropFirst()).contains { ($0.isLetter || $0.isNumber) && $1 == "[" }
        return problem + (hasOptions ? "; in a [list], a system with options needs quotes: \"raft[batch=64]\"" : "")
    }
}

/// The number of values and the depth of a document whose aliases are expanded.
private struct ExpandedSize {
    private(set) var values = 0
    private(set) var depth = 0
    private var open: [(anchor: String?, valuesBefore: Int, height: Int)] = []
    private var anchored: [String: (values: Int, height: Int)] = [:]

    mutating func add(_ event: yaml_event_t) {
        func name(_ anchor: UnsafeMutablePointer<yaml_char_t>?) -> String? { anchor.map { String(cString: $0) } }
        switch event.type {
        case YAML_SEQUENCE_START_EVENT: begin(name(event.data.sequence_start.anchor))
        case YAML_MAPPING_START_EVENT: begin(name(event.data.mapping_start.anchor))
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: end()
        case YAML_SCALAR_EVENT:
            begin(name(event.data.scalar.anchor))
            // A long text costs as much as many short ones.
            values += event.data.scalar.length / 64
            end()
        case YAML_ALIAS_EVENT:
            let size = name(event.data.alias.anchor).flatMap { anchored[$0] } ?? (1, 1)
            values += size.values
            reach(height: size.height)
        default: break
        }
    }

    private mutating func begin(_ anchor: String?) {
        open.append((anchor, values, 1))
        values += 1
        depth = max(depth, open.count)
    }

    private mutating func end() {
        guard let ended = open.popLast() else { return }
        if let anchor = ended.anchor { anchored[anchor] = (values - ended.valuesBefore, ended.height) }
        reach(height: ended.height)
    }

    private mutating func reach(height: Int) {
        depth = max(depth, open.count + height)
        if let parent = open.indices.last { open[parent].height = max(open[parent].height, height + 1) }
    }
}
