import Glibc
import InputFiles
import ProtocolKit
import Records
import UserText
import Yams

extension SystemFile {
    private static let keys =
        [
            "system", "description", "service", "promise", "options", "nodes", "durability", "build", "start",
            "start-timeout",
            "watch-connections",
            "peer-format", "port", "ports", "leader", "client", "network", "tolerates", "most-down", "leases",
        ] + StartSteps.keys
    package static let nodeRange = 1...64

    /// Whether a system's name is that of a system file or a Maelstrom node. A scenario has the same endings.
    package static func isNamed(_ name: String) -> Bool {
        workload(in: name) != nil || [".yaml", ".yml", ".yaml.txt"].contains(where: name.lowercased().hasSuffix)
    }

    /// Whether an argument names a system file and not a scenario, by the keys that the file has.
    package static func describesSystem(_ path: String) -> Bool {
        // A pipe can be read only once.
        var facts = stat()
        guard isNamed(path), stat(path, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG,
            let text = try? InputFile.text(of: path)
        else { return workload(in: path) != nil }
        let keys =
            (try? YAMLText(text, path: path).root())?.mapping?.compactMap(\.key.scalar?.string)
            ?? text.split(whereSeparator: \.isNewline).map { String($0.prefix { $0 != ":" }) }
        return !keys.contains("trials") && keys.contains(where: ["system", "start", "client", "service"].contains)
    }

    /// Reads a system file, or describes the Maelstrom node in a text such as `lin-kv:./raft.py`.
    package static func read(_ source: String) throws(ScenarioError) -> SystemFile {
        guard let (service, program) = workload(in: source) else {
            return try parse(try InputFile.text(of: source), path: source)
        }
        return try node(program, service, source: source)
    }

    package static func parse(_ text: String, path: String) throws(ScenarioError) -> SystemFile {
        let yaml = YAMLFile(path: path)
        let root = try yaml.compose(text, needs: "service")
        if root.mapping?["trials"] != nil { throw ScenarioError("this is a scenario, not a system", at: yaml.start) }
        let top = try YAMLFields(root, in: yaml, what: "a system file", valid: keys)
        let names = Service.allCases.map { ($0.rawValue, $0) } + Service.workloads
        let word = try top.word("service", among: names.map(\.0).uniqued())
        guard let service = names.first(where: { $0.0 == word })?.1 else {
            throw top.missing("service", "key-value, lock, transactions, bank or ring")
        }
        let name = try top.text("system") ?? Placed(yaml.stem, at: yaml.start)
        guard name.value.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]{0,39}/) != nil, !isNamed(name.value) else {
            throw ScenarioError("system: is a name of at most 40 letters, digits and . _ -", at: name.place)
        }
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        var file = SystemFile(
            source: path, folder: folder.hasPrefix("/") ? folder : "./" + folder, name: name.value, service: service)
        file.namePlace = name.place
        file.summary = Printable.line(try top.text("description")?.value.trimmed ?? "")
        try file.readNodes(top)
        try file.readTolerance(top)
        try file.readLeases(top)
        file.steps = try StartSteps(top, of: file)
        try file.readClient(top)
        file.leader = try file.leader(top)
        return file
    }

    private mutating func readNodes(_ top: YAMLFields) throws(ScenarioError) {
        let network = try top.word("network", among: ["loopback", "hosts", "maelstrom"])
        try readPorts(top, hasHosts: network == "hosts")
        for (key, node) in try top.fields("options", valid: nil)?.pairs ?? [] {
            try checkVariable(key)
            options.append(try Self.option(key, node, in: top.yaml))
        }
        if service == .ring,
            let key = ["start", "leader", "network", "ports", "durability"].first(where: { top[$0] != nil })
        {
            throw ScenarioError("a ring has no servers; leave \(key): out", at: top.place(of: key))
        }
        nodes = service == .ring ? 10 : network == "maelstrom" ? 3 : 1
        if let text = try top.text("nodes") {
            guard let count = Quantity.count(text.value), Self.nodeRange.contains(count) else {
                throw ScenarioError("nodes can't be '\(text.value)': one number from 1 to 64", at: text.place)
            }
            nodes = count
        }
        if let text = try top.text("start-timeout") {
            guard let time = Quantity.duration(text.value), (.milliseconds(100) ... .seconds(3_600)).contains(time)
            else {
                throw ScenarioError(
                    "start-timeout can't be '\(text.value)': a time with its unit, from 100ms to 1h", at: text.place)
            }
            startNanoseconds = time
        }
        durabilities = try top.words("durability", among: Durability.allCases.map(\.rawValue)).compactMap(
            Durability.init)
        build = try top.text("build")?.value
        start = try top.text("start")?.value
        let watch = try top.word("watch-connections", among: ["true", "false"])
        // A program can gain no rights under the filter.
        watchesConnections = watch.map { $0 == "true" } ?? (start?.contains("sudo ") != true)
        if let format = try top.text("peer-format") { peerFormat = try TextTemplate(format, knowing: variablesOfNode) }
    }

    private mutating func readLeases(_ top: YAMLFields) throws(ScenarioError) {
        guard let word = try top.word("leases", among: ["true", "false"]) else { return }
        guard service == .lock else {
            throw ScenarioError("only a lock has leases; leave leases: out", at: top.place(of: "leases"))
        }
        hasLeases = word == "true"
    }

    private mutating func readTolerance(_ top: YAMLFields) throws(ScenarioError) {
        if let text = top["tolerates"]?.scalar?.string, text.contains(",") {
            throw ScenarioError(
                "write the list in brackets, as in tolerates: [kill, pause]", at: top.place(of: "tolerates"))
        }
        if top["tolerates"] != nil {
            tolerated = try top.words("tolerates", among: FaultKind.general.map(\.rawValue)).compactMap(
                FaultKind.init(rawValue:))
        }
        guard let text = try top.text("most-down") else { return }
        guard let count = Quantity.count(text.value), Self.nodeRange.contains(count) else {
            throw ScenarioError("most-down can't be '\(text.value)': one number from 1 to 64", at: text.place)
        }
        mostDown = count
    }

    var variablesOfNode: [String] { Self.nodeVariables + ports.map { Self.variable(of: $0.name) + "_PORT" } }
    var variablesOfOptions: [String] { options.map { Self.variable(of: $0.name) } }

    func checkVariable(_ key: Placed<String>, suffix: String = "") throws(ScenarioError) {
        guard key.value.wholeMatch(of: /[A-Za-z][A-Za-z0-9_-]{0,39}/) != nil else {
            throw ScenarioError("'\(key.value)' must be a letter, and then letters, digits or -", at: key.place)
        }
        let name = Self.variable(of: key.value) + suffix
        let taken = variablesOfNode + variablesOfOptions + Self.clusterVariables + HTTPInterface.variables
        guard (taken + ["PATH", "HOME", "PROMISE", "ROUND_TRIP_MS"]).contains(name) else { return }
        throw ScenarioError("'\(key.value)' would be $\(name), which is taken; choose another name", at: key.place)
    }

    /// An option is its default, a list of choices, or a number with a range.
    private static func option(_ key: Placed<String>, _ node: Node, in yaml: YAMLFile) throws(ScenarioError)
        -> OptionSpecification
    {
        let (name, help) = (key.value, "$\(variable(of: key.value)) of its commands")
        if let words = node.sequence?.compactMap(\.scalar?.string), let first = words.first {
            return OptionSpecification(name, .choice(words), default: first, help: help)
        }
        if let text = node.scalar?.string, !text.contains("\0") {
            guard let number = Int(text), (0...1 << 40).contains(number) else {
                var option = OptionSpecification(name, .choice([text]), default: text, help: help)
                option.freeText = "any text"
                return option
            }
            // `tune` begins with the least timeout.
            let least = name.hasSuffix("election-ms") || name == "timeout-ms" ? number / 10 : 0
            return OptionSpecification(name, .integer(least...max(number, 1_000_000_000)), default: text, help: help)
        }
        let fields = try YAMLFields(node, in: yaml, what: "an option", valid: ["default", "range"])
        let (usual, range) = (try fields.needed("default", "a number"), try fields.needed("range", "10..5000"))
        let bounds = range.value.split(separator: /\.\.\.?/).map {
            Int($0.trimmed).flatMap { $0.magnitude <= 1 << 40 ? $0 : nil }
        }
        guard bounds.count == 2, let low = bounds[0], let high = bounds[1], let number = Int(usual.value),
            low <= number, number <= high
        else { throw ScenarioError("range is two whole numbers around the default, such as 10..5000", at: range.place) }
        return OptionSpecification(name, .integer(low...high), default: usual.value, help: help)
    }

    private mutating func readClient(_ top: YAMLFields) throws(ScenarioError) {
        promise = try top.word("promise", among: service.promises)
        if try top.text("network")?.value.trimmed.lowercased() == "maelstrom" {
            for key in ["client", "leader", "ports", "peer-format"] where top[key] != nil {
                throw ScenarioError("Maelstrom nodes have no sockets; leave \(key): out", at: top.place(of: key))
            }
            guard start != nil else { throw top.missing("start", "the command of a node") }
            return promise = promise ?? service.promises[0]
        }
        if [.bank, .ring].contains(service), top["client"]?.mapping?["adapter"] == nil {
            throw ScenarioError(
                "a \(service.rawValue) needs an adapter, as in client: {adapter: python3 adapter.py}",
                at: top.place(of: "client"))
        }
        client = try client(top)
        if case .adapter(let command, _) = client, command.contains("sudo "), top["watch-connections"] == nil {
            watchesConnections = false
        }
        if top["client"]?.scalar == nil {
            hasSeveralWriters = try top.fields("client", valid: nil)?.word("writers", among: ["one", "all"]).map {
                $0 == "all"
            }
        }
        if case .driver = client { return }
        guard promise != nil else { throw top.missing("promise", "one of \(service.promises.joined(separator: ", "))") }
    }

    private func client(_ top: YAMLFields) throws(ScenarioError) -> Client {
        func driver(_ text: Placed<String>, address: TextTemplate? = nil) throws(ScenarioError) -> Client {
            guard let variant = try? Variant(parsing: text.value) else {
                throw ScenarioError("'\(text.value)' is no driver's name, such as redis", at: text.place)
            }
            return .driver(Placed(variant, at: text.place), address: address)
        }
        if top["client"]?.scalar != nil { return try driver(try top.needed("client", "a driver")) }
        let kinds = ["http": [], "driver": ["address", "writers"], "adapter": ["operations"]]
        guard
            let all = try top.fields(
                "client", valid: ["http", "driver", "address", "writers", "adapter", "operations"]),
            let kind = all.pairs.map(\.key.value).first(where: { kinds[$0] != nil }),
            let fields = try top.fields("client", valid: [kind] + (kinds[kind] ?? []))
        else { throw top.missing("client", "http:, driver: or adapter: under it, or else network: maelstrom") }
        if let node = fields["http"] { return .http(try HTTPInterface(node, of: self, in: top.yaml)) }
        if let name = try fields.text("driver") {
            guard let address = try fields.text("address") else { return try driver(name) }
            let template = try TextTemplate(address, knowing: ["ADDRESS", "HOST", "PORT"] + variablesOfOptions)
            guard template.variables.contains(where: ["ADDRESS", "PORT"].contains) else {
                throw ScenarioError(
                    "address must have $ADDRESS; name running servers with --connect", at: address.place)
            }
            return try driver(name, address: template)
        }
        let (possible, needed) = (service.verbs.all.filter { $0 != .create }, service.verbs.needed)
        let verbs = try fields.words("operations", among: possible.map(\.rawValue)).compactMap(Verb.init) + needed
        return .adapter(
            command: try fields.needed("adapter", "a command").value,
            verbs: (verbs + (verbs.contains(.cas) ? [.create] : [])).uniqued())
    }

    private func leader(_ top: YAMLFields) throws(ScenarioError) -> Leader? {
        if top["leader"]?.scalar != nil {
            let command = try top.needed("leader", "a command").value
            return Leader(question: .command(command), field: nil, name: nil, term: nil)
        }
        guard let fields = try top.fields("leader", valid: ["http", "port", "command", "field", "is", "term"]) else {
            return nil
        }
        let question: Leader.Question
        switch (try fields.text("http"), try fields.text("command")) {
        case (let path?, nil):
            try HTTPInterface.check(path: path)
            let names = ports.map { $0.name.lowercased() }
            let port = try fields.word("port", among: names).flatMap(names.firstIndex)
            question = .http(path: path.value, port: port.map { $0 + 2 } ?? 0)
        case (nil, let command?): question = .command(command.value)
        default: throw ScenarioError("leader needs either http: with a path, or command:", at: fields.place)
        }
        return Leader(
            question: question, field: try fields.text("field").map { JSONPath($0.value) },
            name: try fields.text("is").map { text throws(ScenarioError) in
                try TextTemplate(text, knowing: variablesOfNode)
            },
            term: try fields.text("term").map { JSONPath($0.value) })
    }
}

