import Measurement
import ProtocolKit
import RESP

/// Runs protocol clients on an event loop, each with its own connection to every server that it uses.
///
/// This type is compiled for each system, so it holds only the code that steps clients, writes requests and reads
/// responses.
///
/// Everything is confined to the loop's queue.
public final class ClientHost<Client: ProtocolClient>: @unchecked Sendable {  // confined to the loop
    /// The operations of the clients.
    public typealias Operation = Client.Operation
    /// The results of the clients.
    public typealias Result = Client.Result

    /// Called when an operation ends, with the time at which its answer was received.
    public var onComplete: (_ client: Int, OperationID, Completion<Client.Result>, _ received: UInt64) -> Void {
        get { listener.call }
        set {
            // The old one may be running, and its call has counted no reference.
            links.loop.perform { [listener] in withExtendedLifetime(listener) {} }
            listener = Listener(newValue)
        }
    }

    private final class Listener: @unchecked Sendable {  // confined to the loop
        let call: (Int, OperationID, Completion<Client.Result>, UInt64) -> Void

        init(_ call: @escaping (Int, OperationID, Completion<Client.Result>, UInt64) -> Void) { self.call = call }
    }

    private var listener = Listener { _, _, _, _ in }

    /// Whether an operation that ends with an unknown error may have had an effect.
    var distrustsErrors = false
    /// Whether such an error is being handled.
    private var isInDoubt = false

    /// Creates the client of an index anew.
    private var remake: ((Int) -> Client)?

    @usableFromInline package let answerSource = AnswerSource()
    private let links: ClientLinks
    private let limits = RESPLimits()
    private let ok = Client.Node.Response(.ok)
    private var clients = OwnedArray<Client>()
    private var effects = ClientEffects<Client>()
    /// How far the wall clock is ahead of the monotonic one, and when that was last sampled.
    private var wallAhead: UInt64 = 0
    private var wallSampled: UInt64 = 0
    private static var wallSamplingNanoseconds: UInt64 { .milliseconds(1) }

    /// A host of clients of the servers at `addresses`, in the order of their node numbers.
    public init(loop: EventLoop, addresses: [SocketAddress]) {
        links = ClientLinks(loop: loop, addresses: addresses, takesNotices: Client.takesNotices)
    }

    /// Registers the host with the loop. Call only on the loop's queue.
    public func activate() {
        links.onEvent = { [unowned self] place, event, now in
            switch event {
            case .connected(let server): step(place, .connected(server), now)
            case .unreachable(let server): step(place, .unreachable(server), now)
            case .disconnected(let server): step(place, .disconnected(server), now)
            case .timer(let timer): step(place, .timer(timer), now)
            }
        }
        links.onAnswers = { [unowned self] in try receive($0, $1, $2) }
        links.activate()
    }

    /// The positions of the servers that no client has turned to.
    public var unusedServers: [Int] { links.unusedServers }

    /// The errors that servers have answered with, and the reasons why connections failed.
    public var errors: ServerErrors { links.errors }

    /// Adds a client and returns its index.
    public func add(_ client: Client, seed: UInt64) -> Int {
        clients.append(client)
        links.addSeat()
        let place = clients.count - 1
        step(place, .start(seed: seed), MonotonicClock.now())
        return place
    }

    /// Connects a client to a server ahead of its first request.
    public func connect(_ place: Int, to server: NodeID) {
        _ = links.connection(place, to: server)
    }

    /// Starts an operation.
    public func invoke(_ place: Int, _ id: OperationID, _ operation: consuming Client.Operation, at now: UInt64) {
        stepInline(place, .invoke(id, consume operation), now)
    }

    /// Cuts a client off from servers, replacing any earlier cut: its connections to them end, and new ones aren't
    /// made.
    public func cut(_ place: Int, from servers: [Int]) { links.cut(place, from: servers) }

    /// Closes all connections; operations in flight never complete.
    public func stop() { links.stop() }

