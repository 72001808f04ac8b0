import ByteCoding
import KeyValue
import ProtocolKit
import RESP
import Replication

/// A Dynamo client, which sends each request to a replica of the key or to any node.
///
/// With version vectors, it remembers each key's context and sends it with the next write (section 4.4). It resolves
/// siblings by returning the latest value.
///
/// A write that may have arrived is never retried, because a duplicate would create a second version.
public struct DynamoClient: RetryingClient {
    public typealias Node = Dynamo
    /// A read, write or deletion.
    public typealias Operation = KeyValueCommand
    public typealias Result = KeyValueResponse

    /// The operations in progress.
    public var requests: RequestTable<DynamoRequest>
    private let number: Int
    /// The position of the client's own node among the members.
    private let preferred: Int
    private let hasContexts: Bool
    /// The ring, if the client routes requests itself.
    private let ring: PreferenceRing?
    /// Until when each node is avoided, on the monotonic clock: it couldn't be reached, or was silent.
    private var avoidedUntil: [UInt64]
    /// Each node's consecutive failures, which determine its backoff.
    private var failures: [UInt64]
    private var seen = SeenContexts()

    /// A client of `members` that times operations out after `timeoutNanoseconds`.
    ///
    /// - Parameter number: the client's index, used to spread clients over a key's replicas.
    public init(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64, options: DynamoOptions,
        routing: DynamoRouting
    ) {
        let sorted = members.sorted()
        requests = RequestTable(members: sorted, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
        self.number = number
        self.preferred = sorted.firstIndex(of: preferred) ?? 0
        hasContexts = options.conflicts == .versionVectors
        ring =
            routing == .client
            ? PreferenceRing.shared(members: sorted, replicas: options.replicas, placement: options.placement) : nil
        avoidedUntil = Array(repeating: 0, count: sorted.count)
        failures = avoidedUntil
    }

    /// Builds the request for a command, including the key's context.
    public func content(for command: KeyValueCommand) throws(OperationError) -> DynamoRequest {
        switch command {
        case .get(let key): DynamoRequest(.get, key: key, context: hasContexts ? Bytes() : nil)
        case .put(let key, let value):
            DynamoRequest(.put, key: key, value: value, context: hasContexts ? seen[key] : nil)
        case .delete(let key): DynamoRequest(.delete, key: key, context: hasContexts ? seen[key] : nil)
        case .compareAndSet, .increment, .append: throw .rejected
        }
    }

    /// Only reads can be retried safely.
    public func isRepeatable(_ request: DynamoRequest) -> Bool { request.kind == .get }

    /// Sends a request to the node that is best to ask now.
    public mutating func send(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>) {
        let server = requests.members[choose(KeyHash.hash(requests[slot].key), now)]
        effects.request(requests[slot], id: requests.sent(slot, to: server), to: server)
    }

    /// Picks the first node that isn't in backoff.
    ///
    /// It tries the key's replicas, starting with the preferred node or at an offset given by the client's number, and
    /// then all nodes. Failing that, it picks the node whose backoff ends first.
    private func choose(_ hash: UInt64, _ now: Now) -> Int {
        if let ring {
            let partition = PreferenceRing.partition(of: hash)
            if ring.isReplica(preferred, of: partition), avoidedUntil[preferred] <= now.monotonic { return preferred }
            for offset in 0..<ring.replicas {
                let node = ring.node(partition, rank: (number + offset) % ring.replicas)
                if avoidedUntil[node] <= now.monotonic { return node }
            }
        }
        for offset in avoidedUntil.indices {
            let node = (preferred + offset) % avoidedUntil.count
            if avoidedUntil[node] <= now.monotonic { return node }
        }
        return avoidedUntil.indices.min { avoidedUntil[$0] < avoidedUntil[$1] } ?? preferred
    }

    /// Ends the operation, or has its request sent to another node.
    public mutating func receive(
        _ response: DynamoResponse, to slot: Int, from server: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        if case .refused(let refusal) = response { return refused(refusal, slot, by: server, now, &effects) }
        if let place = requests.members.firstIndex(of: server) {
            avoidedUntil[place] = 0
            failures[place] = 0
        }
        requests.end(slot, .answered(result(of: response, to: requests[slot])), &effects)
    }

    /// Converts a response to a result, choosing the latest sibling and remembering the context.
    private mutating func result(of response: DynamoResponse, to request: DynamoRequest) -> KeyValueResponse {
        switch response {
        case .done: return .done
        case .value(let value): return .value(value)
        case .absent: return .absent
        case .integer(let count): return .integer(count)
        case .refused(let refusal): return .refused(refusal)
        case .versions(let context, let values):
            if hasContexts { seen.add(context, to: request.key) }
            switch request.kind {
            case .get: return values.first.map { .value($0) } ?? .absent
            case .put: return .done
            case .delete: return .integer(request.context?.isEmpty == false ? 1 : 0)
            }
        }
    }

    /// Avoids a node with exponential backoff, from one to sixteen retry intervals.
    public mutating func turnAway(from server: NodeID, because error: OperationError, _ now: Now) {
        guard let place = requests.members.firstIndex(of: server) else { return }
        avoidedUntil[place] = now.monotonic &+ .milliseconds(20) << failures[place]
        failures[place] = min(failures[place] + 1, 4)
    }
}

/// The contexts of the keys that a client has recently accessed.
private struct SeenContexts: Sendable {
    /// How many keys are remembered.
    private static let limit = 1 << 16
    private var contexts: [Bytes: Bytes] = [:]
    /// The keys in the order in which they came.
    private var order = Fifo<Bytes>()

