import ByteCoding
import Harness
import ProtocolKit
import RESP
import Systems

/// Makes the targets of every registered system: its messages, requests and answers, a node's recovery from a disk, and
/// a node's steps on inputs in any order.
struct ProtocolTargets: SystemRegistry {
    private(set) var targets: [FuzzTarget] = []
    private var types: Set<ObjectIdentifier> = []

    /// The targets of all systems of this build.
    static let all: [FuzzTarget] = {
        var registry = ProtocolTargets()
        ClusterFamilies.register(in: &registry)
        return registry.targets
    }()

    mutating func add<System: ClusterSystem>(_ system: System.Type) {
        let name = System.descriptor.name
        if System.descriptor.nodeRange.upperBound > 1, System.Node.Message.self != NoPeerMessage.self {
            addOnce(.value("message/\(name)", System.Node.Message.self), of: System.Node.Message.self)
        }
        addOnce(.request("request/\(name)", System.Node.Request.self), of: System.Node.Request.self)
        addOnce(.answer("answer/\(name)", System.Node.Response.self), of: System.Node.Response.self)
        targets.append(
            FuzzTarget("recovery/\(name)") { region throws(FuzzFailure) in
                guard let recovery = SpelledDisk.recovery(region) else { return false }
                var node = ScriptedNode<System>()
                try node.start(recovery)
                return !node.isHalted
            })
        targets.append(
            FuzzTarget("node/\(name)") { region throws(FuzzFailure) in
                var node = ScriptedNode<System>()
                return try node.run(region)
            })
    }

    /// Adds a type's target unless an earlier system has the same type.
    private mutating func addOnce<Value>(_ target: FuzzTarget, of type: Value.Type) {
        if types.insert(ObjectIdentifier(type)).inserted { targets.append(target) }
    }
}

extension FuzzTarget {
    /// A target that parses a RESP command as a service's request.
    static func request<Request: ClientRequest>(_ name: String, _ type: Request.Type) -> FuzzTarget {
        @Sendable func read(_ region: UnsafeRawBufferPointer) -> Request? {
            guard case .command(let command, _)? = unlessRefused({ try RESPCommandParser().parse(region) }) else {
                return nil
            }
            return unlessRefused { try Request(command) }
        }
        return FuzzTarget(name) { region throws(FuzzFailure) in
            guard let request = read(region) else { return false }
            let written = bytes { request.encode(into: &$0) }
            let again = written.withUnsafeBytes { read($0) }
            guard let again, bytes({ again.encode(into: &$0) }) == written else {
                throw FuzzFailure("\(request) changed after it was written as '\(written.text)' and read")
            }
            return true
        }
    }

    /// A target that parses a RESP value as a service's response or a refusal.
    static func answer<Response: ClientResponse>(_ name: String, _ type: Response.Type) -> FuzzTarget {
        @Sendable func read(_ region: UnsafeRawBufferPointer) -> Response? {
            guard case (let value, _)?? = unlessRefused({ try RESPValue.parse(region) }) else { return nil }
            if case .error(let line) = value { return .refusal(Refusal(errorLine: line)) }
            return Response(value)
        }
        return FuzzTarget(name) { region throws(FuzzFailure) in
            guard let response = read(region) else { return false }
            let written = bytes(of: response)
            let again = written.withUnsafeBytes { read($0) }
            guard let again, bytes(of: again) == written else {
                throw FuzzFailure("\(response) changed after it was written as '\(written.text)' and read")
            }
            return true
        }
    }

    /// An answer as the client port writes it.
    static func bytes<Response: ClientResponse>(of response: Response) -> Bytes {
        bytes { writer in
            if let refusal = response.refusal {
                refusal.encode(into: &writer) { _ in "127.0.0.1:7000" }
            } else {
                response.encode(into: &writer)
            }
        }
    }

    private static func bytes(_ write: (inout ByteWriter) -> Void) -> Bytes {
        var writer = ByteWriter(capacity: 256)
        write(&writer)
        return writer.bytes()
    }
}
