import Foundation
import InputFiles
import Records
import UserText
import Yams

extension HTTPInterface {
    /// The variables of all requests.
    static let variables = SystemFile.Verb.allCases.flatMap { Form($0).variables }.uniqued()

    /// The keys and variables of one kind of request.
    private struct Form {
        /// Groups of variables. A request must have one of each, or it would mean another operation.
        var needed: [[String]] = []
        var optional: [String] = []
        var hasMissing = false
        /// The key of its conflict, and an example.
        var conflict: (key: String, isNeeded: Bool)?
        var result: String?

        init(_ verb: SystemFile.Verb) {
            let (key, value) = (["KEY", "KEY_BASE64"], ["VALUE", "VALUE_BASE64"])
            let lock = ["LOCK", "LOCK_BASE64"]
            switch verb {
            case .get: (needed, hasMissing, result) = ([key], true, "value")
            case .put: needed = [key, value]
            case .delete: (needed, hasMissing) = ([key], true)
            case .cas:
                (needed, hasMissing, conflict) = (
                    [key, value, ["EXPECTED", "EXPECTED_BASE64"]], true, ("mismatch", true)
                )
            case .create: (needed, conflict) = ([key, value], ("mismatch", true))
            case .acquire:
                (needed, optional) = ([lock], ["OWNER", "LEASE_MS", "LEASE_S"])
                (conflict, result) = (("busy", false), "token")
            case .release: (needed, optional, conflict) = ([lock, ["OWNER", "TOKEN"]], [], ("not-held", false))
            case .open, .transfer, .balances, .audit: break
            case .txn: (needed, conflict, result) = ([["TXN"]], ("conflict", false), "value")
            }
        }

        var variables: [String] { needed.flatMap(\.self) + optional }

        var keys: [String] {
            ["method", "path", "headers", "body", "json", "ok"] + (hasMissing ? ["missing"] : [])
                + [conflict?.key, result, result == "value" && needed != [["TXN"]] ? "encoding" : nil].compactMap(
                    \.self)
        }
    }

    init(_ node: Node, of file: SystemFile, in yaml: YAMLFile) throws(ScenarioError) {
        let (verbs, needed) = file.service.verbs
        let top = try YAMLFields(
            node, in: yaml, what: "http", valid: verbs.map(\.rawValue) + ["not-done", "headers", "tls"])
        for verb in verbs {
            guard let fields = try top.fields(verb.rawValue, valid: Form(verb).keys) else {
                if needed.contains(verb) {
                    throw top.missing(verb.rawValue, "a request, such as {method: GET, path: /…}")
                }
                continue
            }
            requests[verb] = try Self.request(verb, fields, shared: top, options: file.variablesOfOptions)
            secrets += try Self.secrets(in: fields)
        }
        secrets += try Self.secrets(in: top)
        sharedHeaders.parts = try Self.headers(
            [top], knowing: verbs.flatMap { Form($0).variables } + file.variablesOfOptions
        )
        .filter { $0.value.variables.allSatisfy(file.variablesOfOptions.contains) }
        .flatMap { [.text("\($0.name): ")] + $0.value.parts + [.text("\r\n")] }
        notDone = try Self.conditions("not-done", of: top, statusesUnlessGiven: [])
        if top["tls"]?.scalar != nil {
            tls =
                ["true", "on", "yes"].contains(try top.word("tls", among: ["on", "off", "true", "false", "yes", "no"]))
                ? [:] : nil
        } else if let fields = try top.fields("tls", valid: ["cacert", "cert", "key", "servername", "insecure"]) {
            tls = [:]
            for (key, _) in fields.pairs {
                let text = try fields.needed(key.value, "a value").value
                let isRelative = ["cacert", "cert", "key"].contains(key.value) && !"/~".contains(text.prefix(1))
                tls?[key.value] = isRelative ? file.folder + text : text
            }
        }
    }

