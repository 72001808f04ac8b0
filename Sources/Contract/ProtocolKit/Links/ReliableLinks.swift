import ByteCoding

/// Reliable FIFO links over a network in which connections break and nodes restart. They serve algorithms that assume
/// such links, such as Lamport's mutual exclusion, two-phase commit and chain replication.
///
/// A node stores them, hands them every input first, and ends each pass with ``endPass(effects:)``:
///
///     mutating func step(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>) {
///         if let (message, peer) = links.receive(input, at: now, effects: &effects) { ... }
///         switch input {
///         ...
///         case .passEnded: links.endPass(effects: &effects)
///         }
///     }
///
/// **Guarantees.** As long as neither end restarts, each message is delivered exactly once and in order. A message
/// counts as received once all writes of the pass in which it arrived are durable. If the receiver restarts before
/// that, the message and its successors are redelivered in order, so a receiver with a log may see a message that it
/// has already applied. If the sender restarts, its undelivered messages are lost, and it must resend them from its own
/// log.
///
/// **Implementation.** Messages are numbered from 1 for each pair of incarnations. The receiver accepts only the next
/// number and acknowledges it. The sender retransmits unacknowledged messages on reconnection and after ``interval``.
public struct ReliableLinks<Content: WireCodable & Sendable>: Sendable {
    /// An unacknowledged message, and the ticket that must be durable before it is sent.
    private struct Waiting {
        var content: Content
        var ticket: Ticket
    }

    /// The state of the link to one peer, in both directions.
    private struct Stream {
        /// The peer's incarnation; 0 if unknown.
        var incarnation = UInt64(0)
        /// The messages that aren't acknowledged, in order, from number `acknowledged + 1`.
        var waiting: [Waiting] = []
        var acknowledged = UInt64(0)
        /// The last of the peer's messages that has arrived.
        var received = UInt64(0)
        var owesAcknowledgement = false
        /// When something was last sent or acknowledged, in monotonic nanoseconds.
        var lastProgress = UInt64(0)
    }

    /// How long to wait for an acknowledgement, in nanoseconds.
    public let interval: UInt64
    /// The maximum number of unacknowledged messages per peer.
    public let bound: Int
    private let timer: TimerID
    private let incarnation: UInt64
    private var streams: [Stream]
    private var isTimerSet = false

    /// The links of a node that has just started.
    ///
    /// - Parameters:
    ///   - nodes: number of nodes in the cluster.
    ///   - incarnation: the node's (`Recovery.incarnation`).
    ///   - timer: a timer that the node doesn't use itself.
    ///   - interval: how long to wait for an acknowledgement, in nanoseconds.
    ///   - bound: the maximum number of unacknowledged messages per peer.
    public init(
        nodes: Int, incarnation: UInt64, timer: TimerID, interval: UInt64 = .milliseconds(100), bound: Int = 1 << 16
    ) {
        self.interval = interval
        self.bound = bound
        self.timer = timer
        self.incarnation = incarnation
        streams = Array(repeating: Stream(), count: nodes)
    }

    /// The number of further messages that can be queued for a peer. A node should refuse requests before this runs
    /// out.
    public func room(for peer: NodeID) -> Int { bound - streams[Int(peer.rawValue)].waiting.count }

    /// Sends a message once `after` is durable, following all earlier messages to the peer. The node halts if it
    /// exceeds ``room(for:)``.
    public mutating func send<Node: ProtocolNode>(
        _ content: Content, to peer: NodeID, after ticket: Ticket = .none, at now: Now, effects: inout Effects<Node>
    ) where Node.Message == LinkMessage<Content> {
        let place = Int(peer.rawValue)
        guard room(for: peer) > 0 else {
            return effects.halt("\(bound) messages wait for node \(peer), which doesn't acknowledge them")
        }
        // A message must not overtake one that waits for the disk.
        let last = streams[place].waiting.last?.ticket ?? .none
        streams[place].waiting.append(Waiting(content: content, ticket: max(ticket, last)))
        if streams[place].waiting.count == 1 { streams[place].lastProgress = now.monotonic }
        setTimer(now, &effects)
        guard streams[place].incarnation > 0 else { return }
        transmit(streams[place].waiting.count - 1, to: peer, isRepetition: false, &effects)
    }

