import Analysis
import Harness
import InputFiles
import Records
import Yams

extension GateCheckReader {
    /// Reads the commands under `servers`, or nil if the check has none.
    func servers() throws(ScenarioError) -> (a: ServerCommand, b: ServerCommand)? {
        guard let (key, node) = pairs.first(where: { $0.key.value == "servers" }) else { return nil }
        let valid = ["a", "b", "start-timeout"]
        let fields = try file.yaml.mapping(node, what: "servers")
        for (key, _) in fields where !valid.contains(key.value) { throw file.yaml.unknown(key, valid: valid) }
        var start = ServerCommand.usualStartNanoseconds
        if let text = try file.yaml.word(fields, "start-timeout") {
            guard let given = Quantity.duration(text), (10_000_000...3_600_000_000_000).contains(given) else {
                let place = fields.first { $0.key.value == "start-timeout" }?.key.place ?? key.place
                throw ScenarioError(
                    "start-timeout can't be '\(text)': a time with its unit, from 10ms to 1h", at: place)
            }
            start = given
        }
        func command(_ side: String) throws(ScenarioError) -> ServerCommand {
            guard let text = try file.yaml.word(fields, side), !text.allSatisfy(\.isWhitespace), !text.contains("\0")
            else {
                throw ScenarioError(
                    "servers needs \(side): with the command that starts side \(side.uppercased()), such as "
                        + "redis-server --bind $HOST --port $PORT --dir \"$DATA\"", at: key.place)
            }
            let folder = Self.folder(of: file.path)
            return ServerCommand(
                title: "side \(side.uppercased())", text: text, folder: (folder.hasPrefix("/") ? "" : "./") + folder,
                startNanoseconds: start)
        }
        return (try command("a"), try command("b"))
    }

    /// Reads the two systems of a paired check, or nil if it names none.
    func sides() throws(ScenarioError) -> (a: PairedCheck.Side, b: PairedCheck.Side)? {
        guard let (key, node) = pairs.first(where: { $0.key.value == "systems" }) else { return nil }
        guard node.mapping != nil, !pairs.contains(where: { $0.key.value == "servers" }) else {
            throw ScenarioError(
                "a paired check has either servers:, or systems: {a: base/mine.yaml, b: mine.yaml}", at: key.place)
        }
        let fields = try file.yaml.mapping(node, what: "systems")
        for (key, _) in fields where !["a", "b"].contains(key.value) {
            throw file.yaml.unknown(key, valid: ["a", "b"])
        }
        func side(_ name: String) throws(ScenarioError) -> PairedCheck.Side {
            let text = try file.yaml.word(fields, name).map {
                NamedFile(Placed($0, at: key.place), of: .systems, prefersOwnFolder: true).text
            }
            guard let text, let scenario = try scenario(of: text) else {
                throw ScenarioError("systems needs \(name): with a system or its file", at: key.place)
            }
            return (text.value, scenario)
        }
        return (try side("a"), try side("b"))
    }

    func aim(_ scenario: inout Scenario, at system: Placed<String>) throws(ScenarioError) {
        for index in scenario.matrices.indices {
            if let named = scenario.matrices[index].systems.first {
                throw ScenarioError("the check's systems: names both sides; leave this out", at: named.place)
            }
            try scenario.matrices[index].set(.systems, to: [system])
        }
    }

    /// Aims a scenario at the servers that the check starts.
    func aimAtServers(_ scenario: inout Scenario) throws(ScenarioError) {
        for index in scenario.matrices.indices {
            let matrix = scenario.matrices[index]
            if let address = matrix.connect.first {
                throw ScenarioError("connect: and servers: exclude each other", at: address.place)
            }
            let idle = [("nodes", matrix.nodes.first?.place), ("durability", matrix.durability.first?.place)]
            for case (let name, let place?) in idle {
                throw ScenarioError("\(name) has no effect on these servers; set it in their commands", at: place)
            }
            scenario.matrices[index].connect = [Placed(ServerCommand.address, at: place)]
        }
    }
}
