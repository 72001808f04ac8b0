import ByteCoding
import ProtocolKit
import RESP

// Commands that every node answers, whatever its service.

extension NodeHost {
    /// Answers a built-in command, or replies with `error` if the command isn't one.
    func answer(
        _ command: RESPCommand, of client: ClientConnection, _ sequence: UInt64, or error: CommandError
    ) {
        var writer = ByteWriter(capacity: 256)
        switch command.text(0).uppercased() {
        case "PING" where command.count == 1: writer.writeSimple("PONG")
        case "PING", "ECHO": writer.writeBulk(command.bytes(min(1, command.count - 1)))
        case "HELLO": writer.write(greet(client, command))
        case "INFO": writer.writeBulk(Bytes(info()))
        case "COMMAND", "CONFIG": writer.writeArrayHeader(0)
        case "CLIENT", "SELECT", "READONLY", "READWRITE": writer.writeSimple("OK")
        case "QUIT":
            writer.writeSimple("OK")
            client.isClosing = true
        default: writer.writeError("ERR \(error)")
        }
        answer(client, sequence, .raw(writer.bytes()))
    }

    /// `HELLO [version [AUTH name password] [SETNAME name]]`, as in Redis. There are no users, so any password is
    /// accepted.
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
