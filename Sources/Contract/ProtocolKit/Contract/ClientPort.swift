import ByteCoding
import RESP

/// A request as it travels on the client port: one RESP command.
public protocol ClientRequest: Sendable {
    /// Parses a command. If this throws, the client gets the error and the connection stays open.
    init(_ command: RESPCommand) throws(CommandError)
    /// Appends the command.
    func encode(into writer: inout ByteWriter)
}

/// A request type that wraps a service's requests and may add its own. The replica receives all of them; the state
/// machine sees only the service's.
public protocol RequestEnvelope: ClientRequest {
    /// The service's requests.
    associatedtype Content: ClientRequest
    /// A request of the service.
    init(carrying content: Content)
}

/// A response as it travels on the client port: one RESP value.
public protocol ClientResponse: Sendable {
    /// Creates a response that says why the node can't serve the request.
    static func refusal(_ refusal: Refusal) -> Self
    /// The refusal, or nil for a regular response.
    var refusal: Refusal? { get }
    /// Reads a value that is not one of ``Refusal``'s errors; nil when it can't be this service's answer.
    init?(_ value: RESPValue)
    /// Appends the value; never called on a refusal.
    func encode(into writer: inout ByteWriter)
    /// Bytes of the stored values that the response refers to; 0 if it is always short.
    var valueBytes: Int { get }
}

extension ClientResponse {
    /// By default responses are short.
    @inlinable
    public var valueBytes: Int { 0 }
}

/// The reason why a node didn't serve a request. A refused request has no effect.
public enum Refusal: Hashable, Sendable {
    /// Ask this node instead.
    case redirect(NodeID)
    /// The node knows no leader at the moment.
    case noLeader
    /// Too many requests are in flight; try again later.
    case overloaded
    /// The client's session has expired.
    case sessionExpired
    /// The request is invalid for the given reason.
    case rejected(String)
}

extension Refusal {
    /// Appends the RESP error: `MOVED` in the form of Redis Cluster, whose slot number carries the node.
    ///
    /// - Parameter address: `host:port` of a node's client port.
    public func encode(into writer: inout ByteWriter, address: (NodeID) -> String?) {
        switch self {
        case .redirect(let node):
            if let address = address(node) {
                writer.writeError("MOVED \(node) \(address)")
            } else {
                writer.writeError("CLUSTERDOWN the leader's address is not known, try again")
            }
        case .noLeader: writer.writeError("CLUSTERDOWN no leader at the moment, try again")
        case .overloaded: writer.writeError("BUSY too many requests under way, try again")
        case .sessionExpired: writer.writeError("SESSIONEXPIRED the session has expired, open a new one")
        case .rejected(let reason): writer.writeError("ERR \(reason)")
        }
    }

    /// Reads a RESP error line.
    public init(errorLine: Bytes) {
        // Compares bytes, because making strings would dominate the cost of a refusal.
        let (word, rest) = Self.firstWord(of: errorLine)
        if word.spells("CLUSTERDOWN") {
            self = .noLeader
        } else if word.spells("MOVED"), let node = UInt32(Self.firstWord(of: rest).word.text) {
            self = .redirect(NodeID(node))
        } else if word.spells("BUSY") {
            self = .overloaded
        } else if word.spells("SESSIONEXPIRED") {
            self = .sessionExpired
        } else {
            self = .rejected((word.spells("ERR") ? rest : errorLine).text)
        }
    }

    /// Whether an error of an outside server shows that the command had no effect. A proxy may answer with any other
    /// error after it has passed the command on.
    package static func showsNoEffect(_ line: String) -> Bool {
        let kinds = ["OOM", "NOPERM", "NOAUTH", "WRONGTYPE", "MISCONF", "CROSSSLOT"] + passingErrors
        return kinds.contains(String(line.prefix { $0 != " " })) || line.hasPrefix("ERR unknown command")
    }

    /// The errors with which Redis refuses a command that another server, or a later attempt, may serve.
    package static let passingErrors = [
        "MOVED", "ASK", "READONLY", "LOADING", "MASTERDOWN", "CLUSTERDOWN", "TRYAGAIN", "NOREPLICAS", "BUSY",
    ]

    /// Splits a line at its first space.
    private static func firstWord(of line: Bytes) -> (word: Bytes, rest: Bytes) {
        let count = line.withUnsafeBytes { $0.firstIndex(of: UInt8(ascii: " ")) ?? $0.count }
        return (line[0..<count], line[min(count + 1, line.count)..<line.count])
    }
}

/// Why a command isn't a request of this service.
public enum CommandError: Error, Hashable, Sendable {
    /// The service has no such command.
    case unknownCommand(String)
    /// The command takes other arguments.
    case wrongArguments(usage: StaticString)
    /// An argument isn't an integer in range.
    case notAnInteger(argument: StaticString)
    /// A key or value is too long.
    case tooLong(what: StaticString, limit: Int)
    /// The operation is unsupported; the text says what is supported.
    case unsupported(StaticString)

    /// Equal descriptions.
    public static func == (left: CommandError, right: CommandError) -> Bool { left.description == right.description }
    /// Hashes the description.
    public func hash(into hasher: inout Hasher) { hasher.combine(description) }
}

extension CommandError: CustomStringConvertible {
    /// The text after `ERR`.
    public var description: String {
        switch self {
        case .unknownCommand(let name): "unknown command '\(name.prefix(128))'"
        case .wrongArguments(let usage): "wrong number of arguments: \(usage)"
        case .notAnInteger(let argument): "\(argument) is not an integer or out of range"
        case .tooLong(let what, let limit): "\(what) is longer than \(limit) bytes"
        case .unsupported(let reason): "\(reason)"
        }
    }
}

extension Bytes {
    fileprivate func spells(_ word: StaticString) -> Bool {
        equals(UnsafeRawBufferPointer(start: word.utf8Start, count: word.utf8CodeUnitCount))
    }
}
