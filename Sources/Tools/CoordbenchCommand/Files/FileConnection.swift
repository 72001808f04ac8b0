import ByteCoding
import LoopbackRuntime
import Measurement
import ProtocolKit
import RESP

/// Sends the commands of a file system, one at a time, to the nodes that serve them.
struct FileConnection {
    /// A command wasn't done.
    struct Failure: Error {
        let reason: String
        let status: ExitStatus
    }

    /// How long a command may take, with its redirections and an election.
    private static let patience = UInt64.seconds(30)

    private var address: SocketAddress
    private let password: String?
    private var connection: ControlConnection?

    init(to address: SocketAddress, password: String?) {
        self.address = address
        self.password = password
    }

    /// Returns the answer to a command. Only a command that was refused is sent again.
    ///
    /// - Parameter status: the exit status if a node rejects the command, and isn't just unavailable.
    mutating func ask(_ words: [Bytes], failingWith status: ExitStatus = .usage) throws -> RESPValue {
        let deadline = MonotonicClock.now() + Self.patience
        while true {
            let answer = try exchange(words, until: deadline)
            guard case .error(let line) = answer else { return answer }
            let refusal = Refusal(errorLine: line)
            if case .rejected(let reason) = refusal {
                if reason.hasPrefix("unknown command") {
                    throw Failure(reason: "\(address) doesn't serve a file-system", status: .unavailable)
                }
                let isUnavailable = reason.hasPrefix("unavailable") || reason.hasPrefix("NOAUTH")
                throw Failure(reason: reason, status: isUnavailable ? .unavailable : status)
            }
            guard MonotonicClock.now() + .seconds(1) < deadline else {
                throw Failure(reason: line.text, status: .unavailable)
            }
            if case .redirect = refusal, let target = line.text.split(separator: " ").last {
                (address, connection) = (try SocketAddress(parsing: String(target)), nil)
            }
            Pause.milliseconds(10)
        }
    }

    private mutating func exchange(_ words: [Bytes], until deadline: UInt64) throws -> RESPValue {
        address.login = password.map { ServerLogin(password: $0) }
        let link = try connection ?? ControlConnection(to: address)
        connection = link
        var writer = ByteWriter()
        writer.writeArrayHeader(words.count)
        for word in words { writer.writeBulk(word) }
        do {
            try link.send(&writer, until: deadline)
            return try link.receive(until: deadline)
        } catch {
            connection = nil
            throw Failure(reason: "the node at \(address): \(error)", status: .unavailable)
        }
    }

    /// Returns the answer to a command that gives an array of this length.
    mutating func parts(_ words: [Bytes], count: Int) throws -> [RESPValue] {
        let answer = try ask(words)
        guard case .array(let parts) = answer, parts.count == count else { throw Failure(unexpected: answer) }
        return parts
    }

    static func number(_ value: RESPValue) throws -> Int {
        guard case .integer(let number) = value else { throw Failure(unexpected: value) }
        return Int(number)
    }
}

extension FileConnection.Failure {
    init(unexpected answer: RESPValue) {
        switch answer {
        case .null: self.init(reason: "no such file or directory", status: .unreadable)
        case .simple("LEASED"): self.init(reason: "another writer holds its lease", status: .unavailable)
        case .simple("NOLEASE"): self.init(reason: "the lease was lost, or couldn't be had", status: .unavailable)
        default: self.init(reason: "the node's answer isn't one of a file-system", status: .unavailable)
        }
    }
}
