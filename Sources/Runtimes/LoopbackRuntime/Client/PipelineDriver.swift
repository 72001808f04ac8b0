import ByteCoding
import Measurement
import ProtocolKit

/// The wire format of a server that answers each request of a connection, in order.
public protocol RequestFormat: SendableMetatype {
    /// The service's operations.
    associatedtype Operation: Sendable
    /// The service's results.
    associatedtype Result: Sendable

    /// Writes the request for an operation.
    func write(_ operation: Operation, to output: inout ByteWriter)

    /// Reads the answer at the start of `input`, and its length; nil if it is incomplete.
    ///
    /// - Throws: any error if the bytes are no answer. The connection is then given up.
    func read(_ input: UnsafeRawBufferPointer) throws -> (completion: Completion<Result>, bytes: Int)?
}

/// A driver for any ``RequestFormat``. Each client has a connection to the preferred server.
///
/// It sends nothing twice. When a connection ends or its oldest request times out, all its requests end with it.
public final class PipelineDriver<Format: RequestFormat>: Driver {
    /// Called when an operation ends.
    public var onComplete: (Int, OperationID, Completion<Format.Result>, UInt64) -> Void = { _, _, _, _ in }

    @usableFromInline package let answerSource = AnswerSource()
    private let format: Format
    private let links: ClientLinks
    private let settings: DriverSettings
    private var waiting: [Fifo<(id: OperationID, deadline: UInt64)>]
    /// The clients without a connection that wait for their next attempt. They send nothing meanwhile, so that
    /// `unreachable` is true of all their requests.
    private var unsent: Set<Int> = []
    private static var timer: TimerID { TimerID(1) }
    private static var attemptTimer: TimerID { TimerID(2) }

    /// Connects the clients.
    public init(_ format: Format, _ settings: DriverSettings) {
        self.format = format
        self.settings = settings
        answerSource.node = Int32(truncatingIfNeeded: settings.preferred.rawValue)
        waiting = Array(repeating: Fifo(), count: settings.clients)
        // A login is a command of the Redis protocol.
        let addresses = settings.addresses.map { address in
            var bare = address
            bare.login = nil
            return bare
        }
        links = ClientLinks(loop: settings.loop, addresses: addresses, takesNotices: false)
        links.onEvent = { [unowned self] in handle($1, of: $0, at: $2) }
        links.onAnswers = { [unowned self] client, connection, _ in try receive(connection.channel, of: client) }
        links.activate()
        for client in waiting.indices {
            links.addSeat()
            if links.connection(client, to: settings.preferred) == nil { unsent.insert(client) }
        }
    }

    /// Sends an operation's request.
    public func invoke(_ client: Int, _ id: OperationID, _ operation: consuming Format.Operation, at now: UInt64) {
        if waiting[client].isEmpty { links.setTimer(client, Self.timer, at: now + settings.timeoutNanoseconds) }
        waiting[client].append((id, now + settings.timeoutNanoseconds))
        if !unsent.contains(client), let channel = links.connection(client, to: settings.preferred)?.channel {
            format.write(operation, to: &channel.outbound)
        } else {
            unsent.insert(client)
        }
    }

    private func receive(_ channel: Channel, of client: Int) throws {
        let now = MonotonicClock.now()
        // Requests that a completion causes haven't been sent, so no answer here is theirs.
        var sent = waiting[client].count
        while channel.isOpen, !channel.inbound.isEmpty, let answer = try format.read(channel.inbound.readable) {
            guard sent > 0, answer.bytes > 0, let request = waiting[client].popFirst() else {
                throw OperationError.malformedAnswer
            }
            sent -= 1
            channel.inbound.consume(answer.bytes)
            onComplete(client, request.id, answer.completion, now)
        }
        if channel.inbound.count > Channel.writeBound { throw OperationError.malformedAnswer }
    }

    private func handle(_ event: ClientLinks.Event, of client: Int, at now: UInt64) {
        let completion: Completion<Format.Result>
        switch event {
        case .connected: return
        case .unreachable:
            unsent.insert(client)
            links.setTimer(client, Self.attemptTimer, at: now + .milliseconds(20))
            completion = .failed(.unreachable)
        case .timer(Self.attemptTimer):
            unsent.remove(client)
            completion = .failed(.unreachable)
        case .disconnected: completion = .indeterminate(.disconnected)
        case .timer:
            let deadline = waiting[client].first?.deadline ?? .max
            guard deadline <= now else { return links.setTimer(client, Self.timer, at: deadline) }
            completion = .indeterminate(.timedOut)
        }
        links.disconnect(client, from: settings.preferred)
        let lost = waiting[client].all
        waiting[client] = Fifo()
        for request in lost { onComplete(client, request.id, completion, now) }
    }

    /// Ends a client's connection, and makes no new one, if the preferred server is among these.
    public func cut(_ client: Int, from servers: [Int]) { links.cut(client, from: servers) }

    /// Closes all connections.
    public func stop() { links.stop() }

    /// All servers but the preferred one.
    public var unusedServers: [Int] { links.unusedServers }

    /// The reasons why connections failed.
    public var errors: ServerErrors { links.errors }
}
