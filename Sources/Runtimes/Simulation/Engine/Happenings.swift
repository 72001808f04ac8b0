import ByteCoding
import ProtocolKit

/// An event at a node: an `Input` whose contents are still bytes. The rare, large ones are boxed.
@usableFromInline
enum NodeEvent {
    indirect case start(Recovery)
    case message(Bytes, from: NodeID)
    case request(Bytes, RequestToken)
    case clientGone(ConnectionID)
    case timer(TimerID)
    case linkUp(NodeID)
    case linkDown(NodeID)
    case persisted(through: Ticket)
    indirect case snapshotRead(SnapshotPart)
    case passEnded
}

/// An event at a client: a `ClientInput` whose contents are still bytes.
@usableFromInline
enum ClientEvent {
    case start(seed: UInt64)
    case invoke(NextOperation, user: Int)
    case response(Bytes, to: RequestID, from: NodeID)
    case notice(Bytes, from: NodeID)
    case connected(NodeID)
    case unreachable(NodeID)
    case disconnected(NodeID)
    case timer(TimerID)
}

/// An event that waits for its node's next pass.
struct Arrival {
    var event: NodeEvent
    var cause: Cause
    /// For a timer, the generation that fired; for a link, the connection's epoch.
    var generation: UInt32
}

/// A message from a node to another or to a client.
@usableFromInline
enum Saying {
    case message(Bytes, to: NodeID, isOverhead: Bool)
    case reply(Bytes, to: RequestToken)
    case notice(Bytes, to: ConnectionID)
}

/// A message that leaves once a ticket is durable.
struct Held {
    var saying: Saying
    var ticket: UInt64
    var cause: Cause
}

struct Flight {
    var message: Bytes
    var from: Int
    /// The epoch of the connection that carries the message; nil if it isn't tied to a connection.
    var epoch: UInt32?
    var cause: Cause
    var sent: UInt64
}

/// A request, response or notice on its way.
struct ClientFlight {
    /// Its slot in ``Engine/contents``. As a field, the bytes would be retained whenever a flight is moved.
    var content: UInt32
    /// The ID of the request; nil for a notice.
    var id: RequestID?
    var connection: Int
    var cause: Cause
}