    func setFactory(_ remake: @escaping (Int) -> Client) { self.remake = remake }

    private func step(_ place: Int, _ input: consuming ClientInput<Client>, _ now: UInt64) {
        stepInline(place, consume input, now)
    }

    /// For the two inputs of every operation. They are then neither built nor taken apart.
    @inline(__always)
    private func stepInline(_ place: Int, _ input: consuming ClientInput<Client>, _ now: UInt64) {
        if now > wallSampled &+ Self.wallSamplingNanoseconds { sampleWall() }
        effects.keepsNextApart = true
        clients[place].step(consume input, at: Now(monotonic: now, wall: now &+ wallAhead), effects: &effects)
        guard effects.rest.isEmpty, effects.disconnections.isEmpty else { return carryOutAll(place, now) }
        if let effect = effects.first.take() { carryOut(effect, place, now) }
    }

    @inline(never)
    private func carryOutAll(_ place: Int, _ now: UInt64) {
        while let server = effects.disconnections.popLast() { links.disconnect(place, from: server) }
        // Effects are moved out rather than copied.
        var list: [ClientEffect<Client>] = []
        swap(&list, &effects.rest)
        list.reverseByMoving()
        if let effect = effects.first.take() { carryOut(effect, place, now) }
        while let effect = list.popLast() { carryOut(effect, place, now) }
        if effects.rest.isEmpty { swap(&list, &effects.rest) }
    }

    private func sampleWall() {
        wallSampled = MonotonicClock.now()
        wallAhead = MonotonicClock.wall() &- wallSampled
    }

    private func carryOut(_ effect: consuming ClientEffect<Client>, _ place: Int, _ now: UInt64) {
        switch consume effect {
        case .request(let request, let id, let server): links.withConnection(place, to: server) { $0.send(request, id) }
        case .complete(let operation, var completion):
            if isInDoubt, case .failed(.rejected) = completion { completion = .indeterminate(.rejected) }
            Unmanaged.passUnretained(listener)._withUnsafeGuaranteedRef { $0.call(place, operation, completion, now) }
        case .setTimer(let timer, let deadline): links.setTimer(place, timer, at: deadline)
        case .cancelTimer(let timer): links.cancelTimer(place, timer)
        }
    }

    private func receive(_ place: Int, _ connection: ServerConnection, _ server: NodeID) throws(RESPError) {
        let now = MonotonicClock.now()
        answerSource.node = Int32(truncatingIfNeeded: server.rawValue)
        defer { answerSource.node = AnswerLog.unknown }
        while true {
            while let ok, let request = connection.nextOK() {
                stepInline(place, .response(ok, to: request, from: server), now)
            }
            guard let (value, request) = try connection.next(limits) else { return }
            let response: Client.Node.Response
            if case .error(let line) = value {
                links.note(line, of: Int(server.rawValue))
                let refusal = Refusal(errorLine: line)
                switch refusal {
                case .redirect, .noLeader: answerSource.followers.insert(Int(server.rawValue))
                default: break
                }
                response = .refusal(refusal)
                isInDoubt = distrustsErrors && !Refusal.showsNoEffect(line.text)
            } else if let understood = Client.Node.Response(value) {
                response = understood
            } else {
                throw .invalidNumber
            }
            if let request {
                step(place, .response(response, to: request, from: server), now)
            } else {
                step(place, .notice(response, from: server), now)
            }
            isInDoubt = false
        }
    }
}

extension ClientHost: OwnClients {
    package func surround(with surroundings: Surroundings, firstClient: Int) {
        links.surround(with: surroundings, firstClient: firstClient)
    }

    package func setPaused(_ client: Int, _ isPaused: Bool) { links.setPaused(client, isPaused) }

    package func kill(_ client: Int) { links.kill(client) }

    package func restart(_ client: Int) {
        guard let remake else { return }
        clients[client] = remake(client)
        let now = MonotonicClock.now()
        step(client, .start(seed: now), now)
    }
}
