import ByteCoding
import ProtocolKit

/// A message-passing mutual exclusion algorithm, as one node runs it for one lock.
///
/// It relies on the assumptions of its paper: links are reliable and FIFO, and no node crashes. ``LockMember`` handles
/// links and clients, so a conforming type implements only the paper's rules.
public protocol MutualExclusion: Sendable {
    /// Messages between nodes. Each message carries the time at which it was sent, so a request needs no other
    /// timestamp.
    associatedtype Message: WireCodable & Sendable

    /// Requests the critical section. The node is outside it and has no pending request.
    mutating func request(_ moves: inout Moves<Message>)

    /// The node leaves the critical section.
    mutating func release(_ moves: inout Moves<Message>)

    /// Handles a message from another node.
    ///
    /// - Parameter sender: the node, and when it sent the message.
    mutating func receive(_ message: Message, from sender: Timestamp, _ moves: inout Moves<Message>)
}

/// A Lamport timestamp: a logical time and a node number. The lower node number wins ties, which gives a total order
/// (Lamport 1978).
public struct Timestamp: Hashable, Comparable, Sendable, BitwiseCopyable {
    /// The logical time.
    public var time: UInt64
    /// The node's number.
    public var site: Int

    /// Whether an event comes before another.
    public static func < (left: Timestamp, right: Timestamp) -> Bool {
        (left.time, left.site) < (right.time, right.site)
    }
}

/// A node's moves after one event: the messages that it sends, and whether it enters the critical section.
public struct Moves<Message: Sendable>: Sendable {
    /// The event's time at this node. All messages that are sent because of it carry this time.
    public internal(set) var now: Timestamp
    /// Number of nodes.
    public let sites: Int
    private(set) var messages: [(message: Message, to: Int)] = []
    private(set) var hasEntered = false

    init(site: Int, sites: Int) {
        now = Timestamp(time: 0, site: site)
        self.sites = sites
    }

    mutating func begin(at time: UInt64) {
        now.time = time
        messages.removeAll(keepingCapacity: true)
        hasEntered = false
    }

    /// Sends a message to a node.
    public mutating func send(_ message: Message, to site: Int) { messages.append((message, site)) }

    /// Sends a message to all other nodes.
    public mutating func sendToOthers(_ message: Message) {
        for site in 0..<sites where site != now.site { send(message, to: site) }
    }

    /// Enters the critical section.
    public mutating func enter() { hasEntered = true }
}
