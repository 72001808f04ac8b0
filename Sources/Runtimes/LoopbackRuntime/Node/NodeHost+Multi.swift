import ByteCoding
import ProtocolKit
import RESP

/// The commands that a client has sent since `MULTI`.
///
/// Client libraries wrap a pipeline in `MULTI` and `EXEC` by default. `EXEC` submits the commands in their order, as if
/// they had been pipelined. They are no transaction: each succeeds or fails by itself.
struct QueuedCommands {
    static let mostBytes = 16 << 20

    /// The commands as they were sent.
    var bytes: [UInt8] = []
    var count = 0
    /// Whether a command was refused, so that none will be submitted.
    var isAborted = false
}

extension NodeHost {
    /// Takes the first `bytes` of a client's input, which are a command after `MULTI`.
    @inline(never)
    func queue(_ command: RESPCommand, bytes: Int, of client: ClientConnection) {
        guard var queued = client.queued.take() else { return }
        let sent = client.channel.inbound.readable.prefix(bytes)
        var reply = RESPValue.simple("QUEUED")
        if command.matches("EXEC"), !queued.isAborted {
            client.channel.inbound.consume(bytes)
            return submit(queued, of: client)
        } else if command.matches("EXEC") {
            reply = .error("EXECABORT Transaction discarded because of previous errors.")
        } else if command.matches("DISCARD") {
            reply = .ok
        } else if let reason = obstacle(to: command, after: queued.bytes.count + bytes) {
            reply = .error(Bytes("ERR \(reason)"))
            client.queued = QueuedCommands(isAborted: true)
        } else {
            if !queued.isAborted { queued.bytes += sent }
            queued.count += 1
            client.queued = queued
        }
        client.channel.inbound.consume(bytes)
        answer(client, client.beginRequest(), with: reply)
    }

    private func obstacle(to command: RESPCommand, after bytes: Int) -> String? {
        if bytes > QueuedCommands.mostBytes {
            return "more than \(QueuedCommands.mostBytes >> 20) MiB of commands since MULTI"
        }
        if command.matches("MULTI") { return "MULTI calls can not be nested" }
        if command.matches("PING") || command.matches("ECHO") { return nil }
        return objection(to: command).map { "\($0) (within MULTI, which takes only the commands of the service)" }
    }

    /// Answers with the header of an array, and puts the commands before the rest of the input. Their own answers then
    /// become the array's elements.
    private func submit(_ queued: QueuedCommands, of client: ClientConnection) {
        let sequence = client.beginRequest()
        client.endOfExec = sequence + 1 + UInt64(queued.count)
        answer(client, sequence, .raw(Bytes("*\(queued.count)\r\n")))
        var input = ByteWriter(capacity: max(4096, queued.bytes.count + client.channel.inbound.count))
        queued.bytes.withUnsafeBytes { input.write(raw: $0) }
        input.write(raw: client.channel.inbound.readable)
        client.channel.inbound = input
    }
}
