import LoopbackRuntime
import ProtocolKit
import RESP

/// The facts that an external server reports about itself.
package struct ServerIdentity: Sendable, Hashable {
    /// The name of the program in result rows: `redis`, `valkey`, or one of coordbench's own systems.
    package var system: String
    /// Its version; nil for coordbench's own nodes.
    package var version: String?
    /// The durability of acknowledged writes; nil if the server doesn't report it.
    package var durability: Durability?
    /// Whether a Redis server keeps an append-only file.
    fileprivate var hasLog = false

    /// Servers that identify as Redis for compatibility and also report their own name.
    private static let relatives = ["valkey", "dragonfly", "keydb", "kvrocks"]

    /// All names that such a server may have.
    package static let names = ["redis"] + relatives

    /// Parses the response to `INFO`; nil if it doesn't identify the server.
    init?(facts: [String: String]) {
        if let system = facts["system"], facts["coordbench_wire_version"] != nil {
            self.system = system
            durability = facts["durability"].flatMap(Durability.init)
            return
        }
        let relative = Self.relatives.first { facts["\($0)_version"] != nil || facts["server_name"] == $0 }
        guard relative != nil || facts["redis_version"] != nil else { return nil }
        system = relative ?? "redis"
        version = facts["\(system)_version"] ?? facts["redis_version"]
        hasLog = facts["aof_enabled"] == "1"
        // Only the configuration shows whether a log is synced before a response.
        durability = facts["aof_enabled"] == "0" ? .memory : nil
    }

    /// `redis 7.0.15`
    package var title: String { system + (version.map { " \($0)" } ?? "") }
}

/// The identities of the servers under `--connect`. They are asked for before a run is planned, since rows are named
/// after them.
package struct KnownServers: Sendable {
    private var identities: [String: ServerIdentity] = [:]

    /// No known servers, for plans that aren't run.
    package static let none = KnownServers()

    private init() {}

    /// Creates a set of known identities, keyed by address.
    init(_ identities: [String: ServerIdentity]) { self.identities = identities }

    /// Asks all servers that scenarios name.
    ///
    /// - Throws: ``TrialError`` if one doesn't answer or refuses the login, `RuntimeError` for an invalid address.
    package init(of scenarios: [Scenario], passwords: ServerPasswords) throws {
        for address in scenarios.flatMap(\.matrices).flatMap(\.connect).map(\.value) where identities[address] == nil {
            identities[address] = try Self.ask(address, passwords)
        }
    }

    /// The identity of the server at an address; nil if unknown.
    package subscript(address: String) -> ServerIdentity? { identities[address] }

    private static func ask(_ text: String, _ passwords: ServerPasswords) throws -> ServerIdentity? {
        let address = try ServerAddress(parsing: text).socket(passwords)
        var bare = address
        bare.login = nil
        let connection: ControlConnection
        do throws(RuntimeError) {
            connection = try ControlConnection(to: bare)
        } catch {
            throw TrialError.cannotReach(address: text, reason: "\(error)")
        }
        for command in address.login?.commands ?? [] {
            guard case .error(let line) = try connection.ask(command) else { continue }
            // If the server has no password, any password is fine.
            guard !line.text.contains("without any password") else { continue }
            throw TrialError.refusesLogin(address: text, reason: line.text)
        }
        guard let answer = try? connection.ask(["INFO"]) else { return nil }
        if case .error(let line) = answer, line.text.hasPrefix("NOAUTH") {
            throw TrialError.needsPassword(address: text)
        }
        guard let facts = try? ControlConnection.facts(answer), var identity = ServerIdentity(facts: facts) else {
            return nil
        }
        if identity.hasLog, case .array(let pair)? = try? connection.ask(["CONFIG", "GET", "appendfsync"]),
            pair.count == 2
        {
            identity.durability = pair.last == .bulk("always") ? .synced : .buffered
        }
        return identity
    }
}
