import ByteCoding
import Deployments
import Glibc
import KeyValue
import LoopbackRuntime
import Measurement
import ProtocolKit
import UserText
import Verification

/// The network between clients and processes that speak Maelstrom's protocol: nodes, or adapters.
///
/// A cut drops messages. Each process has two pipes to the network's loop, and each client a socket.
final class MessageNetwork: LinkKeeper, @unchecked Sendable {  // confined to the loop
    /// The socket of a process or a client.
    private final class Port {
        let actor: Actor
        let channel: Channel
        /// The channel that takes its messages. It is the same unless the actor has pipes.
        var outlet: Channel
        /// A copy of the end from which a process reads.
        var farEnd: Int32?
        /// The bytes at the start of the input that have no line end.
        var searched = 0
        var isDirty = false
        /// The lines for a process that hasn't answered `init` yet; nil once it has.
        var held: [UInt8]?

        init(_ actor: Actor, _ channel: Channel) {
            self.actor = actor
            self.channel = channel
            outlet = channel
        }
    }

    /// The bytes that wait for a receiver, above which messages to it are dropped.
    private static let backlog = 32 << 20
    /// The client that sends `init`. Those after it aren't the load's either.
    private static let firstOwnClient = 1_000_000

    /// The first break of the protocol, and the process that made it.
    let trouble = Guarded<(member: Int, text: String)?>(nil)
    private let loop: EventLoop
    private var nodes: [Port?]
    private var clients: [Int: Port] = [:]
    private var ownClients = 0
    private var dirty: [Port] = []
    private var links = Links()
    private var isSlow = false
    private var lines: [Links.Direction: DelayLine] = [:]
    private var services: MessageServices
    private var trace: MessageTrace?
    private var guess: LeaderGuess
    private var sentByNode: [UInt64]
    private var messages = 0
    private let seed: UInt64
    private let optional: Range<Int>

    /// - Parameters:
    ///   - isTraced: whether it keeps the latest messages.
    ///   - optional: the members whose breaks of the protocol are no ``trouble``.
    init(nodes count: Int, seed: UInt64, isTraced: Bool, optional: Range<Int> = 0..<0) throws {
        self.optional = optional
        loop = try EventLoop(label: "coordbench.network")
        (nodes, sentByNode) = (Array(repeating: nil, count: count), Array(repeating: 0, count: count))
        (services, guess, self.seed) = (MessageServices(seed: seed), LeaderGuess(nodes: count), seed)
        trace = isTraced ? MessageTrace() : nil
        // The loop releases the closure when it stops.
        loop.queue.sync { loop.onPassEnd { self.flush() } }
    }

    func stop() {
        loop.queue.sync {
            for port in nodes.compactMap(\.self) + clients.values { close(port) }
            (dirty, trace) = ([], nil)
            loop.stop()
        }
    }

    // MARK: Ports

    /// Makes the standard streams of a member's process, and sends it `init`. `start` must not keep the descriptors.
    ///
    /// - Parameter isOneSocket: whether both streams are one socket, and not two pipes.
    func attach<Process>(_ member: Int, isOneSocket: Bool = false, start: (ProcessGroup.Streams) throws -> Process)
        throws -> Process
    {
        let near, far: Int32
        if isOneSocket { (near, far) = try ProcessGroup.socketPair() } else { (near, far) = try ProcessGroup.pipe() }
        defer { Glibc.close(far) }
        _ = fcntl(near, F_SETFL, O_NONBLOCK)
        let input = isOneSocket ? nil : try ProcessGroup.pipe()
        try loop.ask { [self] in
            Result {
                if let former = nodes[member] { close(former) }
                let port = try open(near, as: .node(member))
                if let input {
                    _ = fcntl(input.writing, F_SETFL, O_NONBLOCK)
                    port.farEnd = input.reading
                    port.outlet = try Channel(fd: input.writing, loop: loop)
                    port.outlet.isPipe = true
                }
                let names = nodes.indices.map { "\"n\($0)\"" }.joined(separator: ",")
                let line = """
                    {"id":0,"src":"c\(Self.firstOwnClient)","dest":"n\(member)","body":{"type":"init","msg_id":1,\
                    "node_id":"n\(member)","node_ids":[\(names)]}}\n
                    """
                port.outlet.outbound.write(raw: Bytes(line))
                (port.held, nodes[member]) = ([], port)
                flushLater(port)
            }
        }.get()
        return try start((input?.reading ?? far, far))
    }

