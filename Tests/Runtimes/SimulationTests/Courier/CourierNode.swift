import ByteCoding

@testable import ProtocolKit

/// Stores marks, and halts if a link duplicates, loses or reorders messages.
struct CourierNode: ProtocolNode, Sendable {
    typealias Message = LinkMessage<Parcel>
    typealias Request = MarkRequest
    typealias Response = MarkResponse

    let id: NodeID
    let peers: [NodeID]
    let mutation: String?
    let hasLayer: Bool

    var links: ReliableLinks<Parcel>
    var incarnation = UInt64(0)
    var marks: [UInt64] = []
    var next = UInt64(0)
    var adds: [(mark: UInt64, missing: Int, token: RequestToken)] = []
    /// How many parcels each node was sent, and the last that came from it.
    var sent: [UInt64]
    var last: [(start: UInt64, number: UInt64)?]

    init(id: NodeID, peers: [NodeID], mutation: String?, hasLayer: Bool) {
        self.id = id
        self.peers = peers
        self.mutation = mutation
        self.hasLayer = hasLayer
        links = ReliableLinks(nodes: peers.count + 1, incarnation: 0, timer: TimerID(7))
        sent = Array(repeating: 0, count: peers.count + 1)
        last = Array(repeating: nil, count: peers.count + 1)
    }

    var status: NodeStatus { NodeStatus(role: "keeper", isLeader: false, facts: [("marks", "\(marks.count)")]) }

    mutating func step(_ input: Input<CourierNode>, at now: Now, effects: inout Effects<CourierNode>) {
        if let (parcel, peer) = receive(input, now, &effects) { take(parcel, from: peer, now, &effects) }
        switch input {
        case .start(let recovery): start(recovery, now, &effects)
        case .request(let request, let token): answer(request, token, now, &effects)
        case .clientGone(let connection): adds.removeAll { $0.token.connection == connection }
        case .passEnded: if hasLayer { links.endPass(effects: &effects) }
        default: break
        }
    }

    private mutating func receive(
        _ input: Input<CourierNode>, _ now: Now, _ effects: inout Effects<CourierNode>
    ) -> (Parcel, NodeID)? {
        if mutation == "never-repeat" {
            switch input {
            case .timer, .linkUp: return nil
            default: break
            }
        }
        let taken = hasLayer ? links.receive(input, at: now, effects: &effects) : nil
        guard !hasLayer || mutation == "take-twice", case .message(let message, let peer) = input else { return taken }
        switch message.purpose {
        case .content(let parcel, _), .repetition(let parcel, _): return (parcel, peer)
        case .acknowledgement: return nil
        }
    }

    private mutating func start(_ recovery: Recovery, _ now: Now, _ effects: inout Effects<CourierNode>) {
        incarnation = recovery.incarnation
        links = ReliableLinks(nodes: peers.count + 1, incarnation: incarnation, timer: TimerID(7))
        marks = recovery.log.map { $0.payload.number }
        // Resend this node's marks, because undelivered ones were lost in the crash.
        for mark in marks where mark >> 56 == UInt64(id.rawValue) { sendToAll(mark, now, &effects) }
    }

    private mutating func answer(
        _ request: MarkRequest, _ token: RequestToken, _ now: Now, _ effects: inout Effects<CourierNode>
    ) {
        guard request.isAdd else {
            return effects.reply(.count(UInt64(marks.count)), to: token, after: effects.lastTicket)
        }
        next += 1
        let mark = UInt64(id.rawValue) << 56 | incarnation << 32 | next
        keep(mark, &effects)
        adds.append((mark, peers.count, token))
        sendToAll(mark, now, &effects)
        settle(mark, by: 0, &effects)
    }

    private mutating func keep(_ mark: UInt64, _ effects: inout Effects<CourierNode>) {
        guard !marks.contains(mark) else { return }
        marks.append(mark)
        effects.append(
            LogRecord(index: LogIndex(UInt64(marks.count)), tag: 0, kind: 1, payload: Bytes([]) + mark))
    }

    private mutating func settle(_ mark: UInt64, by count: Int, _ effects: inout Effects<CourierNode>) {
        guard let place = adds.firstIndex(where: { $0.mark == mark }) else { return }
        adds[place].missing -= count
        if adds[place].missing == 0 {
            effects.reply(.count(1), to: adds.remove(at: place).token, after: effects.lastTicket)
        }
    }

    private mutating func sendToAll(_ mark: UInt64, _ now: Now, _ effects: inout Effects<CourierNode>) {
        // A mark that the others have mustn't be lost here.
        for peer in peers { send(mark, isAnswer: false, to: peer, after: effects.lastTicket, now, &effects) }
    }

    private mutating func send(
        _ mark: UInt64, isAnswer: Bool, to peer: NodeID, after ticket: Ticket, _ now: Now,
        _ effects: inout Effects<CourierNode>
    ) {
        sent[Int(peer.rawValue)] += 1
        let parcel = Parcel(start: incarnation, number: sent[Int(peer.rawValue)], isAnswer: isAnswer, mark: mark)
        if hasLayer {
            links.send(parcel, to: peer, after: ticket, at: now, effects: &effects)
        } else {
            // Wait for the last ticket, so that this doesn't overtake messages that wait for the disk.
            effects.send(
                LinkMessage(sender: 0, receiver: 0, .content(parcel, number: 0)), to: peer, after: effects.lastTicket)
        }
    }

    private mutating func take(
        _ parcel: Parcel, from peer: NodeID, _ now: Now, _ effects: inout Effects<CourierNode>
    ) {
        // Numbers from one start of the sender have no gaps; a receiver that has restarted may begin in the middle.
        if let (start, number) = last[Int(peer.rawValue)], parcel.start <= start,
            (parcel.start, parcel.number) != (start, number + 1)
        {
            effects.halt("parcel \(parcel.number) of start \(parcel.start) after \(number) of \(start)")
        }
        last[Int(peer.rawValue)] = (parcel.start, parcel.number)
        guard !parcel.isAnswer else { return settle(parcel.mark, by: 1, &effects) }
        keep(parcel.mark, &effects)
        send(parcel.mark, isAnswer: true, to: peer, after: effects.lastTicket, now, &effects)
    }
}
