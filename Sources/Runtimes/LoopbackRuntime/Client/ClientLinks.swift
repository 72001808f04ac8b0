import ByteCoding
import Glibc
import Measurement
import ProtocolKit

/// The connections and timers of clients on a loop: the part of a ``ClientHost`` that is compiled once for all systems.
///
/// Everything is confined to the loop's queue.
final class ClientLinks: @unchecked Sendable {  // confined to the loop
    /// Events that come from the connections, not from a server's answer.
    enum Event {
        case connected(NodeID)
        case unreachable(NodeID)
        case disconnected(NodeID)
        case timer(TimerID)
    }

    private struct Seat {
        var timers = TimerTable()
        var connections: ContiguousArray<ServerConnection?>
        /// Servers that the client is cut off from.
        var cutOff: [Bool]
        /// The events that wait for the end of a pause; nil while the client runs.
        var deferred: [Event]?
    }

    /// When a client learns that it couldn't connect to a server.
    private struct Dismissal {
        var due: UInt64
        var place: Int
        var server: Int
    }
    private static var connectTimeout: UInt64 { .milliseconds(50) }

    /// Called with a client's index, an event and its time.
    var onEvent: (_ place: Int, Event, _ now: UInt64) -> Void = { _, _, _ in }
    /// Reads a server's answers; a malformed one ends the connection.
    var onAnswers: (_ place: Int, ServerConnection, NodeID) throws -> Void = { _, _, _ in }

    /// Whether any client has turned to each server.
    private var isUsed: [Bool]
    var unusedServers: [Int] { isUsed.indices.filter { !isUsed[$0] } }

    private(set) var errors = ServerErrors()

    let loop: EventLoop
    private let addresses: [SocketAddress]
    private let takesNotices: Bool
    private var seats: ContiguousArray<Seat> = []
    private var dirty: ContiguousArray<ServerConnection> = []
    /// The connection of the latest request. `dirty` keeps it alive; it is forgotten when it is flushed or closed.
    private var latest: (place: Int, server: NodeID, connection: Unmanaged<ServerConnection>)?
    private var refusals: [Dismissal] = []
    private var nextDeadline = UInt64.max
    private var isStopped = false
    private var surroundings = Surroundings()
    private var firstClient = 0

    init(loop: EventLoop, addresses: [SocketAddress], takesNotices: Bool) {
        self.loop = loop
        self.addresses = addresses
        self.takesNotices = takesNotices
        isUsed = addresses.map { _ in false }
    }

    func activate() {
        loop.onPassEnd { [unowned self] in flush() }
        loop.onTimer(next: { [unowned self] in nextDeadline }) { [unowned self] in timersDue($0) }
    }

    func addSeat() {
        seats.append(
            Seat(
                connections: ContiguousArray(repeating: nil, count: addresses.count),
                cutOff: Array(repeating: false, count: addresses.count)))
    }

    /// Cuts a client off from servers, replacing any earlier cut.
    func cut(_ place: Int, from servers: [Int]) {
        for server in addresses.indices {
            seats[place].cutOff[server] = servers.contains(server)
            if seats[place].cutOff[server], let connection = seats[place].connections[server] {
                lose(connection, place, server)
            }
        }
    }

    func stop() {
        (isStopped, latest) = (true, nil)
        for place in seats.indices {
            for connection in seats[place].connections { connection?.channel.close() }
            seats[place].connections = ContiguousArray(repeating: nil, count: addresses.count)
        }
    }

    /// Keeps a server's error line. A redirection is none.
    @inline(never)
    func note(_ line: Bytes, of server: Int) {
        line.withUnsafeBytes { line in
            if !line.starts(with: "MOVED ".utf8) { errors.note(line, of: server, login: addresses[server].login) }
        }
    }

    // MARK: Timers

    func setTimer(_ place: Int, _ timer: TimerID, at deadline: UInt64) {
        seats[place].timers.set(timer, at: deadline)
        nextDeadline = min(nextDeadline, deadline)
    }

    func cancelTimer(_ place: Int, _ timer: TimerID) { seats[place].timers.cancel(timer) }

    private func timersDue(_ now: UInt64) {
        guard nextDeadline <= now, !isStopped else { return }
        nextDeadline = .max
        refuseConnections(now)
        for place in seats.indices where seats[place].deferred == nil {
            while let timer = seats[place].timers.popDue(now) { onEvent(place, .timer(timer), now) }
            nextDeadline = min(nextDeadline, seats[place].timers.next)
        }
    }

    // MARK: Connections

    /// Returns a client's connection to a server, connecting if needed; nil on failure. Output is flushed at the end of
    /// the pass.
    func connection(_ place: Int, to server: NodeID) -> ServerConnection? {
        let server = Int(server.rawValue)
        guard server < addresses.count, !isStopped else { return nil }
        guard let connection = seats[place].connections[server] ?? connect(place, server) else { return nil }
        if !connection.isDirty {
            connection.isDirty = true
            dirty.append(connection)
        }
        return connection
    }

    /// Calls `body` with that connection. All but the first request of a pass find it without counting a reference.
    @inline(__always)
    func withConnection(_ place: Int, to server: NodeID, _ body: (ServerConnection) -> Void) {
        if latest?.place != place || latest?.server != server {
            latest = connection(place, to: server).map { (place, server, .passUnretained($0)) }
        }
        latest?.connection._withUnsafeGuaranteedRef(body)
    }

