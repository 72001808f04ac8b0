import ProtocolKit

@testable import Consensus

/// Several nodes driven by hand, with time, disks and a network.
///
/// Messages wait until a test delivers or drops them. Writes become durable at the end of each pass, unless the disk is
/// slow.
final class SteppedNetwork<Node: ProtocolNode> {
    /// A message on its way.
    struct Envelope {
        var from: NodeID
        var to: NodeID
        var message: Node.Message
    }

    private var members: [Stepped<Node>?]
    /// The disk that each node starts from.
    var disks: [SteppedDisk]
    /// The messages on their way.
    var network: [Envelope] = []
    /// Every message that was ever sent.
    private(set) var sent: [Envelope] = []
    /// Answers in the order in which they were given.
    private(set) var replies: [(token: RequestToken, response: Node.Response)] = []
    /// The connections that nodes have ended.
    private(set) var ended: [ConnectionID] = []
    private(set) var halts: [String] = []
    var nanoseconds = UInt64.seconds(1_000)
    /// How far each node's wall clock is ahead, in nanoseconds.
    var skew: [Int64]

    private var incarnations: [UInt64]
    private var timers: [[TimerID: UInt64]]
    private var unsentReplies: [[(token: RequestToken, response: Node.Response, ticket: Ticket)]]
    private var slowDisks: Set<Int> = []
    private var cuts: Set<[Int]> = []
    private var sequences: [ConnectionID: UInt64] = [:]
    private let tellsLinks: Bool
    /// Creates a node that hasn't started yet.
    let make: (NodeID) -> Node

    /// Creates `count` nodes that are all down.
    ///
    /// - Parameter tellsLinks: whether to report link changes to nodes and drop messages on links that are down.
    init(_ count: Int, tellsLinks: Bool = false, make: @escaping (_ id: NodeID, _ members: [NodeID]) -> Node) {
        let ids = (0..<UInt32(count)).map(NodeID.init)
        self.make = { make($0, ids) }
        self.tellsLinks = tellsLinks
        members = Array(repeating: nil, count: count)
        disks = Array(repeating: SteppedDisk(), count: count)
        skew = Array(repeating: 0, count: count)
        incarnations = Array(repeating: 0, count: count)
        timers = Array(repeating: [:], count: count)
        unsentReplies = Array(repeating: [], count: count)
    }

    /// The nodes; nil for one that is down.
    var nodes: [Node?] { members.map { $0?.node } }

    /// How many records a node has written to its log.
    func logLength(_ id: Int) -> Int { (members[id]?.disk ?? disks[id]).written.log.count }

    // MARK: Nodes

    func start(_ ids: Int...) {
        for id in ids { start(id, isReplacement: false) }
    }

    func start(_ id: Int, isReplacement: Bool) {
        incarnations[id] += 1
        let make = make
        members[id] = Stepped(
            incarnation: incarnations[id], disk: disks[id], isReplacement: isReplacement, at: nanoseconds,
            skew: skew[id]
        ) { make(NodeID(UInt32(id))) }
        endPass(id)
        for other in members.indices where tellsLinks && isLinked(id, other) { tellLink(id, other) }
    }

    /// Stops a node, losing its unsynced writes and its messages in flight.
    func kill(_ id: Int) {
        guard let member = members[id] else { return }
        disks[id] = member.disk.afterCrash
        members[id] = nil
        timers[id] = [:]
        unsentReplies[id] = []
        network.removeAll { $0.from == NodeID(UInt32(id)) || $0.to == NodeID(UInt32(id)) }
        for other in members.indices where tellsLinks { step(other, .linkDown(NodeID(UInt32(id)))) }
    }

    /// Whether a node's writes wait for ``sync(_:)``.
    func slowDisk(_ id: Int, _ isSlow: Bool = true) {
        if isSlow {
            slowDisks.insert(id)
        } else {
            slowDisks.remove(id)
            sync(id)
        }
    }

    /// Handles inputs as one pass.
    func step(_ id: Int, _ inputs: Input<Node>...) {
        guard members[id] != nil else { return }
        setClock(id)
        members[id]!.pass(inputs)
        endPass(id)
    }

    /// Makes everything durable that a node has written.
    func sync(_ id: Int) {
        guard members[id]?.isUnsynced == true else { return }
        setClock(id)
        members[id]!.persist()
        endPass(id)
    }

    private func setClock(_ id: Int) {
        members[id]!.nanoseconds = nanoseconds
        members[id]!.skew = skew[id]
    }

    /// Executes the effects of a pass.
    private func endPass(_ id: Int) {
        for effect in members[id]!.effects.list {
            switch effect {
            case .reply(let response, let token, let ticket): unsentReplies[id].append((token, response, ticket))
            case .disconnect(let connection): ended.append(connection)
            case .setTimer(let timer, let time): timers[id][timer] = time
            case .cancelTimer(let timer): timers[id][timer] = nil
            case .halt(let reason): halts.append(reason)
            default: break
            }
        }
        sendDurable(id)
        while !members[id]!.reads.isEmpty {
            if members[id]!.readSnapshot() { endPass(id) }
        }
        if !slowDisks.contains(id) { sync(id) }
    }