// A Maelstrom node needs no file: `lin-kv:./raft.py` names its workload and its program.
extension SystemFile {
    private static func workload(in name: String) -> (service: Service, program: String)? {
        Service.workloads.first { name.hasPrefix($0.name + ":") }.map { ($1, String(name.dropFirst($0.count + 1))) }
    }

    private static func node(_ program: String, _ service: Service, source: String) throws(ScenarioError) -> SystemFile
    {
        guard AtomicFile.size(of: program) != nil, access(program, X_OK) == 0 else {
            let reason =
                AtomicFile.exists(program)
                ? "isn't a program; try chmod +x"
                : Int(program) == nil ? "doesn't exist" : "is no file; did you mean --nodes?"
            let advice =
                program.contains(" ")
                ? "; a command with arguments needs a system file, which 'coordbench init maelstrom' writes" : ""
            throw ScenarioError("'\(program)' \(reason)\(advice)", at: .commandLine("--node"))
        }
        let last = program.split(separator: "/").last?.prefix(40) ?? ""
        let name = last.replacing(/[^A-Za-z0-9._-]/, with: "-") + (last.contains(".") ? "" : "-node")
        var file = SystemFile(source: source, folder: ".", name: String(name), service: service)
        (file.promise, file.nodes) = (service.promises[0], 3)
        file.start = "exec " + ShellText.text(of: [program.hasPrefix("/") ? program : "./" + program])
        return file
    }
}