    private static func request(
        _ verb: SystemFile.Verb, _ fields: YAMLFields, shared: YAMLFields, options: [String]
    ) throws(ScenarioError) -> Request {
        let (form, path) = (Form(verb), try fields.needed("path", "a path, such as /kv/$KEY"))
        try check(path: path)
        let known = form.variables + options
        let usual = [.get: "GET", .put: "PUT", .delete: "DELETE"][verb] ?? "POST"
        let methods = ["GET", "PUT", "POST", "DELETE", "PATCH"].map { $0.lowercased() }
        let method = try fields.word("method", among: methods)?.uppercased() ?? usual
        var headers = try headers([shared, fields], knowing: known)
        var request = Request(method: method, path: try TextTemplate(path, knowing: known), headers: .init(parts: []))
        if let node = fields["json"] {
            guard fields["body"] == nil else {
                throw ScenarioError("body: and json: exclude each other", at: fields.place)
            }
            request.body = try TextTemplate(Placed(json(node), at: fields.place(of: "json")), knowing: known)
            request.bodyEscaping = .json
        } else if let node = fields["body"], node.scalar == nil {
            throw ScenarioError(
                "body must be text; write json: in its place, or put it in quotes", at: fields.place(of: "body"))
        } else if let body = try fields.text("body") {
            request.body = try TextTemplate(body, knowing: known)
            let type = headers.last { $0.name.lowercased() == "content-type" }?.value.filled(with: [:]) ?? ""
            request.bodyEscaping =
                type.contains("urlencoded")
                ? .percent : type.contains("json") || "{[\"".contains(body.value.trimmed.prefix(1)) ? .json : .none
        }
        if request.bodyEscaping == .json, !headers.contains(where: { $0.name.lowercased() == "content-type" }) {
            headers.append(("Content-Type", TextTemplate(parts: [.text("application/json")])))
        }
        request.headers.parts = headers.flatMap { [.text("\($0.name): ")] + $0.value.parts + [.text("\r\n")] }
        let used = [request.path, request.headers, request.body].flatMap { $0?.variables ?? [] }
        for group in form.needed where !group.contains(where: used.contains) {
            throw ScenarioError("\(verb) must have $\(group[0]) in its path, headers or body", at: fields.place)
        }
        try readAnswers(into: &request, form, fields, isRead: verb == .get)
        return request
    }

    private static func readAnswers(
        into request: inout Request, _ form: Form, _ fields: YAMLFields, isRead: Bool
    ) throws(ScenarioError) {
        if fields["ok"] != nil { request.ok = try conditions("ok", of: fields) }
        request.missing = try conditions("missing", of: fields)
        if isRead, request.missing.isEmpty { request.missing = [Condition(statuses: [404...404])] }
        if let (key, isNeeded) = form.conflict {
            request.conflict = try conditions(key, of: fields)
            if isNeeded, request.conflict.isEmpty {
                throw fields.missing(key, "the answer to a failed condition, such as 409")
            }
        }
        if let key = form.result { request.result = try fields.text(key).map { JSONPath($0.value) } }
        request.isResultBase64 = try fields.word("encoding", among: ["text", "base64"]) == "base64"
    }