    /// Closes a client's connection at its own request, without an event.
    func disconnect(_ place: Int, from server: NodeID) {
        let server = Int(server.rawValue)
        guard server < addresses.count else { return }
        latest = nil
        seats[place].connections[server].take()?.channel.close()
    }

    private func connect(_ place: Int, _ server: Int) -> ServerConnection? {
        isUsed[server] = true
        // The client will take all its requests to that server for unsent, so none may be sent until it has heard.
        guard !refusals.contains(where: { $0.place == place && $0.server == server }) else { return nil }
        guard !seats[place].cutOff[server] else {
            refuse(place, server, after: Self.connectTimeout)
            return nil
        }
        let node = NodeID(UInt32(server))
        do {
            let channel = try Channel(fd: try Socket.connect(to: addresses[server]), loop: loop, isConnecting: true)
            let connection = ServerConnection(
                channel: channel, login: addresses[server].login, takesNotices: takesNotices)
            seats[place].connections[server] = connection
            slow(channel, place, server)
            connection.onStrayError = { [unowned self] in note($0, of: server) }
            channel.onConnected = { [unowned self, unowned connection] in
                connection.isUp = true
                connection.channel.flush()
                report(place, .connected(node))
            }
            channel.onReadable = { [unowned self, unowned connection] in read(connection, place, server) }
            channel.onClosed = { [unowned self, unowned connection] in
                let reason = String(cString: strerror(connection.channel.connectError))
                note(Bytes(connection.isUp ? "(the connection was closed)" : "(no connection: \(reason))"), of: server)
                lose(connection, place, server)
            }
            return connection
        } catch {
            note(Bytes("(no connection: \(error))"), of: server)
            // Reported later, so that a client isn't stepped from within its own step.
            refuse(place, server, after: 0)
            return nil
        }
    }

    private func refuse(_ place: Int, _ server: Int, after nanoseconds: UInt64) {
        let due = MonotonicClock.now() + nanoseconds
        refusals.append(Dismissal(due: due, place: place, server: server))
        nextDeadline = min(nextDeadline, due)
    }

    private func read(_ connection: ServerConnection, _ place: Int, _ server: Int) {
        guard seats[place].deferred == nil else { return }
        do {
            try onAnswers(place, connection, NodeID(UInt32(server)))
        } catch {
            if !connection.isDismissed {
                errors.unreadAnswers += 1
                note("(an answer that fits no request; the connection was given up)", of: server)
            }
            lose(connection, place, server)
        }
    }

    private func report(_ place: Int, _ event: Event) {
        if seats[place].deferred?.append(event) == nil { onEvent(place, event, MonotonicClock.now()) }
    }

    private func lose(_ connection: ServerConnection, _ place: Int, _ server: Int) {
        guard seats[place].connections[server] === connection else { return }
        connection.channel.close()
        (seats[place].connections[server], latest) = (nil, nil)
        let node = NodeID(UInt32(server))
        report(place, connection.isUp ? .disconnected(node) : .unreachable(node))
    }

    private func refuseConnections(_ now: UInt64) {
        while let index = refusals.firstIndex(where: { $0.due <= now }) {
            let refusal = refusals.remove(at: index)
            report(refusal.place, .unreachable(NodeID(UInt32(refusal.server))))
        }
        for refusal in refusals { nextDeadline = min(nextDeadline, refusal.due) }
    }

    private func flush() {
        guard !dirty.isEmpty else { return }
        var list: ContiguousArray<ServerConnection> = []
        swap(&list, &dirty)
        for connection in list {
            (connection.isDirty, latest) = (false, nil)
            connection.channel.flush()
        }
        list.removeAll(keepingCapacity: true)
        if dirty.isEmpty { swap(&list, &dirty) }
    }
}

// Slow links, and faults of clients.
extension ClientLinks {
    func surround(with surroundings: Surroundings, firstClient: Int) {
        (self.surroundings, self.firstClient) = (surroundings, firstClient)
        for place in seats.indices {
            for case (let server, let connection?) in seats[place].connections.enumerated() {
                slow(connection.channel, place, server)
            }
        }
    }

    private func slow(_ channel: Channel, _ place: Int, _ server: Int) {
        channel.setLag(
            LinkLag(surroundings, from: firstClient + place, to: server, isBetweenNodes: false), isBothWays: true)
    }

    func setPaused(_ place: Int, _ isPaused: Bool) {
        guard !isPaused else { return seats[place].deferred = seats[place].deferred ?? [] }
        guard let events = seats[place].deferred.take() else { return }
        for event in events { report(place, event) }
        for case (let server, let connection?) in seats[place].connections.enumerated() {
            read(connection, place, server)
        }
        nextDeadline = min(nextDeadline, seats[place].timers.next)
    }

    func kill(_ place: Int) {
        for server in addresses.indices { disconnect(place, from: NodeID(UInt32(server))) }
        (seats[place].timers, seats[place].deferred) = (TimerTable(), nil)
        refusals.removeAll { $0.place == place }
    }
}