    /// Sends the replies and messages whose tickets are durable.
    private func sendDurable(_ id: Int) {
        let durable = members[id]!.durable
        for reply in unsentReplies[id] where reply.ticket <= durable { replies.append((reply.token, reply.response)) }
        unsentReplies[id].removeAll { $0.ticket <= durable }
        for outgoing in members[id]!.outbox where outgoing.ticket <= durable {
            let envelope = Envelope(from: NodeID(UInt32(id)), to: outgoing.peer, message: outgoing.message)
            sent.append(envelope)
            if !tellsLinks || isLinked(id, Int(outgoing.peer.rawValue)) { network.append(envelope) }
        }
        members[id]!.outbox.removeAll { $0.ticket <= durable }
    }

    // MARK: Network and time

    /// Cuts two nodes off from each other, or joins them again.
    func setCut(_ a: Int, _ b: Int, _ isCut: Bool) {
        if isCut { cuts.formUnion([[a, b], [b, a]]) } else { cuts.subtract([[a, b], [b, a]]) }
        tellLink(a, b)
        let ends: Set = [NodeID(UInt32(a)), NodeID(UInt32(b))]
        if isCut { network.removeAll { ends == [$0.from, $0.to] } }
    }

    private func isLinked(_ a: Int, _ b: Int) -> Bool {
        a != b && members[a] != nil && members[b] != nil && !cuts.contains([a, b])
    }

    private func tellLink(_ a: Int, _ b: Int) {
        let isUp = !cuts.contains([a, b])
        for (node, other) in [(a, NodeID(UInt32(b))), (b, NodeID(UInt32(a)))] {
            step(node, isUp ? .linkUp(other) : .linkDown(other))
        }
    }

    /// Delivers messages until none are left, dropping those that match `isLost`.
    func settle(losing isLost: (Envelope) -> Bool = { _ in false }) {
        var deliveries = 0
        while !network.isEmpty {
            deliveries += 1
            precondition(deliveries < 100_000, "messages don't cease")
            let envelope = network.removeFirst()
            if !isLost(envelope) { deliver(envelope) }
        }
    }

    func deliver(_ envelope: Envelope) {
        step(Int(envelope.to.rawValue), .message(envelope.message, from: envelope.from))
    }

    /// Delivers the message at a place in the order of sending.
    func deliver(_ place: Int) { deliver(network.remove(at: place)) }

    /// Takes the messages off the network.
    func takeNetwork() -> [Envelope] {
        defer { network = [] }
        return network
    }

    /// Advances time, firing timers and delivering the resulting messages.
    func wait(_ duration: UInt64, losing isLost: (Envelope) -> Bool = { _ in false }) {
        let end = nanoseconds + duration
        while let due = nextTimer, due.time <= end {
            nanoseconds = max(nanoseconds, due.time)
            timers[due.id][due.timer] = nil
            step(due.id, .timer(due.timer))
            settle(losing: isLost)
        }
        nanoseconds = end
        settle(losing: isLost)
    }

    private var nextTimer: (id: Int, timer: TimerID, time: UInt64)? {
        timers.indices.flatMap { id in timers[id].map { (id: id, timer: $0.key, time: $0.value) } }
            .min { ($0.time, $0.id, $0.timer.rawValue) < ($1.time, $1.id, $1.timer.rawValue) }
    }

    /// Lets no timer of a node fire until they are resumed, as if it had been paused.
    func pauseTimers(_ id: Int) -> [TimerID: UInt64] {
        defer { timers[id] = [:] }
        return timers[id]
    }

    func resumeTimers(_ id: Int, _ paused: [TimerID: UInt64]) {
        timers[id].merge(paused) { later, _ in later }
    }

    // MARK: Clients

    /// A connection to a node.
    private func connection(_ number: UInt64, to id: Int) -> ConnectionID { ConnectionID(UInt64(id) << 32 | number) }

    /// Sends a request on the given or a new connection, without delivering any messages.
    @discardableResult
    func ask(_ request: Node.Request, at id: Int, on number: UInt64? = nil) -> RequestToken {
        let connection = connection(number ?? 1_000_000 + UInt64(sequences.count), to: id)
        let token = RequestToken(connection: connection, sequence: sequences[connection, default: 0])
        sequences[connection] = token.sequence + 1
        step(id, .request(request, token))
        return token
    }

    /// The answer to a request, if there is one.
    func answer(to token: RequestToken) -> Node.Response? { replies.last { $0.token == token }?.response }

    /// Asks a node and delivers everything.
    func call(_ request: Node.Request, at id: Int) -> Node.Response? {
        let token = ask(request, at: id)
        settle()
        return answer(to: token)
    }

    /// The answers on a connection to a node.
    func answers(at id: Int, on number: UInt64 = 1) -> [Node.Response] {
        replies.filter { $0.token.connection == connection(number, to: id) }.map(\.response)
    }

    func isEnded(at id: Int, on number: UInt64 = 1) -> Bool { ended.contains(connection(number, to: id)) }
}
