import ByteCoding
import Deployments
import LoopbackRuntime
import Measurement
import RESP

/// A blocking connection to a server of the Redis protocol that is made when needed, and again after a failure.
final class RedisLine {
    enum WriteFailure: Error { case unsent, refused, unanswered }

    private let socket: SocketAddress
    private var connection: ControlConnection?

    init(_ socket: SocketAddress) { self.socket = socket }

    /// Sends commands in one write, and returns their answers.
    func ask(_ commands: [[String]]) throws -> [RESPValue] {
        // A late answer would be taken for the next one, so only a connection that has answered is kept.
        let open = try connection.take() ?? ControlConnection(to: socket)
        let answers = try open.pipeline(commands)
        connection = open
        return answers
    }

    func set(_ key: String, to value: String) -> Result<Void, WriteFailure> {
        if connection == nil { connection = try? ControlConnection(to: socket) }
        guard connection != nil else { return .failure(.unsent) }
        guard let answers = try? ask([["SET", key, value]]) else { return .failure(.unanswered) }
        return answers == [.simple("OK")] ? .success(()) : .failure(.refused)
    }

    /// Deletes a key. The server may have closed the kept connection, so that gets a second try.
    func delete(_ key: String) throws {
        let first = connection == nil ? nil : try? ask([["DEL", key]])
        guard case .integer? = try (first ?? ask([["DEL", key]])).first else {
            throw DeploymentError("\(socket) has refused to delete it")
        }
    }
}

extension ControlConnection {
    /// Sends commands in one write, and returns their answers.
    func pipeline(_ commands: [[String]]) throws -> [RESPValue] {
        var writer = ByteWriter(capacity: 256)
        for command in commands {
            writer.writeArrayHeader(command.count)
            for word in command { writer.writeBulk(Bytes(word)) }
        }
        let deadline = MonotonicClock.now() + Self.usualNanoseconds
        try send(&writer, until: deadline)
        return try commands.map { _ in try receive(until: deadline) }
    }
}