    /// Returns a client's socket and its number.
    ///
    /// - Parameter number: that of one of the load's clients; nil for any other.
    func connect(as number: Int?) throws -> (socket: Int32, client: Int) {
        let (near, far) = try Self.socketPair()
        _ = fcntl(far, F_SETFL, O_NONBLOCK)
        let client = try loop.ask { [self] in
            Result {
                if number == nil { ownClients += 1 }
                let client = number ?? Self.firstOwnClient + ownClients
                clients[client] = try open(near, as: .client(client))
                return client
            }
        }.get()
        return (far, client)
    }

    private static func socketPair() throws -> (near: Int32, far: Int32) {
        let ends = try ProcessGroup.socketPair()
        _ = fcntl(ends.near, F_SETFL, O_NONBLOCK)
        return ends
    }

    private func open(_ socket: Int32, as actor: Actor) throws -> Port {
        let port = Port(actor, try Channel(fd: socket, loop: loop))
        port.channel.onReadable = { self.read(port) }
        port.channel.onClosed = { self.close(port) }
        return port
    }

    private func close(_ port: Port) {
        port.channel.close()
        port.outlet.close()
        if let end = port.farEnd.take() { Glibc.close(end) }
        (port.channel.onReadable, port.channel.onClosed) = ({}, {})
        switch port.actor {
        case .node(let member) where nodes[member] === port: nodes[member] = nil
        case .client(let number) where clients[number] === port: clients[number] = nil
        default: break
        }
    }

    private func flushLater(_ port: Port) {
        if !port.isDirty { dirty.append(port) }
        port.isDirty = true
    }

    private func flush() {
        for port in dirty {
            port.isDirty = false
            port.outlet.flush()
        }
        dirty.removeAll(keepingCapacity: true)
    }

    /// Also true if its process has closed its output.
    func isExpelled(_ member: Int) -> Bool { loop.ask { [self] in nodes[member] == nil } }

    /// Ends a process's part in the network because it has broken the protocol.
    func expel(_ member: Int, because reason: String) {
        if !optional.contains(member) { trouble.update { $0 = $0 ?? (member, reason) } }
        loop.perform { [self] in if nodes.indices.contains(member), let port = nodes[member] { close(port) } }
    }

    // MARK: Messages

    private func read(_ port: Port) {
        let (input, now) = (port.channel.inbound.readable, MonotonicClock.now())
        var complaint: String?
        let passed = Message.forEachLine(in: input, searched: port.searched) { line in
            guard let message = Message(line) else {
                complaint = "printed a line that is no message: \(Self.quoted(line)). Logs belong on standard error"
                return false
            }
            complaint = take(message, from: port, at: now)
            return complaint == nil
        }
        port.channel.inbound.consume(passed)
        port.searched = input.count - passed
        if port.searched > Message.longest { complaint = complaint ?? "printed a line of more than 16 MiB" }
        guard let complaint else { return }
        close(port)
        expel(max(0, port.actor.member), because: complaint)
    }

    /// The start of a line, for a message to the user.
    static func quoted(_ line: UnsafeRawBufferPointer) -> String {
        Printable.line(String(decoding: line.prefix(200), as: UTF8.self)) + (line.count > 200 ? "…" : "")
    }

    /// - Returns: how the message breaks the protocol; nil if it doesn't.
    private func take(_ message: Message, from port: Port, at now: UInt64) -> String? {
        let receiver = Actor(message.destination)
        if let held = port.held, receiver == .client(Self.firstOwnClient) {
            guard message.type?.inner.spells("init_ok") == true else {
                return "answered init with \(Self.quoted(message.body.raw))"
            }
            port.held = nil
            held.withUnsafeBytes { port.outlet.outbound.write(raw: $0) }
            flushLater(port)
            return nil
        }
        guard let receiver, receiver.member < nodes.count else {
            if message.repliesTo == nil {
                answer(message, of: port.actor, Message.error(.nodeNotFound, "no such node"), now)
            }
            return nil
        }
        switch (port.actor, receiver) {
        case (.client, .node(let member)) where nodes[member] == nil:
            answer(message, of: port.actor, Message.error(.nodeNotFound, "the node isn't running"), now)
            return nil
        case (.node(let sender), .node(let member)):
            sentByNode[sender] += 1
            if message.repliesTo == nil { guess.noteRequest(from: sender, to: member, at: now) }
        case (.node(let sender), .service): sentByNode[sender] += 2
        default: break
        }
        send(message, from: port.actor, to: receiver, at: now)
        return services.bytes > MessageServices.mostBytes ? "has stored more than 512 MiB in the services" : nil
    }

