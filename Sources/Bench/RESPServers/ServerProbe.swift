import Deployments
import LoadGeneration
import LoopbackRuntime
import RESP

/// The questions that a running server is asked before any load.
package struct ServerProbe {
    /// Where the server was reached, with the login.
    let socket: SocketAddress
    package private(set) var state: ServerState
    /// The connection, logged in; nil if the server is silent, as a stopped one is.
    private(set) var connection: ControlConnection?

    /// Connects, makes sure that the server speaks the Redis protocol, logs in, and reads `INFO`.
    package init(_ text: String, _ passwords: ServerPasswords) throws {
        let (socket, connection) = try Self.connect(text, passwords)
        try self.init(text, socket, connection)
    }

    /// Asks a server that another has named.
    init(at socket: SocketAddress) throws {
        var bare = socket
        bare.login = nil
        try self.init("\(socket)", socket, try ControlConnection(to: bare))
    }

    private init(_ text: String, _ socket: SocketAddress, _ connection: ControlConnection) throws {
        self.socket = socket
        state = ServerState(address: text)
        // The password goes to no server of another kind.
        guard try greet(connection) else {
            state.isSilent = true
            return
        }
        self.connection = connection
        try logIn(connection)
        try readState(connection)
        // A late answer would be taken for the next one.
        if (try? state.learn(connection.pipeline)) == nil { self.connection = try? ControlConnection(to: socket) }
    }

    private static func connect(_ text: String, _ passwords: ServerPasswords) throws -> (
        SocketAddress, ControlConnection
    ) {
        var reasons: [String] = []
        for socket in try passwords.sockets(of: text) {
            var bare = socket
            bare.login = nil
            do throws(RuntimeError) {
                return (socket, try ControlConnection(to: bare))
            } catch {
                reasons.append("\(error)")
            }
        }
        throw TrialError.cannotReach(address: text, reason: reasons.joined(separator: "; "))
    }

    /// Returns whether the server answers.
    private func greet(_ connection: ControlConnection) throws(TrialError) -> Bool {
        let answer: RESPValue
        do throws(RuntimeError) {
            answer = try connection.ask(["PING"])
        } catch {
            if case .noAnswer = error, connection.unread.isEmpty { return false }
            throw .otherProtocol(address: state.address, evidence: Self.evidence(connection.unread))
        }
        if case .error(let line) = answer, line.text.hasPrefix("DENIED") || line.text.contains("max number of clients")
        {
            throw .refusesConnection(address: state.address, reason: shown(line.text))
        }
        return true
    }

    private static func evidence(_ bytes: [UInt8]) -> String {
        guard !bytes.isEmpty else {
            return "it closed the connection without an answer, as a port for TLS does (write rediss://)"
        }
        if bytes.starts(with: [0x15, 0x03]) { return "it answered in TLS; write rediss://" }
        let line = bytes.prefix { $0 != UInt8(ascii: "\r") && $0 != UInt8(ascii: "\n") }
        let isText = line.count > 3 && line.allSatisfy { (0x20..<0x7F).contains($0) }
        return isText ? "it answered '\(String(decoding: line, as: UTF8.self))'" : "it answered with binary data"
    }

    private func logIn(_ connection: ControlConnection) throws {
        for command in socket.login?.commands ?? [] {
            guard case .error(let line) = try connection.ask(command) else { continue }
            // If the server has no password, any password is fine.
            guard !line.text.contains("without any password") else { continue }
            // A Sentinel has no databases, and the number is for its primary.
            if command[0] == "SELECT",
                (try? connection.ask(["HELLO", "2"])).map(ServerState.pairs)?["mode"] == "sentinel"
            {
                continue
            }
            // Before Redis 6 there is no `HELLO`.
            if command[0] == "SELECT", case .array? = try? connection.ask(["SENTINEL", "MASTERS"]) { continue }
            throw TrialError.refusesLogin(address: state.address, reason: shown(line.text))
        }
    }

    private mutating func readState(_ connection: ControlConnection) throws(TrialError) {
        guard let answer = try? connection.ask(["INFO"]) else {
            // A proxy may close the connection for a command that it doesn't know.
            (state.hidesFacts, state.speaksForItself) = (true, false)
            self.connection = try? ControlConnection(to: socket)
            return
        }
        var greeting: [String: String] = [:]
        if case .error(let line) = answer {
            if line.text.hasPrefix("NOAUTH") { throw .needsPassword(address: state.address) }
            // Envoy has this wording. A server that merely speaks the protocol has no memory limit to hide.
            state.speaksForItself = !line.text.contains("unsupported command")
            let hello = state.speaksForItself ? try? connection.ask(["HELLO", "2"]) : nil
            if hello == nil { self.connection = try? ControlConnection(to: socket) }
            greeting = hello.map(ServerState.pairs) ?? [:]
            state.hidesFacts = line.text.hasPrefix("NOPERM") || !state.speaksForItself || greeting["server"] != nil
        }
        state.facts = (try? ControlConnection.facts(answer)) ?? [:]
        if greeting["mode"] == "sentinel" {
            // It holds no data, so it hides nothing that matters.
            state.hidesFacts = false
            state.facts["redis_mode"] = "sentinel"
            state.facts["\(greeting["server"] ?? "redis")_version"] = greeting["version"]
        }
        guard state.facts["coordbench_wire_version"] == nil else { return }
        let role = state.facts["role"] ?? greeting["role"]
        (state.isReplica, state.isPrimary) = (role == "slave" || role == "replica", role == "master")
        guard state.facts["cluster_enabled"] == "1" || greeting["mode"] == "cluster" else { return }
        let cluster = (try? connection.ask(["CLUSTER", "INFO"])).flatMap { try? ControlConnection.facts($0) }
        state.isSharded = cluster?["cluster_size"] != "1"
    }

    private func shown(_ text: String) -> String { ServerLogin.shown(text, login: socket.login) }

    /// The server's product and version; nil if it doesn't say.
    package func identity() -> ServerIdentity? {
        guard var identity = ServerIdentity(facts: state.facts) else { return nil }
        if identity.hasLog, case .array(let pair)? = try? connection?.ask(["CONFIG", "GET", "appendfsync"]),
            pair.count == 2
        {
            identity.durability = pair.last == .bulk("always") ? .synced : .buffered
        }
        return identity
    }

    /// The server that this one sends writers to (`MOVED`), if any.
    ///
    /// - Parameter prefix: the prefix of the load's keys, which no key has yet.
    func redirection(prefix: String) throws -> SocketAddress? {
        // A write that changes nothing. Without an answer, the load will show how its operations end.
        guard case .error(let line)? = try? connection?.ask(["DEL", "\(prefix)none"]) else { return nil }
        let words = line.text.split(separator: " ")
        guard words.count == 3, words[0] == "MOVED" else { return nil }
        var target = try SocketAddress(parsing: String(words[2]))
        target.login = socket.login
        return target
    }
}
