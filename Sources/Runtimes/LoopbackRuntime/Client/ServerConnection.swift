import ByteCoding
import ProtocolKit
import RESP

/// A client's connection to one server, with the requests that wait for their answers.
final class ServerConnection {
    let channel: Channel
    private var awaiting = Fifo<RequestID>()
    var isDirty = false
    var isUp = false
    /// Whether the server has sent an error in place of serving the connection.
    private(set) var isDismissed = false
    /// The number of handshake responses still expected.
    private var greetings = 0
    /// Called with an error that answers no request of a client, as when a server takes no more connections.
    var onStrayError: (Bytes) -> Void = { _ in }

    /// - Parameters:
    ///   - login: the login that the server wants first.
    ///   - takesNotices: asks the server to speak RESP3. A server that can't answers with an error, and sends no
    ///     notices.
    init(channel: Channel, login: ServerLogin?, takesNotices: Bool) {
        self.channel = channel
        for command in login?.commands ?? [] {
            greetings += 1
            channel.outbound.writeArrayHeader(command.count)
            for word in command { channel.outbound.writeBulk(Bytes(word)) }
        }
        guard takesNotices else { return }
        greetings += 1
        channel.outbound.write(literal: "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n")
    }

    @inline(__always)
    func send(_ request: some ClientRequest, _ id: RequestID) {
        awaiting.append(id)
        request.encode(into: &channel.outbound)
    }

    /// Consumes the next response if it is `OK`, the answer to most writes, and returns its request.
    @inline(__always)
    func nextOK() -> RequestID? {
        let answers = channel.inbound.readable
        guard answers.count >= 5, answers.loadUnaligned(as: UInt32.self).littleEndian == 0x0D4B_4F2B,
            answers[4] == 0x0A,
            greetings == 0, channel.isOpen, let request = awaiting.popFirst()
        else { return nil }
        channel.inbound.consume(5)
        return request
    }

    /// Returns the next response with its request, or the next notice without a request.
    @inline(__always)
    func next(_ limits: RESPLimits) throws(RESPError) -> (value: RESPValue, request: RequestID?)? {
        while channel.isOpen, let (value, consumed) = try RESPValue.parse(channel.inbound.readable, limits: limits) {
            channel.inbound.consume(consumed)
            if case .push(let elements) = value {
                if elements.count == 2, elements[0] == .bulk("notice") { return (elements[1], nil) }
            } else if greetings > 0 {
                greetings -= 1
                noteIfError(value)
            } else if let request = awaiting.popFirst() {
                return (value, request)
            } else {
                noteIfError(value)
                if case .error = value { isDismissed = true }
                throw .invalidNumber
            }
        }
        return nil
    }

    @inline(never)
    private func noteIfError(_ value: RESPValue) {
        guard case .error(let line) = value else { return }
        // A server needn't know RESP3, and needn't have the password that every server is given.
        let text = line.text
        if !["NOPROTO", "unknown command", "without any password"].contains(where: { text.contains($0) }) {
            onStrayError(line)
        }
    }
}