    private func answer(_ request: Message, of asker: Actor, _ fields: [UInt8], _ now: UInt64) {
        request.reply(fields)?.withUnsafeBytes { line in
            guard let reply = Message(line) else { return }
            send(
                reply, from: Actor(request.destination).flatMap { $0.member < nodes.count ? $0 : nil } ?? asker,
                to: asker, at: now)
        }
    }

    private func send(_ message: Message, from: Actor, to: Actor, at now: UInt64) {
        guard isSlow, from != to else { return deliver(message, from: from, to: to, sent: now, at: now) }
        let direction = Links.Direction(from: from.member, to: to.member)
        let line = lines[direction] ?? DelayLine(LinkLag(), seed: seed &+ UInt64(lines.count))
        (lines[direction], line.lag) = (line, links.lag(from: direction.from, to: direction.to))
        guard line.count < DelayLine.bound else { return }
        var text = ByteWriter(capacity: message.body.raw.count + 100)
        message.write(number: 0, into: &text)
        loop.alarms.set(at: line.add(text.bytes(), at: now)) { [self] arrival in
            line.take().withUnsafeBytes {
                Message($0).map { deliver($0, from: from, to: to, sent: now, at: arrival) } ?? ()
            }
        }
    }

    private func deliver(_ message: Message, from: Actor, to: Actor, sent: UInt64, at now: UInt64) {
        var port: Port?
        switch to {
        case .node(let member): port = links.isCut(from: from.member, to: member) ? nil : nodes[member]
        case .client(let number): port = clients[number]
        case .service(let kind):
            trace?.add(message, from: from, to: to, sent: sent, arrived: now, isLost: false)
            return answer(message, of: from, services.serve(message, of: from.member, by: kind), now)
        }
        if let full = port, full.outlet.outbound.count + (full.held?.count ?? 0) > Self.backlog { port = nil }
        trace?.add(message, from: from, to: to, sent: sent, arrived: now, isLost: port == nil)
        guard let port else { return }
        messages += 1
        // A node may ask a service before it answers `init`.
        if port.held == nil || message.repliesTo != nil {
            message.write(number: messages, into: &port.outlet.outbound)
            return flushLater(port)
        }
        var text = ByteWriter()
        message.write(number: messages, into: &text)
        port.held? += text.readable
    }

    // MARK: Questions from other threads

    func change(_ change: @escaping @Sendable (inout Links) -> Void) {
        loop.ask { [self] in
            change(&links)
            // A link stays in order, so messages go on through its line once it has been slow.
            isSlow = isSlow || !links.delays.isEmpty || links.surroundings.hasSlowLinks
        }
    }

    var evidence: LinkEvidence? { nil }

    /// Puts a fault into the trace.
    func note(_ fault: Fault) {
        let node = fault.nodes.first.map { "n\($0.rawValue)" }
        let (kind, actor): (TraceEvent.Kind, String?) =
            switch fault {
            case .kill, .pause: (.down, node)
            case .restart, .resume: (.up, node)
            case .partition, .oneWay: (.cut, nil)
            case .heal: (.healed, nil)
            default: (.fault, nil)
            }
        let event = TraceEvent(at: MonotonicClock.now(), kind, actor: actor, "\(fault)")
        loop.perform { [self] in trace?.add(fault: event) }
    }

    /// Whether a member's process has answered `init`, and still runs.
    func isReady(_ member: Int) -> Bool { loop.ask { [self] in nodes[member].map { $0.held == nil } ?? false } }

    /// The messages that each node has sent to nodes, and exchanged with services.
    var sent: [UInt64] { loop.ask { [self] in sentByNode } }

    /// The processor time of the network's loop.
    var processorNanoseconds: UInt64 { loop.ask { [self] in loop.usage.processorNanoseconds } }

    var leader: Int? {
        loop.ask { [self] in guess.leader(among: nodes.indices.filter { nodes[$0] != nil }, at: MonotonicClock.now()) }
    }

    func events(around violation: Counterexample, values: LoadValues) -> [TraceEvent]? {
        loop.ask { [self] in trace?.events(around: violation, values: values) }
    }
}