    /// Processes an input.
    ///
    /// - Returns: the peer's message that the input delivers, if any.
    public mutating func receive<Node: ProtocolNode>(
        _ input: Input<Node>, at now: Now, effects: inout Effects<Node>
    ) -> (content: Content, from: NodeID)? where Node.Message == LinkMessage<Content> {
        switch input {
        case .message(let message, let peer):
            return receive(message, from: peer, now, &effects).map { ($0, peer) }
        case .linkUp(let peer):
            // Announce this incarnation, and retransmit the messages lost with the last connection.
            streams[Int(peer.rawValue)].owesAcknowledgement = true
            repeatAll(to: peer, now, &effects)
        case .timer(timer):
            isTimerSet = false
            for place in streams.indices where !streams[place].waiting.isEmpty {
                setTimer(now, &effects)
                guard now.monotonic >= streams[place].lastProgress + interval else { continue }
                repeatAll(to: NodeID(UInt32(place)), now, &effects)
            }
        default: break
        }
        return nil
    }

    /// Acknowledges the messages received in a pass, once all writes of that pass are durable.
    public mutating func endPass<Node: ProtocolNode>(
        effects: inout Effects<Node>
    ) where Node.Message == LinkMessage<Content> {
        for place in streams.indices where streams[place].owesAcknowledgement {
            streams[place].owesAcknowledgement = false
            effects.send(
                LinkMessage(
                    sender: incarnation, receiver: streams[place].incarnation,
                    .acknowledgement(through: streams[place].received)),
                to: NodeID(UInt32(place)), after: effects.lastTicket)
        }
    }

    private mutating func receive<Node: ProtocolNode>(
        _ message: LinkMessage<Content>, from peer: NodeID, _ now: Now, _ effects: inout Effects<Node>
    ) -> Content? where Node.Message == LinkMessage<Content> {
        let place = Int(peer.rawValue)
        guard message.sender >= streams[place].incarnation else { return nil }
        if message.sender > streams[place].incarnation {
            // The peer has restarted: both streams begin again.
            streams[place].incarnation = message.sender
            streams[place].acknowledged = 0
            streams[place].received = 0
            repeatAll(to: peer, now, &effects)
        }
        guard message.receiver == incarnation else {
            // The peer doesn't know this incarnation yet.
            streams[place].owesAcknowledgement = true
            return nil
        }
        switch message.purpose {
        case .acknowledgement(let through):
            let known = streams[place].acknowledged
            guard through > known, through - known <= streams[place].waiting.count else { return nil }
            streams[place].waiting.removeFirst(Int(through - known))
            streams[place].acknowledged = through
            streams[place].lastProgress = now.monotonic
            return nil
        case .content(let content, let number), .repetition(let content, let number):
            streams[place].owesAcknowledgement = true
            guard number == streams[place].received + 1 else { return nil }
            streams[place].received = number
            return content
        }
    }

    /// Sends everything that isn't acknowledged. A peer that hasn't been heard from is only asked for its incarnation.
    private mutating func repeatAll<Node: ProtocolNode>(
        to peer: NodeID, _ now: Now, _ effects: inout Effects<Node>
    ) where Node.Message == LinkMessage<Content> {
        let place = Int(peer.rawValue)
        streams[place].lastProgress = now.monotonic
        guard streams[place].incarnation > 0 else {
            streams[place].owesAcknowledgement = true
            return
        }
        for position in streams[place].waiting.indices { transmit(position, to: peer, isRepetition: true, &effects) }
    }

    private func transmit<Node: ProtocolNode>(
        _ position: Int, to peer: NodeID, isRepetition: Bool, _ effects: inout Effects<Node>
    ) where Node.Message == LinkMessage<Content> {
        let stream = streams[Int(peer.rawValue)]
        let (content, number) = (stream.waiting[position].content, stream.acknowledged + UInt64(position) + 1)
        effects.send(
            LinkMessage(
                sender: incarnation, receiver: stream.incarnation,
                isRepetition ? .repetition(content, number: number) : .content(content, number: number)),
            to: peer, after: stream.waiting[position].ticket)
    }

    private mutating func setTimer<Node: ProtocolNode>(_ now: Now, _ effects: inout Effects<Node>) {
        guard !isTimerSet else { return }
        isTimerSet = true
        effects.setTimer(timer, at: now.monotonic + interval)
    }
}
