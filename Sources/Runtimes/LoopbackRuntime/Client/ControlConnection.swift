import ByteCoding
import Glibc
import Measurement
import RESP

/// A blocking connection to a client port, for querying a node's status. Never used on a loop.
public final class ControlConnection {
    private let fd: Int32
    private var inbound = ByteWriter(capacity: 16 << 10)

    /// The default timeout for connecting and for each response.
    public static let usualNanoseconds: UInt64 = 2_000_000_000

    /// Connects with a timeout.
    public convenience init(
        to address: SocketAddress, timeoutNanoseconds: UInt64 = ControlConnection.usualNanoseconds
    ) throws(RuntimeError) {
        try self.init(to: address, patience: Patience(nanoseconds: timeoutNanoseconds))
    }

    /// Connects, giving up when `patience` expires or is cancelled.
    public init(to address: SocketAddress, patience: Patience) throws(RuntimeError) {
        fd = try Socket.connect(to: address)
        // From here on a throw runs `deinit`, which closes the socket.
        try wait(for: Int16(POLLOUT), patience, what: "connect to \(address)")
        let failure = Socket.pendingError(fd)
        guard failure == 0 else {
            throw RuntimeError.socket(call: "connect to \(address)", reason: String(cString: strerror(failure)))
        }
        for command in address.login?.commands ?? [] {
            try send(command, patience)
            // A refused login shows up in the responses to later commands.
            _ = try receive(patience)
        }
    }

    deinit {
        close(fd)
    }

    /// The start of what has arrived and wasn't an answer.
    package var unread: [UInt8] { Array(inbound.readable.prefix(80)) }

    private func wait(for events: Int16, _ patience: Patience, what: String) throws(RuntimeError) {
        while true {
            // Read data that has already arrived, even after the deadline.
            var descriptor = pollfd(fd: fd, events: events, revents: 0)
            let ready = poll(&descriptor, 1, patience.isOver ? 0 : patience.pollMilliseconds)
            if ready > 0 { return }
            guard ready == 0 || errno == EINTR else { throw .socket(call: what, reason: Socket.reason()) }
            if patience.isOver { throw .noAnswer(call: what) }
        }
    }

    /// Sends a command and waits for its answer.
    public func ask(
        _ arguments: [String], timeoutNanoseconds: UInt64 = ControlConnection.usualNanoseconds
    ) throws(RuntimeError) -> RESPValue {
        let patience = Patience(nanoseconds: timeoutNanoseconds)
        try send(arguments, patience)
        return try receive(patience)
    }

    private func send(_ arguments: [String], _ patience: Patience) throws(RuntimeError) {
        var writer = ByteWriter(capacity: 256)
        writer.writeArrayHeader(arguments.count)
        for argument in arguments { writer.writeBulk(Bytes(argument)) }
        try send(&writer, patience)
    }

    /// Sends raw bytes. Responses that arrive meanwhile are buffered, so that a server applying back-pressure can
    /// continue. Tests of back-pressure turn this off with `isReading`.
    package func send(
        _ writer: inout ByteWriter, until deadline: UInt64, isReading: Bool = true
    ) throws(RuntimeError) {
        try send(&writer, Patience(until: deadline), isReading: isReading)
    }

    private func send(
        _ writer: inout ByteWriter, _ patience: Patience, isReading: Bool = true
    ) throws(RuntimeError) {
        while !writer.isEmpty {
            let region = writer.readable
            let count = Glibc.send(fd, region.baseAddress, region.count, Int32(MSG_NOSIGNAL))
            if count > 0 {
                writer.consume(count)
            } else if errno == EAGAIN {
                try wait(for: Int16(isReading ? POLLOUT | POLLIN : POLLOUT), patience, what: "send")
                if isReading { try fill(what: "send") }
            } else {
                throw .socket(call: "send", reason: Socket.reason())
            }
        }
    }

    package func receive(until deadline: UInt64) throws(RuntimeError) -> RESPValue {
        try receive(Patience(until: deadline))
    }

    private func receive(_ patience: Patience) throws(RuntimeError) -> RESPValue {
        while true {
            do {
                if let (value, consumed) = try RESPValue.parse(inbound.readable) {
                    inbound.consume(consumed)
                    return value
                }
            } catch {
                throw .malformedAnswer(reason: "\(error)")
            }
            try wait(for: Int16(POLLIN), patience, what: "receive")
            try fill(what: "receive")
        }
    }

    private func fill(what: String) throws(RuntimeError) {
        let count = inbound.fill(64 << 10) { read(fd, $0, 64 << 10) }
        guard count > 0 || (count < 0 && errno == EAGAIN) else {
            throw .socket(call: what, reason: "the connection was closed")
        }
    }

    /// The node's `INFO` as names and values.
    public func info(
        patience: Patience = Patience(nanoseconds: ControlConnection.usualNanoseconds)
    ) throws(RuntimeError) -> [String: String] {
        try send(["INFO"], patience)
        return try Self.facts(try receive(patience))
    }

    /// Queries the `INFO` of several nodes concurrently. A result is nil if the node fails, times out or has no
    /// connection.
    public static func infos(of connections: [ControlConnection?], patience: Patience) -> [[String: String]?] {
        let asked = connections.map { connection in
            (try? connection?.send(["INFO"], patience)) == nil ? nil : connection
        }
        return asked.map { connection in
            (try? connection?.receive(patience)).flatMap { try? facts($0) }
        }
    }

    /// The names and values of an answer to `INFO`.
    package static func facts(_ answer: RESPValue) throws(RuntimeError) -> [String: String] {
        guard case .bulk(let text) = answer else {
            throw .socket(call: "INFO", reason: "not understood by the server")
        }
        var facts: [String: String] = [:]
        let bytes = text.withUnsafeBytes { [UInt8]($0) }
        for line in bytes.split(whereSeparator: { $0 == 0x0A || $0 == 0x0D }) where line.first != UInt8(ascii: "#") {
            guard let colon = line.firstIndex(of: UInt8(ascii: ":")) else { continue }
            facts[String(decoding: line[..<colon], as: UTF8.self)] = String(
                decoding: line[(colon + 1)...], as: UTF8.self)
        }
        return facts
    }
}
