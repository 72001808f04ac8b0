import ByteCoding
import ProtocolKit
import RESP

/// Events of a node of any type. Messages and requests come by ``NodeCalls/takeMessages`` and
/// ``NodeCalls/takeRequests``.
enum NodeEvent {
    case start(Recovery)
    case clientGone(ConnectionID)
    case timer(TimerID)
    case linkUp(NodeID)
    case linkDown(NodeID)
    case persisted(through: Ticket)
    case snapshotRead(SnapshotPart)
    case passEnded
}

/// A host's calls to its node.
///
/// These are closures, formed where the node's type is known. A method of a generic class that is called through a base
/// class or a protocol would never be specialised.
struct NodeCalls {
    /// Steps the node and executes its effects.
    let step: (NodeEvent, NodeHost) -> Void
    /// Steps the node with all complete requests of a client.
    let takeRequests: (ClientConnection, NodeHost) -> Void
    /// Steps the node with all complete messages of a peer.
    let takeMessages: (Channel, NodeID, NodeHost) throws(WireError) -> Void
    /// Sets whether a fault is armed at one of the node's crash points.
    let awaitAtPoints: (Bool) -> Void
    let status: () -> NodeStatus
    /// The counts of the system's own events.
    let ownCounts: () -> [String: UInt64]
    /// Why a command isn't a request of the node's service; nil if it is one.
    let objection: (RESPCommand) -> CommandError?
}

/// A node and its effects: the part of a host that is compiled for each system.
final class HostedNode<Node: ProtocolNode> {
    private var node: Node
    private var effects = Effects<Node>()
    /// Messages, answers and notices that wait for their tickets.
    private var held = DueQueue<Effect<Node>>()

    init(_ node: Node) {
        self.node = node
    }

    var calls: NodeCalls {
        NodeCalls(
            step: { self.step($0, $1) },
            takeRequests: { self.takeRequests(of: $0, $1) },
            takeMessages: { (channel, peer, host) throws(WireError) in
                try self.takeMessages(on: channel, from: peer, host)
            },
            awaitAtPoints: { self.effects.isAwaitedAtPoints = $0 },
            status: { self.node.status }, ownCounts: { self.effects.ownCounts }, objection: { Self.objection(to: $0) })
    }

    private static func objection(to command: RESPCommand) -> CommandError? {
        do throws(CommandError) {
            _ = try Node.Request(command)
            return nil
        } catch {
            return error
        }
    }

    private func step(_ event: NodeEvent, _ host: NodeHost) {
        let input: Input<Node>
        switch event {
        case .start(let recovery): input = .start(recovery)
        case .clientGone(let connection): input = .clientGone(connection)
        case .timer(let timer): input = .timer(timer)
        case .linkUp(let peer): input = .linkUp(peer)
        case .linkDown(let peer): input = .linkDown(peer)
        case .persisted(let ticket):
            while let effect = held.popDue(ticket.rawValue) { effects.list.append(effect) }
            input = .persisted(through: ticket)
        case .snapshotRead(let part): input = .snapshotRead(part)
        case .passEnded: input = .passEnded
        }
        node.step(input, at: host.now, effects: &effects)
        carryOutEffects(host)
    }

    private func takeRequests(of client: ClientConnection, _ host: NodeHost) {
        let now = host.now
        while let command = host.nextCommand(of: client) {
            let token = RequestToken(connection: client.id, sequence: client.beginRequest())
            do throws(CommandError) {
                let request = try Node.Request(command)
                host.hasNewInput = true
                node.step(.request(request, token), at: now, effects: &effects)
            } catch {
                host.answer(command, of: client, token.sequence, or: error)
            }
        }
        carryOutEffects(host)
    }

    private func takeMessages(on channel: Channel, from peer: NodeID, _ host: NodeHost) throws(WireError) {
        let now = host.now
        defer { carryOutEffects(host) }
        while let body = try PeerFrame.next(channel.inbound.readable) {
            var reader = ByteReader(body)
            let message = try Node.Message(from: &reader)
            try reader.expectEnd()
            host.hasNewInput = true
            node.step(.message(message, from: peer), at: now, effects: &effects)
            channel.inbound.consume(PeerFrame.headerBytes + body.count)
        }
    }

    /// Carries out the effects of the steps since the last call.
    private func carryOutEffects(_ host: NodeHost) {
        guard !effects.list.isEmpty else { return }
        var list: [Effect<Node>] = []
        swap(&list, &effects.list)
        // Moved out, not copied: copying and destroying a generic enum costs more than executing most effects.
        list.reverseByMoving()
        while !list.isEmpty { carryOut(list.removeLast(), host) }
        if effects.list.isEmpty { swap(&list, &effects.list) }
        host.issued = effects.lastTicket
        host.isHolding = !held.isEmpty
    }

    @inline(__always)
    private func carryOut(_ effect: consuming Effect<Node>, _ host: NodeHost) {
        // Each case checks its own ticket. Checking it before the switch would copy the whole effect.
        switch consume effect {
        case .send(let message, let peer, let ticket):
            guard ticket <= host.durable else { return hold(.send(message, to: peer, after: ticket), ticket) }
            host.send(message, to: peer, isLinkOverhead: Node.isLinkOverhead(message))
        case .reply(let response, let token, let ticket):
            guard ticket <= host.durable else { return hold(.reply(response, to: token, after: ticket), ticket) }
            host.reply(response, to: token)
        case .notify(let notice, let connection, let ticket):
            guard ticket <= host.durable else { return hold(.notify(notice, connection, after: ticket), ticket) }
            host.notify(notice, to: connection)
        case .reach(let point): host.reach(point)
        case .disconnect(let connection): host.disconnect(connection)
        case .append(let record): host.append(record)
        case .truncateSuffix(let index): host.truncateSuffix(from: index)
        case .discardPrefix(let index): host.discardPrefix(through: index)
        case .writeHardState(let state): host.writeHardState(state)
        case .beginSnapshot(let mark): host.beginSnapshot(mark)
        case .writeSnapshot(let data): host.writeSnapshot(data)
        case .commitSnapshot: host.commitSnapshot()
        case .readSnapshot(let transfer, let offset, let maximumBytes):
            host.readSnapshot(transfer, offset, maximumBytes)
        case .setTimer(let timer, let deadline): host.timers.set(timer, at: deadline)
        case .cancelTimer(let timer): host.timers.cancel(timer)
        case .count(let event, let times): host.counters.events[Int(event.rawValue)] &+= times
        case .halt(let reason): host.halt(reason)
        }
    }

    private func hold(_ effect: consuming Effect<Node>, _ ticket: Ticket) {
        held.append(effect, until: ticket.rawValue)
    }
}