    static func check(path: Placed<String>) throws(ScenarioError) {
        guard path.value.hasPrefix("/"), path.value.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) else {
            throw ScenarioError("a path begins with /, and has no host and no space, such as /kv/$KEY", at: path.place)
        }
    }

    /// The header fields of all requests and of one. They may also have variables of the environment, such as a token.
    private static func headers(
        _ levels: [YAMLFields], knowing names: [String]
    ) throws(ScenarioError) -> [(name: String, value: TextTemplate)] {
        var all: [(name: String, value: TextTemplate)] = []
        for level in levels {
            guard let fields = try level.fields("headers", valid: nil) else { continue }
            for (key, _) in fields.pairs {
                let text = try fields.needed(key.value, "a value")
                let environment = ProcessInfo.processInfo.environment.filter {
                    !names.contains($0.key) && text.value.contains($0.key)
                }
                var value: TextTemplate
                do {
                    value = try TextTemplate(text, knowing: names + environment.keys.sorted())
                } catch {
                    throw ScenarioError(
                        "\(error.reason); a header may also have a variable that is set in the environment",
                        at: error.place)
                }
                value.parts = value.parts.map {
                    if case .variable(let name) = $0, let own = environment[name] { .text(own) } else { $0 }
                }
                guard key.value.wholeMatch(of: /[A-Za-z0-9_-]+/) != nil,
                    value.filled(with: [:]).utf8.allSatisfy({ $0 >= 0x20 }),
                    !["host", "content-length", "transfer-encoding"].contains(key.value.lowercased())
                else {
                    throw ScenarioError(
                        "a header is one line, and the client sets Host and the length itself", at: key.place)
                }
                all = all.filter { $0.name.lowercased() != key.value.lowercased() } + [(key.value, value)]
            }
        }
        return all
    }

    /// The values from the environment in header fields, and the credentials that the file itself has there.
    private static func secrets(in level: YAMLFields) throws(ScenarioError) -> [String] {
        var all: [String] = []
        for (key, node) in try level.fields("headers", valid: nil)?.pairs ?? [] {
            let text = node.scalar?.string ?? ""
            let isCredential = ["auth", "token", "key", "secret", "cookie", "pass"].contains {
                key.value.lowercased().contains($0)
            }
            let taken = text.matches(of: /\$\{?(\w+)/).compactMap { ProcessInfo.processInfo.environment[String($0.1)] }
            // A mask for a short setting, such as a tenant's number, would garble messages.
            let literals = text.split(separator: /\$\{?\w+\}?/).map { $0.trimmingCharacters(in: Self.joints) }
            let isPlain = Self.plainFields.contains { key.value.lowercased().hasPrefix($0) }
            let long = (taken + (isPlain ? [] : literals)).filter { $0.count >= 8 }
            let values = long + (isCredential ? (text.contains("$") ? taken : [text]) : [])
            // A server may repeat a token without the name of its scheme.
            let tokens = values.compactMap { $0.split(separator: " ").last.map(String.init) }
            all += values + tokens.filter { isCredential || $0.count >= 8 }
        }
        return all
    }

    /// The starts of the names of fields that describe a request, and hold no secret.
    private static let plainFields = [
        "accept", "cache-control", "connection", "content-", "host", "prefer", "user-agent",
    ]
    /// What may stand between a secret and a variable.
    private static let joints = CharacterSet(charactersIn: " :;,/=-")

    /// A YAML value as the text of a JSON template. Variables with numbers or JSON stand without quotes.
    private static func json(_ node: Node) -> String {
        func quoted(_ text: String) -> String {
            String(decoding: (try? JSONEncoder().encode(text)) ?? Data(), as: UTF8.self)
        }
        if let list = node.sequence { return "[" + list.map(json).joined(separator: ",") + "]" }
        if let pairs = node.mapping {
            return "{" + pairs.map { "\(quoted($0.key.scalar?.string ?? "")):\(json($0.value))" }.joined(separator: ",")
                + "}"
        }
        let text = node.scalar?.string ?? ""
        let isBare = text.wholeMatch(of: /true|false|null|-?(0|[1-9]\d*)(\.\d+)?|\$(TXN|TOKEN|LEASE_MS|LEASE_S)/) != nil
        return isBare && (node.scalar?.style == .plain || text == "$TXN") ? text : quoted(text)
    }

    /// - Parameter statusesUnlessGiven: an error page lacks every field, so by default only a success can match.
    private static func conditions(
        _ name: String, of fields: YAMLFields, statusesUnlessGiven: [ClosedRange<Int>] = Condition.success.statuses
    ) throws(ScenarioError) -> [Condition] {
        try fields.items(name).map { node throws(ScenarioError) in
            guard node.scalar == nil else { return Condition(statuses: [try status(node, in: fields.yaml)]) }
            let own = try YAMLFields(node, in: fields.yaml, what: name, valid: ["status", "field", "is", "contains"])
            var condition = Condition(
                statuses: try own.items("status").map { node throws(ScenarioError) in try status(node, in: own.yaml) })
            if condition.statuses.isEmpty { condition.statuses = statusesUnlessGiven }
            guard !own.pairs.isEmpty, (own["field"] == nil) == (own["is"]?.scalar == nil) else {
                throw ScenarioError(
                    "\(name) needs a status:, a text under contains:, or both field: and is:", at: own.place)
            }
            condition.field = try own.text("field").map {
                (JSONPath($0.value), Array((own["is"]?.scalar?.string ?? "").utf8))
            }
            condition.text = try own.text("contains").map { Array($0.value.utf8) }
            return condition
        }
    }

    private static func status(_ node: Node, in yaml: YAMLFile) throws(ScenarioError) -> ClosedRange<Int> {
        guard let code = node.scalar.flatMap({ Int($0.string) }), (200..<600).contains(code) else {
            throw ScenarioError(
                "'\(node.scalar?.string ?? "")' is no status code from 200 to 599; write several as [429, 503], and a text as {contains: …}",
                at: yaml.place(node))
        }
        return code...code
    }
}