    /// The context for a write of a key, empty if nothing is remembered.
    subscript(key: Bytes) -> Bytes { contexts[key] ?? Bytes() }

    /// Merges a reply's context into the stored one, because replies may arrive out of order.
    mutating func add(_ context: Bytes, to key: Bytes) {
        guard !context.isEmpty else { return }
        guard let old = contexts[key] else {
            if contexts.count >= Self.limit, let oldest = order.first {
                order.removeFirst()
                contexts[oldest] = nil
            }
            order.append(key)
            contexts[key] = context
            return
        }
        guard old != context, let new = try? VersionVector(decoding: context) else { return }
        guard var joined = try? VersionVector(decoding: old) else { return }
        joined.join(new)
        contexts[key] = joined == new ? context : joined.encoded()
    }
}

/// A client's request to a Dynamo node.
///
/// In the plain form (`GET`, `SET`, `DEL`) any Redis client can ask: a read answers the latest writer's value, and a
/// write replaces what its coordinator holds. In the form with a context (`DYNAMO.GET key`, `DYNAMO.PUT key context
/// value`, `DYNAMO.DEL key context`) answers are an array of the context and the siblings' values, and a write replaces
/// just what its context has seen: the get() and put() of section 4.1 of the Dynamo paper. The context is opaque to
/// clients.
public struct DynamoRequest: Hashable, Sendable {
    /// The operation to perform.
    public enum Kind: UInt8, WireCase, Sendable {
        /// Reads a key.
        case get = 0
        /// Writes a value.
        case put = 1
        /// Removes a key.
        case delete = 2
    }

    /// The operation to perform.
    public let kind: Kind
    /// The key.
    public let key: Bytes
    /// The value to be written.
    public let value: Bytes
    /// The versions that the client has seen, possibly none; nil in the plain form.
    public let context: Bytes?

    /// Creates a request.
    public init(_ kind: Kind, key: Bytes, value: Bytes = Bytes(), context: Bytes? = nil) {
        self.kind = kind
        self.key = key
        self.value = value
        self.context = context
    }
}

extension DynamoRequest: ClientRequest {
    /// Reads a command in either form.
    public init(_ command: RESPCommand) throws(CommandError) {
        if command.matches("GET") {
            guard command.count == 2 else { throw .wrongArguments(usage: "GET key") }
            try self.init(.get, command, context: nil, value: nil)
        } else if command.matches("SET") {
            guard command.count == 3 else { throw .wrongArguments(usage: "SET key value") }
            try self.init(.put, command, context: nil, value: 2)
        } else if command.matches("DEL") {
            guard command.count == 2 else { throw .wrongArguments(usage: "DEL key") }
            try self.init(.delete, command, context: nil, value: nil)
        } else if command.matches("DYNAMO.GET") {
            guard command.count == 2 else { throw .wrongArguments(usage: "DYNAMO.GET key") }
            try self.init(.get, command, context: 0, value: nil)
        } else if command.matches("DYNAMO.PUT") {
            guard command.count == 4 else { throw .wrongArguments(usage: "DYNAMO.PUT key context value") }
            try self.init(.put, command, context: 2, value: 3)
        } else if command.matches("DYNAMO.DEL") {
            guard command.count == 3 else { throw .wrongArguments(usage: "DYNAMO.DEL key context") }
            try self.init(.delete, command, context: 2, value: nil)
        } else {
            throw .unknownCommand(command.text(0))
        }
    }

    /// - Parameter context: the index of the context argument, or 0 for an empty context.
    private init(_ kind: Kind, _ command: RESPCommand, context: Int?, value: Int?) throws(CommandError) {
        guard command[1].count <= KeyValueLimits.keyBytes else {
            throw .tooLong(what: "key", limit: KeyValueLimits.keyBytes)
        }
        guard value.map({ command[$0].count <= KeyValueLimits.valueBytes }) ?? true else {
            throw .tooLong(what: "value", limit: KeyValueLimits.valueBytes)
        }
        guard context.map({ $0 == 0 || command[$0].count <= Self.contextBytes }) ?? true else {
            throw .tooLong(what: "context", limit: Self.contextBytes)
        }
        self.init(
            kind, key: command.bytes(1), value: value.map { command.bytes($0) } ?? Bytes(),
            context: context.map { $0 == 0 ? Bytes() : command.bytes($0) })
    }

