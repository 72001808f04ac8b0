import KeyValue
import ProtocolKit

/// An operation that a ``PartitionClient`` performs by one request at a time.
public protocol PartitionCall: Sendable {
    /// The type of the operations that users invoke.
    associatedtype Operation: Sendable
    /// The type of the results that users receive.
    associatedtype Result: Sendable

    /// Begins an operation.
    init(_ operation: Operation)
    /// The next request.
    var request: DatabaseRequest { get }
    /// Takes an answer other than a refusal, and returns how the operation ends; nil if it has another request.
    mutating func receive(_ response: DatabaseResponse) -> Completion<Result>?
}

/// A client that sends each request to the leader of its partition.
///
/// A node that doesn't lead the partition redirects. The client then also asks it for the catalogue, at most ten times a
/// second. A stale copy costs redirects, and never a wrong answer: a partition checks its range when it applies a command.
public struct PartitionClient<Call: PartitionCall>: RetryingClient {
    public typealias Node = DatabaseNode
    public typealias Operation = Call.Operation
    public typealias Result = Call.Result

    /// An operation in flight.
    public struct Content: Sendable {
        var call: Call
        var redirects = 0
    }

    private static var refreshPause: UInt64 { .milliseconds(100) }

    public var requests: RequestTable<Content>
    private(set) var routes: Routes
    private var refreshedAt: UInt64?

    init(members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) {
        requests = RequestTable(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
        routes = Routes(nodes: members.count, first: preferred)
    }

    /// Begins an operation.
    public func content(for operation: Operation) -> Content { Content(call: Call(operation)) }

    /// Whether the request only reads, or may be applied twice.
    public func isRepeatable(_ content: Content) -> Bool { content.call.request.isRepeatable }

    /// Sends a request to the presumed leader of its partition.
    public mutating func send(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>) {
        let request = requests[slot].call.request
        let server = routes.node(for: request)
        if routes.isEmpty { refresh(from: server, now, &effects) }
        effects.request(request, id: requests.sent(slot, to: server), to: server)
    }

    private mutating func refresh(from server: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>) {
        guard refreshedAt.map({ now.monotonic >= $0 + Self.refreshPause }) ?? true else { return }
        refreshedAt = now.monotonic
        effects.request(DatabaseRequest(.partitions), id: .unlisted, to: server)
    }

    /// Completes the operation, goes on with it, or follows a redirect.
    public mutating func receive(
        _ response: consuming DatabaseResponse, to slot: Int, from server: NodeID, _ now: Now,
        _ effects: inout ClientEffects<Self>
    ) {
        switch response.refusal {
        case nil:
            if case .scattered = response.answer { refresh(from: server, now, &effects) }
            guard let completion = requests[slot].call.receive(response) else { return send(slot, now, &effects) }
            requests.end(slot, completion, &effects)
        case .redirect(let leader)?:
            routes.redirect(requests[slot].call.request, from: server, to: leader)
            refresh(from: server, now, &effects)
            // During an election two nodes may name each other.
            requests[slot].redirects += 1
            requests[slot].redirects % 4 == 0 ? requests.hold(slot, now, &effects) : send(slot, now, &effects)
        case .noLeader?:
            routes.redirect(requests[slot].call.request, from: server, to: nil)
            requests.hold(slot, now, &effects)
        case let refusal?: refused(refusal, slot, by: server, now, &effects)
        }
    }

    /// Takes a node's copy of the catalogue.
    public mutating func receiveUnlisted(
        _ response: DatabaseResponse, from server: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        if case .partitions(let listing) = response.answer { routes.learn(listing) }
    }

    /// Asks other nodes about the partitions of one that is out of reach or silent.
    public mutating func turnAway(from server: NodeID, because error: OperationError, _ now: Now) {
        routes.avoid(server)
    }
}

/// A command on one plain key.
public struct PlainCall: PartitionCall {
    /// The command.
    public let request: DatabaseRequest

    /// Encodes a command.
    public init(_ operation: KeyValueCommand) { request = DatabaseRequest(.plain(KeyValueRequest(operation))) }

    /// The answer is the result.
    public func receive(_ response: DatabaseResponse) -> Completion<KeyValueResponse>? {
        guard case .plain(let result) = response.answer else { return .indeterminate(.malformedAnswer) }
        return .answered(result)
    }
}
