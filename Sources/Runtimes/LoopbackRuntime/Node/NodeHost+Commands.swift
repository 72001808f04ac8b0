import ByteCoding
import ProtocolKit
import RESP

// Commands that every node answers, whatever its service.

extension NodeHost {
    /// Answers a built-in command, or replies with `error` if the command isn't one.
    func answer(
        _ command: RESPCommand, of client: ClientConnection, _ sequence: UInt64, or error: CommandError
    ) {
        answer(client, sequence, with: builtIn(command, of: client) ?? .error(Bytes("ERR \(error)")))
    }

    func answer(_ client: ClientConnection, _ sequence: UInt64, with value: RESPValue) {
        var writer = ByteWriter(capacity: 256)
        writer.speaksRESP3 = client.takesNotices
        writer.write(value)
        answer(client, sequence, .raw(writer.bytes()))
    }

    private func builtIn(_ command: RESPCommand, of client: ClientConnection) -> RESPValue? {
        switch command.text(0).uppercased() {
        case "PING" where command.count == 1: return .simple("PONG")
        case "PING", "ECHO": return .bulk(command.bytes(min(1, command.count - 1)))
        case "HELLO": return greet(client, command)
        case "INFO": return .bulk(Bytes(info()))
        case "COMMAND": return .array(command.count == 1 ? keyCommands : [])
        case "CONFIG": return settings(command, isRESP3: client.takesNotices)
        case "CLIENT": return manage(client, command)
        case "CLUSTER": return describeCluster(command)
        case "SELECT":
            return command.count == 2 && command.integer(1) == 0
                ? .ok : .error("ERR DB index is out of range; there is only 0")
        // The client has been admitted.
        case "AUTH", "READONLY", "READWRITE": return .ok
        case "MULTI":
            client.queued = QueuedCommands()
            return .ok
        case "EXEC", "DISCARD": return .error(Bytes("ERR \(command.text(0).uppercased()) without MULTI"))
        case "QUIT":
            client.isClosing = true
            return .ok
        default: return nil
        }
    }

    /// `CONFIG GET`, with the settings that `redis-benchmark` asks for.
    private func settings(_ command: RESPCommand, isRESP3: Bool) -> RESPValue {
        guard command.count > 2, command.matches("GET", at: 1) else {
            return .error("ERR only CONFIG GET is supported")
        }
        let known = [
            ("save", ""), ("appendonly", configuration.durability == .memory ? "no" : "yes"), ("databases", "1"),
        ]
        let asked = (2..<command.count).map { command.text($0).lowercased() }
        let found = known.filter { asked.contains($0.0) || asked.contains("*") }
            .flatMap { [RESPValue.bulk(Bytes($0)), .bulk(Bytes($1))] }
        return isRESP3 ? .map(found) : .array(found)
    }

    private func manage(_ client: ClientConnection, _ command: RESPCommand) -> RESPValue {
        switch (command.count > 1 ? command.text(1).uppercased() : "", command.count) {
        case ("SETNAME", 3) where command[2].count <= 256:
            client.name = command.bytes(2)
            return .ok
        case ("GETNAME", 2): return client.name.map { .bulk($0) } ?? .null
        case ("ID", 2): return .integer(Int64(client.id.rawValue))
        case ("SETINFO", 4), ("NO-EVICT", 3), ("NO-TOUCH", 3): return .ok
        default: return .error("ERR unknown subcommand; CLIENT has SETNAME, GETNAME, ID and SETINFO")
        }
    }

    /// `HELLO [version [AUTH name password] [SETNAME name]]`, as in Redis, of a client that has been admitted.
    private func greet(_ client: ClientConnection, _ command: RESPCommand) -> RESPValue {
        if command.count > 1 {
            guard let version = command.integer(1) else {
                return .error("ERR Protocol version is not an integer or out of range")
            }
            guard version == 2 || version == 3 else { return .error("NOPROTO unsupported protocol version") }
            var place = 2
            while place < command.count {
                let length = command.matches("AUTH", at: place) ? 3 : command.matches("SETNAME", at: place) ? 2 : .max
                guard length <= command.count - place else {
                    return .error(Bytes("ERR Syntax error in HELLO option '\(command.text(place).prefix(128))'"))
                }
                place += length
            }
            client.takesNotices = version == 3
            client.channel.outbound.speaksRESP3 = version == 3
        }
        let facts: [RESPValue] = [
            .bulk("server"), .bulk("coordbench"), .bulk("version"), .bulk("1.0.0"),
            .bulk("proto"), .integer(client.takesNotices ? 3 : 2), .bulk("id"), .integer(Int64(client.id.rawValue)),
            .bulk("mode"), .bulk(peers.count > 1 ? "cluster" : "standalone"),
            .bulk("role"), .bulk(status.isLeader ? "master" : "replica"), .bulk("modules"), .array([]),
        ]
        return client.takesNotices ? .map(facts) : .array(facts)
    }
}