    /// Longest context in bytes.
    static let contextBytes = 16 * DynamoLimits.clockEntriesOnWire + 4

    public func encode(into writer: inout ByteWriter) {
        let arguments = 2 + (kind == .put ? 1 : 0) + (context != nil && kind != .get ? 1 : 0)
        writer.writeArrayHeader(arguments)
        switch (kind, context != nil) {
        case (.get, false): writer.writeBulk(literal: "GET")
        case (.put, false): writer.writeBulk(literal: "SET")
        case (.delete, false): writer.writeBulk(literal: "DEL")
        case (.get, true): writer.writeBulk(literal: "DYNAMO.GET")
        case (.put, true): writer.writeBulk(literal: "DYNAMO.PUT")
        case (.delete, true): writer.writeBulk(literal: "DYNAMO.DEL")
        }
        writer.writeBulk(key)
        if let context, kind != .get { writer.writeBulk(context) }
        if kind == .put { writer.writeBulk(value) }
    }
}

extension DynamoRequest {
    /// Appends the form in which nodes forward it.
    func encodeForwarded(into writer: inout ByteWriter) {
        writer.write(kind, key, value, context)
    }

    /// Decodes a forwarded request.
    init(forwardedFrom reader: inout ByteReader) throws(WireError) {
        kind = try reader.read()
        key = try reader.readBytes(limit: KeyValueLimits.keyBytes)
        value = try reader.readBytes(limit: KeyValueLimits.valueBytes)
        context = try reader.readBool() ? try reader.readBytes(limit: Self.contextBytes) : nil
    }
}

/// A Dynamo node's reply to a client.
public enum DynamoResponse: Hashable, Sendable {
    /// A write in the plain form was done.
    case done
    /// The latest writer's value.
    case value(Bytes)
    /// The key is absent.
    case absent
    /// The result of a plain deletion: 1 if the key existed, otherwise 0.
    case integer(Int64)
    /// The new context and the current values, latest first.
    ///
    /// After a write, the values exclude the one just written.
    case versions(context: Bytes, values: [Bytes])
    /// The node didn't serve the request.
    case refused(Refusal)
}

extension DynamoResponse: ClientResponse {
    /// Wraps a refusal.
    public static func refusal(_ refusal: Refusal) -> DynamoResponse { .refused(refusal) }

    public var refusal: Refusal? {
        if case .refused(let refusal) = self { refusal } else { nil }
    }

    /// Bytes of the values that were read.
    public var valueBytes: Int {
        switch self {
        case .value(let bytes): bytes.count
        case .versions(_, let values): values.reduce(0) { $0 + $1.count }
        default: 0
        }
    }

    public init?(_ value: RESPValue) {
        switch value {
        case .simple where value.isOK: self = .done
        case .bulk(let bytes): self = .value(bytes)
        case .null: self = .absent
        case .integer(let number): self = .integer(number)
        case .array(let elements):
            guard case .bulk(let context)? = elements.first else { return nil }
            var values: [Bytes] = []
            for element in elements.dropFirst() {
                guard case .bulk(let bytes) = element else { return nil }
                values.append(bytes)
            }
            self = .versions(context: context, values: values)
        default: return nil
        }
    }

    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .done: writer.writeSimple("OK")
        case .value(let bytes): writer.writeBulk(bytes)
        case .absent: writer.writeNull()
        case .integer(let number): writer.writeInteger(number)
        case .versions(let context, let values):
            writer.writeArrayHeader(1 + values.count)
            writer.writeBulk(context)
            for value in values { writer.writeBulk(value) }
        case .refused: preconditionFailure("refusals are written by the client port")
        }
    }
}

extension DynamoResponse {
    /// Encodes the reply to a forwarded request, in the same format as for a client.
    func encodeForwarded(into writer: inout ByteWriter) {
        if let refusal { refusal.encode(into: &writer) { "\($0)" } } else { encode(into: &writer) }
    }

    /// Decodes the reply to a forwarded request.
    init(forwardedFrom reader: inout ByteReader) throws(WireError) {
        var ahead = reader
        let region = try ahead.readRegion(count: reader.remaining)
        guard let (value, consumed) = try? RESPValue.parse(region) else { throw .invalid(what: "forwarded answer") }
        _ = try reader.readRegion(count: consumed)
        if case .error(let line) = value {
            self = .refused(Refusal(errorLine: line))
        } else if let response = DynamoResponse(value) {
            self = response
        } else {
            throw .invalid(what: "forwarded answer")
        }
    }
}
